"""Selects the calls that go into the audit log, and the details recorded for each."""

from __future__ import annotations

from collections import OrderedDict
from functools import partial
from typing import TYPE_CHECKING, Any, Final

import msgspec
from twisted.internet.defer import CancelledError, Deferred

from cartnet.base.errors import OUTCOME_UNKNOWN, Refused
from cartnet.base.limits import (
    AUDIT_CANCELLATIONS_MAX,
    AUDIT_OTHERS_PER_MINUTE_MAX,
    SESSIONS_REMEMBERED_MAX,
)
from cartnet.base.logs.audit import Act
from cartnet.replication.cluster.topology import INVENTORY
from cartnet.shop.accounts.rules import OPERATOR
from cartnet.shop.accounts.session_tokens import hashed
from cartnet.shop.api.definitions import STAFF_WRITES
from cartnet.shop.api.throttle import RateLimit

if TYPE_CHECKING:
    from collections.abc import Collection, Mapping

    from twisted.internet.interfaces import IReactorTime
    from twisted.logger import Logger

    from cartnet.shop.accounts.session_cache import Users
    from cartnet.shop.api.request_context import Asked, Method

_BY_NAME: Final = frozenset(
    {"create_account", "login", "request_reset", "reset_password"}
)
_OF_CUSTOMERS: Final = _BY_NAME | {
    "logout",
    "change_account",
    "change_password",
    "end_sessions",
    "delete_account",
}
"""The calls that customers may make on their own account. Staff add a ``user``."""

AUDITED: Final = (
    STAFF_WRITES
    | _OF_CUSTOMERS
    | {"cancel_order", "create_reset", "resume_receiver", "retry_mail"}
)

_SHOWN: Final = frozenset(
    {"item", "name", "batch", "order", "delivery", "user", "username", "rights"}
    | {"replica", "command", "group", "to"}
)
"""The non-numeric arguments that are safe to log. Any other could hold a secret."""

NOT_SHOWN: Final = "(not shown)"
_SESSION_DIGITS: Final = 8


class Audit:
    """Wraps handlers to write an audit record for each call, without delaying the call.

    Successful staff actions are always logged. Records that anyone can cause are rate
    limited, so that a flood cannot push staff actions out of the log.
    """

    def __init__(self, users: Users, clock: IReactorTime, logger: Logger) -> None:
        self._users = users
        self._logger = logger
        self._rations = RateLimit(
            clock, count_max=AUDIT_OTHERS_PER_MINUTE_MAX, seconds=60, keys_max=2
        )
        self._left_out = 0
        self._cancelled: OrderedDict[str, None] = OrderedDict()
        self._staff: OrderedDict[str, None] = OrderedDict()

    def around(
        self, methods: Mapping[str, Method], calls: Collection[str] = AUDITED
    ) -> dict[str, Method]:
        """Return ``methods`` with the handlers of ``calls`` wrapped for auditing."""
        return {
            name: partial(self.do, method) if name in calls else method
            for name, method in methods.items()
        }

    async def do(self, method: Method, asked: Asked) -> object:
        """Call a handler, and log the outcome."""
        token = asked.request.session
        learning = None
        if asked.request.call in _BY_NAME:
            token = None
        else:
            # Look the user up first, because the call may end the session.
            learning = Deferred.fromCoroutine(self._users.learn(asked))
        outcome = "internal"
        try:
            answer: Any = await method(asked)
            outcome = "ok"
            if asked.request.call == "login":
                token = answer["session"]
                self._users.note(answer["session"], asked.args.username)
            return answer
        except Refused as refused:
            outcome = refused.code
            raise
        except CancelledError:
            outcome = "timeout"
            raise
        finally:
            if learning is None:
                self.note(asked, token, outcome)
            else:
                learning.addCallback(lambda _: self.note(asked, token, outcome))

    def note(self, asked: Asked, token: str | None, outcome: str) -> None:
        """Log the outcome of a request that was made with the session ``token``."""
        call, who, args = asked.request.call, self._users.known(token), _shown(asked)
        is_done = outcome == "ok" or (outcome in OUTCOME_UNKNOWN and who is not None)
        of_staff = call not in _OF_CUSTOMERS or "user" in args or who == OPERATOR
        if outcome != "ok":
            # The call may have failed before the caller's rights were checked.
            of_staff = of_staff and self._is_staff(token)
        elif call == "cancel_order":
            # Only the first cancellation counts as a staff action. Repeats change
            # nothing, and also succeed for the order's customer.
            of_staff = args["order"] not in self._cancelled
            _remember(self._cancelled, args["order"], AUDIT_CANCELLATIONS_MAX)
        elif of_staff and token is not None:
            _remember(self._staff, hashed(token), SESSIONS_REMEMBERED_MAX)
        if not (is_done and of_staff):
            try:
                self._rations.admit("done" if is_done else "refused")
            except Refused:
                self._left_out += 1
                return
        is_account = outcome == "ok" and call != "request_reset"
        if not is_account and args.get("username", OPERATOR) != OPERATOR:
            # Users sometimes type a password as their username.
            args["username"] = NOT_SHOWN
        session = token and hashed(token)[:_SESSION_DIGITS]
        address = asked.caller.address or None
        act = Act(who, address, call, outcome, args, session, self._left_out)
        self._left_out = 0
        self._logger.debug("{audit.what}: {audit.outcome}", audit=act)

    def _is_staff(self, token: str | None) -> bool:
        """Return whether a session is the operator's, an API token, or has acted as
        staff.
        """
        return token is not None and (
            token.startswith(f"{INVENTORY}.") or hashed(token) in self._staff
        )


def _remember(newest: OrderedDict[str, None], key: str, count_max: int) -> None:
    newest[key] = None
    if len(newest) > count_max:
        newest.popitem(last=False)


def _shown(asked: Asked) -> dict[str, Any]:
    """Return the given arguments with secrets masked. Validation bounds their size."""
    return {
        name: value if name in _SHOWN or isinstance(value, int) else NOT_SHOWN
        for name, value in msgspec.structs.asdict(asked.args).items()
        if value is not None and value is not msgspec.UNSET
    }
