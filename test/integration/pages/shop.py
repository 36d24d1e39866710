"""An ordinary web program, which knows nothing of Quorate. It dies of a value that is no number."""

import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

ANSWER = f"{int(os.environ['WORKERS'])} {os.environ['DB_HOST']}".encode()


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Length", len(ANSWER))
        self.end_headers()
        self.wfile.write(ANSWER)

    def log_message(self, *_):
        pass


server = ThreadingHTTPServer(("", int(os.environ.get("PORT", 0))), Handler)
print("serving", ANSWER.decode(), flush=True)
server.serve_forever()
