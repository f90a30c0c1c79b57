"""An HTTP server on loopback that plays a chat tool and a monitor."""

import json
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread


class AlertReceiver:
    """`posts` has the path and the body of each POST. `beats` counts the GETs."""

    def __init__(self):
        self.posts, self.beats, self.answer = [], 0, (200, b"ok")
        receiver = self

        class Request(BaseHTTPRequestHandler):
            def do_GET(self):
                receiver.beats += 1
                self.reply()

            def do_POST(self):
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                receiver.posts.append((self.path, body))
                self.reply()

            def reply(self):
                status, body = receiver.answer
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Request)
        self.url = f"http://127.0.0.1:{self._server.server_port}"
        Thread(target=self._server.serve_forever, args=(0.01,), daemon=True).start()

    def heard(self):
        """Return the name and the state of each message in the format "json"."""
        return [f"{body['name']} {body['state']}" for _, body in self.posts]

    def close(self):
        self._server.shutdown()
        self._server.server_close()
