"""An uploader's parent on simulated time, whose children the test plays."""

from dataclasses import replace
from types import SimpleNamespace

import msgspec
from twisted.internet.defer import succeed
from twisted.logger import Logger

from cartnet.config.backups import Offsite
from cartnet.ops.backups.offsite.child import UploaderProcess
from cartnet.ops.backups.offsite.progress import UploadProgress
from cartnet.replication.rpc.responses import LogPart
from cartnet.shop.shards.clients import ShardClients
from tests.shop.memory import counting_bytes, memory_seams


class Parent:
    """Stands in for the reactor, and records the children and their signals."""

    def __init__(self, clock, engine=None):
        environment = replace(memory_seams(clock, counting_bytes()), wall=clock.seconds)
        self.environment = environment
        offsite = Offsite("file:///bucket", encryption_key=bytes(32))
        self.configuration = configuration = SimpleNamespace(
            offsite=offsite, engine=engine, source="cartnet.ini", data="db"
        )
        self.children, self.signals = [], []
        logger = Logger(observer=lambda event: None)
        self.uploads = UploaderProcess(configuration, self, environment, logger)

    def job_context(self, store, index=1, epoch=0):
        """Return the context of a shop without shards, whose inventory is ``store``."""
        log = msgspec.json.encode(LogPart([], 1, 1, index, 1, "ab", epoch, None, 0))
        return SimpleNamespace(
            configuration=self.configuration,
            environment=self.environment,
            clock=self.environment.clock,
            store=store,
            inventory=SimpleNamespace(
                group=SimpleNamespace(name="it"), call=lambda *_, **__: succeed(log)
            ),
            shards=ShardClients(SimpleNamespace(shards=()), {}),
            settings=None,
            timeout=3,
            logger=Logger(),
        )

    def spawnProcess(self, protocol, *arguments, env):  # noqa: N802
        protocol.transport = SimpleNamespace(signalProcess=self.signals.append)
        self.children.append(protocol)

    def report(self, uploaded_at=None, failure=None):
        progress = UploadProgress(uploaded_at, uploaded_at and "a/1", failure, ())
        self.children[-1].outReceived(msgspec.json.encode(progress) + b"\n")
