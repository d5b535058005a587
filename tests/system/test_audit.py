"""The audit log of a real process."""

import json
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.line_clients import LineClient

NAME = 'Tee "}, \\n <b>é'


class AuditTests(SynchronousTestCase):
    def test_actions_on_every_port_are_logged_once(self) -> None:
        """Each action is logged once, whichever port received it, with text escaped."""
        with temporary_cluster(
            Path(self.mktemp()), {"lb": 1, "s1": 1, "it": 1}
        ) as cluster:
            cluster.start_all()
            cluster.wait_until_upgraded()
            path = cluster.folder / "logs" / "audit.log"
            with (
                cluster.operator() as operator,
                LineClient(cluster.addresses["it0"]) as line,
            ):
                operator.call("change_item", {"item": "A", "name": NAME})
                eventually(lambda: "change_item" in path.read_text(), "its line")
                line.call("logout", session=operator.session)
            eventually(lambda: "logout" in path.read_text(), "its line")
            cluster.admin_command("kill s1r0")
            cluster.stop()

        acts = [json.loads(each) for each in path.read_text("ascii").splitlines()]
        done = [act for act in acts if act["outcome"] == "ok"]
        self.assertEqual(
            [(act["via"], act["who"], act["address"], act["what"]) for act in done],
            [
                ("lb0", "operator", "127.0.0.1", "login"),
                ("lb0", "operator", "127.0.0.1", "change_item"),
                ("it0", "operator", "127.0.0.1", "logout"),
                ("cartnet", "(admin)", "127.0.0.1", "kill s1r0"),
            ],
        )
        self.assertEqual(done[1]["args"]["name"], NAME)
        self.assertEqual(path.stat().st_mode & 0o777, 0o600)
