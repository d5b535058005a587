from __future__ import annotations

from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.client.leader_hint import Belief


class BeliefTests(SynchronousTestCase):
    """Which member a client believes to be the leader."""

    def setUp(self) -> None:
        self.belief = Belief()

    def test_own_word(self) -> None:
        self.belief.claims("s1r1", 3, 0)

        self.assertEqual(self.belief.leader, "s1r1")

    def test_higher_term(self) -> None:
        self.belief.claims("s1r1", 3, 0)
        self.belief.claims("s1r2", 4, 0)
        self.belief.claims("s1r1", 3, 0)

        self.assertEqual(self.belief.leader, "s1r2")

    def test_hello_does_not_overrule(self) -> None:
        """A claim without a term is accepted only if no leader is known."""
        self.belief.claims("s1r1", 3, 0)
        self.belief.claims("s1r2", None, 0)

        self.assertEqual(self.belief.leader, "s1r1")

    def test_founded_anew(self) -> None:
        """A claim with a lower term is accepted once the known leader is lost."""
        self.belief.claims("s1r1", 30, 0)
        self.belief.lost("s1r1")
        self.belief.claims("s1r2", 1, 0)

        self.assertEqual(self.belief.leader, "s1r2")

    def test_directions_are_followed(self) -> None:
        self.belief.claims("s1r1", 3, 0)
        self.belief.denies("s1r1", "s1r2", 1)

        self.assertEqual(self.belief.leader, "s1r2")

    def test_no_running_to_and_fro(self) -> None:
        """If two members redirect to each other, the second redirect is ignored."""
        self.belief.denies("s1r1", "s1r2", 1)
        self.belief.denies("s1r2", "s1r1", 1.001)
        self.assertIsNone(self.belief.leader)

        self.belief.denies("s1r2", "s1r1", 2)
        self.assertEqual(self.belief.leader, "s1r1")

    def test_leads_but_does_not_serve_yet(self) -> None:
        """A member that has just denied leading is believed only after a delay."""
        self.belief.denies("s1r1", None, 1)
        self.belief.claims("s1r1", 3, 1.001)
        self.assertIsNone(self.belief.leader)

        self.belief.claims("s1r1", 3, 1.05)
        self.assertEqual(self.belief.leader, "s1r1")

    def test_others_do_not_count(self) -> None:
        """Reports about other members do not change the known leader."""
        self.belief.claims("s1r1", 3, 0)
        self.belief.denies("s1r0", "s1r2", 1)
        self.belief.lost("s1r2")

        self.assertEqual(self.belief.leader, "s1r1")

    @given(
        st.lists(
            st.tuples(
                st.sampled_from(["claims", "denies", "lost"]),
                st.sampled_from("abc"),
                st.sampled_from(["a", "b", "c", None]),
                st.integers(1, 4),
            )
        )
    )
    def test_own_denial_ends_it(
        self, steps: list[tuple[str, str, str | None, int]]
    ) -> None:
        """A member that has just denied leading, or been lost, is never the hint."""
        belief = Belief()
        for at, (what, name, named, term) in enumerate(steps):
            now = at / 1000
            if what == "claims":
                belief.claims(name, term, now)
            elif what == "denies":
                belief.denies(name, named, now)
                self.assertNotEqual(belief.leader, name)
            else:
                belief.lost(name)
                self.assertNotEqual(belief.leader, name)
