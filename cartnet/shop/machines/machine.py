"""A state machine that is put together from the features' parts."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Union, get_args, get_type_hints

import msgspec

from cartnet.replication.objects.commands import Command, TimestampedCommand
from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.results import NoResult

type Rule = Callable[[Tables, int, int, Any], CommandResult | None]
"""Applies a command, given the tables, the log index and the time in Unix seconds.

The type annotation of a rule's ``command`` parameter says which commands it applies, as
with ``functools.singledispatch``. It is one class, or a union. A rule may return None
instead of ``NoResult``.
"""


@dataclass(frozen=True)
class Part:
    """The tables and rules that one feature adds to one kind of state machine.

    :ivar tables: The row types that it stores.
    :ivar rules: A rule for each of its commands.
    :ivar opening_rules: Rules that the inventory also applies before it is initialised.
    """

    tables: tuple[type, ...] = ()
    rules: tuple[Rule, ...] = ()
    opening_rules: tuple[Rule, ...] = ()


def commands_of(rule: Rule) -> tuple[type[Command], ...]:
    """Return the commands that a rule applies."""
    annotation = get_type_hints(rule)["command"]
    return get_args(annotation) or (annotation,)


class RuleTable:
    """Decodes a state machine's commands, and passes each to its rule.

    :ivar rules: The rule of each command.
    :ivar opening_commands: The commands that the inventory applies even before it is
        initialised.
    """

    def __init__(self, parts: list[Part]) -> None:
        self.rules: dict[type[Command], Rule] = {}
        for rule in (r for part in parts for r in (*part.opening_rules, *part.rules)):
            for command in commands_of(rule):
                assert command not in self.rules, f"{command.__name__} has two rules"
                self.rules[command] = rule
        self.opening_commands = frozenset(
            command
            for part in parts
            for rule in part.opening_rules
            for command in commands_of(rule)
        )
        union: Any = Union[tuple(self.rules)]  # noqa: UP007 (built at run time)
        self.decode: Callable[[msgspec.Raw | bytes], TimestampedCommand[Command]] = (
            msgspec.json.Decoder(TimestampedCommand[union]).decode
        )

    def apply(
        self, tables: Tables, index: int, now: int, command: Command
    ) -> CommandResult:
        """Apply a decoded command."""
        result = self.rules[type(command)](tables, index, now, command)
        return NoResult() if result is None else result
