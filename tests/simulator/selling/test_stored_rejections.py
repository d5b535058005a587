"""Rejections under an idempotency key, in groups that mix two releases."""

from typing import Any

import msgspec
import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.replication.replica.scrubber import DIGEST_MARKER_SECONDS
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.simulator.options import OPERATOR_PASSWORD
from cartnet.verification.simulator.release import load
from tests.released import LATEST, source


@pytest.mark.parametrize("new_members", [(0,), (1, 2)], ids=["leader", "followers"])
def test_members_on_both_releases_store_the_same_rejections(new_members):
    """The tables stay equal, and a retry gets the same error from either release."""
    cluster = SimulatedCluster(seed=1, old_release=load(source(LATEST)))
    groups = {name: cluster.topology.group(name).names for name in ("s1", "it")}
    upgraded = {names[at] for names in groups.values() for at in new_members}
    cluster.old_hosts.update(cluster.topology.names)
    cluster.start()
    cluster.run_until_serving()
    cluster.run_for(2)  # The groups reach the old release's newest format version.
    for name in sorted(upgraded):
        cluster.kill(name)
        cluster.old_hosts.remove(name)
        cluster.start(name)
        cluster.run_for(2)
    client = cluster.client()

    def call(name: str, args: dict[str, Any], **options: Any) -> Any:
        pending = client.call(name, args, resend=True, **options)
        return msgspec.json.decode(cluster.run_until_complete(pending))

    def error_of(name: str, args: dict[str, Any], session: str, key: str) -> ApiError:
        with pytest.raises(ApiError) as caught:
            call(name, args, session=session, key=key)
        return caught.value

    def elect(position: int) -> None:
        for group, names in groups.items():
            target = names[position]
            if cluster.leader(group) != target:
                cluster.replicas[cluster.leader(group)].transfer(target)
                cluster.run_until(
                    lambda g=group, t=target: cluster.leader(g) == t, seconds_max=5
                )

    elect(0)
    account = {"username": "ada", "password": "password1"}
    call("create_account", account, key="account")
    ada = call("login", account)["session"]
    login = {"username": "operator", "password": OPERATOR_PASSWORD}
    operator = call("login", login)["session"]
    call("add_to_cart", {"item": "A", "quantity": 1}, session=ada)
    requests = {
        "not_found": ("add_to_cart", {"item": "Z", "quantity": 1}, ada),
        "price_changed": ("checkout", {"expected_total": 1}, ada),
        "cart_changed": ("checkout", {"version": 0}, ada),
        "conflict": (
            "update_inventory",
            {"item": "A", "quantity_change": -101},
            operator,
        ),
    }

    first = {code: error_of(*request, code) for code, request in requests.items()}
    cluster.run_for(3 * DIGEST_MARKER_SECONDS)  # The members compare their digests.
    elect(1)
    retried = {code: error_of(*request, code) for code, request in requests.items()}

    for code in requests:
        assert (first[code].code, retried[code].code) == (code, code)
        assert first[code].details == retried[code].details
    new = first if 0 in new_members else retried
    assert new["price_changed"].message.startswith("The total is now 100")
    cluster.check()
    for group, names in groups.items():
        assert cluster.is_fully_joined(group)
        assert cluster.replicas[names[new_members[0]]].version == versions.OLDEST_SERVED
        keys = [cluster.tables(name)["remembered_keys"] for name in names]
        assert any("message" in str(row) for row in keys[0])
        assert keys[0] == keys[1] == keys[2]
