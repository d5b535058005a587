"""Import jobs, which change any number of items atomically, in log entries of bounded
size.

A job stages its items in parts, and validates and counts each part as it arrives. One
entry commits the job, which changes the whole catalogue at once for every reader; see
:mod:`cartnet.shop.catalogue.view`. Later entries merge the staged rows into the table
of items, in the order of their ids. One job runs at a time.

A job that renames a category scans the stored items instead of staging any, and commits
itself; see :mod:`cartnet.shop.catalogue.renaming.rename_rules`.
"""

from collections.abc import Sequence
from typing import Final, Literal, assert_never

import msgspec
from msgspec.structs import replace

from cartnet.base.categories import category_path
from cartnet.base.limits import CATALOGUE_ITEMS_MAX
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.group import minimum_version
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import (
    drops,
    expected_prices,
    fields,
    price_history,
    sale_prices,
    size,
    succession,
    view,
)
from cartnet.shop.catalogue import rules as catalogue
from cartnet.shop.catalogue.commands import (
    AddImportItems,
    BeginImport,
    CancelImport,
    CommitImport,
    RenameCategory,
    StagedItem,
)
from cartnet.shop.catalogue.details import DETAILS, ScheduledSale
from cartnet.shop.catalogue.inheritance.plan import plan_job
from cartnet.shop.catalogue.renaming import rename_rules, renames
from cartnet.shop.catalogue.results import ImportStatus, Item
from cartnet.shop.catalogue.tables import (
    CatalogueRow,
    DescriptionRow,
    ImportedItemRow,
    ImportJobRow,
    ItemRow,
    ReloadRow,
)
from cartnet.shop.machines import old_rules
from cartnet.shop.machines.results import NEEDS_VERSION
from cartnet.shop.machines.stored_rejections import stored_rejection

JobCommand = BeginImport | AddImportItems | CommitImport | CancelImport

IMPORT_IDLE_SECONDS_MAX: Final = 60
"""An import job that is not committed is cancelled after this long without progress."""

IMPORT_STEP_ROWS: Final = 200
"""The number of items that one log entry merges after an import job's commit, or
deletes after its cancellation.
"""

IMPORT_JOBS_KEPT: Final = 20
"""The number of recent import jobs whose status can be read."""

UNKNOWN_JOB: Final = CommandRejected("not_found", "There is no such import.")

_STILL_MERGING: Final = stored_rejection(
    "conflict",
    "The previous import is still being merged into the catalogue: try again in a"
    " moment.",
    {"state": "merging"},
)
_STILL_STAGING: Final = CommandRejected(
    "conflict",
    "Another import is being uploaded: try again when it has finished.",
    {"state": "staging"},
)
_OLDER_RELEASES: Final = CommandRejected(
    "unavailable",
    "Import jobs need this release of cartnet on every host.",
    {NEEDS_VERSION: old_rules.LARGE_CATALOGUES.since},
)

_BATCH_IN_USE: Final = CommandRejected(
    "conflict", "Another import has used this batch id."
)

_encode = msgspec.json.Encoder().encode


def apply(
    tables: Tables, index: int, now: int, command: JobCommand
) -> ImportStatus | CommandRejected:
    """Apply a command to its job. Every such command can safely be repeated."""
    job = tables.get(ImportJobRow, command.batch)
    outcome: ImportJobRow | CommandRejected
    if job and job.renames and not isinstance(command, CancelImport):
        return _BATCH_IN_USE
    if isinstance(command, BeginImport):
        outcome = _begin(tables, now, job, command)
    elif job is None:
        return UNKNOWN_JOB
    elif isinstance(command, AddImportItems):
        outcome = _reject_unless_staging(job) or _add(
            tables, replace(job, active_at=now), command.part, command.items
        )
    elif isinstance(command, CommitImport):
        outcome = _commit_once(tables, index, job, command.count)
    elif isinstance(command, CancelImport):
        outcome = _cancel_once(tables, job)
    else:
        assert_never(command)
    return outcome if isinstance(outcome, CommandRejected) else _status(tables, outcome)


def status(tables: Tables, batch: str | None) -> ImportStatus:
    """Return the status of the job ``batch``, or of the latest job if that is None.

    :raises ApiError: ``not_found``.
    """
    job = _latest(tables) if batch is None else tables.get(ImportJobRow, batch)
    return UNKNOWN_JOB.raise_() if job is None else _status(tables, job)


def find_status(tables: Tables, batch: str) -> ImportStatus | CommandRejected:
    job = tables.get(ImportJobRow, batch)
    return UNKNOWN_JOB if job is None else _status(tables, job)


