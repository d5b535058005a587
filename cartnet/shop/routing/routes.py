"""The table of routes, by which a balancer or web server handles each public call."""

from collections.abc import Awaitable, Callable
from functools import partial
from typing import Any, Final

import msgspec
from msgspec.structs import replace
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.call import Access, AnyCall, Call, Destination
from cartnet.shop.api.request_context import Handler, RequestContext, Response
from cartnet.shop.routing.forwarder import Forwarder
from cartnet.shop.routing.rights import CallerRights, RightsChecker
from cartnet.shop.sessions.users import OPERATOR

type PackerRoute[A] = Callable[[RequestContext[A], str], Awaitable[object]]
"""Handles a call for a packer, whose name is its second argument."""


_CHECKED_BY_DEFAULT: Final[dict[Destination, tuple[Access, ...]]] = {
    "session": ("anyone", "shopper", "user", "operator"),
    "account": ("user", "staff"),
    "order": ("staff",),
    "inventory": ("anyone", "staff"),
}
"""The kinds of access that each default route can enforce."""


class Routes:
    """Collects the features' routes, which register themselves when they are created.

    A call that has no route of its own takes the default route of its ``group``.

    :ivar on_stop: The functions that end the routes' subscriptions.
    """

    def __init__(self, forwarder: Forwarder) -> None:
        self.forwarder = forwarder
        self.rights = RightsChecker(forwarder.inventory, forwarder.shards)
        self.on_stop: list[Callable[[], None]] = []
        self._own: dict[str, Handler] = {}
        self._for_packers: dict[str, PackerRoute[Any]] = {}
        self._defaults: dict[Destination, Handler] = {
            "session": self.forward_by_session,
            "inventory": self.forward_to_inventory,
        }

    def add[A: Arguments, R](self, call: Call[A, R], route: Handler[A, R]) -> None:
        """Give a call a route of its own."""
        assert call.name not in self._own, f"{call.name} has a route already"
        self._own[call.name] = route

    def add_default(self, group: Destination, route: Handler) -> None:
        """Set the default route of the calls to a group."""
        self._defaults[group] = route

    def add_for_packers[A: Arguments, R](
        self, call: Call[A, R], route: PackerRoute[A]
    ) -> None:
        """Open a call that needs the right ``orders`` to packers, by a second route.

        Only a client's own request takes it. So a route that checks its caller's access
        to an order with :meth:`call` admits no packer.
        """
        self._for_packers[call.name] = route

    def admit_packers(self, call: AnyCall, route: Handler) -> Handler:
        """Wrap a route, so that a packer whom it refuses gets the route for packers.

        If the call has no route for packers, ``route`` is returned unchanged.
        """
        if call.name not in self._for_packers:
            return route
        return partial(self._route_or_admit_packer, route)

    async def _route_or_admit_packer(
        self, route: Handler, context: RequestContext
    ) -> object:
        try:
            return await route(context)
        except ApiError as error:
            # To a customer, another customer's order is `not_found`.
            if error.code not in ("forbidden", "not_found"):
                raise
            caller = await self.rights.find(context.request.session, context.deadline)
            if not caller.is_packer:
                raise
        return await self._for_packers[context.call.name](context, caller.user)

    def replace[A: Arguments, R](
        self, call: Call[A, R], route: Handler[A, R]
    ) -> Handler[A]:
        """Replace a call's route. Return the old route, which the new one may call."""
        former, self._own[call.name] = self.find(call), route
        return former

    def find[A: Arguments, R](self, call: Call[A, R]) -> Handler[A, R]:
        """Return the route of a call."""
        if call.name in self._own:
            return self._own[call.name]
        assert call.access in _CHECKED_BY_DEFAULT.get(call.group, ()), (
            f"{call.name} needs a route of its own, because no default route to"
            f" {call.group!r} checks the access {call.access!r}"
        )
        return self._defaults[call.group]

    async def call[A: Arguments, R](
        self, call: Call[A, R], args: A, context: RequestContext
    ) -> Response[R]:
        """Route another call on behalf of a request's caller, within its deadline."""
        encoded = msgspec.Raw(msgspec.json.encode(args))
        request = replace(context.request, call=call.name, args=encoded, key=None)
        return await self.find(call)(
            RequestContext(request, context.caller, call, args, context.deadline)
        )

    async def fetch[A: Arguments, R](
        self, call: Call[A, R], args: A, context: RequestContext
    ) -> R:
        """Act like :meth:`call`, but decode the response."""
        response = await self.call(call, args, context)
        return call.decode_response(msgspec.json.encode(response))

    async def require_right(self, context: RequestContext) -> CallerRights:
        """Check that the caller has the staff right that the call requires."""
        right = context.call.right
        assert right is not None, f"{context.call.name} names no right"
        return await self.rights.require(
            context.request.session, right, context.deadline
        )

    async def is_staff(self, context: RequestContext) -> bool:
        """Return whether the caller makes a call as staff, and not as a customer.

        :raises ApiError: if the session is invalid, or lacks a staff call's right.
        """
        session, call = context.request.session, context.call
        if call.access == "staff":
            await self.require_right(context)
            return True
        caller = await self.rights.find(session, context.deadline)
        if call.access == "operator":
            is_inventory_session = self.rights.is_inventory_session(session)
            return (
                is_inventory_session and caller.user == OPERATOR and not caller.withheld
            )
        return call.right in caller.rights

    def forward_by_session(
        self, context: RequestContext, args: object = None
    ) -> Deferred[msgspec.Raw]:
        """Forward a request to the group that issued the session.

        :param args: The arguments to send instead of the request's.
        """
        request, call, forwarder = context.request, context.call, self.forwarder
        if call.access == "shopper":
            group = forwarder.shard_of(request)
        elif call.access == "operator":
            group = forwarder.require_inventory_session(request)
        else:
            group = forwarder.group_of(request)
        return forwarder.forward(context, group, args, write=call.command is not None)

    async def forward_to_inventory(self, context: RequestContext) -> msgspec.Raw:
        """Forward a request to the inventory group, after checking the staff right.

        If the call has the argument ``by``, it is set to the staff member's name.
        """
        request, call, forwarder = context.request, context.call, self.forwarder
        inventory = forwarder.inventory
        if call.access == "anyone":
            is_write = call.command is not None
            return await forwarder.forward(context, inventory, write=is_write)
        staff = await self.require_right(context)
        if "by" in call.trusted_fields:
            return await forwarder.forward_as_staff(context, inventory, staff.user)
        return await inventory.call(
            request.call, request.args, resend=True, deadline=context.deadline
        )
