"""Measure the upload of a tax table: ``python -m tests.benchmark.tax_table FILE``.

One process runs the whole shop, with three replicas per group or on PostgreSQL.
Meanwhile a customer in Columbus, Ohio places one order after another, and the time of
each checkout is measured. For a public file with 41,112 rows, concatenate the states'
files in github.com/MirzaAreebBaig/Woocommerce-US-ZipCodes-TaxRates.
"""

import argparse
import time
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from tests.benchmark import processes
from tests.benchmark.books import IDLE_SECONDS, check_out_during
from tests.benchmark.figures import Figure, Table
from tests.postgres import server as postgresql
from tests.shop.tax_table.ohio import COLUMBUS, SETTINGS
from tests.system.bookkeeping import OPERATOR, running, upload_tax_table
from tests.system.clusters import ProcessCluster, temporary_cluster

GROUPS: Final = {"lb": 3, "s1": 3, "it": 3}


def measure(cluster: ProcessCluster, data: bytes) -> Iterator[Figure]:
    with running(cluster) as shop:
        shop.open_shop()
        shop.change_settings(**SETTINGS)
        wait = partial(time.sleep, IDLE_SECONDS)
        upload = partial(upload_tax_table, cluster, shop.session, data)
        yield from check_out_during(shop, wait, "no table", COLUMBUS)
        yield from check_out_during(shop, upload, "first upload", COLUMBUS)
        yield from check_out_during(shop, wait, "with the table", COLUMBUS)
        yield from check_out_during(shop, upload, "second upload", COLUMBUS)
        yield Figure("rates", shop.staff("get_tax_table")["rows"])


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmark.tax_table", description=__doc__
    )
    parser.add_argument("file", type=Path)
    file, table = parser.parse_args().file, Table(["replicas", "PostgreSQL"])
    settings = {"console": True, "extra": OPERATOR}
    with (
        TemporaryDirectory() as folder,
        postgresql.running() as server,
        temporary_cluster(Path(folder, "files"), GROUPS, **settings) as files,
        temporary_cluster(
            Path(folder, "database"), GROUPS, engine=server.database("shop"), **settings
        ) as database,
    ):
        server.sql("ALTER SYSTEM SET fsync = on; SELECT pg_reload_conf()")
        for system, cluster in (("replicas", files), ("PostgreSQL", database)):
            table.add(file.name, system, measure(cluster, file.read_bytes()))
    print(table.markdown(), processes.describe_machine(), sep="\n\n")


if __name__ == "__main__":
    main()
