"""The balancer for PostgreSQL: a stateless server for all groups, on one port."""

from collections.abc import Callable
from typing import Any, NoReturn, cast

from twisted.internet.defer import Deferred, succeed
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.interfaces import IListeningPort
from twisted.logger import Logger

from cartnet.base import versions
from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.limits import DRAIN_SECONDS_MAX
from cartnet.replication.objects.store import ClientProcess
from cartnet.replication.raft.messages import PeerMessage
from cartnet.replication.replica.fault_gate import FaultGate
from cartnet.replication.replica.interfaces import Caller, RequestHandler
from cartnet.replication.replica.listener import Listener, listen_on
from cartnet.replication.replica.status import Heartbeat, Status
from cartnet.replication.rpc.arguments import Supervise
from cartnet.replication.rpc.handshake import Identity
from cartnet.replication.rpc.requests import Request
from cartnet.shop.api.calls import HEARTBEAT, STATUS, SUPERVISE
from cartnet.shop.assembly.definitions import CALL_TABLE, decode_arguments
lazy from cartnet.postgres.store import DatabaseStore


class Gateway:
    """Stands in for a balancer replica when the shop is stored in PostgreSQL.

    It implements :class:`~cartnet.supervisor.interfaces.HostedReplica`, so the
    supervisor starts and stops it like a replica. Each restart creates a new instance.
    """

    restart_at_once = restart_later = False
    waits: str | None = None

    def __init__(
        self,
        name: str,
        store: DatabaseStore,
        calls: RequestHandler,
        open_groups: Callable[[], Deferred[None]],
        environment: Environment,
        cluster: str,
        secrets: tuple[bytes, ...],
        request_timeout: float,
        supervise: Callable[[Supervise], Deferred[object]],
        logger: Logger,
        minimum_version: Callable[[], int],
    ) -> None:
        """
        :param store: the store of the balancers' group.
        :param calls: the balancers' call handlers, which survive a restart of the
            gateway.
        :param open_groups: returns a Deferred that fires once the handlers are usable.
        :param supervise: runs a supervisor command that another process has sent.
        :param minimum_version: returns the format version that every process must
            support. A web server that is refused here stops reporting itself as ready.
        """
        self.name = name
        self.failed: Deferred[Any] = Deferred()
        self.gate = FaultGate(name, environment.clock, logger)
        self.secrets = secrets
        self._address = store.group.member(name).address
        self._store = store
        self._calls = calls
        self._open_groups = open_groups
        self._environment = environment
        self._supervise = supervise
        self._logger = logger
        self._identity = Identity(
            cluster=cluster,
            group=store.group.name,
            replica=name,
            purpose="peer",
            members=store.group.members_hash,
            incarnation=environment.token_bytes(8).hex(),
        )
        self._started_at = environment.real_clock.seconds()
        self._port: IListeningPort | None = None
        self._listener = Listener(
            self,
            CALL_TABLE,
            environment,
            logger,
            request_timeout,
            self.gate,
            minimum_version,
        )

    # --- lifecycle -------------------------------------------------------------------

    def claim(self) -> None:
        """Start listening on the port.

        :raises cartnet.replication.storage.owner.StartError: if the port is
            unavailable.
        """
        self._port = listen_on(
            self._environment.network, self.name, self._address, self._listener.factory
        )

    def start(self) -> Deferred[None]:
        return self._open_groups()

    def crash(self) -> Deferred[None]:
        self._listener.abort()
        self.gate.open()
        return self._close_port()

    def drain(self) -> Deferred[None]:
        self.gate.open()
        return self._listener.drain()

    def stop(self, *, hand_over: bool = True) -> Deferred[None]:
        return Deferred.fromCoroutine(self._stop())

    async def _stop(self) -> None:
        if not self._listener.draining:
            drained = self.drain()
            drained.addTimeout(DRAIN_SECONDS_MAX, self._environment.clock)
            drained.addErrback(lambda failure: failure.trap(DeferredTimeoutError))
            await drained
        await self._close_port()
        await self._listener.close()
        self._logger.info("stopped")

    def _close_port(self) -> Deferred[None]:
        port, self._port = self._port, None
        stopped = None if port is None else port.stopListening()
        return succeed(None) if stopped is None else stopped

    # --- called by the supervisor ----------------------------------------------------

    def status(self) -> Status:
        is_reachable = self._store.leader is not None
        return Status(
            self.name,
            self._address,
            self._store.group.name,
            self.gate.state,
            # The term is left unset, which distinguishes a gateway from a replica.
            role="leader" if is_reachable else "candidate",
            leader=self.name if is_reachable else None,
            connections=self._listener.connection_count,
            uptime_seconds=round(
                self._environment.real_clock.seconds() - self._started_at, 3
            ),
            version=self._store.version,
            speaks=versions.NEWEST,
            not_ready=self._store.not_ready_reason,
        )

    def list_refused_clients(self) -> tuple[ClientProcess, ...]:
        return self._listener.older_clients.list_refused()

    def transfer(self, target: str) -> NoReturn:
        raise ApiError(
            "conflict",
            "there is no leadership to transfer: the shop runs on PostgreSQL",
        )

    # --- called by the listener ------------------------------------------------------

    def identity(self) -> Identity:
        return self._identity

    def rejection_reason(self, identity: Identity) -> str | None:
        if identity.purpose == "peer":
            return "this balancer has no peers: the shop runs on PostgreSQL"
        return None

    def on_inbound_peer(self, identity: Identity) -> NoReturn:
        raise AssertionError("a gateway accepts no peer connections")

    def on_peer_message(self, sender: str, message: PeerMessage) -> NoReturn:
        raise AssertionError("a gateway accepts no peer connections")

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        match request.call:
            case STATUS.name | HEARTBEAT.name:
                decode_arguments(request.call, request.args, trusted=caller.trusted)
                status = self.status()
                heartbeat = Heartbeat(self.name, role=status.role, leader=status.leader)
                return succeed(status if request.call == STATUS.name else heartbeat)
            case SUPERVISE.name:
                if not caller.trusted:
                    raise ApiError(
                        "forbidden",
                        "only the cluster's own processes may make this call",
                    )
                command = decode_arguments(request.call, request.args, trusted=True)
                return self._supervise(cast("Supervise", command))
            case _:
                return self._calls.call(request, caller)
