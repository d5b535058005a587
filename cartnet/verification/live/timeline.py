"""Draws the report's SVG timeline, with one lane per group and per customer.

Bars differ in shape as well as colour, and each has a tooltip that describes it.
"""

from collections.abc import Iterable, Iterator
from html import escape
from typing import Final

from cartnet.verification.live.history_file import arguments
from cartnet.verification.live.observations import Observations
from cartnet.verification.workload.history import Operation

LIVE_BARS_MAX: Final = 6_000
"""The most operations drawn in a live check's timeline. Fast, successful ones are
omitted first.
"""


LANE: Final = 26
"""The height of a lane in pixels. It must match the label height in the style sheet."""

AXIS: Final = 22
WIDTH_MIN, WIDTH_MAX = 1_100, 24_000
PIXELS_PER_SECOND: Final = 40
TICK_PIXELS_MIN: Final = 60
TICKS: Final = (1, 2, 5, 10, 30, 60, 300, 600)
BAR_PIXELS_MIN: Final = 2.5

OUTCOME_LABELS: Final = {
    "ok": "done",
    "refused": "rejected by the shop",
    "nothing": "definitely not done",
    "unknown": "outcome unknown",
}


class SvgTimeline:
    """The timeline of one run's operations, leaders and faults.

    :ivar left_out: the number of operations that are not drawn.
    """

    def __init__(
        self, observations: Observations, suspects: Iterable[Operation]
    ) -> None:
        """:param suspects: the operations involved in violations, which are
        highlighted.
        """
        self._observations = observations
        self._suspects = {id(each) for each in suspects}
        times = [each.called for each in observations.operations]
        times += [
            each.ended for each in observations.operations if each.ended is not None
        ]
        times += [period.until for period in observations.leader_periods]
        self._first = min([observations.began, *times])
        self._last = max([observations.stopped, observations.began + 1, *times])
        span = self._last - self._first
        self._width = min(max(WIDTH_MIN, PIXELS_PER_SECOND * span), WIDTH_MAX)
        self._scale = self._width / span
        self._bars = _select_operations(observations.operations, self._suspects)
        self.left_out = len(observations.operations) - len(self._bars)

    # --- Lanes -----------------------------------------------------------------------

    @property
    def _customers(self) -> list[str]:
        return list(dict.fromkeys(each.by for each in self._observations.operations))

    def labels(self) -> list[str]:
        """Return the lane labels, from top to bottom."""
        observations = self._observations
        faults = ["faults"] if observations.options.chaos else []
        leaders = [f"{group} led by" for group in observations.groups]
        return [*faults, *leaders, *map(observations.short_name, self._customers)]

    def svg(self) -> str:
        """Return the SVG markup, without the lane labels."""
        lanes = len(self.labels())
        height = AXIS + lanes * LANE
        return "\n".join(
            [
                f'<svg width="{self._width:.0f}" height="{height}" role="img"'
                f' viewBox="0 0 {self._width:.0f} {height}"'
                ' aria-label="Operations, leaders and faults over time">',
                '<defs><pattern id="hatch" width="5" height="5"'
                ' patternUnits="userSpaceOnUse" patternTransform="rotate(45)">'
                '<rect class="hatch" width="2" height="5"/></pattern></defs>',
                *self._stripes(lanes),
                *self._axis(height),
                *self._leader_changes(height),
                *self._faults(),
                *self._leader_periods(),
                *self._operations(),
                "</svg>",
            ]
        )

    def _x(self, at: float) -> float:
        return (at - self._first) * self._scale

    def _top(self, label: int) -> int:
        return AXIS + label * LANE

    def _stripes(self, lanes: int) -> Iterator[str]:
        for lane in range(0, lanes, 2):
            yield (
                f'<rect class="stripe" x="0" y="{self._top(lane)}"'
                f' width="{self._width:.0f}" height="{LANE}"/>'
            )

    def _axis(self, height: int) -> Iterator[str]:
        began, last = self._observations.began, self._last
        every = next(
            (t for t in TICKS if t * self._scale >= TICK_PIXELS_MIN), TICKS[-1]
        )
        for second in range(0, int(last - began) + 1, every):
            x = self._x(began + second)
            ends = f'y1="14" y2="{height}"'
            yield f'<line class="grid" x1="{x:.1f}" x2="{x:.1f}" {ends}/>'
            yield f'<text class="tick" x="{x + 3:.1f}" y="11">{second} s</text>'
        x = self._x(self._observations.stopped)
        yield (
            f'<line class="stop" x1="{x:.1f}" x2="{x:.1f}" y1="0" y2="{height}">'
            "<title>the workload was stopped</title></line>"
        )

    def _leader_changes(self, height: int) -> Iterator[str]:
        """Yield a vertical line for each change of leader."""
        leaders: dict[str, tuple[str, int]] = {}
        for period in self._observations.leader_periods:
            now = period.leader, period.term
            if leaders.setdefault(period.group, now) != now:
                x = self._x(period.since)
                yield (
                    f'<line class="change" x1="{x:.1f}" x2="{x:.1f}" y1="{AXIS}"'
                    f' y2="{height}"><title>{escape(period.leader)} leads'
                    f" {escape(period.group)} from here on (term {period.term})"
                    "</title></line>"
                )
            leaders[period.group] = now

    def _faults(self) -> Iterator[str]:
        for fault in self._observations.faults:
            yield self._block(
                "fault",
                0,
                fault.since,
                fault.until,
                f"{fault.kind} {fault.replica}",
                f"{fault.kind} {fault.replica}, {fault.until - fault.since:.1f} s",
            )

    def _leader_periods(self) -> Iterator[str]:
        first = 1 if self._observations.options.chaos else 0
        for lane, group in enumerate(self._observations.groups, first):
            periods = [
                each
                for each in self._observations.leader_periods
                if each.group == group
            ]
            terms = list(dict.fromkeys(each.term for each in periods))
            for period in periods:
                yield self._block(
                    f"office{terms.index(period.term) % 2}",
                    lane,
                    period.since,
                    period.until,
                    f"{period.leader} · {period.term}",
                    f"{period.leader} leads group {group} in term {period.term},"
                    f" {period.until - period.since:.1f} s",
                )

    def _block(
        self, css: str, lane: int, since: float, until: float, text: str, title: str
    ) -> str:
        x, y = self._x(since), self._top(lane) + 4
        width = max(BAR_PIXELS_MIN, (until - since) * self._scale)
        fits = 6.5 * len(text) + 8 < width
        # Faults are far apart, so a label that is too long for its block fits beside
        # it. A leader's short block has only its tooltip.
        beside = css == "fault" and not fits
        left = x + 4 + (width if beside else 0)
        label = f'<text x="{left:.1f}" y="{y + 13}">{escape(text)}</text>'
        return (
            f'<g class="{css}"><title>{escape(title)}</title><rect x="{x:.1f}" y="{y}"'
            f' width="{width:.1f}" height="{LANE - 8}" rx="3"/>'
            f"{label if fits or beside else ''}</g>"
        )

    # --- Bars ------------------------------------------------------------------------

    def _operations(self) -> Iterator[str]:
        first = len(self.labels()) - len(self._customers)
        lanes = {name: first + n for n, name in enumerate(self._customers)}
        # Draw the longest first, so that shorter operations lie on top.
        for number, operation in sorted(
            self._bars, key=lambda bar: -self._duration(bar[1])
        ):
            yield self._bar(number, operation, lanes[operation.by])

    def _duration(self, operation: Operation) -> float:
        until = self._last if operation.ended is None else operation.ended
        return until - operation.called

    def _bar(self, number: int, operation: Operation, lane: int) -> str:
        x = self._x(operation.called)
        width = max(BAR_PIXELS_MIN, self._duration(operation) * self._scale)
        top = self._top(lane)
        suspect = id(operation) in self._suspects
        title = escape(tooltip(self._observations, operation))
        position = f'x="{x:.1f}" width="{width:.1f}"'
        mark = ""
        if suspect:
            mark = halo(x - 3, width + 6, top)
        css = f"{operation.outcome} bad" if suspect else operation.outcome
        return (
            f'<g id="op{number}" class="{css}">'
            f"<title>{title}</title>{mark}{shape(operation.outcome, position, top)}</g>"
        )


