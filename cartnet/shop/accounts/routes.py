"""A balancer's routes for account and session calls."""

from typing import Any, Final

import msgspec
from twisted.internet.interfaces import IReactorTime

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.replication.client.interfaces import Client
from cartnet.replication.cluster.address import client_network, is_loopback
from cartnet.shop.accounts import calls
from cartnet.shop.accounts.client_address import args_with_address
from cartnet.shop.accounts.common_passwords import common_password_error, is_common
from cartnet.shop.accounts.login_route import LoginRoute
from cartnet.shop.accounts.results import Account, AccountCreated, MyRights
from cartnet.shop.accounts.rules import UNKNOWN_ACCOUNT
from cartnet.shop.accounts.shard_locator import LocalLookup, ShardLocator
from cartnet.shop.accounts.usernames import canonical_username
from cartnet.shop.api.identity import GET_ACCOUNT, AccountArgs
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.api.throttle import AddressLoginLimit, RateLimit
from cartnet.shop.routing.routes import Routes
from cartnet.shop.sessions.users import (
    FORBIDDEN,
    OPERATOR,
    AccountIdentity,
    is_guest,
    with_implied_rights,
)
from cartnet.shop.settings.cache import SettingsCache

RESET_REQUESTS_PER_MINUTE_MAX: Final = 10
"""The most password reset requests per minute from one client address. Further ones are
``rate_limited``. Loopback is exempt.
"""

REGISTRATIONS_PER_MINUTE_MAX: Final = 30
"""The most registrations, and the most new guests, per minute from one client address,
unless ``address_limit`` sets a limit for the call. Further requests are
``rate_limited``. Loopback is exempt.
"""

REGISTRATION_ADDRESSES_MAX: Final = 10_000
"""The most client addresses that the rate limit on registrations tracks. The oldest are
evicted first.
"""


