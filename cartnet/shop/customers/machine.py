"""A shard's commands that concern an account together with its orders."""

from typing import Final

from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.commands import CreateAccount, DeleteAccount
from cartnet.shop.accounts.other_shards import check_handled
from cartnet.shop.accounts.results import AccountCreated, AccountDeleted
from cartnet.shop.customers import (
    deletion,
    email_rules,
    guest_data,
    guest_orders,
    released_names,
)
from cartnet.shop.customers.commands import (
    ChangeOrderEmail,
    RaiseEpoch,
    ReleaseName,
)
from cartnet.shop.customers.tables import EpochRow, ReleasedNameRow
from cartnet.shop.machines.machine import Part


def _create(
    tables: Tables, index: int, now: int, command: CreateAccount
) -> CommandResult:
    if command.epoch < released_names.epoch(tables):
        return released_names.OUTDATED_ASSIGNMENT
    created = accounts.create_account(tables, now, command)
    if isinstance(created, AccountCreated) and command.guest_session:
        guest, email = command.guest_session, command.email
        guest_orders.join(tables, now, guest, command.username, email)
    return created


def _delete(
    tables: Tables, index: int, now: int, command: DeleteAccount
) -> CommandResult:
    if deletion.has_unsettled_orders(tables, command.username):
        return deletion.UNSETTLED
    account = accounts.find(tables, command.username)
    if unhandled := check_handled(account, command.fenced_ticket):
        # Open orders come first, so that a refused deletion erases nothing anywhere.
        still_open = deletion.find_obstacles(tables, now, command.username)
        ids = [order.order_id for order in still_open]
        return deletion.has_open_orders("account", ids) if ids else unhandled
    deleted = deletion.delete(tables, now, command.username)
    if deleted == AccountDeleted(done=True):
        released_names.forget(tables, command.username)
    return deleted


def _change_email(
    tables: Tables, index: int, now: int, command: ChangeOrderEmail
) -> CommandResult | None:
    return email_rules.change_email(tables, now, command)


def _raise_epoch(tables: Tables, index: int, now: int, command: RaiseEpoch) -> None:
    released_names.raise_epoch(tables, command.epoch)


def _release(
    tables: Tables, index: int, now: int, command: ReleaseName
) -> CommandResult:
    return released_names.release(tables, command)


SHARD: Final = Part(
    (EpochRow, ReleasedNameRow),
    (_create, _delete, guest_data.erase, _change_email, _raise_epoch, _release),
)
