"""``webhook.py PORT SECRET``: print each request that a webhook gets as a JSON line."""

import base64
import hmac
import json
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        name, time = self.headers["webhook-id"], self.headers["webhook-timestamp"]
        key = base64.b64decode(sys.argv[2])
        digest = hmac.digest(key, f"{name}.{time}.".encode() + body, "sha256")
        signature = f"v1,{base64.b64encode(digest).decode()}"
        request = {
            "path": self.path,
            "type": self.headers["Content-Type"],
            "id": name,
            "signed": signature in self.headers["webhook-signature"].split(),
            "body": json.loads(body),
        }
        print(json.dumps(request), flush=True)
        self.send_response(204)
        self.end_headers()


if __name__ == "__main__":
    HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
