"""Time every call, route and command: ``python -m tests.benchmark.sweep``.

Each operation runs once in each shop, so that the cost of a first use shows. A shop has
one item for every four orders. The exit status is 1 if an operation was refused.
"""

import argparse
import math
import re
import sys
from collections.abc import Iterable, Iterator
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.benchmark import processes
from tests.benchmark.figures import number
from tests.benchmark.sweep.cases import list_skipped
from tests.benchmark.sweep.meter import Meter, Result
from tests.benchmark.sweep.operations import Operation, list_operations
from tests.benchmark.sweep.shop import Shop, filled_shop
from tests.postgres import server as postgresql


def sweep(
    shop: Shop, operations: Iterable[Operation], probes_max: float = math.inf
) -> Iterator[tuple[str, Result]]:
    """Measure the operations that are not skipped, and print each result at once."""
    skipped = list_skipped(bool(shop.cluster.engine), shop.orders)
    with Meter(shop, probes_max) as meter:
        for operation in operations:
            title = f"{shop.orders:,} orders; {operation.name}"
            if reason := skipped.get(operation.name):
                print(f"{title}: skipped, because {reason}")
                continue
            result = meter.measure(operation)
            print(f"{title}: {result}", flush=True)
            yield operation.name, result


def format_table(results: dict[str, dict[int, Result]], sizes: list[int]) -> str:
    """Return a Markdown table, sorted by the processor time in the largest shop."""
    small, large = sizes[0], sizes[-1]

    def cost(name: str) -> list[float]:
        row = results[name]
        return [row[size].processor_ms if size in row else -1 for size in sizes[::-1]]

    titles = [f"processor ms, {size:,} orders" for size in sizes]
    lines = [
        ["operation", *titles, "ratio", "response ms", "longest wait ms", "problem"],
        ["---", *["--:"] * (len(sizes) + 3), "---"],
    ]
    for name in sorted(results, key=cost, reverse=True):
        row = results[name]
        times = [
            number(row[size].processor_ms) if size in row else "" for size in sizes
        ]
        last, ratio = row[max(row)], ""
        # Times below a millisecond are noise.
        if large in row and large != small and row[small].processor_ms >= 1:
            ratio = f"{last.processor_ms / row[small].processor_ms:.1f}"
        waits = map(number, (last.response_ms, last.longest_wait_ms))
        problems = [
            f"{at:,}: {each.problem}" for at, each in row.items() if each.problem
        ]
        lines.append([name, *times, ratio, *waits, "; ".join(problems)])
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.sweep", description=__doc__
    )
    option = parser.add_argument
    option("--on-postgresql", action="store_true")
    option(
        "--orders",
        type=int,
        nargs="+",
        default=[2_000, 20_000],
        help="whole hundreds, from 200",
    )
    option("--only", default="", help="a regular expression that selects by name")
    options = parser.parse_args()
    sizes = sorted(set(options.orders))
    if any(size < 200 or size % 100 for size in sizes):
        parser.error("--orders takes whole hundreds, from 200")
    chosen = [each for each in list_operations() if re.search(options.only, each.name)]
    if not chosen:
        parser.error("--only selects no operation")
    results: dict[str, dict[int, Result]] = {}
    with ExitStack() as stack:
        # An interrupted run also gets its table.
        stack.callback(lambda: print(f"\n{format_table(results, sizes)}"))
        folder, server = stack.enter_context(TemporaryDirectory()), None
        if options.on_postgresql:
            server = stack.enter_context(postgresql.running())
            server.sql("ALTER SYSTEM SET fsync = on; SELECT pg_reload_conf()")
        for size in sizes:
            print(f"filling a shop with {size:,} orders", flush=True)
            with filled_shop(Path(folder, f"shop{size}"), size, server) as shop:
                for name, result in sweep(shop, chosen):
                    results.setdefault(name, {})[size] = result
    refused = sum(any(r.problem for r in row.values()) for row in results.values())
    print(f"\n{len(results)} operations, {refused} refused or unfinished")
    print(processes.describe_machine())
    return 1 if refused else 0


if __name__ == "__main__":
    sys.exit(main())
