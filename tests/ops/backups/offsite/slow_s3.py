"""Serves a folder as a read-only S3 bucket on loopback, with a delay."""

from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Event, Thread
from urllib.parse import parse_qs, urlsplit

from cartnet.config.backups import Offsite


@contextmanager
def slow_s3(bucket, seconds, answers=None):
    """Yield the settings for a server that delays each request to a ``FolderBucket``.

    :param answers: the number of requests after which it hangs.
    """
    is_over, requests = Event(), []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            requests.append(self.path)
            hangs = answers is not None and len(requests) > answers
            if is_over.wait(None if hangs else seconds):
                return
            url = urlsplit(self.path)
            if query := parse_qs(url.query):
                body = _list(bucket, query)
            else:
                body = bucket.get(url.path.removeprefix("/b/"))
            with suppress(ConnectionError):
                self.send_response(404 if body is None else 200)
                self.send_header("Content-Length", str(len(body or b"")))
                self.send_header("Last-Modified", "Fri, 01 Jan 2027 00:00:00 GMT")
                self.send_header("ETag", '"1"')
                self.end_headers()
                self.wfile.write(body or b"")

        def log_message(self, *_):
            pass

    class Server(ThreadingHTTPServer):
        request_queue_size = 64

    with Server(("127.0.0.1", 0), Handler) as server:
        Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        endpoint = f"http://127.0.0.1:{server.server_port}"
        try:
            yield Offsite("s3://b", endpoint, "auto", "id", "secret", bytes(32))
        finally:
            is_over.set()
            server.shutdown()


def _list(bucket, query):
    prefix = query.get("prefix", [""])[0]
    if "delimiter" in query:
        entries = [
            f"<CommonPrefixes><Prefix>{prefix}{name}/</Prefix></CommonPrefixes>"
            for name in bucket.folders(prefix)
        ]
    else:
        entries = [
            f"<Contents><Key>{each.name}</Key><Size>{each.size}</Size>"
            "<LastModified>2027-01-01T00:00:00Z</LastModified></Contents>"
            for each in bucket.objects(prefix.rstrip("/"))
        ]
    return f"<ListBucketResult>{''.join(entries)}</ListBucketResult>".encode()
