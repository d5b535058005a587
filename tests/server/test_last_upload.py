"""A stop waits while its upload makes progress, and marks the folder after a miss."""

from types import SimpleNamespace

import pytest
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock

from cartnet.replication.replica.status import OffsiteStatus, Status
from cartnet.server.last_upload import MISSED_UPLOAD, upload_last_changes
from tests.shop.memory import counting_bytes, memory_seams

NEVER = 10**6


@pytest.mark.parametrize(
    ("variables", "stalls_at", "done_at", "ends_at"),
    [
        ({}, NEVER, 60, 60),
        ({}, 0, NEVER, 8),
        ({}, 20, NEVER, 50),
        ({}, NEVER, NEVER, 114),
        ({"CARTNET_STOP_SECONDS": "20"}, NEVER, 60, 14),
        ({"CARTNET_STOP_SECONDS": "300"}, NEVER, 200, 200),
        ({"CARTNET_STOP_SECONDS": "soon"}, NEVER, 60, 60),
    ],
)
def test_wait(tmp_path, monkeypatch, variables, stalls_at, done_at, ends_at):
    monkeypatch.delenv("CARTNET_STOP_SECONDS", raising=False)
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    clock, mark = Clock(), tmp_path / MISSED_UPLOAD

    async def statuses(names):
        now = clock.seconds()
        steps = int(min(now, stalls_at) // 5)
        offsite = OffsiteStatus("s3://b", 5, 1, now * (now >= done_at), steps=steps)
        return [Status("it0", "", "it", "alive", "leader", offsite=offsite)]

    async def request_upload(name):
        return clock.seconds()

    cluster = SimpleNamespace(
        local_names=(),
        topology=SimpleNamespace(inventory=SimpleNamespace(names=("it0",))),
        statuses=statuses,
        request_upload=request_upload,
    )
    environment = memory_seams(clock, counting_bytes())
    stop = Deferred.fromCoroutine(upload_last_changes(cluster, environment, tmp_path))
    assert mark.exists()
    while not stop.called:
        clock.advance(1)

    is_missed = ends_at < done_at
    assert clock.seconds() == ends_at
    assert stop.result == ("The upload did not finish in time." if is_missed else None)
    assert mark.exists() == is_missed
