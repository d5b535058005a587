"""After the faults, a run waits long enough for a shop that is slow by design."""

import re
from dataclasses import replace
from typing import Any

import pytest

from cartnet.base import versions
from cartnet.config.shop import Terms
from cartnet.shop.accounts.calls import CREATE_TOKEN
from cartnet.shop.api.throttle import LOGIN_FAILURES_PER_MINUTE_MAX
from cartnet.shop.notifications.errors import Undelivered
from cartnet.verification.simulator import cluster as simulated_cluster
from cartnet.verification.simulator import stripe as simulated_stripe
from cartnet.verification.simulator.catalogue_limits import CatalogueLimits
from cartnet.verification.simulator.checks.catalogue import unfinished_import
from cartnet.verification.simulator.checks.convergence import (
    pending_orders,
    stripe_tasks,
)
from cartnet.verification.simulator.run import (
    CONVERGENCE_SECONDS_MAX,
    SERVING_SECONDS_MAX,
)
from cartnet.verification.workload.operator import NAME
from tests.released import LATEST, source
from tests.simulator.mutants.plans import SINGLE
from tests.simulator.mutants.stripe_scripts import accept_cards, call_as_staff
from tests.simulator.profiles import DEFAULTS, Script, ScriptedRun


def play(script: Script, **options: Any) -> dict[str, float]:
    """Assert that a script's run passes. Return the seconds that each goal took."""
    lines: list[str] = []
    chosen = replace(DEFAULTS, **{"sizes": SINGLE, "users": 1, **options})

    assert ScriptedRun(1, chosen, script, lines.append).run(0).error == ""

    goals = re.findall(r"(?m)^\S+ - (.+): ([0-9.]+) s$", "\n".join(lines))
    return {goal: float(seconds) for goal, seconds in goals}


def test_throttled_login() -> None:
    """A customer logs in just after too many wrong passwords."""

    def script(run: ScriptedRun) -> None:
        run.open_idle_shop()
        cluster, device = run.cluster, run.workload.devices[0]
        login = next(
            each
            for each in run.workload.history.operations
            if (each.call, each.user, each.outcome) == ("login", device.user, "ok")
        )
        wrong = {**login.args, "password": "a wrong password"}
        # Each success resets the delay between attempts, but not the limit.
        for _ in range(LOGIN_FAILURES_PER_MINUTE_MAX):
            guess = device.call(device.user, "login", wrong, anonymous=True)
            cluster.run_until_complete(guess)
            run.workload._spawn(device.log_in(login.args["password"]))
            if not run.run_until(lambda: not run.workload.still_running(), 1):
                return

    waits = play(script)

    assert waits["S10 all customers get responses"] > CONVERGENCE_SECONDS_MAX


