"""The part of a shard's state machine that handles withdrawals from purchases."""

from typing import Final

from cartnet.shop.machines.machine import Part
from cartnet.shop.withdrawals import rules
from cartnet.shop.withdrawals.tables import WithdrawalRow, WithdrawalTaskRow

SHARD: Final = Part(
    (WithdrawalRow, WithdrawalTaskRow),
    (rules.store, rules.resolve, rules.discard, rules.finish_task),
)
