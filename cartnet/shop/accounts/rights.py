"""Looks up a caller's identity and staff rights, from a balancer or the console."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from cartnet.base.errors import Refused
from cartnet.shop.accounts.staff_rules import FORBIDDEN, RIGHTS, Right

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.replication.client.interfaces import Client


class Staff(msgspec.Struct):
    """A caller's username and staff rights.

    :ivar rights: defaults to all, because release 0.1.0 omits the field and has only
        the operator.
    """

    user: str
    rights: tuple[str, ...] = RIGHTS


class Shopper(msgspec.Struct):
    """Identifies an account, even if its username is later registered again."""

    user: str
    created_at: int


_STAFF = msgspec.json.Decoder(Staff)
_SHOPPER = msgspec.json.Decoder(Shopper)


class Rights:
    """Checks that callers have the staff rights that their calls need.

    :param inventory: the group that stores the operator's sessions, API tokens and the
        rights of staff accounts.
    :param shards: the groups that store customers' sessions, by name.
    """

    def __init__(self, inventory: Client, shards: Mapping[str, Client]) -> None:
        self._inventory = inventory
        self._shards = shards

    def concern(self, session: str | None) -> bool:
        """Return whether a session is the operator's or is an API token."""
        return (
            session is not None
            and session.partition(".")[0] == self._inventory.group.name
        )

    async def find(self, session: str | None, deadline: float) -> Staff:
        """Return the user and the rights of a session.

        :raises Refused: ``unauthenticated`` if the session is invalid, or
            ``unavailable`` or ``timeout`` if a group does not respond.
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
            # An older release rejects the call. It has no staff accounts.
            return Staff("", ())

    async def of(self, shopper: Shopper, deadline: float) -> tuple[str, ...]:
        """Return the staff rights of a customer's account."""
        answer = await self._inventory.call(
            "find_staff",
            {"user": shopper.user, "created_at": shopper.created_at},
            resend=True,
            deadline=deadline,
        )
        return _STAFF.decode(answer).rights

    async def confirm(self, session: str | None, right: Right, deadline: float) -> str:
        """Check a right as :meth:`require` does, and return the caller's username."""
        return (await self.require(session, right, deadline)).user

    async def require(
        self, session: str | None, right: Right, deadline: float
    ) -> Staff:
        """Check that the caller has a right, and return the caller.

        :raises Refused: as :meth:`find` does, or ``forbidden`` if the caller lacks the
            right.
        """
        staff = await self.find(session, deadline)
        if not staff.rights:
            raise Refused("forbidden", "this is for the operator")
        if right not in staff.rights:
            FORBIDDEN.raise_()
        return staff
