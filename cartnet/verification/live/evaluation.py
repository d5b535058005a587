"""Turns the observations of a live check into a report with one line per guarantee."""

from typing import Final

from cartnet.ops.output import count
from cartnet.verification.live import end_state
from cartnet.verification.live.final_checks import (
    CAUGHT_UP,
    CUSTOMERS_FINISHED,
    FINAL_PHASE_SECONDS_MAX,
    INTERRUPTED_SECONDS_MAX,
    OUTCOMES_KNOWN,
    PLACED,
    SERVING,
)
from cartnet.verification.live.observations import Observations
from cartnet.verification.live.outages import Outages
from cartnet.verification.report import SAFETY, CheckReport
from cartnet.verification.workload import models, orders, stale_reads
from cartnet.verification.workload.history import Operation

TITLES: Final = {
    **{number: title for number, title in SAFETY.items() if number != "S3"},
    "L1": "available",
    "feeds": "complete, in order",
}
"""The titles of the guarantees that a live check covers. Log matching (guarantee S3) is
left out, because checking it needs the replicas' database files.
"""

SECTION_BY_INVARIANT: Final = {
    "A": "S10",
    "C": "S5",
    "D": "S9",
    "F": "feeds",
    "I": "S7",
    "K": "S5",
    "O": "S8",
    "R": "S5",
}
"""Maps the first letter of an invariant's id, such as K in K2, to a report section."""

_SEARCH_GAVE_UP: Final = "histories too complex for the linearizability search"


def evaluate(observations: Observations) -> CheckReport:
    """Run all checks on the observations and return the report."""
    report = CheckReport(titles=TITLES, unchecked_text="this run could not check it")
    # Check the orders read at the end of the run first, because that yields extra steps
    # for the linearizability search.
    extra_steps = end_state.check_orders(observations)
    end_state.check_stock(observations)
    end_state.check_usernames(observations)
    end_state.check_sessions(observations)
    end_state.check_replicas(observations)
    end_state.check_feeds(observations)
    end_state.check_revisions(observations)
    orders.check(observations.history, observations.findings)
    stale_reads.check(observations.history, observations.findings)
    models.check(
        observations.history,
        observations.findings,
        extra_steps,
        observations.scope.initial,
    )
    for violation in observations.findings.violations:
        report[guarantee_of(violation.check)].problems.append(str(violation))
    _summarise(observations, report)
    _report_liveness(observations, report)
    report.heading = _heading(observations)
    for section in report.sections.values():
        # The accounts outlive the run, so keep their passwords out of the report.
        for lines in (section.problems, section.notes):
            lines[:] = [each.replace(observations.scope.secret, "") for each in lines]
    return report


def guarantee_of(check: str) -> str:
    """Return the report section for a check, based on the start of its name."""
    first = check.split()[0]
    if first == "S11":
        # S11 is about added shards. A live check adds none, but its S11 checks can
        # still notice that a shard's orders are missing.
        return "feeds"
    return first if first in TITLES else SECTION_BY_INVARIANT[first[0]]


def _heading(observations: Observations) -> str:
    options, operations = observations.options, observations.operations
    outcomes = [
        f"{sum(each.outcome == outcome for each in operations)} {label}"
        for outcome, label in (
            ("ok", "ok"),
            ("refused", "refused"),
            ("nothing", "not done"),
            ("unknown", "unknown"),
        )
    ]
    name = observations.scope.prefix.rstrip("-")
    faults = ", ".join(
        f"{kind} {n}" for kind, n in observations.findings.faults.items()
    )
    return (
        f"{name} at {observations.cluster}: "
        f"{observations.stopped - observations.began:.0f} s"
        f"{', interrupted' if observations.interrupted else ''},"
        f" {count(options.users, 'user')}, seed {options.seed},"
        f" {count(len(operations), 'operation')}: {', '.join(outcomes)}"
        + (f"; faults: {faults or 'none'}" if options.chaos else "")
    )


def _summarise(observations: Observations, report: CheckReport) -> None:
    """Describe in each section how much was checked."""

    def summarise(name: str, *parts: str) -> None:
        report[name].summary = ", ".join(parts)

    check_count, scope = observations.findings.check_count, observations.scope
    users = {
        each.user
        for each in observations.operations
        if each.user not in ("", "operator")
    }
    placed = count(sum(map(len, observations.orders.values())), "order")
    if sessions := check_count("S1 a session"):
        found = count(check_count("S1 an acknowledged order"), "order")
        summarise(
            "S1",
            f"{count(sessions, 'response')} to valid sessions",
            f"{found} confirmed at the end",
        )
    if observations.leaders:
        terms = count(len(observations.leaders), "term")
        summarise(
            "S2", count(observations.heartbeats, "heartbeat"), f"{terms} with a leader"
        )
    if compared := check_count("S4"):
        summarise(
            "S4", f"digests at {count(compared, 'common index', 'common indexes')}"
        )
    if carts := check_count("S5 K1"):
        items = f"the inventory's {len(scope.items)} items of this run"
        summarise(
            "S5", count(carts, "cart"), count(check_count("S5 D1"), "username"), items
        )
    keyed = [e for e in observations.operations if e.key is not None and e.attempts > 1]
    repeated = count(check_count("S6 K3"), "call")
    summarise("S6", f"{count(len(keyed), 'key')} retried", f"{repeated} repeated")
    if check_count("S7"):
        summarise("S7", end_state.describe_stock(observations))
    if observations.orders:
        summarise("S8", f"{placed} of {len(observations.orders)} users")
        # Rejected cart and inventory calls are covered by S5.
        refused = [
            e for e in observations.operations if _is_refused_checkout(observations, e)
        ]
        _explain_missing_orders(observations, refused, report)
        none = "" if report["S10"].problems else "none of them from "
        summarise("S10", placed, f"{none}{count(len(refused), 'refused checkout')}")
    if users:
        summarise("S9", count(check_count("S9"), "username"))
    if events := sum(watcher.events for watcher in observations.watchers):
        watchers = count(len(observations.watchers), "watcher")
        tables = count(check_count("F3"), "table")
        summarise(
            "feeds", f"{count(events, 'event')} to {watchers}", f"{tables} compared"
        )
    undecided = observations.findings.reached[_SEARCH_GAVE_UP]
    if undecided:
        report["S5"].notes.append(
            f"{count(undecided, 'history', 'histories')} too complex to "
            "search: linearizability is undecided"
        )


def _explain_missing_orders(
    observations: Observations, refused: list[Operation], report: CheckReport
) -> None:
    """Add a note if the shop's settings allowed none of the checkouts."""
    errors = [each.error for each in refused if each.error is not None]
    invalid = [error for error in errors if error.code == "bad_request"]
    if invalid and not any(observations.orders.values()):
        report["S8"].notes.append(
            f"the shop refused every test order: {invalid[0].message}"
        )


def _is_refused_checkout(observations: Observations, operation: Operation) -> bool:
    return (
        operation.call == "checkout"
        and operation.outcome in ("refused", "nothing")
        and operation.user in observations.orders
        and not operation.is_repeat
    )


def _describe_outages(observations: Observations) -> str:
    outages = Outages(observations)
    parts = []
    if outages.longest:
        longest = outages.longest.items()
        each = ", ".join(f"{group} {seconds:.1f} s" for group, (seconds, _) in longest)
        parts.append(f"longest outage: {each}")
    for group in observations.groups:
        if group in outages.longest:
            continue
        if group in outages.called_groups:
            parts.append(f"{group} did not respond")
        elif outages.unknown_shard_calls:
            calls = count(outages.unknown_shard_calls, "call")
            unknown = f"{calls} waited for an unknown shard"
            parts.append(f"{group} did not respond, and {unknown}")
        else:
            parts.append(f"{group} received no requests")
    return "; ".join(parts)


def _report_liveness(observations: Observations, report: CheckReport) -> None:
    section = report["L1"]
    section.summary = _describe_outages(observations)
    seconds_max = (
        INTERRUPTED_SECONDS_MAX if observations.interrupted else FINAL_PHASE_SECONDS_MAX
    )
    for goal in (SERVING, CUSTOMERS_FINISHED, OUTCOMES_KNOWN, PLACED, CAUGHT_UP):
        if observations.awaited.get(goal, 0.0) is not None:
            continue
        message = f"not within {seconds_max:g} s: {goal}; {observations.missing[goal]}"
        # If no orders could be read, S8 was not checked, so report this under L1.
        sections = {PLACED: "S8" if observations.orders else "L1", CAUGHT_UP: "feeds"}
        where = sections.get(goal, "L1")
        messages = (
            report[where].notes if observations.interrupted else report[where].problems
        )
        messages.append(message)
    for failure in observations.failures:
        lines = failure.strip().splitlines()
        section.problems.append(f"a customer crashed: {lines[-1]}")
    if observations.unused:
        section.notes.append(
            "these shards got none of the test accounts: "
            f"{', '.join(observations.unused)}"
        )
    section.notes.extend(observations.leftovers)