def _status(tables: Tables, job: ImportJobRow) -> ImportStatus:
    # Staff may have removed items since they were counted as unchanged.
    unchanged = min(job.unchanged, job.matched)
    return ImportStatus(
        batch=job.batch,
        state=job.state,
        total=job.total,
        staged=job.staged,
        merged=job.staged if job.state == "done" else job.merged,
        added=job.staged - job.matched,
        changed=job.matched - unchanged,
        unchanged=unchanged,
        removed=_removed_count(tables, job) if job.state == "staging" else job.removed,
        reason=job.reason,
    )


def _removed_count(tables: Tables, job: ImportJobRow) -> int:
    return size.current(tables).items - job.matched if job.replaces else 0


def _latest(tables: Tables) -> ImportJobRow | None:
    row = tables.get(CatalogueRow, 1)
    return None if row is None or not row.batch else tables.get(ImportJobRow, row.batch)


def _reject_unless_staging(job: ImportJobRow) -> CommandRejected | None:
    if job.state == "staging":
        return None
    if job.state == "cancelled":
        return _was_cancelled(job)
    message = "This import has been committed already."
    return CommandRejected("conflict", message, {"state": job.state})


def _was_cancelled(job: ImportJobRow) -> CommandRejected:
    message = f"This import was cancelled: {job.reason}."
    return CommandRejected("conflict", message, {"state": job.state})


# --- Staging -------------------------------------------------------------------------


def _begin(
    tables: Tables, now: int, job: ImportJobRow | None, command: BeginImport
) -> ImportJobRow | CommandRejected:
    if job is not None:
        if job.replaces != command.replace:
            return _BATCH_IN_USE
        if job.state == "staging":
            job = replace(job, active_at=now)
            tables.put(job)
        return job
    if (command.total or 0) > CATALOGUE_ITEMS_MAX:
        return size.TOO_MANY_ITEMS
    if not size.may_be_large(tables):
        return _OLDER_RELEASES
    latest = _latest(tables)
    if latest is not None and latest.state == "merging":
        return _STILL_MERGING
    if latest is not None and latest.state == "staging":
        return _STILL_STAGING
    return _create(tables, now, command.batch, command.replace, command.total)


def _create(
    tables: Tables, now: int, batch: str, replaces: bool, total: int | None
) -> ImportJobRow:
    row = size.stored(tables)
    number = row.number + 1
    for old in tables.select(ImportJobRow, "number <= ?", number - IMPORT_JOBS_KEPT):
        tables.remove(old)
    job = ImportJobRow(batch, number, "staging", int(replaces), now, total)
    tables.put(job)
    tables.put(replace(row, number=number, batch=batch, replaces=job.replaces))
    return job


def _add(
    tables: Tables, job: ImportJobRow, part: int, changes: Sequence[StagedItem]
) -> ImportJobRow | CommandRejected:
    """Stage and count one part's items. A part that is sent again is counted once."""
    ids = [change.item for change in changes]
    tables.load(ImportedItemRow, [(job.number, item) for item in ids])
    existing = {row.item: row for row in view.get_many(tables, ids)}
    tables.load(DescriptionRow, list(existing))
    rows: dict[str, ImportedItemRow] = {}
    unchanged, lists_groups = 0, succession.passes_on(tables)
    for given in drops.inherit(tables, existing, changes):
        item, old = given.item, existing.get(given.item)
        change = sale_prices.resolve(tables, old, given)
        staged = tables.get(ImportedItemRow, (job.number, item))
        encoded = _encode(change).decode()
        row = ImportedItemRow(
            job.number,
            item,
            part,
            encoded,
            change.handle or None,
            int(bool(change.extra_categories)),
            (change.group or None) if lists_groups else None,
        )
        if staged is not None and _is_resent(tables, staged, row):
            continue
        if staged is not None or item in rows:
            return duplicate(item)
        if fields.is_incomplete(old, change):
            return incomplete(item)
        rows[item] = row
        sale_prices.report_stored(tables, old, change.price)
        unchanged += catalogue.is_unchanged(tables, old, change)
        job = size.counted(job, old, change)
    if rejection := expected_prices.check(existing, changes):
        return rejection
    job = replace(
        job, staged=job.staged + len(rows), unchanged=job.unchanged + unchanged
    )
    if size.after_job(tables, job).items > CATALOGUE_ITEMS_MAX:
        return size.TOO_MANY_ITEMS
    sale_prices.report_ignored(tables, existing, changes)
    for row in rows.values():
        tables.add(row)
    tables.put(job)
    return job