def shape(outcome: str, position: str, top: int) -> str:
    """Return a bar whose shape shows the operation's outcome."""
    match outcome:
        case "ok":
            return f'<rect {position} y="{top + 7}" height="12"/>'
        case "refused":
            return f'<rect {position} y="{top + 14}" height="5"/>'
        case "nothing":
            return f'<rect {position} y="{top + 8}" height="10"/>'
        case _:
            return f'<rect {position} y="{top + 7}" height="12" fill="url(#hatch)"/>'


def halo(x: float, width: float, top: int) -> str:
    """Return the highlight behind the bar of an operation involved in a violation."""
    return (
        f'<path class="halo" d="M{x:.1f} {top + 1} h{width:.1f} v24 h-{width:.1f} z"/>'
        f'<path class="mark" d="M{x + width / 2 - 5:.1f} {top} h10 l-5 7 z"/>'
    )


def tooltip(observations: Observations, operation: Operation) -> str:
    """Describe an operation in one line."""
    args = " ".join(str(each) for each in arguments(observations, operation).values())
    parts = [f"{operation.call} {args}".strip().replace(observations.scope.prefix, "")]
    code = f" ({operation.error.code})" if operation.error is not None else ""
    if operation.outcome == "ok":
        code = ""
    parts.append(OUTCOME_LABELS[operation.outcome] + code)
    at = operation.called - observations.began
    if operation.ended is not None:
        parts.append(f"{1000 * (operation.ended - operation.called):.0f} ms")
    parts.append(f"at {at:.3f} s")
    if operation.attempts > 1:
        parts.append(f"sent {operation.attempts} times")
    if operation.stale:
        parts.append("may be stale")
    if operation.direct:
        parts.append("bypassing the balancers")
    return " · ".join(parts)


def _select_operations(
    operations: list[Operation], suspects: set[int]
) -> list[tuple[int, Operation]]:
    """Select and number the operations to draw, preferring failed and slow ones."""

    def priority(each: tuple[int, Operation]) -> tuple[bool, bool, float]:
        operation = each[1]
        duration = float("inf")
        if operation.ended is not None:
            duration = operation.ended - operation.called
        odd = operation.outcome in ("nothing", "unknown")
        return id(operation) not in suspects, not odd, -duration

    numbered = list(enumerate(operations, 1))
    if len(numbered) <= LIVE_BARS_MAX:
        return numbered
    return sorted(sorted(numbered, key=priority)[:LIVE_BARS_MAX])
