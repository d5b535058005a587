"""A bucket at any provider that speaks S3. It needs the optional library obstore."""

import html
import os
import re
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from datetime import timedelta
from functools import partial
from typing import Final

from obstore.exceptions import BaseError
from obstore.store import S3Store

from cartnet.base.escapes import one_line
from cartnet.config.backups import Offsite
from cartnet.config.sections import SECRET_PLACEHOLDER
from cartnet.ops.backups.offsite.bucket import BucketError, StoredObject

BUCKET_REQUEST_SECONDS_MAX: Final = 120
"""The longest that one request to a bucket may take."""

_CONNECT_SECONDS_MAX: Final = 5
_RETRIES: Final = 3
_RETRY_SECONDS_MAX: Final = 10
_DELETES_AT_ONCE: Final = 16

_LIBRARY_ERRORS: Final = (BaseError, OSError, ValueError)

_CODE: Final = re.compile(r"<Code>([\w.-]{1,80})</Code>")
_MESSAGE: Final = re.compile(r"<Message>([^<]+)</Message>")
_CERTIFICATE: Final = re.compile(r"InvalidCertificate\(\s*(?:Other\w*\(\s*)*(\w+)")

_CHECK_KEYS: Final = "Check [backup] access_key and secret_key."
_CHECK_REGION: Final = "Check [backup] region and endpoint."
_ADVICE: Final = {
    "NoSuchBucket": "Correct the name, or create the bucket if the shop is new.",
    "InvalidAccessKeyId": _CHECK_KEYS,
    "SignatureDoesNotMatch": _CHECK_KEYS,
    "AccessDenied": "Allow the key to list, read, write and delete objects there.",
    "AuthorizationHeaderMalformed": _CHECK_REGION,
    "PermanentRedirect": _CHECK_REGION,
    "RequestTimeTooSkewed": "Set this machine's clock.",
}
"""The advice for each of S3's error codes."""


class S3Bucket:
    """Implements :class:`~cartnet.ops.backups.offsite.bucket.Bucket`."""

    def __init__(self, settings: Offsite) -> None:
        # Without keys, obstore would request credentials from the cloud provider's
        # metadata service.
        assert settings.endpoint and settings.access_key and settings.secret_key  # noqa: PT018
        # The library reads these variables, and some override its arguments.
        for variable in [name for name in os.environ if name.startswith("AWS_")]:
            del os.environ[variable]
        self.url, self._endpoint = settings.bucket, settings.endpoint.rstrip("/")
        self._keys = settings.secret_key, settings.access_key
        name, _, prefix = settings.bucket.removeprefix("s3://").partition("/")
        with self._translating_errors():
            open_store = partial(
                S3Store,
                name,
                prefix=prefix or None,
                endpoint=self._endpoint,
                virtual_hosted_style_request=False,  # The endpoint names no bucket.
                region=settings.region,
                access_key_id=settings.access_key,
                secret_access_key=settings.secret_key,
                client_options={
                    "allow_http": self._endpoint.startswith("http://"),
                    "connect_timeout": timedelta(seconds=_CONNECT_SECONDS_MAX),
                    "timeout": timedelta(seconds=BUCKET_REQUEST_SECONDS_MAX),
                },
                retry_config={
                    "max_retries": _RETRIES,
                    "retry_timeout": timedelta(seconds=_RETRY_SECONDS_MAX),
                },
            )
            self._store = open_store(checksum_algorithm="SHA256")
            # This one uses only the features that every provider has.
            self._basic_store = open_store(disable_bulk_delete=True)
        self._upload_stores = self._store, self._basic_store

    def put(self, name: str, data: bytes) -> None:
        """Store an object with or without a checksum, whichever the bucket accepts.

        AWS's Object Lock requires one. Other providers refuse it, each in its own way.
        """
        usual, other = self._upload_stores
        with self._translating_errors():
            try:
                # Providers have different rules for multipart uploads.
                usual.put(name, data, use_multipart=False)
            except _LIBRARY_ERRORS as first:
                if _has_timed_out(first):
                    raise
                try:
                    other.put(name, data, use_multipart=False)
                except _LIBRARY_ERRORS as second:
                    raise (second if "checksum" in str(first) else first) from None
                self._upload_stores = other, usual

    def get(self, name: str) -> bytes | None:
        data = None
        with self._translating_errors(), _ignoring_missing_object():
            data = bytes(self._store.get(name).bytes())
        return data  # noqa: RET504 (the block may be left early)

    def objects(self, folder: str) -> list[StoredObject]:
        with self._translating_errors():
            return [
                StoredObject(one["path"], one["size"], one["last_modified"].timestamp())
                for page in self._store.list(folder, chunk_size=1000)
                for one in page
            ]

    def folders(self, folder: str) -> list[str]:
        with self._translating_errors():
            paths = self._store.list_with_delimiter(folder or None)["common_prefixes"]
        return sorted(path.rpartition("/")[2] for path in paths)

    def delete(self, names: Sequence[str]) -> None:
        with self._translating_errors():
            try:
                self._store.delete(names)
            except _LIBRARY_ERRORS as error:
                if _has_timed_out(error):
                    raise
                # Some providers have no bulk delete, and Garage's fails if one of the
                # objects does not exist.
                with ThreadPoolExecutor(_DELETES_AT_ONCE) as pool:
                    list(pool.map(self._delete_one, names))

    def _delete_one(self, name: str) -> None:
        with _ignoring_missing_object():
            self._basic_store.delete(name)

    @contextmanager
    def _translating_errors(self) -> Iterator[None]:
        try:
            yield
        except _LIBRARY_ERRORS as error:
            raise BucketError(self._describe(str(error))) from None

    def _describe(self, error: str) -> str:
        """Turn the library's report, which has many lines, into a message."""
        if code := _CODE.search(error):
            advice = _ADVICE.get(code[1], "Your provider's manual explains this code.")
            text = f"{self._endpoint} answers {code[1]} for {self.url}. {advice}"
            if message := _MESSAGE.search(error):
                quoted = self._quote(html.unescape(message[1]))
                text += f' The provider says: "{quoted}".'
            return text
        if fault := _CERTIFICATE.search(error):
            return (
                f"The certificate of {self._endpoint} is not trusted ({fault[1]})."
                " Check [backup] endpoint, and the certificate's names and dates. If"
                " you run your own authority, add it to this machine's trusted ones."
            )
        causes = re.findall(r'(?:message|error): "([^"]+)"', error)
        reason = causes[-1] if causes else error.partition("\n")[0].rpartition(" - ")[2]
        return (
            f"{self.url} cannot be reached at {self._endpoint}:"
            f" {self._quote(reason)}. Check [backup] endpoint."
        )

    def _quote(self, text: str) -> str:
        """Make a server's text fit for logs and mails: one short line, without keys."""
        for key in self._keys:
            text = re.sub(rf"(?<!\w){re.escape(key)}(?!\w)", SECRET_PLACEHOLDER, text)
        return one_line(text).rstrip(".")


def _has_timed_out(error: Exception) -> bool:
    return "TimedOut" in str(error)


@contextmanager
def _ignoring_missing_object() -> Iterator[None]:
    try:
        yield
    except FileNotFoundError as error:
        if "NoSuchBucket" in str(error):
            raise
