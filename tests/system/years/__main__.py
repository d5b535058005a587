"""The command line of the long-term maintenance test."""

import argparse
import shutil
import sys
import tempfile
import time
from contextlib import closing
from pathlib import Path

from tests.released import LATEST, source
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.storm.cpu_meter import CpuMeter
from tests.system.upgrade.rolling_upgrade import WAITED_SECONDS_MAX
from tests.system.years.clients import TimedShoppers
from tests.system.years.hosts import GROUPS, Hosts
from tests.system.years.scenario import MaintenanceScenario, cluster_lines

STEPS = {
    f"upgrade from {LATEST}": MaintenanceScenario.upgrade,
    "TLS switched on": MaintenanceScenario.switch_tls_on,
    "backup and restore": MaintenanceScenario.back_up_and_restore,
    "three members to five": MaintenanceScenario.grow_to_five,
    "and back to three": MaintenanceScenario.shrink_to_three,
    "every host replaced": MaintenanceScenario.replace_every_host,
    "new certificates": MaintenanceScenario.renew_certificates,
    "a new secret": MaintenanceScenario.change_secret,
    "majority lost, recover": MaintenanceScenario.recover,
}


def run_steps(cluster: ProcessCluster, cpu_meter: CpuMeter, shoppers: int) -> list[str]:
    """Run and report all steps; return the titles of those with a slow call."""
    hosts = Hosts(cluster)
    hosts.configure(cluster_lines())
    cluster.environment = {"PYTHONPATH": str(source(LATEST))}
    hosts.open()
    late = []
    with closing(
        TimedShoppers(hosts.balancers, cluster.operator_password())
    ) as shopper_group:
        shopper_group.open(shoppers)
        shopper_group.wait_for_progress()
        scenario = MaintenanceScenario(hosts, shopper_group)
        print(f"{'step':24}   took  leaders killed   calls  longest wait    scaled")
        for title, step in STEPS.items():
            began, kills, first = (
                time.monotonic(),
                hosts.kills,
                len(shopper_group.waits),
            )
            step(scenario)
            shopper_group.wait_for_progress()
            waits, cpu_clock = shopper_group.waits[first:], cpu_meter.cpu_clock()
            longest = max(wait.ended - wait.began for wait in waits)
            longest_scaled = max(wait.seconds(cpu_clock) for wait in waits)
            print(
                f"{title:24}{time.monotonic() - began:5.0f} s{hosts.kills - kills:16}"
                f"{len(waits):8}{longest:12.2f} s{longest_scaled:8.2f} s",
                flush=True,
            )
            # Without a majority calls wait for the operator.
            if (
                longest_scaled > WAITED_SECONDS_MAX
                and step is not MaintenanceScenario.recover
            ):
                late.append(title)
        checked = scenario.end()
    units = sum(each.units for each in shopper_group.shoppers)
    orders = sum(len(each.orders) for each in shopper_group.shoppers)
    print(f"nothing was lost: {units} units and {orders} orders were each found once")
    print(f"cartnet check: {checked}", end="")
    return late


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="python -m tests.system.years",
        description="Run these maintenance steps while customers shop and leaders are "
        f"killed: {'; '.join(STEPS)}. Waits are shown in real time and scaled "
        "by the available CPU time. The exit status is 0 if all checks pass. "
        "Otherwise it is 1, and the folder is kept.",
    )
    parser.add_argument(
        "--shoppers", type=int, default=4, metavar="N", help="[default: 4]"
    )
    options = parser.parse_args()
    folder = Path(tempfile.mkdtemp(prefix="years-"))
    print(f"in {folder}", flush=True)
    began = time.monotonic()
    with (
        CpuMeter(folder / "cpu-meter") as cpu_meter,
        temporary_cluster(folder / "cluster", GROUPS) as cluster,
    ):
        late = run_steps(cluster, cpu_meter, options.shoppers)
    print(cpu_meter.machine(began, time.monotonic()))
    if late:
        print(f"BROKEN  waits of more than {WAITED_SECONDS_MAX:g} s: {'; '.join(late)}")
        return 1
    shutil.rmtree(folder)
    return 0


if __name__ == "__main__":
    sys.exit(main())
