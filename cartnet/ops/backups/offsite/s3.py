"""A bucket at any provider that speaks S3. It needs the optional library obstore."""

from __future__ import annotations

import os
import re
from contextlib import contextmanager
from datetime import timedelta
from typing import TYPE_CHECKING, Final

from obstore.exceptions import BaseError
from obstore.store import S3Store

from cartnet.base.escapes import one_line
from cartnet.ops.backups.offsite.bucket import BucketError, StoredObject

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from cartnet.config.backups import Offsite

BUCKET_REQUEST_SECONDS_MAX: Final = 120
"""The longest that one request to a bucket may take."""

_CONNECT_SECONDS_MAX: Final = 5
_RETRIES: Final = 3
_RETRY_SECONDS_MAX: Final = 10
_REASON_CHARACTERS_MAX: Final = 300

_CODE: Final = re.compile(r"<Code>(\w+)</Code>")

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
        name, _, prefix = settings.bucket.removeprefix("s3://").partition("/")
        with self._translating_errors():
            self._store = S3Store(
                name,
                prefix=prefix or None,
                endpoint=self._endpoint,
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

    def put(self, name: str, data: bytes) -> None:
        with self._translating_errors():
            # Providers have different rules for multipart uploads.
            self._store.put(name, data, use_multipart=False)

    def get(self, name: str) -> bytes | None:
        with self._translating_errors():
            try:
                return bytes(self._store.get(name).bytes())
            except FileNotFoundError as error:
                if "NoSuchBucket" in str(error):
                    raise
                return None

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
            self._store.delete(names)

    @contextmanager
    def _translating_errors(self) -> Iterator[None]:
        try:
            yield
        except (BaseError, OSError, ValueError) as error:
            raise BucketError(self._describe(str(error))) from None

    def _describe(self, error: str) -> str:
        """Turn the library's report, which has many lines, into a message."""
        if code := _CODE.search(error):
            advice = _ADVICE.get(code[1], "Your provider's manual explains this code.")
            return f"{self._endpoint} answers {code[1]} for {self.url}. {advice}"
        causes = re.findall(r'(?:message|error): "([^"]+)"', error)
        reason = causes[-1] if causes else error.partition("\n")[0].rpartition(" - ")[2]
        return (
            f"{self.url} cannot be reached at {self._endpoint}:"
            f" {one_line(reason)[:_REASON_CHARACTERS_MAX]}. Check [backup] endpoint."
        )
