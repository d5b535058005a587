"""The bookkeeping tables and commands of the inventory's and shards' state machines."""

from typing import Final

from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.books import ledger, series, shard_rules
from cartnet.shop.books.commands import (
    EraseBuyers,
    FinishDocuments,
    NumberDocuments,
    ReconcileLedger,
    StartInvoiceSeries,
)
from cartnet.shop.books.skipped_numbers import skip_numbers
from cartnet.shop.books.tables import LedgerRow, SeriesRow
from cartnet.shop.documents.tables import BooksRow, DocumentRow
from cartnet.shop.machines import idempotency
from cartnet.shop.machines.machine import Part


def _start_series(
    tables: Tables, index: int, now: int, command: StartInvoiceSeries
) -> CommandResult:
    rejection = idempotency.apply_staff_command(
        tables,
        index,
        now,
        command,
        command.by,
        lambda: series.start(tables, now, command),
    )
    return rejection or series.list_series(tables)


def _number(
    tables: Tables, index: int, now: int, command: NumberDocuments
) -> CommandResult:
    return ledger.number(tables, now, command)


def _reconcile(
    tables: Tables, index: int, now: int, command: ReconcileLedger
) -> CommandResult:
    return ledger.reconcile(tables, now, command)


def _finish(tables: Tables, index: int, now: int, command: FinishDocuments) -> None:
    shard_rules.finish(tables, command)


def _erase_buyers(
    tables: Tables, index: int, now: int, command: EraseBuyers
) -> CommandResult:
    return shard_rules.erase_buyers(tables, command.before)


SHARD: Final = Part((DocumentRow,), (_finish, _erase_buyers))

INVENTORY: Final = Part(
    (BooksRow, SeriesRow, LedgerRow), (_start_series, _number, _reconcile, skip_numbers)
)
