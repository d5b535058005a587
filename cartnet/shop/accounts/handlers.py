"""Handlers for the account calls of customers (in a shard) and of the operator."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, TypeAlias
from urllib.parse import quote

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.base.limits import LOGIN_FAILURES_REMEMBERED_MAX, RESET_MAILS_PER_HOUR_MAX
from cartnet.replication.objects.group import time_at
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts import shard_rules
from cartnet.shop.accounts.deletion import GUEST, is_guest
from cartnet.shop.accounts.session_tokens import TOKEN_BYTES, hashed, new_token
from cartnet.shop.accounts.usernames import is_plain, skeleton
from cartnet.shop.api.throttle import RateLimit
from cartnet.shop.machines.commands import (
    AllowReset,
    ChangeAccount,
    CreateAccount,
    DeleteAccount,
    EndSessions,
    OpenGuest,
    RevokeResets,
    SetPassword,
)
from cartnet.shop.machines.results import AccountCreated, AccountDeleted, AccountExists
from cartnet.shop.notifications.mail_addresses import is_address

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from cartnet.base.environment import Seams
    from cartnet.config.shop import Shop
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.accounts.logins import Logins
    from cartnet.shop.api.dispatcher import Answering
    from cartnet.shop.api.request_context import Asked, Method
    from cartnet.shop.machines import results
    from cartnet.shop.machines.state import Account

GUEST_LETTERS: Final = 16
"""The number of random letters in a guest's name, enough to make it unique."""

_A: Final = ord("a")

MailLink: TypeAlias = "Callable[[str, str, str], None]"
"""Mails a password reset link. The arguments are email address, username and link."""


class OwnAccount:
    """The account calls that customers and the operator have in common.

    :ivar dispatcher: Set by the owner after construction, because the dispatcher is
        built from these handlers.
    :ivar logins: Verifies and hashes passwords. It is also set after construction.
    :ivar public: The handlers that any client may call, by call name.
    :ivar internal: The handlers that only balancers may call, by call name.
    """

    answering: Answering
    logins: Logins

    def __init__(self) -> None:
        self.public: Mapping[str, Method] = {
            "get_account": self._get,
            "end_sessions": self._end_sessions,
        }
        self.internal: Mapping[str, Method] = {"change_password": self._change_password}

    async def account(self, asked: Asked) -> Account:
        """Return the session's account or, in a staff call, the account named by
        ``user``.

        :raises Refused: ``unauthenticated`` or ``not_found``.
        """
        if getattr(asked.args, "by", None) is None:
            user = self.answering.user(asked)
        else:
            named = asked.args.user

            def user(_: Tables) -> str:
                return str(named)

        return await self.answering.read_now(
            asked,
            lambda tables: (
                accounts.find(tables, user(tables)) or accounts.UNKNOWN.raise_()
            ),
        )

    async def _get(self, asked: Asked) -> results.Account:
        account, now = await self.account(asked), self.answering.store.now()
        return await self.answering.read_now(
            asked,
            lambda tables: accounts.shown(tables, account, time_at(tables, now)),
        )

    async def _change_password(self, asked: Asked) -> object:
        """Change the password. If the new one is already set, treat the call as a
        retry.
        """
        account, args = await self.account(asked), asked.args
        if is_guest(account.username):
            raise Refused("forbidden", "a guest has no password: create an account")
        right = await self.logins.prove_own(
            asked, account, args.password, args.new_password
        )
        if right != args.password:
            return await self._get(asked)
        command = SetPassword(
            username=account.username,
            password_hash=await self.logins.hash(asked, args.new_password),
            was=account.password_hash,
            session=self.answering.session(asked),
        )
        return await self.answering.propose(command, asked.deadline)

    async def _end_sessions(self, asked: Asked) -> object:
        account = await self.account(asked)
        await self.answering.propose(EndSessions(account.username), asked.deadline)
        return {}


