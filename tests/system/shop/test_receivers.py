"""Webhooks that fail, hang or go down while the cluster's processes are killed."""

from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import ProcessCluster, free_ports, temporary_cluster
from tests.system.conditions import eventually
from tests.system.order_events import events
from tests.system.webhooks import HANGS, SECRET, ScriptedWebhook


class WebhookDeliveryTests(SynchronousTestCase):
    """Webhook delivery loses no event, keeps their order and blocks no checkout."""

    def test_events_survive_failures_at_both_ends(self) -> None:
        """A failing webhook gets every event in order, despite crashes."""
        [port] = free_ports(1)
        url = f"http://127.0.0.1:{port}/"
        extra = f"[webhook:books]\nurl = {url}\nsecret = {SECRET}\n"
        with temporary_cluster(Path(self.mktemp()), extra=extra) as cluster:
            cluster.start_all()
            operator = cluster.operator()
            eventually(
                lambda: operator.call("list_receivers")["receivers"], "it is known"
            )
            receiver = ScriptedWebhook(port)
            try:
                with cluster.crowd(3) as crowd:
                    for statuses in ([500, 404, 302], [HANGS], []):
                        receiver.statuses[:] = statuses
                        crowd.wait_for_progress()
                        self.replace_leader(cluster)
                        crowd.wait_for_progress()
                    receiver.end()
                    crowd.wait_for_progress()
                    cluster.kill("all")
                    cluster.start_all()
                    crowd.wait_for_progress()
                    taken = receiver.taken
                    receiver = ScriptedWebhook(port)
                    receiver.taken = taken
                    crowd.wait_for_progress()
                    crowd.verify()
                    ordered = sum(len(shopper.orders) for shopper in crowd.shoppers)
                eventually(
                    lambda: len(events(operator)) >= ordered, "the feed has all orders"
                )
                expected = [cursor for cursor, *_ in events(operator)]

                def has_all() -> bool:
                    got = dict.fromkeys(event["cursor"] for event in receiver.taken)
                    return [*got] == expected

                eventually(has_all, "the receiver has every event, in order")
            finally:
                receiver.end()
                operator.close()
            cluster.stop()

    def replace_leader(self, cluster: ProcessCluster) -> None:
        """Kill and restart the inventory's leader, which delivers the events."""
        leader = cluster.wait_for_leader("it")
        cluster.admin_command(f"kill {leader}")
        cluster.wait_for_leader("it", other_than=leader)
        cluster.admin_command(f"start {leader}")
