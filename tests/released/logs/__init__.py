"""Today's rules apply the logs of every release exactly as that release did.

Stored data holds commands that are not applied yet, and during a rolling upgrade a
group has members on two releases. Any other result of ``apply`` would change history,
or make the members diverge. If a test here fails, put the change behind a new gate in
``old_rules.py``.

The previous release runs beside today's code. Older ones have left their logs in
``recordings/``, and these can never be recorded again. To add the previous release's::

    .venv/bin/python -m tests.released.logs

If these random logs do not depend on a new gate, write ``recordings/gates/GATE.jsonl``
with commands that do. Pass its path to the same command, which adds the release's
results and digests.

The logs of release 0.3.0 leave out two cases that 0.4.0 changed without a gate:
``confirm_refund`` with an idempotency key, and ``confirm_payment`` for an order that
was placed without waiting for payment.

The modules are::

    recording.py    the format of recorded logs, and their replay
    coverage.py     the previous release's additions, and a log's use of them
    mixed_group.py  a group with one member on each release, which compares the two
    groups.py       a shop's groups, and the release's commands for them
    random_logs.py  runs the actors below
    staff.py        random changes to the catalogue, the settings and the shard map
    customers.py    random accounts, checkouts, payments and refunds
    version_8.py    the commands that release 0.7.0 added
    version_9.py    the commands that release 0.8.0 added
    version_10.py   the commands that release 0.9.0 added
    version_11.py   the commands that release 0.10.0 added
    version_12.py   the commands that release 0.11.0 added
    version_13.py   the commands that release 0.12.0 added
    version_14.py   the commands that release 0.13.0 added
    version_15.py   the commands that release 0.14.0 added
"""
