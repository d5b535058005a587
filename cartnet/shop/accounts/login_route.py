"""A balancer's route for ``login``, which takes a username or an email address.

A failed login must not reveal which addresses have accounts. So it always ends with an
ordinary login under the typed name, whose error and limits are the ones reported, and
it is delayed until three more passwords could have been checked.
"""

from typing import Final, Literal

from twisted.internet.interfaces import IReactorTime

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather, pause
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.accounts import calls
from cartnet.shop.accounts.client_address import args_with_address
from cartnet.shop.accounts.email_lookup import LOGIN_ACCOUNTS_MAX
from cartnet.shop.accounts.results import FoundLogins, Session
from cartnet.shop.accounts.shard_locator import ShardLocator
from cartnet.shop.addresses.mail_addresses import is_address
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.routing.forwarder import Forwarder
from cartnet.shop.routing.reach import reach_all
from cartnet.shop.sessions.users import OPERATOR

type _Login = RequestContext[calls.LoginArgs]

_DELAY_SECONDS_MAX: Final = 1.0

_SEVERAL_ACCOUNTS: Final = CommandRejected(
    "unauthenticated",
    "Several accounts have this email address and password. Enter your username.",
    {"reason": "several_accounts"},
)

# This code makes the attempt count towards the client's limit on failed logins.
_UNREACHABLE: Final = CommandRejected(
    "unauthenticated",
    "The password is wrong, or the account's shard is down. Try again later.",
    {"reason": "accounts_unreachable"},
)


class LoginRoute:
    """Finds the account that a login is for, and sends the login to its group."""

    def __init__(
        self, forwarder: Forwarder, locator: ShardLocator, clock: IReactorTime
    ) -> None:
        self._forwarder = forwarder
        self._locator = locator
        self._clock = clock

    async def route(self, context: _Login) -> Session:
        name, deadline = context.args.username, context.deadline
        if name == OPERATOR:
            return await self._log_in(context, self._forwarder.inventory, name)
        home = await self._locator.find_shard(name, deadline)
        shard = home or await self._locator.choose_stand_in(name, deadline)
        if not is_address(name):
            return await self._log_in(context, shard, name)
        if home is not None and (await _find_logins(context, home)).is_username:
            return await self._log_in_slowly(context, home, checks_done=0)
        return await self._log_in_by_address(context, shard)

    async def _log_in_by_address(self, context: _Login, stand_in: Client) -> Session:
        shards, missing = await reach_all(self._forwarder, context.deadline)
        accounts = await _find_accounts(context, shards)
        results = [await _check_password(context, *each) for each in accounts]
        if results.count("right") > 1:
            _SEVERAL_ACCOUNTS.raise_()
        if "right" in results:
            return await self._log_in(context, *accounts[results.index("right")])
        if shards and stand_in.group.name in missing:
            stand_in = shards[0]
        try:
            return await self._log_in_slowly(context, stand_in, results.count("wrong"))
        except ApiError as error:
            if missing and error.code == "unauthenticated":
                raise _UNREACHABLE.to_error() from None
            raise

    async def _log_in_slowly(
        self, context: _Login, shard: Client, checks_done: int
    ) -> Session:
        """Log in under the typed name, and delay a wrong password's response."""
        started_at = self._clock.seconds()
        try:
            return await self._log_in(context, shard, context.args.username)
        except ApiError as error:
            if error.code == "unauthenticated" and "reason" not in error.details:
                one_check = self._clock.seconds() - started_at
                delay = one_check * (LOGIN_ACCOUNTS_MAX - checks_done)
                await pause(self._clock, min(delay, _DELAY_SECONDS_MAX))
            raise

    async def _log_in(self, context: _Login, group: Client, username: str) -> Session:
        return await send(
            group.call,
            calls.LOGIN(**args_with_address(context) | {"username": username}),
            session=context.request.session,
            # The key lets a resent login use its code again. A client must not choose
            # the key, or its whole request could be replayed.
            key=self._forwarder.new_key() if context.args.code else None,
            resend=True,  # An extra session that nobody uses is harmless.
            deadline=context.deadline,
        )


async def _find_logins(context: _Login, shard: Client) -> FoundLogins:
    call = calls.FIND_LOGINS(context.args.username)
    try:
        return await send(shard.call, call, resend=True, deadline=context.deadline)
    except ApiError as error:
        if error.code != "bad_request":
            raise
        # A shard without `versions.LOGIN_BY_ADDRESS` knows only usernames.
        return FoundLogins((), is_username=True)


async def _find_accounts(
    context: _Login, shards: list[Client]
) -> list[tuple[Client, str]]:
    """Return the shard and the username of each account to try."""
    lists = await gather(_find_logins(context, shard) for shard in shards)
    homes = {
        account: shard
        for shard, found in zip(shards, lists, strict=True)
        for account in found.accounts
    }
    return [(homes[each], each.user) for each in sorted(homes)[:LOGIN_ACCOUNTS_MAX]]


async def _check_password(
    context: _Login, shard: Client, username: str
) -> Literal["right", "wrong", "limited"]:
    call = calls.CHECK_PASSWORD(**args_with_address(context) | {"username": username})
    session, deadline = context.request.session, context.deadline
    try:
        await send_raw(
            shard.call, call, session=session, resend=True, deadline=deadline
        )
    except ApiError as error:
        if error.code not in ("unauthenticated", "rate_limited"):
            raise
        return "wrong" if error.code == "unauthenticated" else "limited"
    return "right"
