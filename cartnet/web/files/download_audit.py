"""Writes the staff's downloads of orders and documents to the audit log."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.base.logs.audit import AuditRecord
from cartnet.replication.rpc.requests import Request
from cartnet.shop.api.audit import session_id
from cartnet.shop.assembly.rate_limits import FollowUpCaller
from cartnet.web.http.requests import HttpCaller, session_of

if TYPE_CHECKING:
    from twisted.logger import Logger

    from cartnet.web.http.channel import HttpRequest
    from cartnet.web.http.requests import CallDispatcher


def record_download(
    calls: CallDispatcher,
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

    async def ask(call: str, field: str) -> Any:
        """Return a field of a call's response, or None if the call fails."""
        asked = Request(id=0, call=call, args=msgspec.Raw(b"{}"), session=token)
        try:
            response = await calls.call(asked, FollowUpCaller(caller))
        except ApiError:
            return None
        return msgspec.json.decode(msgspec.json.encode(response))[field]

    async def record() -> None:
        if is_staff_only or await ask("get_rights", "rights"):
            user = await ask("whoami", "user")
            args, session = {"file": name}, session_id(token)
            act = AuditRecord(user, caller.address, "download", "ok", args, session)
            logger.debug("{audit.what}: {audit.outcome}", audit=act)

    Deferred.fromCoroutine(record())
