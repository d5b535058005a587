"""The stored history of charts and timeline events."""

from pathlib import Path

import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.web.definitions import HISTORY_SECONDS_MAX
from cartnet.web.monitoring.history import (
    HISTORY_ITEMS_MAX,
    HISTORY_SAMPLES_MAX,
    ConsoleHistory,
)
from cartnet.web.monitoring.timeline import Timeline
from tests.web.monitoring.samples import report


class HistoryTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.folder = Path(self.mktemp())
        self.folder.mkdir()

    def start(self) -> ConsoleHistory:
        return ConsoleHistory(
            self.folder, "80", lambda: {f"i{n}": n for n in range(20)}
        )

    def test_restart(self) -> None:
        """Samples survive a restart and a truncated line, and downtime stays a gap."""
        for began in (1000, 2000):
            history = self.start()
            history.add_report(report(began, 1))
            history.add_report(report(began + 10, 3))
            history.close()
            with (self.folder / "charts-80.jsonl").open("ab") as file:
                file.write(b'\n{"at":\xff')

        first, second = history.read(3000, 3000).samples
        self.assertEqual((first.at, first.until, second.at), (1000, 1010, 2000))
        self.assertEqual(second.values, {"requests": 2, "errors": 0, "p99": 3})
        self.assertEqual(
            (len(first.stock), first.stock[""]), (HISTORY_ITEMS_MAX + 1, 190)
        )
        self.assertEqual(history.read(3000, 1500).samples, [second])

    def test_given_total_is_kept(self) -> None:
        history = ConsoleHistory(self.folder, "80", lambda: {"A": 2, "": 900})
        history.add_report(report(1000, 1))
        history.add_report(report(1010, 1))
        history.close()

        self.assertEqual(history.read(2000, 2000).samples[0].stock, {"A": 2, "": 900})

    @pytest.mark.standard
    def test_week_is_downsampled(self) -> None:
        """A week is downsampled across rotated files, keeping its worst p99."""
        history = self.start()
        for at in range(0, HISTORY_SECONDS_MAX, 30):
            history.add_report(report(at, 900 if at == 300 else 1))
            if at == 9000:
                (self.folder / "charts-80.jsonl").rename(
                    self.folder / "charts-80.jsonl.1"
                )
        history.close()

        samples = history.read(HISTORY_SECONDS_MAX, HISTORY_SECONDS_MAX).samples
        self.assertEqual(len(samples), HISTORY_SAMPLES_MAX)
        self.assertEqual([each.values["p99"] for each in samples[:2]], [900, 1])

    def test_timeline(self) -> None:
        """The timeline's events and ids continue after a restart."""
        for name in ("s1r0", "s1r1"):
            history = self.start()
            timeline = Timeline(lambda: 5, history.events(), history.add_event)
            before = timeline.position
            timeline.record_action("died", "s1", name, "killed", "ada")
            history.close()

        events = timeline.since(0)
        self.assertEqual(
            [(e.id, e.replica) for e in events], [(1, "s1r0"), (2, "s1r1")]
        )
        self.assertEqual(timeline.since(before), events[1:])
        self.assertEqual(history.read(10, 10).timeline, list(events))
