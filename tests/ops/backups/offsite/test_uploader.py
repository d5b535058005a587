"""An uploader that waits to try again keeps reporting, and one that hangs does not."""

from itertools import pairwise
from types import SimpleNamespace

import pytest
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.task import Clock

from cartnet.base.errors import ApiError
from cartnet.config.backups import Offsite
from cartnet.ops.backups.offsite.child import UPLOADER_SILENCE_SECONDS_MAX
from cartnet.ops.backups.offsite.uploader import Uploader
from tests.shop.memory import counting_bytes, memory_seams


async def fail():
    raise ApiError("unavailable", "s1 has no leader")


async def hang():
    await Deferred()


@pytest.mark.parametrize(
    ("add_chain", "add_round", "is_restarted"),
    [(fail, None, False), (hang, fail, False), (hang, None, True)],
    ids=["full backups fail", "rounds fail", "the first full backup hangs"],
)
def test_silence(add_chain, add_round, is_restarted):
    clock, times = Clock(), [0]
    offsite = Offsite("file:///b", encryption_key=bytes(32), seconds=600)
    uploader = Uploader(
        SimpleNamespace(shop_id=add_chain),
        None,
        SimpleNamespace(offsite=offsite, engine=None),
        memory_seams(clock, counting_bytes()),
        lambda progress: times.append(clock.seconds()),
    )
    if add_round:
        uploader._chain = SimpleNamespace(
            add_round=add_round,
            close=lambda: None,
            uploaded_at=0,
            path="a/1",
            rounds=1,
            warnings=(),
        )
    running = Deferred.fromCoroutine(uploader.run())

    clock.pump([5] * 720)

    silence = max(b - a for a, b in pairwise([*times, clock.seconds()]))
    assert (silence >= UPLOADER_SILENCE_SECONDS_MAX) == is_restarted
    running.addErrback(lambda failure: failure.trap(CancelledError)).cancel()
    assert clock.getDelayedCalls() == []
