"""Removing any gate of ``old_rules.py`` changes a recorded log.

A gate's evidence is the log ``recordings/gates/GATE.jsonl`` if there is one, and
otherwise the random logs of the format version before the gate.
"""

import runpy
from functools import lru_cache
from pathlib import Path
from typing import Final

import pytest

from cartnet.base.versions import NEWEST, OLDEST_SERVED, Capability
from cartnet.shop.machines import old_rules
from cartnet.shop.orders.holds import kinds
from tests.released.logs import recording
from tests.released.logs.recording import Difference, Log, replay

GATES: Final = {
    name: gate for name, gate in vars(old_rules).items() if isinstance(gate, Capability)
}
DIRECTED_LOGS: Final = recording.FOLDER / "gates"

WITHOUT_EFFECT: Final = {
    "SHARD_MAP": "It skips reading the map, which is empty before version 7.",
    "SAVED_SETTINGS": "It skips reading the settings, which only version 7 can save.",
    "CARD_PAYMENTS": "Only a restore and commands of version 9 ask it.",
    "RELEASED_NAMES": "It skips reading the epoch, which needs version 8 to be stored.",
    "SHIPPING_HOLDS": "It skips a hold that only a command of version 9 begins.",
    "RESTORE_REVIEWS": "It skips reading the review, which needs version 9 to begin.",
    "TAX_TABLE": "It skips reading the tax table, which is empty before version 9.",
    "CLIENT_MAIL_LIMIT": "It skips reading clients, which only version 9 stores.",
    "CALLER_KINDS": "It ignores `by_kind`, which no command has before version 10.",
    "ONCE_PER_CUSTOMER": "Only a command of version 10 asks it.",
}
"""The gates that cannot change a log which a release has written, with the reasons."""


@lru_cache(maxsize=1)
def read_shortest_first(path: Path) -> list[Log]:
    return sorted(recording.read(path), key=lambda log: len(log.steps))


def find_evidence(name: str) -> list[Log]:
    if (path := DIRECTED_LOGS / f"{name}.jsonl").exists():
        return recording.read(path)
    return read_shortest_first(recording.random_logs_path(GATES[name].since - 1))


def differs(log: Log) -> bool:
    try:
        replay(log)
    except Difference:
        return True
    return False


def move_gate(name: str, since: int, patch: pytest.MonkeyPatch) -> None:
    patch.setattr(old_rules, name, Capability(since))
    # This table reads the gates when its module is imported.
    patch.setattr(kinds, "KINDS", runpy.run_path(kinds.__file__)["KINDS"])


@pytest.mark.parametrize("name", [name for name in GATES if name not in WITHOUT_EFFECT])
def test_removing_a_gate_changes_a_log(
    name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """``test_recordings.py`` shows that no log differs with all gates in place."""
    logs = find_evidence(name)
    move_gate(name, 0, monkeypatch)
    assert any(map(differs, logs)), f"Record a log in which {name} matters."


@pytest.mark.parametrize(
    "name", [name for name, gate in GATES.items() if gate.since == OLDEST_SERVED]
)
def test_latest_logs_depend_on_the_new_rule(
    name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Otherwise, nothing would record what the release does behind its own gates."""
    logs = read_shortest_first(recording.random_logs_path(OLDEST_SERVED))
    move_gate(name, NEWEST + 1, monkeypatch)
    assert any(map(differs, logs)), f"Record a log in which {name} matters."


@pytest.mark.quick
def test_exceptions_and_directed_logs_name_gates() -> None:
    directed = {path.stem for path in DIRECTED_LOGS.iterdir()}
    assert directed | WITHOUT_EFFECT.keys() <= GATES.keys()
    assert directed.isdisjoint(WITHOUT_EFFECT)
