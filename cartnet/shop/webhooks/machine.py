"""The stored webhooks' part of the inventory's state machine."""

from functools import partial
from typing import Final
from urllib.parse import urlsplit

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.tables import ApiTokenRow, StaffMemberRow
from cartnet.shop.machines import owner_notices, revocations
from cartnet.shop.machines.callers import CallerId
from cartnet.shop.machines.idempotency import apply_staff_command
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.notifications.subscriber_rules import STORED_PREFIX
from cartnet.shop.notifications.tables import SubscriberRow
from cartnet.shop.orders.feed_offsets import last_offset
from cartnet.shop.product_ids.machine import highest_lost_id
from cartnet.shop.sessions.users import OPERATOR
from cartnet.shop.webhooks import succession
from cartnet.shop.webhooks.commands import PutWebhook, RemoveWebhook
from cartnet.shop.webhooks.results import Webhook, Webhooks
from cartnet.shop.webhooks.tables import WebhookListRow, WebhookRow

WEBHOOKS_MAX: Final = 20
"""The most stored webhooks. Adding another fails with ``too_large``."""

UNKNOWN: Final = stored_rejection("not_found", "You have no webhook with this id.")
TOO_MANY: Final = stored_rejection(
    "too_large", f"A shop can have at most {WEBHOOKS_MAX} webhooks. Remove one first."
)


def subscriber_name(webhook: int) -> str:
    return f"{STORED_PREFIX}{webhook}"


def find(tables: Tables, webhook: int) -> WebhookRow | None:
    """Return a webhook, unless its owner's access to orders has been revoked."""
    row = tables.get(WebhookRow, webhook)
    if row is None or row.owner == OPERATOR:
        return row
    if row.token is not None:
        is_expired = row.is_expired(group.time_at(tables, 0))
        return row if is_expired or tables.get(ApiTokenRow, row.token) else None
    member = tables.get(StaffMemberRow, row.owner)
    return row if member and "orders" in member.rights.split() else None


def find_all(tables: Tables) -> dict[int, WebhookRow | None]:
    """Return the webhooks by id, with None for those that the job must remove.

    These have lost their owner, or were left out of a backup without credentials.
    """
    return {each: find(tables, each) for each in map(int, _listed(tables).ids.split())}


def list_webhooks(tables: Tables, by: CallerId) -> Webhooks:
    return Webhooks(tuple(_describe(tables, row) for row in _managed_by(tables, by)))


def list_labels(tables: Tables) -> list[str]:
    """Return each webhook's id and host. The rest of a URL may be secret."""
    rows = filter(None, find_all(tables).values())
    return [f"#{row.id} to {urlsplit(row.url).hostname}" for row in rows]


def _listed(tables: Tables) -> WebhookListRow:
    return tables.get(WebhookListRow, 1) or WebhookListRow()


def _token_of(tables: Tables, by: CallerId) -> ApiTokenRow | None:
    now = group.time_at(tables, 0)
    rows = tables.select(ApiTokenRow, "name = ? AND ends_at > ?", by.name, now)
    return rows[0] if rows and by.kind != "account" else None


def _managed_by(tables: Tables, by: CallerId) -> list[WebhookRow]:
    token, now = _token_of(tables, by), group.time_at(tables, 0)

    def is_own(row: WebhookRow) -> bool:
        # A token may have a staff member's name, or succeed one that has expired.
        if token is None:
            return row.token is None and by.kind != "token"
        return row.token == token.session or (row.is_expired(now) and not token.app_key)

    rows = list(filter(None, find_all(tables).values()))
    if by.name == OPERATOR:
        return rows
    return [row for row in rows if row.owner == by.name and is_own(row)]


def _describe(tables: Tables, row: WebhookRow, secret: str | None = None) -> Webhook:
    progress = tables.get(SubscriberRow, subscriber_name(row.id))
    state = bool(row.paused), bool(progress and progress.stopped)
    times = row.created_at, row.modified_at
    return Webhook(
        row.id, row.owner, row.url, row.name, row.topic, *state, *times, secret
    )


