"""The part of a state machine that stores and extends sessions."""

from typing import Final

from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.machine import Part
from cartnet.shop.sessions import rules
from cartnet.shop.sessions.commands import ExtendSession
from cartnet.shop.sessions.tables import SessionRow


def _extend(tables: Tables, index: int, now: int, command: ExtendSession) -> None:
    rules.extend_session(tables, now, command.session, command.seconds)


PART: Final = Part((SessionRow,), (_extend,))
