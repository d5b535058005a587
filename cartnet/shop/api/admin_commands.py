"""The admin commands, as listed by the admin line, the console and the docs."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Final

RUN_REPLICA: Final = "twistd -n --pidfile= cartnet --replica"
"""The shell command that starts a replica; replies append the replica's name."""


@dataclass(frozen=True)
class AdminCommand:
    """The definition of one admin command.

    :ivar description: Its line in the output of ``help``.
    :ivar note: Further text for the documentation.
    :ivar is_write: Whether it can change anything.
    :ivar past_tense: Set only for commands that act on one replica, which the console
        also offers.
    :ivar event: Its name in the console's timeline, if that is not ``past_tense``.
    """

    usage: str
    description: str
    note: str = ""
    is_write: bool = True
    past_tense: str | None = None
    event: str | None = None


_ALL: Final = (
    AdminCommand("help [COMMAND]", "lists the commands", is_write=False),
    AdminCommand(
        "list",
        "shows every replica: address, state, role, log",
        "The state is `alive`, `dead` (with what it waits for, if it comes back by"
        " itself), `paused` or `unreachable` (also if isolated). A `learner`'s file"
        " does not count yet. Then come term, commit and applied index; `stopped` if"
        " its group serves no client until it is repaired; its group's version, and"
        " which members a leader waits for before the next one (see"
        " [Upgrading](#upgrading)). `removed` and `not added` mark replicas that only"
        " the configuration names",
        is_write=False,
    ),
    AdminCommand(
        "kill NAME",
        "stops a replica at once, as a crash would",
        "A process that runs only this one ends",
        past_tense="killed",
        event="died",
    ),
    AdminCommand(
        "start NAME",
        "brings a dead replica back",
        "Its process has to be there still",
        past_tense="started",
    ),
    AdminCommand(
        "restart NAME",
        "kills a replica if it lives, and starts it",
        "Its process has to be there still",
        past_tense="restarted",
        event="started",
    ),
    AdminCommand(
        "status [NAME|GROUP]",
        "shows replicas in detail",
        "First and last entry of the log, newest digest of the tables, uptime, writes"
        " answered and the latency of the last seconds' writes, followers' lag,"
        " database size, connections, queue",
        is_write=False,
    ),
    AdminCommand(
        "pause NAME",
        "makes a replica hang: messages to it wait",
        "It keeps its sockets and answers nothing",
        past_tense="paused",
    ),
    AdminCommand("resume NAME", "lets a paused replica go on", past_tense="resumed"),
    AdminCommand(
        "isolate NAME",
        "cuts a replica off: messages from and to it are lost",
        past_tense="isolated",
    ),
    AdminCommand(
        "heal [NAME]", "ends that, for one replica or for all", past_tense="healed"
    ),
    AdminCommand(
        "transfer GROUP NAME",
        "moves leadership to a replica",
        "Gracefully; with `prefer = lexical` it goes back some seconds later",
    ),
    AdminCommand(
        "leader GROUP",
        "names the replica that leads a group",
        "The groups are `lb`, `s1`, ..., `it`",
        is_write=False,
    ),
    AdminCommand(
        "add-replica GROUP HOST:PORT",
        "gives a group another member, and tells its name",
        "It votes once it has caught up; see [Changing members](members.md)",
    ),
    AdminCommand(
        "remove-replica NAME",
        "takes a replica out of its group, for good",
        "Alive or dead; its process is not stopped",
    ),
    AdminCommand("stock [ITEM [QUANTITY]]", "shows what is in stock, or sets it"),
    AdminCommand(
        "reset-inventory", "puts A, B and C back, 100 of each; other items go"
    ),
    AdminCommand(
        "reset-operator-password",
        "gives the operator a new password, and tells it",
        "For whoever has lost it; all sessions of the operator end. Where `[operator]"
        " password` is set, that one counts again",
    ),
    AdminCommand("json COMMAND", "gives a command's reply as one line of JSON"),
    AdminCommand(
        "password SECRET", "opens the other commands, if one is set", is_write=False
    ),
    AdminCommand("quit", "closes this connection", is_write=False),
    AdminCommand(
        "exit",
        "stops every replica of this process, and the process",
        "From another machine: `exit CLUSTER`",
    ),
)

ADMIN_COMMANDS: Final = {command.usage.split()[0]: command for command in _ALL}

REPLICA_CONTROLS: Final = tuple(
    name for name, command in ADMIN_COMMANDS.items() if command.past_tense
)
"""The names of the commands that act on one replica."""
