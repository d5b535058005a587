"""Limits which requests may upload files, how large, and how many at once."""

from collections import Counter
from collections.abc import Awaitable, Callable
from typing import Final

from twisted.internet.interfaces import IReactorTime
lazy from twisted.web.server import Request

from cartnet.base.counters import decrement
from cartnet.base.errors import ApiError
from cartnet.base.limits import (
    HTTP_BODY_BYTES_MAX,
    IMPORT_FILE_BYTES_MAX,
    UPLOADED_PICTURE_BYTES_MAX,
)
from cartnet.replication.cluster.address import is_loopback
from cartnet.shop.settings.calls import GET_SETTINGS
from cartnet.web.files.catalogue import require_catalogue_permission
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.requests import (
    CallDispatcher,
    HttpCaller,
    reject_cross_origin,
    session_of,
)

HTTP_UPLOADS_PER_ADDRESS_MAX: Final = 2
"""The most concurrent uploads from one client address. Loopback is exempt."""

HTTP_UPLOADS_MAX: Final = 4
"""The most uploads of files at once. Further ones get ``overloaded``."""

REDIRECT_FILE_BYTES_MAX: Final = 32 * 1024**2
"""The largest file of redirects that can be uploaded."""

TAX_FILE_BYTES_MAX: Final = 32 * 1024**2
"""The largest file of tax rates that can be uploaded."""

DISCOUNT_FILE_BYTES_MAX: Final = 32 * 1024**2
"""The largest file of discount codes that can be uploaded."""

REVIEW_FILE_BYTES_MAX: Final = 64 * 1024**2
"""The largest file of product reviews that can be uploaded."""

SHIPMENT_FILE_BYTES_MAX: Final = 8 * 1024**2
"""The largest file of tracking numbers that can be uploaded."""

APP_BODY_BYTES_MAX: Final = 1024**2
"""The largest request body in WooCommerce's API."""

CATALOGUE: Final = "/api/v1/catalogue"
DISCOUNTS: Final = "/api/v1/discounts.csv"
PICTURES: Final = "/api/v1/pictures"
PRODUCT_REVIEWS: Final = "/api/v1/product-reviews.csv"
REDIRECTS: Final = "/api/v1/redirects.csv"
SHIPMENTS: Final = "/api/v1/shipments.csv"
TAX_TABLE: Final = "/api/v1/tax-table"

_BYTES_MAX: Final = {
    (b"POST", CATALOGUE.encode()): IMPORT_FILE_BYTES_MAX,
    (b"POST", DISCOUNTS.encode()): DISCOUNT_FILE_BYTES_MAX,
    (b"POST", PICTURES.encode()): UPLOADED_PICTURE_BYTES_MAX,
    (b"POST", PRODUCT_REVIEWS.encode()): REVIEW_FILE_BYTES_MAX,
    (b"POST", REDIRECTS.encode()): REDIRECT_FILE_BYTES_MAX,
    (b"POST", SHIPMENTS.encode()): SHIPMENT_FILE_BYTES_MAX,
    (b"POST", TAX_TABLE.encode()): TAX_FILE_BYTES_MAX,
}


async def require_upload_permission(shop: ShopClient) -> None:
    """Check that the user may upload files.

    The right to change the catalogue or the settings is enough, as both use pictures.

    :raises ApiError: the errors of :func:`require_catalogue_permission`.
    """
    try:
        await require_catalogue_permission(shop)
    except ApiError as refusal:
        if refusal.code != "forbidden":
            raise
        try:
            await shop.send_raw(GET_SETTINGS(), first=True)
        except ApiError as error:
            raise (refusal if error.code == "forbidden" else error) from None


class UploadLimiter:
    """Limits the size and number of uploads, which are stored on disk."""

    def __init__(
        self,
        calls: CallDispatcher,
        clock: IReactorTime,
        authenticate_app: Callable[[Request], Awaitable[object]] | None = None,
    ) -> None:
        self._authenticate_app = authenticate_app
        self._calls = calls
        self._clock = clock
        self._uploads_by_address: Counter[str] = Counter()

    def body_limit(self, request: Request, method: bytes, path: bytes) -> int:
        """Return a request's body limit in bytes, before its body is read.

        :raises ApiError: ``unauthenticated`` for an upload without a session token.
        """
        if path.startswith(b"/wp-json/"):
            # Only an app's large requests count as uploads, and need a slot.
            length = int(request.getHeader(b"Content-Length") or 0)
            is_small = length <= HTTP_BODY_BYTES_MAX
            return HTTP_BODY_BYTES_MAX if is_small else APP_BODY_BYTES_MAX
        allowed = _BYTES_MAX.get((method, path))
        if allowed is None:
            return HTTP_BODY_BYTES_MAX
        if session_of(request) is None:
            raise ApiError(
                "unauthenticated", "log in first: only staff may upload files"
            )
        return allowed

    async def acquire_upload_slot(self, request: Request, path: bytes) -> None:
        """Check the user's permission and hold an upload slot until the request ends.

        :raises ApiError: the errors of :func:`require_upload_permission`, or
            ``overloaded`` if no slot is free.
        """
        # Register first, because the connection may close while the session is checked.
        ended = request.notifyFinish().addErrback(lambda _: None)
        reject_cross_origin(request)
        shop = ShopClient(self._calls, self._clock, request)
        if path == SHIPMENTS.encode():
            await shop.require_right("packing")
        elif self._authenticate_app and path.startswith(b"/wp-json/"):
            await self._authenticate_app(request)
        else:
            await require_upload_permission(shop)
        address = HttpCaller(request).address
        at_address_limit = (
            self._uploads_by_address[address] >= HTTP_UPLOADS_PER_ADDRESS_MAX
        )
        if self._uploads_by_address.total() >= HTTP_UPLOADS_MAX or (
            at_address_limit and not is_loopback(address)
        ):
            raise ApiError(
                "overloaded",
                "too many uploads in progress (the limit is "
                f"{HTTP_UPLOADS_MAX}); try again later",
            )
        self._uploads_by_address[address] += 1
        ended.addCallback(lambda _: self._release(address))

    def _release(self, address: str) -> None:
        decrement(self._uploads_by_address, address)
