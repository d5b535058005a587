"""The admin commands, as listed on the admin port, in the web UI and in the docs.

For the manual:

Admin commands control a running cluster. Run one with ``cartnet ctl COMMAND``, or
connect to the admin port (``[admin] listen``) with ``telnet`` or ``nc``.

If several processes of a cluster share a host, the first one opens the admin port, and
forwards commands to the others. If that process stops, the port stays closed until a
process starts again. In the meantime, ``cartnet ctl --url URL`` works through a web
server. A process counts as ``dead`` if its port refuses connections, and as
``unreachable`` if it does not answer. Commands wait up to 10 s for an answer.

``pause`` and ``isolate`` need ``[admin] chaos = yes``, and end by themselves after 10
minutes. Admin commands still reach a paused or isolated replica.

In the output of ``list``, a replica is ``alive``, ``dead``, ``paused`` or
``unreachable``, which includes isolated replicas. A dead replica that will restart by
itself shows what it is waiting for. A ``learner`` does not vote yet. ``stopped`` means
that the group serves no clients until it is repaired. ``removed`` and ``not added``
mark replicas that are in the configuration but not in the group.
"""

from dataclasses import dataclass
from typing import Final

RUN_REPLICA: Final = "twistd -n --pidfile= cartnet --replica"
"""The shell command that starts a replica. Admin replies append the replica's name."""


@dataclass(frozen=True)
class AdminCommand:
    """The definition of one admin command.

    :ivar description: The command's line in the output of ``help``.
    :ivar note: Further text for the documentation.
    :ivar is_write: Whether the command can change anything.
    :ivar past_tense: A word such as "killed". It is set only for commands that act on
        one replica, which the web console also offers.
    :ivar event: The command's name in the web console's timeline of events, if that
        differs from ``past_tense``.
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
        "The log's columns are term, commit index and applied index. The line ends with"
        " the group's format version and, on a leader, the members that delay an"
        " upgrade",
        is_write=False,
    ),
    AdminCommand(
        "kill NAME",
        "stops a replica at once, as a crash would",
        "If its process runs no other replica, the process exits",
        past_tense="killed",
        event="died",
    ),
    AdminCommand(
        "start NAME",
        "starts a dead replica again",
        "Its process must still be running",
        past_tense="started",
    ),
    AdminCommand(
        "restart NAME",
        "kills a replica if it is alive, then starts it",
        "Its process must still be running",
        past_tense="restarted",
        event="started",
    ),
    AdminCommand(
        "status [NAME|GROUP]",
        "shows replicas in detail",
        "It shows the first and last log index, the latest digest, uptime, "
        "the number of writes and their recent latency, follower lag, "
        "database size, connections and queue length",
        is_write=False,
    ),
    AdminCommand(
        "pause NAME",
        "freezes a replica: messages to it are queued",
        "Its sockets stay open, but it does not respond",
        past_tense="paused",
    ),
    AdminCommand("resume NAME", "resumes a paused replica", past_tense="resumed"),
    AdminCommand(
        "isolate NAME",
        "partitions a replica: messages to and from it are dropped",
        past_tense="isolated",
    ),
    AdminCommand(
        "heal [NAME]",
        "ends the isolation of one replica, or of all",
        past_tense="healed",
    ),
    AdminCommand(
        "transfer GROUP NAME",
        "moves leadership to a replica",
        "The handover is graceful. With `prefer = lexical`, leadership moves "
        "back after a few seconds",
    ),
    AdminCommand(
        "leader GROUP",
        "shows the leader of a group",
        "The groups are `lb`, `s1`, ..., `it`",
        is_write=False,
    ),
    AdminCommand(
        "add-replica GROUP HOST:PORT",
        "adds a member to a group, and prints its name",
        "It votes once it has caught up; see "
        "[Adding a replica](../operator/cluster.md#adding-a-replica)",
    ),
    AdminCommand(
        "remove-replica NAME",
        "removes a replica from its group permanently",
        "The replica may be alive or dead. Its process is not stopped",
    ),
    AdminCommand(
        "shards",
        "shows every shard: state, users, addresses",
        "See [Shards](../operator/cluster.md#shards)",
        is_write=False,
    ),
    AdminCommand(
        "add-shard NAME HOST:PORT...",
        "adds a shard with replicas at these addresses",
        "The shard takes new users once its replicas run. A process that runs all of "
        "its host's shards starts the new replicas on that host",
    ),
    AdminCommand(
        "close-shard NAME",
        "stops sending new users to a shard",
        "It keeps serving the users that it has",
    ),
    AdminCommand("open-shard NAME", "sends new users to a shard again"),
    AdminCommand(
        "lose-shard NAME",
        "gives up a shard whose data is gone for good",
        "The order event stream skips it, and its undelivered events are lost",
    ),
    AdminCommand(
        "finish-upgrade",
        "shuts out the processes of every older release",
        "See [Finishing the upgrade](../operator/upgrading.md#finishing-the-upgrade)",
    ),
    AdminCommand("stock [ITEM [QUANTITY]]", "shows what is in stock, or sets it"),
    AdminCommand(
        "reset-inventory",
        "restores the items A, B and C with 100 units each, and removes all others",
    ),
    AdminCommand(
        "reset-operator-password",
        "generates and prints a new operator password",
        "Use it if the password is lost. It ends all of the operator's "
        "sessions. If `[operator] password` is set, that password is restored "
        "instead",
    ),
    AdminCommand(
        "remove-totp USER",
        "removes a lost second factor, and ends the account's sessions",
    ),
    AdminCommand(
        "login-code",
        "prints a code that replaces the operator's second factor once",
        "It expires after a minute",
    ),
    AdminCommand(
        "json COMMAND", "runs a command and prints its reply as one line of JSON"
    ),
    AdminCommand(
        "password SECRET",
        "unlocks the other commands, if a password is set",
        is_write=False,
    ),
    AdminCommand("quit", "closes this connection", is_write=False),
    AdminCommand(
        "exit",
        "stops this process and all of its replicas",
        "From another machine, use `exit CLUSTER`",
    ),
)

ADMIN_COMMANDS: Final = {command.usage.split()[0]: command for command in _ALL}

REPLICA_CONTROLS: Final = tuple(
    name for name, command in ADMIN_COMMANDS.items() if command.past_tense
)
"""The names of the commands that act on one replica."""
