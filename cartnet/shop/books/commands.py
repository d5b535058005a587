"""Log commands for the books. Only ``StartInvoiceSeries`` needs an idempotency key."""

from cartnet.replication.objects.commands import Command
from cartnet.shop.books.results import AssignedNumber, LedgerEntry, Letterhead
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.locks import Lock

# --- The inventory -------------------------------------------------------------------


class StartInvoiceSeries(KeyedCommand, frozen=True, tag="start_invoice_series"):
    """Number all further documents with a new prefix, counting from ``first``."""

    call = "start_invoice_series"
    key_fields = ("prefix", "first")
    locks = (Lock.BOOKS, Lock.SETTINGS)

    prefix: str
    first: int = 1
    by: str | None = None


class NumberDocuments(Command, frozen=True, tag="number_documents"):
    """Number new invoices and credit notes. Those numbered before are unchanged.

    :ivar date: Today in the shop's time zone.
    :ivar entries: Documents of one shard. Those of the series ``legacy`` have their
        numbers and dates already.
    :ivar mail: Whether to queue a mail for each document that gets a new number.
    """

    locks = (Lock.BOOKS,)

    date: str
    entries: tuple[LedgerEntry, ...]
    mail: bool = False


class ReconcileLedger(Command, frozen=True, tag="reconcile_ledger"):
    """Make the ledger agree with a range of a shard's documents.

    :ivar entries: All of the shard's documents in the range, which starts after the
        document id ``after`` and ends with the id ``through``. If either id is null,
        the range is unbounded at that end.
    :ivar position: The position of the ledger's last row before the shard was read.
        Later rows may belong to documents that the shard wrote after that read.
    """

    locks = (Lock.BOOKS,)

    group_id: str
    position: int
    entries: tuple[LedgerEntry, ...]
    after: str | None = None
    through: str | None = None


# --- A shard -------------------------------------------------------------------------


class FinishDocuments(Command, frozen=True, tag="finish_documents"):
    """Copy the numbers that the ledger assigned to a shard's unnumbered documents."""

    locks = (Lock.BOOKS,)

    group_id: str
    numbers: tuple[AssignedNumber, ...]
    letterhead: Letterhead


class EraseBuyers(Command, frozen=True, tag="erase_buyers"):
    """Erase deleted customers' details from a batch of documents older than a date."""

    locks = (Lock.BOOKS,)

    before: str