def _target(tables: Tables, command: PutWebhook) -> WebhookRow | None:
    """Find the webhook that a command changes: by its id, or by its URL and topic."""
    rows = _managed_by(tables, command.caller)
    if command.webhook is not None:
        return next((row for row in rows if row.id == command.webhook), None)
    wanted = command.by, command.url, command.topic
    return next(
        (row for row in rows if (row.owner, row.url, row.topic) == wanted), None
    )


def _put(
    tables: Tables, index: int, now: int, command: PutWebhook
) -> Webhook | CommandRejected:
    store = partial(_store, tables, index, now, command)
    rejection = apply_staff_command(tables, index, now, command, command.by, store)
    row = _target(tables, command)
    return rejection or (_describe(tables, row, row.secret) if row else UNKNOWN)


def _store(
    tables: Tables, index: int, now: int, command: PutWebhook
) -> CommandRejected | None:
    row, at = _target(tables, command), group.to_wall_time(tables, now)
    by, token = command.by or "", _token_of(tables, command.caller)
    if row is None:
        # A token may have been revoked since the balancer checked it.
        if command.webhook is not None or (command.by_kind == "token" and not token):
            return UNKNOWN
        if len(_managed_by(tables, CallerId(OPERATOR))) >= WEBHOOKS_MAX:
            return TOO_MANY
        row = WebhookRow(
            _add_id(tables, index), by, None, "", command.default_secret, at
        )
    if token is not None:
        row = replace(row, token=token.session, ends_at=token.ends_at)
    elif command.url not in (None, row.url):
        # A thief's webhook would outlast a change of the stolen password.
        details = {"by": by, "id": str(row.id)}
        owner_notices.queue(tables, now, "webhook", str(index), details)
    fields = ("url", "name", "topic", "secret")
    changes = {name: getattr(command, name) or getattr(row, name) for name in fields}
    paused = row.paused if command.paused is None else int(command.paused)
    row = replace(row, **changes, paused=paused, modified_at=at, has_successor=0)
    places = _places(tables)
    place = next((places[each] for each in places if each.id == row.id), None)
    if place is None:
        place = succession.take_over(tables, now, row, places)
    tables.put(row)
    # This also resumes a suspended webhook.
    start = last_offset(tables) if place is None else place
    tables.put(SubscriberRow(subscriber_name(row.id), start))
    return None


def _places(tables: Tables) -> dict[WebhookRow, int]:
    """Return each webhook's offset in the order feed, even if it has lost its owner."""
    places = {}
    for webhook in map(int, _listed(tables).ids.split()):
        row = tables.get(WebhookRow, webhook)
        if row and (progress := tables.get(SubscriberRow, subscriber_name(webhook))):
            places[row] = progress.place
    return places


def _add_id(tables: Tables, index: int) -> int:
    """List a new id. After a restore, it is above any that may have been lost."""
    listed = _listed(tables)
    new = max(listed.last_id, highest_lost_id(index)) + 1
    tables.put(replace(listed, last_id=new, ids=f"{listed.ids} {new}".strip()))
    return new


def _remove(
    tables: Tables, index: int, now: int, command: RemoveWebhook
) -> Webhooks | CommandRejected:
    def remove() -> CommandRejected | None:
        webhook, ids = command.webhook, list(find_all(tables))
        own = [row.id for row in _managed_by(tables, command.caller)]
        if webhook not in (ids if command.by == OPERATOR else own):
            return UNKNOWN
        ids.remove(webhook)
        tables.put(replace(_listed(tables), ids=" ".join(map(str, ids))))
        row = tables.get(WebhookRow, webhook)
        progress = tables.get(SubscriberRow, subscriber_name(webhook))
        if row and progress and find(tables, webhook) is None:
            succession.keep_bookmark(tables, now, row, progress.place)
        if row:
            tables.remove(row)
            revocations.record(tables, "webhook", str(row.id), row.created_at, now)
        if progress:
            tables.remove(progress)
        return None

    rejection = apply_staff_command(tables, index, now, command, command.by, remove)
    return rejection or list_webhooks(tables, command.caller)


INVENTORY: Final = Part((WebhookRow, WebhookListRow), (_put, _remove))
