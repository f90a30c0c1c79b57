# The image of zmqim. `docker compose up` builds it and serves the quickstart: see
# docs/start/quickstart.md. docs/operate/deploy.md says how to run it in production.
# `--target wukongim` builds an image for WuKongIM's compose files: docs/start/move-from-wukongim.md.
# `--target backup` adds the script zmqim-backup, for a topology without [backup].
# `--build-arg ZMQIM_COMPILE=0` skips the compiler: the build is quicker, and the server slower.

# PyPI has no wheel of plyvel for this Python. The libheif decodes HEIC without the encoder x265,
# which has the GPL and 16 MB.
FROM debian:13-slim AS libraries
RUN apt-get update -qq \
 && apt-get install -y -qq --no-install-recommends ca-certificates python3 python3-plyvel \
    libheif1 libheif-plugin-dav1d libheif-plugin-libde265 \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --uid 10001 --home-dir /srv --no-create-home zmqim \
 && install -d -o zmqim -g zmqim -m 0700 /srv/zmqim-data /srv/zmqim-witness

FROM libraries AS build
ARG ZMQIM_COMPILE=1
RUN apt-get update -qq \
 && apt-get install -y -qq --no-install-recommends binutils python3-venv \
    $([ "$ZMQIM_COMPILE" = 0 ] || echo gcc libc6-dev python3-dev)
ENV PIP_CONSTRAINT=/source/constraints.txt PIP_BUILD_CONSTRAINT=/source/constraints.txt
# The libraries have their own layer, so a change of the source does not install them again.
# compileall writes the .pyc files here, because a container cannot write into its image.
COPY setup.cfg deploy/constraints.txt /source/
RUN python3 -c 'import configparser; c = configparser.ConfigParser(); c.read("/source/setup.cfg"); \
print(c["options"]["install_requires"], c["options.extras_require"]["notifications"])' > /needed.txt \
 && python3 -m venv --system-site-packages /opt/zmqim \
 && /opt/zmqim/bin/pip install --quiet --no-cache-dir --no-compile --requirement /needed.txt \
 && find /opt/zmqim -name '*.so*' -type f -exec strip --strip-unneeded {} + \
 && python3 -m compileall -q --invalidation-mode unchecked-hash -x /pip/ /opt/zmqim
COPY setup.py pyproject.toml README.md LICENSE /source/
COPY tools/build_backend.py /source/tools/
COPY topology /source/topology
COPY zmqim /source/zmqim
# A clone on Windows has a text file in place of the link to the topologies. ZMQIM_COMPILE=1 ends
# the build if zmqim cannot be compiled to C.
RUN ln -sfn ../topology /source/zmqim/topologies \
 && /opt/zmqim/bin/pip install --quiet --no-cache-dir --no-compile '/source[notifications]' \
 && /opt/zmqim/bin/pip uninstall --quiet --yes pip \
 && find /opt/zmqim -name '*.so*' -type f -newer /source/zmqim -exec strip --strip-unneeded {} + \
 && python3 -m compileall -q --invalidation-mode unchecked-hash /opt/zmqim/lib/*/site-packages/zmqim

# Like WuKongIM's image, this one runs as root in /home, so that relative paths mean the same. Health
# checks of compose files call wget. The link lets `zmqim status` find the data without --data.
# Keep the VOLUME line: without it, an upgrade drops the unnamed volume with a site's data.
FROM libraries AS wukongim
RUN apt-get update -qq \
 && apt-get install -y -qq --no-install-recommends wget \
 && rm -rf /var/lib/apt/lists/* \
 && mkdir /root/wukongim \
 && ln -s /root/wukongim/zmqim-data /home/zmqim-data
COPY --from=build /opt/zmqim /opt/zmqim
ENV HOME=/root PATH=/opt/zmqim/bin:/usr/local/bin:/usr/bin:/bin ZMQIM_DATA_LINK=/home/zmqim-data
WORKDIR /home
VOLUME /root/wukongim
EXPOSE 5001 5100 5200 5300
ENTRYPOINT ["zmqim", "wukongim", "up"]
CMD []

# `zmqim up` sends backups with restic, which needs ssh for a repository on sftp.
FROM libraries AS server
RUN apt-get update -qq \
 && apt-get install -y -qq --no-install-recommends openssh-client restic \
 && rm -rf /var/lib/apt/lists/*
COPY --from=build /opt/zmqim /opt/zmqim
# With `auto`, `docker run -p` reaches the quickstart. With `--network host` it stays on loopback.
ENV PATH=/opt/zmqim/bin:/usr/local/bin:/usr/bin:/bin ZMQIM_PUBLISHED=auto
ENV ZMQIM_WITNESS=/srv/zmqim-witness/had-data
WORKDIR /srv
USER 10001:10001
VOLUME /srv/zmqim-data
HEALTHCHECK --interval=15s --timeout=20s --start-period=60s CMD ["zmqim", "probe", "--ready"]
ENTRYPOINT ["zmqim"]
CMD ["up"]

FROM server AS backup
COPY deploy/backup/zmqim-backup /usr/local/bin/

# The last stage is the default target.
FROM server
