"""The command line of the long-term maintenance test."""

from __future__ import annotations

import argparse
import shutil
import sys
import tempfile
import time
from contextlib import closing
from pathlib import Path

from tests.released import source
from tests.system.clusters import Cluster, running
from tests.system.storm.yardstick import Yardstick
from tests.system.upgrade.rolling import WAITED_SECONDS_MAX
from tests.system.years.hosts import GROUPS, Hosts
from tests.system.years.people import People
from tests.system.years.story import Story, cluster_lines

STEPS = {
    "upgrade from 0.1.0": Story.upgrade,
    "TLS switched on": Story.switch_tls_on,
    "backup and restore": Story.back_up_and_restore,
    "three members to five": Story.grow_to_five,
    "and back to three": Story.shrink_to_three,
    "every host replaced": Story.replace_every_host,
    "new certificates": Story.renew_certificates,
    "a new secret": Story.change_secret,
    "majority lost, recover": Story.recover,
}


def live(cluster: Cluster, yardstick: Yardstick, shoppers: int) -> list[str]:
    """Run and report all steps; return the titles of those with a slow call."""
    hosts = Hosts(cluster)
    hosts.configure(cluster_lines())
    cluster.environment = {"PYTHONPATH": str(source())}
    hosts.open()
    late = []
    with closing(People(hosts.balancers, cluster.operator_password())) as people:
        people.open(shoppers)
        people.shop_on()
        story = Story(hosts, people)
        print(f"{'step':24}   took  leaders killed   calls  longest wait  as given")
        for title, step in STEPS.items():
            began, kills, first = time.monotonic(), hosts.kills, len(people.waits)
            step(story)
            people.shop_on()
            waits, given = people.waits[first:], yardstick.given()
            longest = max(wait.ended - wait.began for wait in waits)
            as_given = max(wait.seconds(given) for wait in waits)
            print(
                f"{title:24}{time.monotonic() - began:5.0f} s{hosts.kills - kills:16}"
                f"{len(waits):8}{longest:12.2f} s{as_given:8.2f} s",
                flush=True,
            )
            # Without a majority calls wait for the operator.
            if as_given > WAITED_SECONDS_MAX and step is not Story.recover:
                late.append(title)
        checked = story.end()
    units = sum(each.units for each in people.shoppers)
    orders = sum(len(each.orders) for each in people.shoppers)
    print(f"nothing is lost: {units} units and {orders} orders are there, each once")
    print(f"cartnet check: {checked}", end="")
    return late


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="python -m tests.system.years",
        description=f"While people shop and leaders are killed: {'; '.join(STEPS)}."
        " Waits are told by the clock, and in seconds that the machine gave. Exit"
        " status 0: all is well; 1: something is wrong, and the folder is left.",
    )
    parser.add_argument(
        "--shoppers", type=int, default=4, metavar="N", help="[default: 4]"
    )
    options = parser.parse_args()
    folder = Path(tempfile.mkdtemp(prefix="years-"))
    print(f"in {folder}", flush=True)
    began = time.monotonic()
    with (
        Yardstick(folder / "yardstick") as yardstick,
        running(folder / "cluster", GROUPS) as cluster,
    ):
        late = live(cluster, yardstick, options.shoppers)
    print(yardstick.machine(began, time.monotonic()))
    if late:
        print(f"BROKEN  waits of more than {WAITED_SECONDS_MAX:g} s: {'; '.join(late)}")
        return 1
    shutil.rmtree(folder)
    return 0


if __name__ == "__main__":
    sys.exit(main())
