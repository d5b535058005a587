"""The differences between S3 providers, played by a small web server."""

import base64
import hashlib
import ssl
import subprocess
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

import pytest

from cartnet.config.configuration import parse
from cartnet.ops.backups.offsite import s3
from cartnet.ops.backups.offsite.bucket import BucketError, open_bucket

pytestmark = pytest.mark.standard

CHECKSUM = "x-amz-checksum-sha256"


@contextmanager
def provider(refuse, tls=None):
    """Yield a bucket, and the requests that it receives.

    :param refuse: returns the status, code and message for a request, or None.
    """
    requests = []

    class Handler(BaseHTTPRequestHandler):
        def answer(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            requests.append(self)
            status, code, message = refuse(self) or (200, "", "")
            body = f"<Error><Code>{code}</Code><Message>{message}</Message></Error>"
            self.send_response_only(status)
            self.send_header("ETag", '"1"')
            self.end_headers()
            with suppress(ConnectionError):  # The client need not read the body.
                self.wfile.write(body.encode() if code else b"")

        do_PUT = do_POST = do_DELETE = answer  # noqa: N815 (the library's names)

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        Thread(target=server.serve_forever, args=(0.01,)).start()
        text = (
            f"[backup]\nbucket = s3://backups\nencryption_key = {'00' * 32}\n"
            f"endpoint = http{'s' if tls else ''}://127.0.0.1:{server.server_port}\n"
            "access_key = the-access-key\nsecret_key = the&secret\n"
        )
        try:
            yield open_bucket(parse(text, "x.ini").offsite), requests
        finally:
            server.shutdown()


def failure(method, *arguments):
    with pytest.raises(BucketError) as caught:
        method(*arguments)
    return str(caught.value)


def require_checksum(request):
    if CHECKSUM not in request.headers:
        return 400, "InvalidRequest", "Object Lock needs an x-amz-checksum- header"
    return None


def refuse_checksum(request):
    if CHECKSUM in request.headers:
        return 400, "InvalidArgument", f"Unsupported header '{CHECKSUM}'"
    return None


def test_an_upload_has_the_checksum_that_object_lock_needs():
    with provider(require_checksum) as (bucket, requests):
        bucket.put("a", b"data")

    (request,) = requests
    sent = base64.b64decode(request.headers[CHECKSUM])
    assert sent == hashlib.sha256(b"data").digest()


def test_a_refused_checksum_is_left_out_until_it_is_required():
    rule = refuse_checksum
    with provider(lambda request: rule(request)) as (bucket, requests):
        bucket.put("a", b"")
        bucket.put("b", b"")
        rule = require_checksum
        bucket.put("c", b"")

    has_checksum = [CHECKSUM in each.headers for each in requests]
    assert has_checksum == [True, False, False, False, True]


@pytest.mark.parametrize("rule", [require_checksum, refuse_checksum])
def test_a_rule_about_checksums_does_not_hide_another_error(rule):
    full = 403, "AccessDenied", "Storage cap exceeded"
    with provider(lambda request: rule(request) or full) as (bucket, _):
        assert "Storage cap exceeded" in failure(bucket.put, "a", b"")


def test_a_request_that_timed_out_is_not_sent_in_another_form(monkeypatch):
    monkeypatch.setattr(s3, "BUCKET_REQUEST_SECONDS_MAX", 0.2)
    monkeypatch.setattr(s3, "_RETRIES", 0)

    def wait_for_hangup(request):
        request.rfile.read()

    with provider(wait_for_hangup) as (bucket, requests):
        assert "cannot be reached" in failure(bucket.put, "a", b"")

    assert all(CHECKSUM in each.headers for each in requests)


def test_objects_are_deleted_singly_without_bulk_delete():
    def refuse(request):
        if request.command == "POST":
            return 405, "MethodNotAllowed", ""
        return {
            "/backups/never": (404, "NoSuchKey", ""),
            "/backups/locked": (403, "AccessDenied", "It is locked"),
        }.get(request.path)

    with provider(refuse) as (bucket, requests):
        bucket.delete(["never", "a", "b"])
        assert {"/backups/a", "/backups/b"} < {each.path for each in requests}
        assert "It is locked" in failure(bucket.delete, ["locked"])


def test_the_providers_message_is_one_short_line_without_keys():
    message = f"It&apos;s not the-access-key\nor \x1b the&amp;secret {'x' * 5000}"
    with provider(lambda _: (403, "Odd.Code", message)) as (bucket, _):
        text = failure(bucket.put, "a", b"")

    assert "answers Odd.Code for" in text
    assert "It's not" in text
    assert "the-access-key" not in text
    assert "the&" not in text
    assert text.isprintable()
    assert len(text) < 500


def test_an_untrusted_certificate_is_named(tmp_path, monkeypatch):
    command = (
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj"
        " /CN=s3 -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE"
        " -keyout key -out certificate"
    )
    subprocess.run(command.split(), cwd=tmp_path, check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "certificate", tmp_path / "key")

    with provider(require_checksum, tls) as (bucket, _):
        assert "is not trusted (UnknownIssuer)" in failure(bucket.put, "a", b"")
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "certificate"))
    with provider(require_checksum, tls) as (bucket, _):
        bucket.put("a", b"")
