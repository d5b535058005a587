"""Runs today's twistd without the jobs that would change stored orders amid a test.

``held_jobs.py JOBS PYTHON TWISTD ...`` runs ``TWISTD ...`` in the current folder. The
migration of orders waits for the file ``may-migrate``, and creates ``migrated`` when
every shard is done. The orders that 0.14.0 gave away wait for ``may-settle``. If
``JOBS`` is ``migration,holds``, stored exchanges also get no event about their holds.

This is a script, and not a patch for ``python -c``, so that a fork server can run it.
"""

import runpy
import sys
from pathlib import Path

from cartnet.shop.customers import migration_job
from cartnet.shop.kept_orders import settlement_job
from cartnet.shop.withdrawals import holds_job


def hold_migration(folder: Path) -> None:
    send, finished = migration_job.OrderMigrationJob.send, set()

    async def send_once_allowed(job, shard, call):
        if not (folder / "may-migrate").exists():
            return migration_job.MigrationProgress("waiting")
        progress = await send(job, shard, call)
        if progress.state == "finished":
            finished.add(shard)
            if finished.issuperset(job._shards.values()):
                (folder / "migrated").touch()
        return progress

    migration_job.OrderMigrationJob.send = send_once_allowed
    migration_job.PAUSE_SECONDS["waiting"] = 0.2


def hold_settlement(folder: Path) -> None:
    serve = settlement_job.SettlementJob.serve

    async def serve_once_allowed(job, shard):
        return (folder / "may-settle").exists() and await serve(job, shard)

    settlement_job.SettlementJob.serve = serve_once_allowed


def main() -> None:
    _, jobs, _, *sys.argv = sys.argv
    hold_migration(Path.cwd())
    hold_settlement(Path.cwd())
    if "holds" in jobs.split(","):
        holds_job.PASS_SECONDS = 86_400
    runpy.run_path(sys.argv[0], run_name="__main__")


if __name__ == "__main__":
    main()
