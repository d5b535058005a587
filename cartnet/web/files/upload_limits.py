"""Which requests may bring files, how large, and how many of them at once."""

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
    """Counts the files that are in memory."""

    def __init__(self, calls: Calls, clock: IReactorTime) -> None:
        self._calls = calls
        self._clock = clock
        self._bringing: Counter[str] = Counter()

    def admit(self, request: Request, method: bytes, path: bytes) -> int:
        """Return how many bytes a request may bring, whose head alone is here.

        :raises Refused: ``unauthenticated`` for whoever does not even claim to be of
            the staff.
        """
        allowed = _BYTES_MAX.get((method, path))
        if allowed is None:
            return HTTP_BODY_BYTES_MAX
        if session_of(request) is None:
            raise Refused("unauthenticated", "log in first: files are for the staff")
        return allowed

    async def seat(self, request: Request) -> None:
        """Give a file one of the places until its answer, once it is the staff's.

        :raises Refused: as :func:`confirm_staff`; ``overloaded``: so many others bring
            files.
        """
        # Asked for first: the connection may end while the session is looked up.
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
