"""Renders the report as one self-contained HTML file without scripts."""

from collections.abc import Iterator
from html import escape
from typing import Final

from cartnet import __version__
from cartnet.base.limits import CHECK_FINDINGS_SHOWN_MAX
from cartnet.verification.live.observations import Observations
from cartnet.verification.live.outages import Outages
from cartnet.verification.live.statistics import OUTCOMES, CallStatistics, rows
from cartnet.verification.live.style import CSS
from cartnet.verification.live.timeline import (
    OUTCOME_LABELS,
    SvgTimeline,
    halo,
    shape,
    tooltip,
)
from cartnet.verification.report import CheckReport, ReportSection

FINDING_CHARACTERS_MAX: Final = 1_500


def render(observations: Observations, report: CheckReport) -> str:
    """Return the HTML of the whole report."""
    return "\n".join(
        [
            "<!DOCTYPE html>",
            '<html lang="en"><head><meta charset="utf-8">',
            '<meta name="viewport" content="width=device-width, initial-scale=1">',
            f"<title>{_verdict(report)}: {escape(_name(observations))}</title>",
            f"<style>\n{CSS}</style></head><body>",
            *_head(observations, report),
            *_verdicts(report),
            *_timeline(observations),
            *_calls(observations),
            *_outages(observations),
            f'<p class="soft">cartnet {escape(__version__)}</p>',
            "</body></html>",
            "",
        ]
    )


def _name(observations: Observations) -> str:
    return f"{observations.scope.prefix.rstrip('-')} at {observations.cluster}"


def _verdict(report: CheckReport) -> str:
    broken = [name for name, section in report.sections.items() if section.problems]
    return f"wrong: {', '.join(broken)}" if broken else "clean"


def _head(observations: Observations, report: CheckReport) -> Iterator[str]:
    css = "good" if report.clean else "wrong"
    sign = "✓" if report.clean else "✗"
    yield f'<p class="badge {css}">{sign} {escape(_verdict(report))}</p>'
    yield f"<h1>{escape(_name(observations))}</h1>"
    options = observations.options
    seconds = (
        f"{observations.stopped - observations.began:.0f} of {options.seconds:g} s"
    )
    faults = ", ".join(
        f"{kind} {n}" for kind, n in observations.findings.faults.items()
    )
    yield '<dl class="facts">'
    yield from (
        f"<div><dt>{term}</dt><dd>{escape(str(value))}</dd></div>"
        for term, value in (
            ("Begun", observations.started),
            (
                "Shopping",
                seconds + (", interrupted" if observations.interrupted else ""),
            ),
            ("Users", options.users),
            ("Seed", options.seed),
            ("Faults", (faults or "none yet") if options.chaos else "disabled"),
            ("Operations", f"{len(observations.operations):,}"),
        )
    )
    yield "</dl>"


# --- Verdict -------------------------------------------------------------------------


def _verdicts(report: CheckReport) -> Iterator[str]:
    yield '<h2>Verdict</h2><table class="verdicts"><thead><tr>'
    yield "<th>Guarantee</th><th></th><th>Verdict</th><th>What was checked</th>"
    yield "</tr></thead><tbody>"
    for name, section in report.sections.items():
        css = {"ok": "good", "WRONG": "wrong"}.get(section.verdict, "soft")
        sign = {"ok": "✓ ", "WRONG": "✗ "}.get(section.verdict, "")
        summary = report.summary(section)
        yield (
            f"<tr><td>{escape(name)}</td><td>{escape(report.titles[name])}</td>"
            f'<td class="verdict {css}">{sign}{escape(section.verdict)}</td>'
            f"<td>{escape(summary)}{_finding_list(section)}</td></tr>"
        )
    yield "</tbody></table>"


def _finding_list(section: ReportSection) -> str:
    items = [
        f'<li class="wrong">{escape(_truncate(each))}</li>'
        for each in section.problems[:CHECK_FINDINGS_SHOWN_MAX]
    ]
    more = len(section.problems) - CHECK_FINDINGS_SHOWN_MAX
    if more > 0:
        items.append(f'<li class="wrong">and {more} more</li>')
    items += [f"<li>{escape(_truncate(each))}</li>" for each in section.notes]
    return f'<ul class="found">{"".join(items)}</ul>' if items else ""


def _truncate(text: str) -> str:
    if len(text) <= FINDING_CHARACTERS_MAX:
        return text
    return text[:FINDING_CHARACTERS_MAX] + "..."


# --- Timeline ------------------------------------------------------------------------


