# `docker compose up` builds the image, serves the quickstart, and prints the link to a chat.
# docs/start/quickstart.md goes on from there. For production, see docs/operate/deploy.md.
#
# If a port is taken, set its variable in your shell or in the file .env: ZMQIM_HTTP_PORT=8001.

name: zmqim-quickstart

services:
  zmqim:
    build:
      context: .
      args:
        # With 1, the build takes some minutes longer, and the server is faster.
        ZMQIM_COMPILE: ${ZMQIM_COMPILE:-0}
    # Otherwise the old image would run after `git pull`.
    pull_policy: build
    # These ports are for this machine. Before Docker 28, its neighbours in the network can reach
    # them too: docs/operate/secure.md says how to close them.
    ports:
      - 127.0.0.1:${ZMQIM_HTTP_PORT:-5001}:5001
      - 127.0.0.1:${ZMQIM_TCP_PORT:-5100}:5100
      - 127.0.0.1:${ZMQIM_WS_PORT:-5200}:5200
    environment:
      # The link and /route name the ports that they have outside of the container.
      ZMQIM_PUBLISHED: ${ZMQIM_HTTP_PORT:-5001}:5001,${ZMQIM_TCP_PORT:-5100}:5100,${ZMQIM_WS_PORT:-5200}:5200
    volumes:
      - data:/srv/zmqim-data
      # Shows that there was data. `docker compose down --volumes` deletes both volumes.
      - witness:/srv/zmqim-witness
    # `zmqim up` stops its processes in order.
    stop_grace_period: 45s
    # Docker keeps all output unless it is told otherwise.
    logging:
      driver: json-file
      options: {max-size: 10m, max-file: "3"}

volumes:
  data:
  witness:
