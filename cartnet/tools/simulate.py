"""``cartnet simulate``: runs one simulated cluster per seed and reports on them.

In this module, ``minutes`` is None for ``--quick``, with which the seed decides how
long the faults last.
"""

import argparse
import gc
import os
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from hashlib import sha256
from multiprocessing import get_context, parent_process
from pathlib import Path
from shlex import quote
from signal import SIG_IGN, SIGINT, signal
from threading import Thread
from typing import Final, TextIO

from cartnet.base.limits import GC_THRESHOLD_OBJECTS
from cartnet.ops.errors import INTERRUPTED, ToolError
from cartnet.verification.simulator.options import SimulationOptions, draw, draw_quick
from cartnet.verification.simulator.release import load
from cartnet.verification.simulator.run import RunResult, Simulation
from cartnet.verification.workload.findings import Tally


class UsageError(ToolError):
    """An invalid option or combination of options."""

    status = 2


HEADINGS: Final = {
    "faults": "faults injected",
    "operations": "operations",
    "checks": "checks",
    "reached": "rare situations reached, according to the replicas' logs",
}
"""The heading in the report for each field of a :class:`Tally`."""


def run(parsed: argparse.Namespace) -> int:
    """Run the requested seeds and return the command's exit status."""
    seeds, old_release = _seeds(parsed), parsed.upgrade_from
    if (
        old_release is not None
        and not (old_release / "cartnet" / "__init__.py").exists()
    ):
        raise UsageError(
            f"--upgrade-from {old_release}: there is no cartnet/__init__.py in it"
        )
    if old_release is not None:
        load(old_release)  # Refuse another release, even if no seed draws an upgrade.
    if parsed.trace and len(seeds) > 1:
        raise UsageError("--trace needs a single seed: --seed N --trace")
    minutes = None if parsed.quick else parsed.minutes
    if len(seeds) == 1:
        return _run_one(seeds[0], minutes, old_release, trace=parsed.trace)
    return _run_many(seeds, minutes, old_release, parsed.jobs)


def _seeds(parsed: argparse.Namespace) -> Sequence[int]:
    if parsed.seeds is None:
        return [parsed.seed]
    first, _, last = parsed.seeds.partition("..")
    if not (first.isdecimal() and last.isdecimal() and int(first) <= int(last)):
        raise UsageError(
            f"--seeds {parsed.seeds}: expected two numbers, the lower one first,"
            " such as 1..100"
        )
    return range(int(first), int(last) + 1)


def simulate(
    seed: int, minutes: float | None, old_release: Path | None = None
) -> RunResult:
    """Simulate one cluster with the given random seed."""
    options, duration = _draw(seed, minutes, old_release)
    return Simulation(seed, options).run(duration)


def _draw(
    seed: int, minutes: float | None, old_release: Path | None
) -> tuple[SimulationOptions, float]:
    """Return a seed's options, and its minutes of faults."""
    if minutes is None:
        return draw_quick(seed, old_release)
    return draw(seed, old_release), minutes


def _run_one(
    seed: int, minutes: float | None, old_release: Path | None, *, trace: bool
) -> int:
    write = sys.stdout.write
    write(f"seed {seed}\n")
    options, duration = _draw(seed, minutes, old_release)
    write("".join(f"  {line}\n" for line in options.lines()))
    sys.stdout.flush()
    outcome = Simulation(seed, options, _print if trace else None).run(duration)
    summarize([outcome], minutes, old_release)
    write(f"digest {outcome.digest}\n")
    return outcome.status


def _print(line: str) -> None:
    try:
        sys.stdout.write(f"{line}\n")
    except BrokenPipeError:
        # The program that read our output has exited. Exit at once, so that simulated
        # code never sees the error.
        os._exit(1)


def _run_many(
    seeds: Sequence[int], minutes: float | None, old_release: Path | None, jobs: int
) -> int:
    sys.stdout.write(f"seeds {seeds[0]}..{seeds[-1]}\n")
    sys.stdout.flush()
    terminal = sys.stderr if sys.stderr.isatty() else None
    outcomes: list[RunResult] = []
    interrupted = False
    try:
        work = partial(simulate, minutes=minutes, old_release=old_release)
        for outcome in in_processes(work, seeds, jobs):
            outcomes.append(outcome)
            if terminal is not None:
                _progress(terminal, outcomes, len(seeds))
            if outcome.status:
                _print_failure(outcome, minutes, old_release)
    except KeyboardInterrupt:
        # Still report the seeds that have finished.
        interrupted = True
    if terminal is not None:
        terminal.write("\r\x1b[K")
    if not outcomes:
        sys.stdout.write("interrupted before the first seed had finished\n")
        return INTERRUPTED
    outcomes.sort(key=lambda outcome: outcome.seed)
    summarize(
        outcomes, minutes, old_release, failures_printed=True, interrupted=interrupted
    )
    sys.stdout.write(f"digest {_digest_of_all(outcomes)}\n")
    status = max((outcome.status for outcome in outcomes), default=0)
    return INTERRUPTED if interrupted and not status else status


def in_processes[T, U](
    work: Callable[[T], U], tasks: Iterable[T], jobs: int
) -> Iterator[U]:
    """Run the tasks in worker processes, and yield results as they complete.

    Closing the generator terminates the workers.
    """
    with get_context("spawn").Pool(jobs, _init_worker) as pool:
        yield from pool.imap_unordered(work, tasks)


def _init_worker() -> None:
    """Set up a worker, which exits when its parent does, even if that is killed."""

    def wait() -> None:
        parent = parent_process()
        assert parent is not None
        parent.join()
        os._exit(1)

    # With the defaults, collecting garbage takes a tenth of a simulation's time.
    gc.freeze()
    gc.set_threshold(GC_THRESHOLD_OBJECTS)
    # Leave Ctrl-C to the parent, which then terminates its workers.
    signal(SIGINT, SIG_IGN)
    Thread(target=wait, daemon=True).start()


def _digest_of_all(outcomes: Sequence[RunResult]) -> str:
    return sha256("".join(each.digest for each in outcomes).encode()).hexdigest()


def _progress(terminal: TextIO, outcomes: Sequence[RunResult], total: int) -> None:
    failed = sum(outcome.status != 0 for outcome in outcomes)
    terminal.write(f"\r\x1b[K{len(outcomes)} of {total} seeds, {failed} failed")
    terminal.flush()


def _print_failure(
    outcome: RunResult, minutes: float | None, old_release: Path | None
) -> None:
    upgrade = (
        "" if old_release is None else f" --upgrade-from {quote(str(old_release))}"
    )
    duration = "--quick" if minutes is None else f"--minutes {minutes:g}"
    sys.stdout.write(
        f"seed {outcome.seed} failed ({outcome.status}): {outcome.error}\n"
        f"replay it: cartnet simulate --seed {outcome.seed} {duration}"
        f"{upgrade} --trace\n"
    )
    sys.stdout.flush()


def summarize(
    outcomes: Sequence[RunResult],
    minutes: float | None,
    old_release: Path | None = None,
    *,
    failures_printed: bool = False,
    interrupted: bool = False,
) -> None:
    """Print the failed seeds, and the totals of faults, operations and checks.

    :param failures_printed: whether the failures' details were already printed.
    :param interrupted: whether the run ended before all seeds were done.
    """
    tally = Tally()
    for outcome in outcomes:
        tally.add(outcome.tally)
        if outcome.status and not failures_printed:
            _print_failure(outcome, minutes, old_release)
    failed = [outcome.seed for outcome in outcomes if outcome.status]
    hours = sum(outcome.virtual_seconds for outcome in outcomes) / 3600
    write = sys.stdout.write
    seeds = "1 seed" if len(outcomes) == 1 else f"{len(outcomes)} seeds"
    write(
        f"{seeds}, {hours:.3f} virtual hours, {tally.checks.total()} checks"
        f"{', interrupted' if interrupted else ''};"
        f" failed: {', '.join(map(str, failed)) or 'none'}\n"
    )
    for field, heading in HEADINGS.items():
        write(f"{heading}\n")
        for name, count in sorted(getattr(tally, field).items()):
            write(f"  {count:10} {name}\n")