def _is_resent(tables: Tables, staged: ImportedItemRow, row: ImportedItemRow) -> bool:
    """Return whether ``row`` repeats an item that has been staged."""
    if staged.part != row.part or staged.change == row.change:
        return staged.part == row.part
    # The same item resolves to other prices if a sale has started or ended meanwhile.
    first, second = (
        view.decode_change(each)
        for each in (staged.change, row.change)
        if each is not None
    )
    timed: dict[str, None] = {}
    if sale_prices.schedule(tables).sales:
        timed |= dict.fromkeys(("price", "compare_at_price"))
    if first.scheduled_sale is not None and second.scheduled_sale is not None:
        timed["scheduled_sale"] = None
    if first.group and old_rules.INHERITED_DROPS.is_available(group.version(tables)):
        timed["available_from"] = None  # Its product's time may have changed too.
    return bool(timed) and replace(first, **timed) == replace(second, **timed)


def duplicate(item: str) -> CommandRejected:
    """Return the rejection for an import that lists an item twice."""
    message = f"The item {item} appears twice in the import."
    return CommandRejected("conflict", message, {"item": item})


def incomplete(item: str) -> CommandRejected:
    """Return the rejection for an import whose new item lacks a name or a price."""
    message = f"There is no item {item}: a new one needs a name and a price."
    return CommandRejected("not_found", message, {"item": item})


def _cancel_once(tables: Tables, job: ImportJobRow) -> ImportJobRow | CommandRejected:
    if job.state == "cancelled":
        return job
    return _reject_unless_staging(job) or _cancel(tables, job, "a client asked for it")


def _cancel(tables: Tables, job: ImportJobRow, reason: str) -> ImportJobRow:
    job = replace(job, state="cancelled", reason=reason)
    tables.put(job)
    tables.put(replace(size.stored(tables), discard_until=job.number))
    return job


# --- Committing ----------------------------------------------------------------------


def _commit_once(
    tables: Tables, index: int, job: ImportJobRow, count: int
) -> ImportJobRow | CommandRejected:
    if job.state == "cancelled":
        return _was_cancelled(job)
    if job.staged != count:
        return CommandRejected(
            "not_found", f"This import has {job.staged} items, not {count}."
        )
    if job.state != "staging":
        return job
    if job.incomplete:
        reason = "staff removed items for which the import has no name or no price"
        return _was_cancelled(_cancel(tables, job, reason))
    if size.after_job(tables, job).items > CATALOGUE_ITEMS_MAX:
        return size.TOO_MANY_ITEMS
    inheritance = plan_job(tables, job)
    if isinstance(inheritance, CommandRejected):
        return inheritance
    with inheritance.writing(tables, index):
        return _commit(tables, index, job)


def _commit(tables: Tables, index: int, job: ImportJobRow) -> ImportJobRow:
    items, length = size.after_job(tables, job)
    job = replace(job, state="merging", removed=_removed_count(tables, job))
    tables.put(job)
    row = replace(size.stored(tables), renames=job.renames)
    tables.put(replace(row, item_count=items, length=length, merged_until=""))
    tables.put(ReloadRow(1, index))
    if job.renames is None:
        price_history.record_commit(tables)
    return job


def reset(tables: Tables, index: int, now: int) -> CommandRejected | None:
    """Replace a large catalogue with the demo items."""
    latest = _latest(tables)
    if latest is not None and latest.state == "merging":
        return _STILL_MERGING
    if latest is not None and latest.state == "staging":
        _cancel(tables, latest, "the inventory was reset")
    # A client's batch id cannot contain a colon.
    job = _create(tables, now, f"reset:{index}", True, len(catalogue.INITIAL_ITEMS))
    samples = [_restoring(tables, each) for each in catalogue.INITIAL_ITEMS]
    staged = _add(tables, job, 0, samples)
    assert isinstance(staged, ImportJobRow), "the demo items are valid"
    _commit(tables, index, staged)
    return None


def _restoring(tables: Tables, sample: Item) -> StagedItem:
    """Return the change that restores a demo item, and clears its optional fields."""
    current = catalogue.find(tables, sample.id) or sample
    # Clear only the newer fields that the item has. The change is stored, and processes
    # of an older release cannot read newer fields. If the item has such a field, those
    # processes have already been shut out.
    cleared = {
        each.name: each.empty
        for each in DETAILS
        if each.since <= old_rules.LARGE_CATALOGUES.since
        or getattr(current, each.name) != each.default
    }
    if (row := view.get(tables, sample.id)) and row.sale_price is not None:
        cleared["scheduled_sale"] = ScheduledSale()
    change = StagedItem(sample.id, sample.name, None, sample.stock, **cleared)
    return replace(change, description="", regular_price=sample.price)


# --- Renaming a category -------------------------------------------------------------


