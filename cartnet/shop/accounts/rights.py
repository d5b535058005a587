"""Whose session it is, and what they may do: asked of the inventory, which knows."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from cartnet.base.errors import Refused
from cartnet.shop.accounts.staff_rules import FORBIDDEN, RIGHTS, Right

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.replication.client.interfaces import Client


class Staff(msgspec.Struct):
    """Who asks, and what they may do besides shopping.

    :ivar rights: release 0.1.0 names none, and knows nobody but the operator.
    """

    user: str
    rights: tuple[str, ...] = RIGHTS


class Shopper(msgspec.Struct):
    """As much of an account as tells it from a later one of the same name."""

    user: str
    created_at: int


_STAFF = msgspec.json.Decoder(Staff)
_SHOPPER = msgspec.json.Decoder(Shopper)


class Rights:
    """Lets staff do what they may.

    :param inventory: which has the operator's sessions and tokens, and knows which
        shoppers are staff, too.
    :param shards: who have shoppers' sessions, by name.
    """

    def __init__(self, inventory: Client, shards: Mapping[str, Client]) -> None:
        self._inventory = inventory
        self._shards = shards

    def concern(self, session: str | None) -> bool:
        """Whether the inventory has given a session out: the operator's, or a token."""
        return (
            session is not None
            and session.partition(".")[0] == self._inventory.group.name
        )

    async def find(self, session: str | None, deadline: float) -> Staff:
        """Return whose session it is, and what they may do.

        :raises Refused: ``unauthenticated``; ``unavailable`` or ``timeout`` where
            nobody can tell.
        """
        if session is None:
            raise Refused("unauthenticated", "log in first: this call needs a session")
        if self.concern(session):
            answer = await self._inventory.call(
                "whoami", session=session, resend=True, deadline=deadline
            )
            return _STAFF.decode(answer)
        shard = self._shards.get(session.partition(".")[0])
        if shard is None:
            raise Refused("unauthenticated", "that is no session: log in")
        try:
            answer = await shard.call(
                "get_account", {}, session=session, resend=True, deadline=deadline
            )
            shopper = _SHOPPER.decode(answer)
            return Staff(shopper.user, await self.of(shopper, deadline))
        except Refused as refused:
            if refused.code != "bad_request":
                raise
            # An older release: shoppers do nothing but shop there.
            return Staff("", ())

    async def of(self, shopper: Shopper, deadline: float) -> tuple[str, ...]:
        """Return what a shopper may do besides shopping."""
        answer = await self._inventory.call(
            "find_staff",
            {"user": shopper.user, "created_at": shopper.created_at},
            resend=True,
            deadline=deadline,
        )
        return _STAFF.decode(answer).rights

    async def confirm(self, session: str | None, right: Right, deadline: float) -> str:
        """Return the name of the caller, who must have a right: see :meth:`require`."""
        return (await self.require(session, right, deadline)).user

    async def require(
        self, session: str | None, right: Right, deadline: float
    ) -> Staff:
        """Return the caller, who must have a right.

        :raises Refused: as :meth:`find`; ``forbidden`` where they do not have it,
            shoppers above all.
        """
        staff = await self.find(session, deadline)
        if not staff.rights:
            raise Refused("forbidden", "this is for the operator")
        if right not in staff.rights:
            FORBIDDEN.raise_()
        return staff
