"""Looks up a caller's identity and staff rights, for a balancer or the web server."""

import msgspec

from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.identity import FIND_STAFF, GET_ACCOUNT, WHOAMI, StaffRights
from cartnet.shop.api.sender import send
from cartnet.shop.sessions.users import (
    FORBIDDEN,
    OPERATOR,
    RIGHTS,
    AccountIdentity,
    Right,
)
from cartnet.shop.shards.clients import ShardClients


class CallerRights(msgspec.Struct):
    """A caller's username and staff rights.

    :ivar withheld: the rights that the caller cannot use without a second factor, or
        without a better password.
    :ivar common_password: whether a common password is why rights are withheld.
    """

    user: str
    rights: tuple[str, ...]
    withheld: tuple[str, ...] = ()
    common_password: bool = False

    @property
    def is_packer(self) -> bool:
        """True if the caller may pack and ship orders, but not manage them."""
        return "packing" in self.rights and "orders" not in self.rights


class _Account(AccountIdentity):
    totp: bool = False
    common_password: bool = False
    unchecked_password: bool = False


class RightsChecker:
    """Checks that callers have the staff rights that their calls need.

    :param inventory: the group that stores the operator's sessions, API tokens and the
        rights of staff accounts.
    :param shards: the groups that store customers' sessions, by name.
    """

    def __init__(self, inventory: Client, shards: ShardClients) -> None:
        self._inventory = inventory
        self._shards = shards

    def is_inventory_session(self, session: str | None) -> bool:
        """Return whether a session is the operator's or is an API token."""
        return (
            session is not None
            and session.partition(".")[0] == self._inventory.group.name
        )

    async def find(self, session: str | None, deadline: float) -> CallerRights:
        """Return the user and the rights of a session.

        :raises ApiError: ``unauthenticated`` if the session is invalid, or
            ``unavailable`` or ``timeout`` if a group does not respond.
        """
        if session is None:
            raise ApiError("unauthenticated", "log in first: this call needs a session")
        if self.is_inventory_session(session):
            caller = await send(
                self._inventory.call,
                WHOAMI.bind(None).decoded_as(CallerRights),
                session=session,
                resend=True,
                deadline=deadline,
            )
            if caller.user == OPERATOR and not caller.rights:
                return CallerRights(OPERATOR, (), RIGHTS, common_password=True)
            return caller
        shard = await self._shards.find_issuer(session, deadline)
        call = GET_ACCOUNT().decoded_as(_Account)
        account = await send(
            shard.call, call, session=session, resend=True, deadline=deadline
        )
        grant = await self._find_grant(account, deadline)
        if grant.rights and account.common_password:
            return CallerRights(account.user, (), grant.rights, common_password=True)
        if grant.rights and account.unchecked_password:
            raise ApiError(
                "unauthenticated",
                "The shop has been upgraded. Log in again to use your staff rights.",
            )
        if grant.totp_required and not account.totp:
            return CallerRights(account.user, (), withheld=grant.rights)
        return CallerRights(account.user, grant.rights)

    async def rights_of(
        self, account: AccountIdentity, deadline: float
    ) -> tuple[str, ...]:
        """Return the staff rights of a customer's account, including withheld ones."""
        return (await self._find_grant(account, deadline)).rights

    async def _find_grant(
        self, account: AccountIdentity, deadline: float
    ) -> StaffRights:
        call = FIND_STAFF(user=account.user, created_at=account.created_at)
        return await send(self._inventory.call, call, resend=True, deadline=deadline)

    async def confirm(self, session: str | None, right: Right, deadline: float) -> str:
        """Check a right as :meth:`require` does, and return the caller's username."""
        return (await self.require(session, right, deadline)).user

    async def require(
        self, session: str | None, right: Right, deadline: float
    ) -> CallerRights:
        """Check that the caller has a right, and return the caller.

        :raises ApiError: as :meth:`find` does, or ``forbidden`` if the caller lacks the
            right.
        """
        staff = await self.find(session, deadline)
        if staff.common_password:
            raise ApiError(
                "forbidden",
                "Your password is too common for staff. Open /operator again to change"
                " it.",
                {"reason": "common_password"},
            )
        if staff.withheld:
            raise ApiError(
                "forbidden",
                "Staff need a second factor. Open /operator again to set it up.",
                {"reason": "totp_required"},
            )
        if not staff.rights:
            raise ApiError("forbidden", "only staff may make this call")
        if right not in staff.rights:
            FORBIDDEN.raise_()
        return staff