class AccountCalls(OwnAccount):
    """The account calls of a shard, which has customers' accounts."""

    def __init__(self, seams: Seams, shop: Shop, mail_link: MailLink | None) -> None:
        """:param mail_link: None if the shop sends no mail."""
        super().__init__()
        self._token_bytes = seams.token_bytes
        self._shop = shop
        self._mail_link = mail_link
        self._mails = RateLimit(
            seams.clock,
            count_max=RESET_MAILS_PER_HOUR_MAX,
            seconds=3600,
            keys_max=LOGIN_FAILURES_REMEMBERED_MAX,
        )
        self.internal = {
            **self.internal,
            "create_account": self._create,
            "create_guest": self._create_guest,
            "change_account": self._change,
            "delete_account": self._delete,
            "request_reset": self._request_reset,
            "create_reset": self._create_reset,
            "reset_password": self._reset_password,
            "revoke_resets": self._revoke_resets,
        }

    # --- Creating accounts -----------------------------------------------------------

    async def _create(self, asked: Asked) -> object:
        username, key = asked.args.username, asked.request.key
        store, email = self.answering.store, self._email(asked)
        account = await self.answering.read_now(
            asked, lambda tables: accounts.find(tables, username)
        )
        same_key = (
            account is not None and key is not None and key == account.creation_key
        )
        if account is not None and not (same_key and store.settles):
            exists = AccountExists(username, account.password_hash, same_key)
            await self._recognise(asked, exists)
        else:
            looks = skeleton(username)
            command = CreateAccount(
                username=username,
                password_hash=await self.logins.hash(asked, asked.args.password),
                key=key,
                email=email,
                skeleton=None if looks == username else looks,
                guest_session=self._guest_session(asked),
            )
            answer = await self.answering.propose(command, asked.deadline)
            if isinstance(answer, AccountExists):
                await self._recognise(asked, answer)
            else:
                assert isinstance(answer, AccountCreated)
        return {"user": username, "shard": store.group.name}

    def _guest_session(self, asked: Asked) -> str | None:
        """Return the session whose orders are to move to the new account, if any."""
        session = asked.request.session
        if not asked.args.keep_orders or self.answering.store.version < versions.V7:
            return None
        return None if session is None else hashed(session)

    def _email(self, asked: Asked) -> str | None:
        """Return the email address for a new account, or None if it has none.

        :raises Refused: ``unavailable`` if the address or the username needs a newer
            format version.
        """
        username, email = asked.args.username, asked.args.email
        if self.answering.store.version >= versions.DESCRIBED:
            return email or (username if is_address(username) else None)
        if email is None and is_plain(username):
            return None
        raise Refused(
            "unavailable",
            "until this shard's upgrade has ended a username is of a-z 0-9 . _ - and an"
            " account has no email",
        )

    async def _recognise(self, asked: Asked, exists: AccountExists) -> None:
        """Accept a retry by the account's creator, and reject everyone else."""
        if not exists.same_key:
            raise Refused("username_taken", "This username is taken: choose another.")
        # The password is not stored with the key, because neither it nor a fast hash of
        # it may enter the log. Compare it with the account's slow hash instead.
        password = asked.args.password
        if not await self.logins.prove(asked, exists.password_hash, password):
            raise Refused(
                "conflict",
                "This key made the account with another password: use a new key.",
            )

    async def _create_guest(self, asked: Asked) -> object:
        """Open a guest session. An unused one expires and leaves no data."""
        letters = [chr(_A + each % 26) for each in self._token_bytes(GUEST_LETTERS)]
        username = GUEST + "".join(letters)
        drawn = self._token_bytes(TOKEN_BYTES)
        token = new_token(self.answering.store.group.name, drawn, "")
        await self.answering.propose(OpenGuest(username, hashed(token)), asked.deadline)
        return {"session": token, "user": username}

    # --- Changing and deleting accounts ----------------------------------------------

    async def _change(self, asked: Asked) -> object:
        # The email address can reset the password, so changing it needs the password.
        account = await self._own_or_staffs(asked)
        command = ChangeAccount(account.username, asked.args.email)
        return await self.answering.propose(command, asked.deadline)

    async def _delete(self, asked: Asked) -> object:
        if asked.args.by is None:
            username = (await self._own_or_staffs(asked)).username
        else:
            # Do not look the account up. A guest may have only orders left, and a retry
            # finds the account already deleted.
            username = asked.args.user
        while True:
            answer = await self.answering.propose(
                DeleteAccount(username), asked.deadline
            )
            assert isinstance(answer, AccountDeleted)
            if answer.done:
                return {}

    async def _own_or_staffs(self, asked: Asked) -> Account:
        """Return the account to change. Its owner must give the password; staff need
        not.
        """
        account, args = await self.account(asked), asked.args
        if args.by is not None or is_guest(account.username):
            return account
        if args.password is None:
            raise Refused(
                "bad_request", "password is missing: it must be the account's"
            )
        await self.logins.prove_own(asked, account, args.password)
        return account

    # --- Password resets -------------------------------------------------------------

    async def _request_reset(self, asked: Asked) -> object:
        """Mail a reset link if the account exists and has an email address.

        Neither the response nor its timing reveals whether the account exists.
        """
        if self._mail_link is None:
            raise Refused(
                "forbidden",
                "this shop sends no mail: ask it for a link to a new password",
            )
        username = asked.args.username
        try:
            self._mails.admit(username)
        except Refused:
            return {}  # Enough mails were sent recently; do not reveal that.
        token = await self._allow_reset(asked, username)
        # Read the address after storing the token, so that a later change of address
        # revokes the token.
        account = await self.answering.read_now(
            asked, lambda tables: accounts.find(tables, username)
        )
        if account is not None and account.email is not None:
            self._mail_link(account.email, username, self._link(username, token) or "")
        return {}

    async def _create_reset(self, asked: Asked) -> object:
        username = (await self.account(asked)).username
        if is_guest(username):
            accounts.UNKNOWN.raise_()
        token = await self._allow_reset(asked, username)
        return {"user": username, "token": token, "url": self._link(username, token)}

    async def _allow_reset(self, asked: Asked, username: str) -> str:
        token = new_token("", self._token_bytes(TOKEN_BYTES), "")[1:]
        await self.answering.propose(
            AllowReset(username, hashed(token)), asked.deadline
        )
        return token

    async def _revoke_resets(self, asked: Asked) -> object:
        if self.answering.store.version >= versions.V7:
            command = RevokeResets(asked.args.username)
            await self.answering.propose(command, asked.deadline)
        return {}

    def _link(self, username: str, token: str) -> str | None:
        if self._shop.url is None:
            return None
        return f"{self._shop.url.rstrip('/')}/#/reset/{quote(username, '')}/{token}"

    async def _reset_password(self, asked: Asked) -> object:
        args, now = asked.args, self.answering.store.now()
        reset = hashed(args.reset_token)
        account, stands = await self.answering.read_now(
            asked,
            lambda tables: (
                accounts.find(tables, args.username),
                shard_rules.may_reset(
                    tables, time_at(tables, now), args.username, reset
                ),
            ),
        )
        if stands:
            command = SetPassword(
                username=args.username,
                password_hash=await self.logins.hash(asked, args.password),
                reset=reset,
            )
            await self.answering.propose(command, asked.deadline)
            return {}
        # The token is used up. If the new password is already set, this is a retry.
        known = None if account is None else account.password_hash
        if not await self.logins.prove(asked, known, args.password):
            shard_rules.RESET_UNKNOWN.raise_()
        return {}