def begin_rename(
    tables: Tables, index: int, now: int, batch: str, command: RenameCategory
) -> CommandRejected | None:
    """Start a job and take its first step. If that step fails, store no job."""
    if not old_rules.CATEGORY_RENAMES.is_available(minimum_version(tables)):
        return replace(
            _OLDER_RELEASES, details={NEEDS_VERSION: old_rules.CATEGORY_RENAMES.since}
        )
    if (latest := _latest(tables)) and latest.state in ("staging", "merging"):
        message = "An import or another renaming is still running. Try again later."
        return stored_rejection("conflict", message, {"state": latest.state})
    names = _encode([category_path(command.category), category_path(command.to)])
    job = ImportJobRow(batch, 0, "staging", 0, now, None, renames=names.decode())
    scanned = rename_rules.scan(tables, job)
    if isinstance(scanned, CommandRejected):
        return scanned
    job = replace(scanned.job, number=_create(tables, now, batch, False, None).number)
    _store_scan(tables, index, job, scanned.offers)
    return None


def _continue_scan(tables: Tables, index: int, job: ImportJobRow) -> None:
    scanned = rename_rules.scan(tables, job)
    if isinstance(scanned, CommandRejected):
        _cancel(tables, job, scanned.message)
    else:
        _store_scan(tables, index, *scanned)


def _store_scan(
    tables: Tables, index: int, job: ImportJobRow, offers: list[msgspec.Struct]
) -> None:
    tables.put(job)
    if job.renames and job.scanned_until is None:
        for row in offers:
            tables.put(row)
        rename_rules.update_links(tables, renames.decode(job.renames))
        _commit(tables, index, job)


# --- Background work -----------------------------------------------------------------

Work = Literal["scan", "merge", "expire", "discard", "wait"]


def next_work(tables: Tables, now: int) -> Work | None:
    """Return the kind of background work that :func:`step` would do, if any.

    The result ``wait`` means that nothing is due now, but a job may expire later.
    """
    job = _latest(tables)
    if job is None:
        return None
    if job.state == "merging":
        return "merge"
    is_staging = job.state == "staging"
    if is_staging and job.renames:
        return "scan"
    if is_staging and now - job.active_at > IMPORT_IDLE_SECONDS_MAX:
        return "expire"
    if size.stored(tables).discard_until is not None:
        return "discard"
    return "wait" if is_staging else None


def merge_position(tables: Tables) -> str | None:
    """Return the id of the last item that a running scan or merge has passed."""
    if (job := _latest(tables)) and job.state == "staging":
        return job.scanned_until
    row = tables.get(CatalogueRow, 1)
    return None if row is None else row.merged_until


def step(tables: Tables, index: int, now: int) -> None:
    """Do a bounded amount of the pending background work."""
    job, work = _latest(tables), next_work(tables, now)
    if job is None:
        return
    if work == "scan":
        _continue_scan(tables, index, job)
    elif work == "merge":
        _merge_rows(tables, job)
    elif work == "expire":
        _cancel(tables, job, f"nothing arrived for {IMPORT_IDLE_SECONDS_MAX} seconds")
    elif work == "discard":
        _discard_rows(tables)


def _merge_rows(tables: Tables, job: ImportJobRow) -> None:
    """Merge a job's next items into the stored catalogue.

    Readers see no change, because they have seen these values since the job's commit.
    """
    row = size.stored(tables)
    assert row.merged_until is not None, "a merging job has a cursor"
    stored = bool(job.replaces or job.renames)
    ids = view.next_ids(tables, row, row.merged_until, IMPORT_STEP_ROWS, stored=stored)
    tables.load(ItemRow, ids)
    descriptions = view.description_rows(tables, ids)
    merged, old_rows = job.merged, []
    for item in ids:
        current = view.get(tables, item)
        assert current is not None, "the id belongs to a stored row or an import row"
        before = tables.get(ItemRow, item)
        merged += job.renames is not None and current != before
        old_rows.append(before)
        tables.put(current)
        catalogue.set_description(tables, item, descriptions.get(item))
        if (imported := tables.get(ImportedItemRow, (job.number, item))) is not None:
            tables.remove(imported)
            merged += imported.change is not None
    row = replace(row, merged_until=ids[-1] if ids else row.merged_until)
    tables.put(row)
    succession.record_changes(tables, old_rows)
    is_done = len(ids) < IMPORT_STEP_ROWS and succession.examine_postponed(
        tables, IMPORT_STEP_ROWS
    )
    tables.put(replace(job, merged=merged, state="done" if is_done else "merging"))
    if is_done:
        tables.put(replace(row, merged_until=None))


def _discard_rows(tables: Tables) -> None:
    """Delete some rows of cancelled jobs."""
    row = size.stored(tables)
    condition = "number <= ? ORDER BY number, item LIMIT ?"
    unused = tables.select(
        ImportedItemRow, condition, row.discard_until, IMPORT_STEP_ROWS
    )
    for imported in unused:
        tables.remove(imported)
    if len(unused) < IMPORT_STEP_ROWS:
        tables.put(replace(row, discard_until=None))
