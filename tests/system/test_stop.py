"""Graceful shutdown."""

import json
import socket
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import temporary_cluster
from tests.system.customers import PASSWORD, RetryingClient
from tests.system.line_clients import LineClient, NoResponse

REQUESTS = 6
"""Few enough that even a busy machine hashes their passwords before the drain ends."""


class StopTests(SynchronousTestCase):
    """Shutdown by SIGTERM (S1, S10)."""

    def test_requests_in_flight_are_finished(self) -> None:
        """Requests in flight get durable responses, and all ports are then closed."""
        with temporary_cluster(Path(self.mktemp())) as cluster:
            # A long timeout, so that a slow machine does not fail the requests.
            cluster.configure(extra="[timing]\nrequest_timeout = 60\n")
            cluster.start_all()
            requests = [
                {
                    "id": n,
                    "call": "create_account",
                    "args": {"username": f"user{n}", "password": PASSWORD},
                    "key": "create",
                }
                for n in range(REQUESTS)
            ]
            with LineClient(cluster.balancers[0]) as line:
                # Send all at once. Password hashing is slow, so the rest are still in
                # flight when the first response arrives.
                line.send(b"".join(json.dumps(r).encode() + b"\n" for r in requests))
                responses = [line.receive()]
                cluster.terminate()
                responses.append(line.receive())
                # A second SIGTERM changes nothing.
                cluster.terminate()
                responses += [line.receive() for _ in requests[2:]]
                self.assertRaises(NoResponse, line.receive)
            cluster.wait_for_exit()
            for port in cluster.ports:
                with socket.socket() as probe:
                    self.assertNotEqual(probe.connect_ex(("127.0.0.1", port)), 0)

            self.assertEqual({each["id"] for each in responses}, set(range(REQUESTS)))
            created = {each["id"] for each in responses if "ok" in each}
            self.assertEqual(created, set(range(REQUESTS)), responses)
            cluster.start_all()
            for n in created:
                with RetryingClient(f"user{n}", cluster.balancers) as customer:
                    customer.log_in()
            cluster.stop()

    def test_stop_under_load_loses_nothing(self) -> None:
        """Stopping while customers shop loses no acknowledged write."""
        with temporary_cluster(Path(self.mktemp())) as cluster:
            cluster.start_all()
            with cluster.crowd(4) as crowd:
                for _ in range(2):
                    crowd.wait_for_progress()
                    cluster.stop()
                    cluster.start_all()
                crowd.verify()
            cluster.stop()