def _timeline(observations: Observations) -> Iterator[str]:
    suspects = [
        op for each in observations.findings.violations for op in each.operations
    ]
    timeline = SvgTimeline(observations, suspects)
    yield "<h2>Timeline</h2>"
    yield f'<ul class="legend">{"".join(_legend(observations, bool(suspects)))}</ul>'
    labels = "".join(f"<div>{escape(each)}</div>" for each in timeline.labels())
    yield f'<div class="timeline"><div class="labels" aria-hidden="true">{labels}</div>'
    yield f'<div class="scroll" tabindex="0">{timeline.svg()}</div></div>'
    if timeline.left_out:
        yield (
            f'<p class="soft">{timeline.left_out:,} fast, successful operations'
            " are not drawn.</p>"
        )
    if suspects:
        numbers = {id(each): n for n, each in enumerate(observations.operations, 1)}
        yield "<h2>Operations involved in violations</h2><ul class='found'>"
        for each in {id(op): op for op in suspects}.values():
            number = numbers.get(id(each), 0)
            yield (
                f'<li><a href="#op{number}">{escape(observations.short_name(each.by))}:'
                f" {escape(tooltip(observations, each))}</a></li>"
            )
        yield "</ul>"


def _legend(observations: Observations, suspects: bool) -> Iterator[str]:
    for outcome in OUTCOMES:
        drawn = shape(outcome, 'x="1" width="20"', 0)
        yield _legend_entry(
            f'<g class="{outcome}">{drawn}</g>', OUTCOME_LABELS[outcome]
        )
    yield _legend_entry(
        '<g class="office0"><rect y="5" width="22" height="16" rx="3"/></g>',
        "a leader's term",
    )
    yield _legend_entry(
        '<line class="change" x1="11" x2="11" y1="2" y2="24"/>',
        "a change of leader",
    )
    if observations.options.chaos:
        yield _legend_entry(
            '<g class="fault"><rect x="1" y="5" width="20" height="16" rx="3"/></g>',
            "an injected fault",
        )
    yield _legend_entry(
        '<line class="stop" x1="11" x2="11" y1="2" y2="24"/>', "customers stop"
    )
    if suspects:
        drawn = shape("ok", 'x="1" width="20"', 0)
        yield _legend_entry(
            f'<g class="ok bad">{halo(0, 22, 0)}{drawn}</g>',
            "part of a violation",
        )


def _legend_entry(drawn: str, text: str) -> str:
    return (
        f'<li><svg width="22" height="26" aria-hidden="true">{drawn}</svg>'
        f"{escape(text)}</li>"
    )


# --- Statistics ----------------------------------------------------------------------


def _calls(observations: Observations) -> Iterator[str]:
    yield '<h2>Calls</h2><div class="wide"><table class="numbers calls"><thead><tr>'
    yield "<th>Call</th><th>ok</th><th>refused</th><th>not done</th><th>unknown</th>"
    yield "<th>p50 ms</th><th>p99 ms</th><th>max ms</th></tr></thead><tbody>"
    for row in rows(observations.operations):
        cells = [f"{row.outcomes[each]:,}" for each in OUTCOMES]
        cells += [_milliseconds(row, q) for q in (0.5, 0.99, 1.0)]
        cells_html = "".join(f"<td>{cell}</td>" for cell in cells)
        yield f"<tr><td>{escape(row.call)}</td>{cells_html}</tr>"
    yield "</tbody></table></div>"
    yield '<p class="soft">Latency is measured from the call to its final outcome,'
    yield " including all retries.</p>"


def _milliseconds(row: CallStatistics, q: float) -> str:
    seconds = row.quantile(q)
    return "" if seconds is None else f"{1000 * seconds:,.0f}"


def _outages(observations: Observations) -> Iterator[str]:
    yield '<h2>Outages</h2><div class="wide"><table class="numbers"><thead><tr>'
    yield "<th>Group</th><th>Longest outage</th><th>From</th></tr></thead>"
    yield "<tbody>"
    for group, (seconds, since) in Outages(observations).longest.items():
        yield (
            f"<tr><td>{escape(group)}</td><td>{seconds:.2f} s</td>"
            f"<td>{since - observations.began:.1f} s</td></tr>"
        )
    yield "</tbody></table></div><ul>"
    for goal, took in observations.awaited.items():
        result = "not in time" if took is None else f"after {took:.2f} s"
        yield f"<li>Final check that {escape(goal)}: {result}</li>"
    yield "</ul>"
