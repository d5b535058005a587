"""Writes calls to the audit log, and masks the arguments that could be secret.

For the manual:

Each line of ``logs/audit.log`` is a JSON object with these fields:

:field at: The time in UTC, such as ``2026-12-01T09:30:00.120Z``.
:field address: The caller's IP address, or null.
:field via: The replica that received the action. Instead of a replica's name, it is
    ``cartnet`` for the web server, the admin port and a shop on PostgreSQL, and
    ``tool`` for ``cartnet backup``, ``restore`` and ``recover``.
:field who: The username, the token's name, ``(admin)``, the system user who ran a tool
    (in parentheses), or null.
:field what: The call or command.
:field outcome: ``ok``, an error code, or ``failed`` for a tool. After ``timeout``, the
    action may have taken effect.
:field reason: An error's reason, such as ``code_required`` (the password was right), or
    ``recovery_code`` for a login with one.
:field args: The arguments that are numbers, percentages, ids or names. Other text is
    replaced by ``(not shown)``. So is the username in a customer's failed login,
    because the customer may have typed a password there.
:field session: A short identifier of the session.
:field left_out: The number of preceding actions that the rate limit kept out of the
    log.

These values of ``what`` help after a theft:

:event payment_details: The ``old`` and ``new`` values in full, on the host that saved
    them. The matching ``change_settings`` has the caller's address.
:event download: The ``file`` that staff downloaded: orders, books or invoices.
:event export_guest: A search for, or download of, a guest's data.
:event export_account: A download of an account's data.
:event export_order: A download of one order's personal data.
:event find_buyers: A page of the list of buyers, or a search in it, without the search
    text.
:event list_preorders: A page of the customers who wait for an ``item``.
:event lost_events: The ``count`` of entries that were lost from this time on, because
    the log could not be written.
"""

from collections import OrderedDict
from collections.abc import Container
from functools import cache, partial
from typing import Any, Final

import msgspec
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cartnet.base.errors import OUTCOME_UNKNOWN, ApiError
from cartnet.base.limits import SESSIONS_CACHED_MAX
from cartnet.base.logs.audit import AuditRecord
from cartnet.replication.cluster.topology import INVENTORY
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import SafeToLog, annotated_fields
from cartnet.shop.api.call import AnyCall
from cartnet.shop.api.request_context import Handler, RequestContext
from cartnet.shop.api.session_cache import SessionUserCache
from cartnet.shop.api.throttle import RateLimit
from cartnet.shop.sessions.tokens import hash_token
from cartnet.shop.sessions.users import OPERATOR

AUDIT_OTHERS_PER_MINUTE_MAX: Final = 60
"""The most rejected requests that each listening port writes to the audit log per
minute. The same limit applies separately to customers' actions.
"""

AUDIT_CANCELLATIONS_MAX: Final = 4_096
"""The number of cancelled orders that a listening port remembers, so that it does not
audit a repeated cancellation as a staff action.
"""

NOT_SHOWN: Final = "(not shown)"
_SESSION_DIGITS: Final = 8


