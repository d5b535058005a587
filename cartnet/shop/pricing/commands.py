"""Log commands for the shop's currency."""

from cartnet.replication.objects.commands import Command
from cartnet.shop.machines.locks import Lock


class RecordCurrency(Command, frozen=True, tag="record_currency"):
    """Record the currency that the leader is configured with."""

    locks = (Lock.CURRENCY,)

    code: str | None
    decimals: int
