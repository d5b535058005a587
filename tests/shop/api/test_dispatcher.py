import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.replication.rpc.requests import Request
from cartnet.shop.accounts.calls import LOCATE
from cartnet.shop.accounts.commands import CloseSession
from cartnet.shop.api.calls import PING, STATUS
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from tests.shop.api.groups_fixture import REPLICA, STRANGER, FakeConnection
from tests.shop.memory import MemoryGroup, counting_bytes, memory_seams, quiet


class DispatcherTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.clock = Clock()
        self.group = MemoryGroup("s1", "shard", self.clock)
        self.group.elect("s1r0")
        self.log = self.group.members["s1r0"]
        self.broken: list[Failure] = []
        self.dispatcher = Dispatcher(
            self.log,
            memory_seams(self.clock, counting_bytes()),
            3.0,
            quiet(),
            self.broken.append,
        )
        self.dispatcher.serve(PING, self._propose)
        self.dispatcher.serve(STATUS, self._break)
        self.dispatcher.serve(LOCATE, self._answer)

    async def _answer(self, asked: RequestContext) -> object:
        return {"username": asked.args.username}

    async def _propose(self, asked: RequestContext) -> object:
        return await self.dispatcher.propose(CloseSession(session="x"), asked.deadline)

    async def _break(self, asked: RequestContext) -> object:
        raise AssertionError("an injected bug")

    def _send(self, call: str, caller: FakeConnection = REPLICA) -> Deferred[object]:
        args = msgspec.Raw(b'{"username":"ADA"}' if call == "locate" else b"{}")
        return self.dispatcher.dispatch(Request(1, call, args), caller)

    def _code(self, sent: Deferred[object]) -> str:
        error = self.failureResultOf(sent, ApiError).value
        assert isinstance(error, ApiError)
        return error.code

    def test_handler_gets_canonical_arguments(self) -> None:
        result = self.successResultOf(self._send("locate"))

        self.assertEqual(result, {"username": "ada"})

    def test_internal_call_is_forbidden_to_untrusted_callers(self) -> None:
        self.assertEqual(self._code(self._send("locate", STRANGER)), "forbidden")

    def test_unknown_call_is_a_bad_request(self) -> None:
        self.assertEqual(self._code(self._send("get_inventory")), "bad_request")

    def test_rejected_command_becomes_an_error(self) -> None:
        self.assertEqual(self._code(self._send("ping")), "unauthenticated")

    def test_unanswered_proposal_times_out_and_leaves_no_timer(self) -> None:
        self.group.holds = True
        sent = self._send("ping")
        self.clock.advance(2.9)
        self.assertNoResult(sent)

        self.clock.advance(0.1)

        self.assertEqual(self._code(sent), "timeout")
        self.assertEqual(self.clock.getDelayedCalls(), [])

    def test_failed_assertion_stops_the_replica(self) -> None:
        self.failureResultOf(self._send("status"), AssertionError)

        self.assertIs(self.broken[0].type, AssertionError)

    def test_stop_reports_an_unknown_outcome(self) -> None:
        self.group.holds = True
        sent = self._send("ping")

        self.dispatcher.stop()

        self.assertEqual(self._code(sent), "timeout")
        self.assertEqual(self.clock.getDelayedCalls(), [])
        self.group.commit()