class Audit:
    """Wraps handlers to write an audit record for each call, without delaying the call.

    Successful staff actions are always logged. Records that anyone can cause are rate
    limited, so that a flood cannot push staff actions out of the log.
    """

    def __init__(
        self, users: SessionUserCache, clock: IReactorTime, logger: Logger
    ) -> None:
        self._users = users
        self._logger = logger
        self._rate_limit = RateLimit(
            clock, count_max=AUDIT_OTHERS_PER_MINUTE_MAX, seconds=60, keys_max=2
        )
        self._dropped_count = 0
        self._cancelled: OrderedDict[str, None] = OrderedDict()
        self._staff: OrderedDict[str, None] = OrderedDict()

    def wrap(self, call: AnyCall, handler: Handler) -> Handler:
        """Return a call's handler, wrapped if the call is audited."""
        return handler if call.audit is None else partial(self.call_and_log, handler)

    async def call_and_log(
        self, handler: Handler, context: RequestContext[Any]
    ) -> object:
        if context.call.is_audited and not context.call.is_audited(context.args):
            return await handler(context)
        token = context.request.session
        user_lookup = None
        if context.call.audit == "username":
            token = None
        else:
            # Look the user up first, because the call may end the session.
            user_lookup = Deferred.fromCoroutine(self._users.load(context))
        outcome, reason = "internal", None
        try:
            response: Any = await handler(context)
            outcome = "ok"
            if context.request.call == "login":
                token = response.session
                self._users.put(response.session, response.user)
                if context.args.has_recovery_code:
                    reason = "recovery_code"
            return response
        except ApiError as error:
            outcome, reason = error.code, error.details.get("reason")
            raise
        except CancelledError:
            outcome = "timeout"
            raise
        finally:
            if user_lookup is None:
                self.log(context, token, outcome, reason)
            else:
                user_lookup.addCallback(
                    lambda _: self.log(context, token, outcome, reason)
                )

    def log(
        self,
        context: RequestContext[Any],
        token: str | None,
        outcome: str,
        reason: str | None = None,
    ) -> None:
        """Log the outcome of a request that was made with the session ``token``."""
        call, user, args = (
            context.request.call,
            self._users.get(token),
            _masked(context.args, context.call.logged_fields),
        )
        is_done = outcome == "ok" or (outcome in OUTCOME_UNKNOWN and user is not None)
        is_staff_action = (
            context.call.audit in ("staff", None) or "user" in args or user == OPERATOR
        )
        if outcome != "ok":
            # The call may have failed before the caller's rights were checked.
            is_staff_action = is_staff_action and self._is_staff(token)
        elif call == "cancel_order":
            # Only the first cancellation counts as a staff action. Repeats change
            # nothing, and also succeed for the order's customer.
            is_staff_action = args["order"] not in self._cancelled
            _remember(self._cancelled, args["order"], AUDIT_CANCELLATIONS_MAX)
        elif is_staff_action and token is not None:
            _remember(self._staff, hash_token(token), SESSIONS_CACHED_MAX)
        if not (is_done and is_staff_action):
            try:
                self._rate_limit.admit("done" if is_done else "refused")
            except ApiError:
                self._dropped_count += 1
                return
        is_account = outcome == "ok" and call != "request_reset"
        if not is_account and args.get("username", OPERATOR) != OPERATOR:
            # Users sometimes type a password as their username.
            args["username"] = NOT_SHOWN
        session = token and session_id(token)
        address = context.caller.address or None
        act = AuditRecord(
            user, address, call, outcome, args, session, self._dropped_count, reason
        )
        self._dropped_count = 0
        self._logger.debug("{audit.what}: {audit.outcome}", audit=act)

    def _is_staff(self, token: str | None) -> bool:
        """Return whether a session is known to belong to staff.

        This holds for the operator's sessions, for API tokens, and for any session that
        has recently performed a staff action.
        """
        return token is not None and (
            token.startswith(f"{INVENTORY}.") or hash_token(token) in self._staff
        )


def session_id(token: str) -> str:
    """Return the name of a session in the audit log. It is useless for logging in."""
    return hash_token(token)[:_SESSION_DIGITS]


def _remember(newest: OrderedDict[str, None], key: str, count_max: int) -> None:
    newest[key] = None
    if len(newest) > count_max:
        newest.popitem(last=False)


def _masked(args: Arguments, logged: Container[str]) -> dict[str, Any]:
    """Return the given arguments with secrets masked. Validation bounds their size."""
    return {
        name: _shown(value) if name in logged or isinstance(value, int) else NOT_SHOWN
        for name, value in msgspec.structs.asdict(args).items()
        if value is not None and value is not msgspec.UNSET
    }


def _shown(value: object) -> object:
    """Return an argument's value as the audit log shows it.

    In a nested object, each field is masked unless it is an integer or is marked
    ``SafeToLog``.
    """
    if isinstance(value, tuple):
        return tuple(map(_shown, value))
    if isinstance(value, Arguments):
        return _masked(value, _logged_fields(type(value)))
    return value


@cache
def _logged_fields(arguments: type) -> frozenset[str]:
    return frozenset(annotated_fields(arguments, SafeToLog))
