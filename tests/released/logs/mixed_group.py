"""A group with one member on the previous release and one on today's code."""

from typing import Any

import msgspec

from cartnet.base.versions import OLDEST_SERVED
from cartnet.verification.simulator.release import current_module, load
from tests.released import LATEST, source
from tests.released.logs import recording
from tests.released.logs.recording import (
    ENTRY_DIGEST_DIGITS,
    Difference,
    Entry,
    Header,
    Log,
    Member,
    RequireVersion,
    SetFirstVersion,
)


def released_module(name: str) -> Any:
    """Import a module of the previous release."""
    return load(source(LATEST)).module(name)


class MixedGroup:
    """Applies each command with both releases, and fails as soon as they differ.

    :ivar commands: the classes of the commands that were applied.
    :ivar stored_rejections: the rejections that idempotency keys have stored, as JSON.
    :ivar log: the log with the release's results. It is complete after :meth:`close`.
    """

    def __init__(self, name: str, kind: str, limits: dict[str, int]) -> None:
        self.release = Member(released_module, kind, OLDEST_SERVED)
        self.today = Member(current_module, kind, OLDEST_SERVED)
        self.index = 0
        self.commands: set[type] = set()
        self.stored_rejections: set[str] = set()
        self.log = Log(Header(name, LATEST, kind, OLDEST_SERVED, limits), [])

    def apply(self, time: int, command: Any) -> Any:
        """Apply one of the release's commands, and return the release's result."""
        self.commands.add(type(command))
        return self.apply_payload(msgspec.json.encode((time, command)))

    def apply_payload(self, payload: bytes) -> Any:
        self.index += 1
        expected = self.release.apply(self.index, payload)
        actual = self.today.apply(self.index, payload)
        digest = self.release.digest()
        result = recording.comparable(expected)
        entry = Entry(msgspec.Raw(payload), result, digest[:ENTRY_DIGEST_DIGITS])
        self.log.steps.append(entry)

        when = f"entry {self.index}, {payload.decode()}"
        if self.today.digest() != digest:
            self.compare_rows(when)
            raise Difference(f"equal rows have different digests after {when}")
        try:
            recording.compare_result(entry, actual, OLDEST_SERVED)
        except Difference as error:
            raise Difference(f"{when}: {error}") from None
        if type(expected).__name__ == "CommandRejected":
            self._collect_stored_rejections()
        return expected

    def compare_rows(self, when: str) -> None:
        old, new = self.release.rows(), self.today.rows()
        if old != new:
            raise Difference(
                f"the rows differ at format version {OLDEST_SERVED}, after {when}\n"
                f"only in the release: {old - new}\nonly today: {new - old}"
            )

    def change_group(self, step: RequireVersion | SetFirstVersion) -> None:
        self.release.change_group(step)
        self.today.change_group(step)
        self.log.steps.append(step)

    def close(self) -> None:
        self.log.header.digest = self.release.recompute_digest()
        self.release.close()
        self.today.close()

    def _collect_stored_rejections(self) -> None:
        if self.release.cursor.execute("PRAGMA table_info(remembered_keys)").fetchall():
            stored = self.release.cursor.execute(
                "SELECT refusal FROM remembered_keys WHERE refusal IS NOT NULL"
            )
            self.stored_rejections.update(refusal for (refusal,) in stored)
