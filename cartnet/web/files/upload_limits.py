"""Limits which requests may upload files, how large, and how many at once."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Final

from cartnet.base.errors import Refused
from cartnet.base.limits import (
    HTTP_BODY_BYTES_MAX,
    HTTP_UPLOADS_MAX,
    HTTP_UPLOADS_PER_ADDRESS_MAX,
    IMPORT_FILE_BYTES_MAX,
    UPLOADED_PICTURE_BYTES_MAX,
)
from cartnet.replication.cluster.address import is_loopback
from cartnet.web.files.catalogue import confirm_staff
from cartnet.web.http.requests import Visitor, refuse_foreign, session_of

if TYPE_CHECKING:
    from twisted.internet.interfaces import IReactorTime
    from twisted.web.server import Request

    from cartnet.web.http.requests import Calls

CATALOGUE: Final = "/api/v1/catalogue"
PICTURES: Final = "/api/v1/pictures"

_BYTES_MAX: Final = {
    (b"POST", CATALOGUE.encode()): IMPORT_FILE_BYTES_MAX,
    (b"POST", PICTURES.encode()): UPLOADED_PICTURE_BYTES_MAX,
}


class Uploads:
    """Limits the size and number of the uploads held in memory."""

    def __init__(self, calls: Calls, clock: IReactorTime) -> None:
        self._calls = calls
        self._clock = clock
        self._bringing: Counter[str] = Counter()

    def admit(self, request: Request, method: bytes, path: bytes) -> int:
        """Return a request's body limit in bytes, before its body is read.

        :raises Refused: ``unauthenticated`` for an upload without a session token.
        """
        allowed = _BYTES_MAX.get((method, path))
        if allowed is None:
            return HTTP_BODY_BYTES_MAX
        if session_of(request) is None:
            raise Refused("unauthenticated", "log in first: files are for the staff")
        return allowed

    async def seat(self, request: Request) -> None:
        """Check the user's permission and hold an upload slot until the request ends.

        :raises Refused: the errors of :func:`require_catalogue_permission`, or
            ``overloaded`` if no slot is free.
        """
        # Register first, because the connection may close while the session is checked.
        ended = request.notifyFinish().addErrback(lambda _: None)
        refuse_foreign(request)
        await confirm_staff(self._calls, self._clock, request)
        address = Visitor(request).address
        crowded = self._bringing[address] >= HTTP_UPLOADS_PER_ADDRESS_MAX
        if self._bringing.total() >= HTTP_UPLOADS_MAX or (
            crowded and not is_loopback(address)
        ):
            raise Refused(
                "overloaded", f"{HTTP_UPLOADS_MAX} files are being read here already"
            )
        self._bringing[address] += 1
        ended.addCallback(lambda _: self._release(address))

    def _release(self, address: str) -> None:
        self._bringing[address] -= 1
        if not self._bringing[address]:
            del self._bringing[address]
