"""Decides when a problem has lasted long enough to mail an alert, and when it ends."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.shop.notifications.tables import AlertRow
from cartnet.supervisor.problems import Findings, Key

CHECKS_TO_BEGIN: Final = 18
"""The score at which a problem becomes an alert.

Each check that finds the problem adds one, and each check that does not subtracts one.
A brief election or restart therefore causes no mail, but a replica that keeps crashing
does.
"""

CHECKS_TO_END: Final = 30
"""An alert ends once this many checks in a row have ruled its problem out."""

_CHECKS_EARLY: Final = 3
"""An alert may begin or end this many checks early, to share another alert's mail."""

_TEXT_CHARACTERS_MAX: Final = 2000


@dataclass
class _Streak:
    since: int
    checks: int = 0


class Streaks(msgspec.Struct, frozen=True):
    """The kind, subject, first time and score of each problem that begins or ends."""

    beginning: tuple[tuple[str, str, int, int], ...] = ()
    ending: tuple[tuple[str, str, int, int], ...] = ()


class AlertTracker:
    """Tracks alerts on a leader, starting from what the previous leader stored."""

    def __init__(self, stored: Iterable[AlertRow], streaks: Streaks) -> None:
        self._alerts = {(each.kind, each.subject): each for each in stored}
        # The alerts may have been stored after the streaks.
        self._beginning = {
            s[:2]: _Streak(*s[2:])
            for s in streaks.beginning
            if s[:2] not in self._alerts
        }
        self._ending = {
            s[:2]: _Streak(*s[2:]) for s in streaks.ending if s[:2] in self._alerts
        }

    @property
    def streaks(self) -> Streaks:
        beginning, ending = (
            tuple((*key, each.since, each.checks) for key, each in streaks.items())
            for streaks in (self._beginning, self._ending)
        )
        return Streaks(beginning, ending)

    @property
    def alerts(self) -> tuple[AlertRow, ...]:
        return tuple(self._alerts[key] for key in sorted(self._alerts))

    def update(self, findings: Findings, now: int) -> list[AlertRow]:
        """Record one check's findings, and return the alerts that now begin or end."""
        return [*self._begin(findings, now), *self._end(findings, now)]

    def _begin(self, findings: Findings, now: int) -> Iterable[AlertRow]:
        for key in findings.present:
            if key not in self._alerts:
                self._beginning.setdefault(key, _Streak(now)).checks += 1
        for key, streak in list(self._beginning.items()):
            if key not in findings.present:
                streak.checks -= 1
                if streak.checks == 0:
                    del self._beginning[key]
        present = {k: s for k, s in self._beginning.items() if k in findings.present}
        for key in _due(present, CHECKS_TO_BEGIN):
            problem, since = findings.present[key], self._beginning.pop(key).since
            text = problem.text[:_TEXT_CHARACTERS_MAX]
            self._alerts[key] = AlertRow(*key, text, problem.reporter, since)
            yield self._alerts[key]

    def _end(self, findings: Findings, now: int) -> Iterable[AlertRow]:
        for key, alert in self._alerts.items():
            if key in findings.present:
                # The problem may have returned before its end was mailed, or another
                # host may report it now.
                reporter = findings.present[key].reporter
                self._alerts[key] = replace(alert, ended_at=None, reporter=reporter)
            if alert.ended_at is None and findings.rules_out(key, alert.reporter):
                self._ending.setdefault(key, _Streak(now)).checks += 1
            else:
                self._ending.pop(key, None)
        for key in _due(self._ending, CHECKS_TO_END):
            since = self._ending.pop(key).since
            self._alerts[key] = replace(self._alerts[key], ended_at=since)
            yield self._alerts[key]

    def unmailed(self) -> list[AlertRow]:
        """Return the alerts whose beginning or end is due to be mailed.

        If a problem ends before its beginning could be mailed, only its end is mailed.
        """
        return [
            alert
            for key, alert in sorted(self._alerts.items())
            if alert.ended_at is not None or not (alert.mailed or key in self._ending)
        ]

    def record_mailed(self, alerts: Iterable[AlertRow]) -> None:
        for alert in alerts:
            if alert.ended_at is None:
                self._alerts[alert.kind, alert.subject] = replace(alert, mailed=1)
            else:
                del self._alerts[alert.kind, alert.subject]


def _due(streaks: Mapping[Key, _Streak], checks: int) -> list[Key]:
    if all(each.checks < checks for each in streaks.values()):
        return []
    return [key for key in streaks if streaks[key].checks >= checks - _CHECKS_EARLY]