class AccountRoutes:
    """Routes account calls to the username's shard, and checks staff rights.

    :param locate_locally: Looks a username up in this balancer's own copy of the
        username-to-shard directory.
    """

    def __init__(
        self,
        routes: Routes,
        settings: SettingsCache,
        environment: Environment,
        locate_locally: LocalLookup | None,
    ) -> None:
        clock, self._in_thread = environment.real_clock, environment.in_thread
        self._forwarder = routes.forwarder
        self._rights = routes.rights
        self._settings = settings
        self._locator = ShardLocator(
            routes.forwarder.balancers, routes.forwarder.shards, locate_locally
        )
        login = LoginRoute(routes.forwarder, self._locator, clock)
        configured = dict(settings.config.address_limit)
        self._registration_limit, self._guest_limit = (
            _per_minute_limit(clock, configured.get(call, REGISTRATIONS_PER_MINUTE_MAX))
            for call in ("create_account", "create_guest")
        )
        self._reset_limit = _per_minute_limit(clock, RESET_REQUESTS_PER_MINUTE_MAX)
        routes.add_default("account", self._forward)
        routes.add(calls.CREATE_ACCOUNT, self._create_account)
        routes.add(calls.CREATE_GUEST, self._create_guest)
        routes.add(calls.LOGIN, AddressLoginLimit(login.route, clock))
        routes.add(calls.LOGOUT, self._logout)
        routes.add(calls.GET_RIGHTS, self._get_rights)
        routes.add(calls.CHANGE_PASSWORD, self._change_password)
        routes.add(calls.REQUEST_RESET, self._request_reset)
        routes.add(calls.RESET_PASSWORD, self._reset_password)

    async def _create_account(
        self, context: RequestContext[calls.CreateAccountArgs]
    ) -> Account:
        _admit(self._registration_limit, context)
        if context.args.refuse_common:
            await self._require_uncommon(context.args.password)
        # Orders cannot move between shards, so an account that takes a guest's orders
        # is created on the guest's shard.
        session = context.request.session if context.args.keep_orders else None
        shards, preferred_shard = self._forwarder.shards, None
        if session is not None:
            try:
                issuer = await shards.find_issuer(session, context.deadline)
                preferred_shard = issuer.group.name
            except ApiError as error:
                if error.code != "unauthenticated":
                    raise
                session = None
        home = await self._locator.assign(
            context.args.username, context.deadline, preferred_shard
        )
        shard = await shards.assigned(home.shard, context.deadline)
        args = args_with_address(context)
        args.pop("refuse_common", None)
        if home.epoch:
            args["shard_epoch"] = home.epoch
        account = await send(
            shard.call,
            calls.CREATE_ACCOUNT(**args).decoded_as(AccountCreated),
            session=session,
            key=context.request.key or self._forwarder.new_key(),
            resend=True,
            deadline=context.deadline,
        )
        return Account(account.user, home.shard)

    async def _create_guest(self, context: RequestContext) -> msgspec.Raw:
        if not (await self._settings.get()).guests:
            raise ApiError(
                "forbidden",
                "this shop does not allow guest checkout: create an account",
            )
        _admit(self._guest_limit, context)
        forwarder, deadline = self._forwarder, context.deadline
        names = sorted(
            await forwarder.shards.open_names(deadline),
            key=lambda _: forwarder.new_key(),  # A random order.
        )
        if forwarder.probe is None:
            return await self._create_guest_on(names[0], deadline)
        return await forwarder.probe.call_any(names, self._create_guest_on, deadline)

    async def _create_guest_on(self, name: str, deadline: float) -> msgspec.Raw:
        shard = await self._forwarder.shards.assigned(name, deadline)
        # Retrying is safe: an unused session is harmless.
        return await send_raw(
            shard.call, calls.CREATE_GUEST(), resend=True, deadline=deadline
        )

    async def _logout(self, context: RequestContext) -> object:
        # Forward the logout as a write, with an idempotency key. If one attempt has an
        # unknown outcome and the retry is rejected, the caller is then told that the
        # outcome is unknown.
        group = self._forwarder.group_of(context.request)
        await self._forwarder.forward(context, group, write=True)
        return {}

    async def _get_rights(self, context: RequestContext) -> MyRights:
        staff = await self._rights.find(context.request.session, context.deadline)
        return MyRights(staff.rights, staff.withheld, staff.common_password)

    async def _request_reset(
        self, context: RequestContext[calls.RequestResetArgs]
    ) -> object:
        """Ask the username's shard for a reset link, or all shards for an address."""
        _admit(self._reset_limit, context)
        username, deadline = context.args.username, context.deadline
        if username is None:
            shards = await self._forwarder.shards.all(deadline)
        else:
            shards = [await self._locator.shard_of(username, deadline)]
        call = calls.REQUEST_RESET(**args_with_address(context))

        async def ask(shard: Client) -> None:
            await send_raw(shard.call, call, resend=True, deadline=deadline)

        await gather(map(ask, shards))
        return {}

    async def _reset_password(
        self, context: RequestContext[calls.ResetPasswordArgs]
    ) -> object:
        """Forward a new password without revealing if the account exists."""
        _admit(self._reset_limit, context)
        username, deadline = context.args.username, context.deadline
        args = args_with_address(context)
        if args.pop("refuse_common", False):
            await self._require_uncommon(context.args.password)
        shard = await self._locator.shard_of(username, deadline)
        return await shard.call(context.call.name, args, resend=True, deadline=deadline)

    # --- Existing accounts -----------------------------------------------------------

    async def _change_password(
        self, context: RequestContext[calls.ChangePasswordArgs]
    ) -> msgspec.Raw:
        if context.args.refuse_common:
            await self._require_uncommon(context.args.new_password)
        return await self._forward_to_issuer(context)

    async def _require_uncommon(self, password: str) -> None:
        if await self._in_thread(is_common, password):
            raise common_password_error()

    async def _forward_to_issuer(self, context: RequestContext) -> msgspec.Raw:
        """Forward the request to the group that issued the session."""
        group = self._forwarder.group_of(context.request)
        return await self._forwarder.forward(
            context, group, args_with_address(context), write=True
        )

    async def _forward(
        self, context: RequestContext[AccountArgs | calls.CreateResetArgs]
    ) -> object:
        """Forward a call about the caller's own account or, for staff, any account."""
        user, call, session = context.args.user, context.call, context.request.session
        if user is None and call in (GET_ACCOUNT, calls.END_SESSIONS):
            return await self._forward_to_issuer(context)
        if user is None and self._rights.is_inventory_session(session):
            raise ApiError(
                "forbidden",
                "name a customer in the parameter 'user': "
                "the operator's account cannot be "
                "changed or deleted this way",
            )
        if user is None and call is not calls.DELETE_ACCOUNT:
            return await self._forward_to_issuer(context)
        staff = await self._rights.find(session, context.deadline)
        if user is None:
            _require_no_rights(staff.rights + staff.withheld)
            return await self._delete_own_account(context, staff.user)
        if context.call.right not in staff.rights:
            FORBIDDEN.raise_()
        args = {**msgspec.to_builtins(context.args), "by": staff.user}
        if is_guest(user):
            return await self._forward_for_guest(context, args)
        shard, found = await self.look_up(user, context.deadline)
        args["user"] = found.user
        # An API token belongs to no account, even if it has an account's name.
        if found.user == staff.user and not self._rights.is_inventory_session(session):
            # A session alone must not be enough to take over its own account.
            if call is calls.CREATE_RESET:
                raise ApiError(
                    "forbidden",
                    "You cannot create a reset link for your own account. Change your "
                    "password in your account, or ask the operator for a link.",
                )
            if call is calls.CHANGE_ACCOUNT:  # The shard then checks the password.
                return await self._forward_to_issuer(context)
        if call is not GET_ACCOUNT:
            # These calls would let the staff member take the account over. Refuse them
            # if the account has any right that the staff member lacks.
            rights = await self._rights.rights_of(found, context.deadline)
            if not set(rights) <= with_implied_rights(staff.rights):
                FORBIDDEN.raise_()
            if call is calls.DELETE_ACCOUNT:
                _require_no_rights(rights)
        return await shard.call(call.name, args, resend=True, deadline=context.deadline)

    async def _delete_own_account(self, context: RequestContext, user: str) -> object:
        """Delete the caller's account. A retry that finds it gone succeeds."""
        try:
            return await self._forward_to_issuer(context)
        except ApiError as error:
            if error.code != "unauthenticated":
                raise
            session_error = error
        try:
            await self.look_up(user, context.deadline)
        except ApiError as other:
            if other.code == "not_found":
                return {}
            raise
        raise session_error

    async def look_up(
        self, user: str, deadline: float
    ) -> tuple[Client, AccountIdentity]:
        """Return the shard that holds an account, and the account.

        :raises ApiError: ``not_found``.
        """
        try:
            username = canonical_username(user)
        except ValueError:
            raise UNKNOWN_ACCOUNT.to_error() from None
        shard_name = await self._locator.locate(username, deadline)
        if shard_name is None:
            UNKNOWN_ACCOUNT.raise_()
        shard = await self._forwarder.shards.assigned(shard_name, deadline)
        call = GET_ACCOUNT(user=username, by=OPERATOR).decoded_as(AccountIdentity)
        return shard, await send(shard.call, call, resend=True, deadline=deadline)

    async def _forward_for_guest(
        self, context: RequestContext, args: dict[str, Any]
    ) -> object:
        """Send a call about a guest to all shards: a guest's shard is not recorded."""
        response: object = None
        for shard in await self._forwarder.shards.all(context.deadline):
            try:
                response = await shard.call(
                    context.request.call, args, resend=True, deadline=context.deadline
                )
            except ApiError as error:
                if error.code != "not_found":
                    raise
        return response or UNKNOWN_ACCOUNT.raise_()


def _per_minute_limit(clock: IReactorTime, count_max: int) -> RateLimit:
    return RateLimit(
        clock, count_max=count_max, seconds=60, keys_max=REGISTRATION_ADDRESSES_MAX
    )


def _admit(limit: RateLimit, context: RequestContext) -> None:
    if not is_loopback(context.caller.address):
        limit.admit(client_network(context.caller.address))


def _require_no_rights(rights: tuple[str, ...]) -> None:
    if rights:
        raise ApiError(
            "conflict",
            "this account has staff rights: the operator must remove those "
            "rights first",
            {"reason": "staff_account"},
        )
