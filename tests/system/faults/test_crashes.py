"""Processes that are killed in the middle of writes."""

from functools import partial
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually


class CrashTests(SynchronousTestCase):
    """All processes get SIGKILL at once and are restarted (S1, S2, S6 to S8)."""

    def test_one_process(self) -> None:
        """Killing the only process twice loses and repeats no acknowledged write."""
        with temporary_cluster(Path(self.mktemp())) as cluster:
            cluster.start_all()
            with cluster.crowd(6) as crowd:
                for _ in range(2):
                    terms = self._terms(cluster)
                    crowd.wait_for_progress()
                    cluster.kill("all")
                    cluster.start_all()
                    self._assert_terms_increased(cluster, terms)
                crowd.wait_for_progress()
                crowd.verify()
            cluster.stop()

    def test_twelve_processes(self) -> None:
        """Killing twelve processes at once loses and repeats no acknowledged write."""
        with temporary_cluster(Path(self.mktemp())) as cluster:
            cluster.start_each()
            with cluster.crowd(4) as crowd:
                terms = self._terms(cluster)
                crowd.wait_for_progress()
                cluster.kill(*cluster.addresses)
                cluster.start_each()
                self._assert_terms_increased(cluster, terms)
                crowd.wait_for_progress()
                crowd.verify()
            cluster.stop()

    def _terms(self, cluster: ProcessCluster) -> dict[str, int]:
        beats = {name: cluster.heartbeat(name) for name in cluster.addresses}
        return {name: beat["term"] for name, beat in beats.items() if beat}

    def _assert_terms_increased(
        self, cluster: ProcessCluster, before: dict[str, int]
    ) -> None:
        """Check that terms were persisted, so that no term can have two leaders."""
        for group in cluster.groups:
            highest = max(before.get(name, 0) for name in cluster.members(group))
            eventually(
                partial(self._leads_in_later_term, cluster, group, highest),
                f"{group} has a leader in a term after {highest}",
            )

    def _leads_in_later_term(
        self, cluster: ProcessCluster, group: str, term: int
    ) -> bool:
        beat = cluster.heartbeat(cluster.wait_for_leader(group))
        return beat is not None and beat["role"] == "leader" and beat["term"] > term
