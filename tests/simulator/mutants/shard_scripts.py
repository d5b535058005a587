"""Scripts in which the shard s2 is down, or is declared lost and then returns."""

from contextlib import suppress
from typing import Any

import msgspec

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.verification.simulator.options import OPERATOR_PASSWORD
from tests.simulator.profiles import WAIT_SECONDS_MAX, NotReached, ScriptedRun

OLD_PASSWORD, NEW_PASSWORD = "the old password", "the new password"
OLD_ACCOUNT = "S9 D7 a taken username's old session and password never work again"


class Visitor:
    """Makes calls outside the workload, for users who place no orders."""

    def __init__(self, run: ScriptedRun) -> None:
        run.open_idle_shop()
        replicas = run.cluster.replicas.values()
        run.wait(
            "the upgrade", lambda: all(r.version == versions.NEWEST for r in replicas)
        )
        self._cluster = run.cluster
        self._clients = run.cluster.clients("visitor")
        self.operator = self.insist(
            "login", username="operator", password=OPERATOR_PASSWORD
        )["session"]
        self.insist("open_shard", name="s2")  # This starts the shard map.

    def call(self, call: str, session: Any = None, via: str = "lb", **args: Any) -> Any:
        """Call a group's leader, or one replica. Return None if the call fails."""
        with suppress(ApiError):
            if via in self._clients:
                reply: Any = self._clients[via].call(
                    call, args, session=session, resend=True
                )
            else:
                client = self._clients[self._cluster.topology.group_of(via).name]
                reply = client.call_member(via, call, args, session=session, timeout=3)
            return msgspec.json.decode(self._cluster.run_until_complete(reply))
        return None

    def insist(self, call: str, *more: Any, **args: Any) -> Any:
        """Repeat a call until it succeeds."""
        clock = self._cluster.world.clock
        give_up_at = clock.seconds() + WAIT_SECONDS_MAX
        while (response := self.call(call, *more, **args)) is None:
            if clock.seconds() > give_up_at:
                raise NotReached(f"a successful {call}")
            self._cluster.run_for(0.1)
        return response

    def register_on_s2(self, username: str, via: str = "lb") -> str:
        """Create an account, log in, and return the session."""
        self.insist("assign", username=username, preferred_shard="s2")
        credentials = {"username": username, "password": OLD_PASSWORD}
        self.insist("create_account", **credentials)
        return str(self.insist("login", via=via, **credentials)["session"])

    def state_of_s2(self) -> str:
        return str(self.insist("get_shard_map")["shards"][1]["state"])


def sign_up_during_outage(run: ScriptedRun) -> None:
    """New users arrive, and staff search the orders, while s2 is down."""
    visitor, require = Visitor(run), run.tally.require
    visitor.register_on_s2("ann")
    run.cluster.kill("s2r0")
    for number in range(6):
        require(
            "L7 new accounts and guests go to a shard that responds",
            visitor.call("create_account", username=f"n{number}", password=NEW_PASSWORD)
            and visitor.call("create_guest"),
        )
    # The directory's model checks that this does not move the name.
    visitor.call("create_account", username="ann", password=NEW_PASSWORD)
    page = visitor.insist("find_orders", visitor.operator, partial=True)
    require(
        "S11 a partial search names the shards that it left out",
        page.get("missing_shards") == ["s2"],
        page,
    )


def take_names_of_lost_shard(run: ScriptedRun) -> None:
    """Ann's name is taken while s2 is lost, and Bob's is not.

    Cat's sign-up is on its way to s2 all that time. Only lb2 has cached Ann's shard.
    """
    visitor, cluster, require = Visitor(run), run.cluster, run.tally.require
    ann, bob = visitor.register_on_s2("ann", "lb2"), visitor.register_on_s2("bob")
    visitor.insist("add_to_cart", ann, item="A", quantity=1)
    visitor.insist("put_staff", visitor.operator, user="ann", rights=["orders"])
    visitor.insist("assign", username="cat", preferred_shard="s2")
    cluster.kill("s2r0")
    visitor.insist("lose_shard", name="s2")
    for name in ("ann", "cat"):
        require(
            "L8 a lost shard's usernames can be registered again",
            visitor.call(
                "create_account", None, "lb1", username=name, password=NEW_PASSWORD
            ),
            name,
        )
    staff = visitor.insist("list_staff", visitor.operator)["staff"]
    require("S9 D6 a username that is taken again leaves the staff", not staff, staff)

    _reopen_while_old_owner_tries(run, visitor, ann)

    visitor.insist("whoami", bob, "s2")
    visitor.call("create_account", via="s2", username="cat", password=OLD_PASSWORD)
    cluster.run_for(2.5)  # Every balancer reads the map.
    for balancer in cluster.topology.balancers.names:
        require(
            "S9 D8 every balancer finds the new owner of a username",
            visitor.call("login", via=balancer, username="ann", password=NEW_PASSWORD),
            balancer,
        )
    _try_old_account(run, visitor, ann)


def _reopen_while_old_owner_tries(run: ScriptedRun, visitor: Visitor, ann: str) -> None:
    cluster, random = run.cluster, run.cluster.random("a shard's return")
    cluster.start("s2r0")
    run.wait("s2 has a leader", lambda: cluster.leader("s2"))
    _try_old_account(run, visitor, ann)
    cluster.kill("it0")  # This keeps the shard joining.
    visitor.insist("open_shard", name="s2")
    cluster.run_for(2.5)
    if visitor.state_of_s2() != "joining":
        raise NotReached("a shard that stays joining")
    _try_old_account(run, visitor, ann)
    cluster.start("it0")
    # Interrupt the release of the names at one of its first log entries.
    raft = cluster.replicas["s2r0"].raft
    assert raft is not None
    index = raft.log.last_index + random.randrange(3)
    run.run_until(lambda: raft.log.last_index > index, 5)
    victim = random.choice(("s2r0", cluster.leader("lb") or "lb0"))
    cluster.kill(victim)
    cluster.start(victim)
    for _ in range(20):
        _try_old_account(run, visitor, ann)
        if visitor.state_of_s2() == "open":
            return
        cluster.run_for(0.5)
    raise NotReached("the shard's return")


def _try_old_account(run: ScriptedRun, visitor: Visitor, session: str) -> None:
    for via in ("lb0", "s2r0"):
        cart = visitor.call("get_cart", session, via)
        login = visitor.call("login", via=via, username="ann", password=OLD_PASSWORD)
        run.tally.require(OLD_ACCOUNT, not (cart or login), via, ": ", cart or login)