@pytest.mark.parametrize("is_in_flight", [True, False], ids=["in flight", "unknown"])
def test_new_feature_beside_an_old_client(
    is_in_flight: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The shop rightly refuses the call for as long as an old client is connected."""
    monkeypatch.setattr(simulated_cluster, "OLD_CLIENT_FRACTION", 1.0)
    monkeypatch.setattr(CREATE_TOKEN, "since", versions.NEWEST)

    def script(run: ScriptedRun) -> None:
        run.open_idle_shop()
        operator = run.workload.operator
        args = {"name": "packer", "rights": ["packing"]}
        call = operator.history.begin(NAME, "create_token", args, "k", operator.name)
        operator.send_duplicate(call)  # Makes the outcome unknown.
        lines = run.cluster.logs.lines
        run.wait("a refusal", lambda: "create_token: unavailable" in "".join(lines))
        if is_in_flight:
            run.workload._spawn(operator.send_with_retries(call, keep_retrying=True))

    play(script, former=source(LATEST))


def test_standing_clock() -> None:
    """An import is abandoned just before all clocks are set back."""

    def script(run: ScriptedRun) -> None:
        run.open_idle_shop()
        cluster = run.cluster
        run.wait("no import runs", lambda: not unfinished_import(cluster))
        for name in cluster.topology.names:
            cluster.world.hosts[name].wall_offset = 600.0  # Healing sets them back.
        args = {"batch": "abandoned", "replace": False}
        begin = run.workload.operator.call(NAME, "begin_import", args)
        assert cluster.run_until_complete(begin).outcome == "ok"

    waits = play(script, catalogue=CatalogueLimits())

    assert waits["L1 import jobs are merged or discarded"] > CONVERGENCE_SECONDS_MAX


def test_deferred_mail_and_standing_clock(monkeypatch: pytest.MonkeyPatch) -> None:
    """A withdrawal's mail is deferred just before all clocks are set back."""
    deferred = []

    def defer(message) -> None:
        deferred.append(message)
        raise Undelivered("the server is down")

    def script(run: ScriptedRun) -> None:
        run.open_shop()
        run.withdrawals.start()
        run.wait("a withdrawal is mailed", lambda: run.withdrawals.delivered)
        run.workload.stop()
        run.cluster.stripe.heal()
        run.wait("customers have stopped", lambda: not run.workload.still_running())
        run.wait("no payment is open", lambda: not stripe_tasks(run.cluster))
        for name in run.cluster.topology.names:
            run.cluster.world.hosts[name].wall_offset = 600.0  # Healing sets them back.
        with monkeypatch.context() as patch:
            patch.setattr(run.withdrawals, "_receive", defer)
            run.wait("a mail is deferred", lambda: deferred)
            run.cluster.run_for(1)  # The shard schedules the retry.

    terms = Terms(payment_seconds=10)
    waits = play(script, terms=terms, settings=True, faults=("clock jump",))

    assert waits["W1 withdrawals are mailed and matched"] > CONVERGENCE_SECONDS_MAX


@pytest.mark.parametrize("ending", ["expired", "complete"])
def test_session_after_a_failed_debit(
    ending: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A shopper returns to Stripe, for an order whose deadline is now days away.

    The shopper leaves the page or pays, while Stripe loses every webhook that it may.
    """
    sessions = []

    def script(run: ScriptedRun) -> None:
        stripe, shopper = run.cluster.stripe, run.workload.devices[0]

        def start_payment() -> str | None:
            call = shopper.call(shopper.user, "start_payment", {"order": order})
            page = run.cluster.run_until_complete(call)
            return page.response["url"] if page.outcome == "ok" else None

        accept_cards(run)
        stripe.heal()
        run.wait("Stripe has nothing under way", lambda: not stripe.busy)
        monkeypatch.setattr(simulated_stripe, "PAYMENT_SECONDS", (0.0,))
        monkeypatch.setattr(simulated_stripe, "DEBIT_PROBABILITY", 1.0)
        monkeypatch.setattr(simulated_stripe, "DEBIT_FAILURE_PROBABILITY", 1.0)
        run.call("add_to_cart", item="A", quantity=1)
        order = run.call("checkout").response["id"]
        url = start_payment()
        # The debit fails only once the shop has extended the deadline for it.
        end_debit, debits = stripe._end_debit, []
        monkeypatch.setattr(stripe, "_end_debit", lambda *debit: debits.append(debit))
        stripe.visit(url)
        run.wait("the shop knows of the debit", lambda: debits and not stripe.busy)
        monkeypatch.setattr(stripe, "_end_debit", end_debit)
        for debit in debits:
            end_debit(*debit)
        run.wait("the shop knows of the failure", lambda: not stripe.busy)
        assert call_as_staff(run, "get_order", order=order)["status"] == "unpaid"

        monkeypatch.setattr(simulated_stripe, "DEBIT_PROBABILITY", 0.0)
        monkeypatch.setattr(stripe, "_strikes", lambda fault, *_: "lost" in fault)
        url = start_payment()
        if ending == "complete":
            stripe.visit(url)
        sessions.append(lambda: stripe.sessions[url.rpartition("/")[2]])

    play(script, terms=Terms(payment_seconds=10), settings=True)

    assert [session().status for session in sessions] == [ending]


def test_shard_that_sign_ups_avoid() -> None:
    """s2 responds again just after a sign-up has found it silent."""

    def script(run: ScriptedRun) -> None:
        run.open_idle_shop()
        clock, host = run.cluster.world.clock, run.cluster.world.hosts["s2r0"]
        # Both happen after the healing, which follows this script at once.
        clock.callLater(1e-6, host.pause)
        clock.callLater(SERVING_SECONDS_MAX - 0.5, host.resume)

    waits = play(script, sizes={**SINGLE, "s2": 1})

    assert "L1 all groups accept writes later" in waits


def test_entry_just_before_the_final_checks() -> None:
    """The checks read the files, so they must wait until that entry is flushed."""

    def script(run: ScriptedRun) -> None:
        run.open_idle_shop()

        def write_instead() -> None:
            assert run.call("add_to_cart", item="A", quantity=1).outcome == "ok"

        run._resource_leak = write_instead

    play(script, lexical=False, sizes=DEFAULTS.sizes)


def test_hung_replica_with_a_full_disk() -> None:
    """Its disk must be repaired before it resumes, or it would stop after healing."""

    def script(run: ScriptedRun) -> None:
        cluster = run.cluster
        cluster.start()
        cluster.world.hosts["s1r0"].pause()
        cluster.run_for(1)
        assert run.nemesis._disks.full()
        run.workload.start()

    play(script)


def test_pending_order_in_the_file_of_a_dead_replica() -> None:
    """A minority may stay down while orders finish, and its files are then outdated."""

    def script(run: ScriptedRun) -> None:
        cluster = run.cluster
        run.open_idle_shop()
        run.wait("s1r0 leads", lambda: cluster.leader("s1") == "s1r0")
        for call in ("add_to_cart", "checkout", "add_to_cart"):
            line = {} if call == "checkout" else {"item": "A", "quantity": 1}
            assert run.call(call, **line).outcome == "ok"
        cluster.kill("it0")
        run.call("checkout")
        run.wait("the order is in the file", lambda: pending_orders(cluster))

        cluster.kill("s1r0")
        cluster.start("it0")

        run.wait("the order has finished", lambda: not pending_orders(cluster))

    play(script, sizes={**SINGLE, "s1": 3})
