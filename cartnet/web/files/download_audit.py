"""Writes the staff's downloads of orders and documents to the audit log."""

from twisted.internet.defer import Deferred
from twisted.logger import Logger

from cartnet.base.errors import ApiError
from cartnet.base.logs.audit import AuditRecord
from cartnet.shop.accounts.calls import GET_RIGHTS
from cartnet.shop.api.audit import session_id
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.identity import WHOAMI
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.requests import HttpCaller, session_of


def record_download(
    shop: ShopClient,
    request: HttpRequest,
    name: str,
    logger: Logger,
    *,
    is_staff_only: bool = True,
) -> None:
    """Log that a file is being sent, without delaying it.

    :param is_staff_only: False if customers can get the file too. Their downloads are
        not logged, so that they cannot flood the log.
    """
    token, caller = session_of(request), HttpCaller(request)
    if token is None:
        return

    async def ask[T](call: BoundCall[T]) -> T | None:
        try:
            return await shop.send_once(call)
        except ApiError:
            return None

    async def record() -> None:
        if is_staff_only or ((own := await ask(GET_RIGHTS())) and own.rights):
            identity = await ask(WHOAMI())
            user = identity.user if identity else None
            args, session = {"file": name}, session_id(token)
            act = AuditRecord(user, caller.address, "download", "ok", args, session)
            logger.debug("{audit.what}: {audit.outcome}", audit=act)

    Deferred.fromCoroutine(record())
