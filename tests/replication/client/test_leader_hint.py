from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.client.leader_hint import LeaderHint


class LeaderHintTests(SynchronousTestCase):
    """Which member a client believes to be the leader."""

    def setUp(self) -> None:
        self.hint = LeaderHint()

    def test_claim_is_accepted(self) -> None:
        self.hint.record_claim("s1r1", 3, 0)

        self.assertEqual(self.hint.leader, "s1r1")

    def test_higher_term_wins(self) -> None:
        self.hint.record_claim("s1r1", 3, 0)
        self.hint.record_claim("s1r2", 4, 0)
        self.hint.record_claim("s1r1", 3, 0)

        self.assertEqual(self.hint.leader, "s1r2")

    def test_hello_does_not_overrule(self) -> None:
        """A claim without a term is accepted only if no leader is known."""
        self.hint.record_claim("s1r1", 3, 0)
        self.hint.record_claim("s1r2", None, 0)

        self.assertEqual(self.hint.leader, "s1r1")

    def test_lower_term_after_new_bootstrap(self) -> None:
        """A claim with a lower term is accepted once the known leader is lost."""
        self.hint.record_claim("s1r1", 30, 0)
        self.hint.record_unreachable("s1r1")
        self.hint.record_claim("s1r2", 1, 0)

        self.assertEqual(self.hint.leader, "s1r2")

    def test_redirect_is_followed(self) -> None:
        self.hint.record_claim("s1r1", 3, 0)
        self.hint.record_denial("s1r1", "s1r2", 1)

        self.assertEqual(self.hint.leader, "s1r2")

    def test_redirect_loop_is_broken(self) -> None:
        """If two members redirect to each other, the second redirect is ignored."""
        self.hint.record_denial("s1r1", "s1r2", 1)
        self.hint.record_denial("s1r2", "s1r1", 1.001)
        self.assertIsNone(self.hint.leader)

        self.hint.record_denial("s1r2", "s1r1", 2)
        self.assertEqual(self.hint.leader, "s1r1")

    def test_leads_but_does_not_serve_yet(self) -> None:
        """A member that has just denied leading is believed only after a delay."""
        self.hint.record_denial("s1r1", None, 1)
        self.hint.record_claim("s1r1", 3, 1.001)
        self.assertIsNone(self.hint.leader)

        self.hint.record_claim("s1r1", 3, 1.05)
        self.assertEqual(self.hint.leader, "s1r1")

    def test_other_members_do_not_affect_it(self) -> None:
        """Reports about other members do not change the known leader."""
        self.hint.record_claim("s1r1", 3, 0)
        self.hint.record_denial("s1r0", "s1r2", 1)
        self.hint.record_unreachable("s1r2")

        self.assertEqual(self.hint.leader, "s1r1")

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
    def test_denial_clears_the_hint(
        self, steps: list[tuple[str, str, str | None, int]]
    ) -> None:
        """A member that has just denied leading, or been lost, is never the hint."""
        hint = LeaderHint()
        for index, (event, name, redirect, term) in enumerate(steps):
            now = index / 1000
            if event == "claims":
                hint.record_claim(name, term, now)
            elif event == "denies":
                hint.record_denial(name, redirect, now)
                self.assertNotEqual(hint.leader, name)
            else:
                hint.record_unreachable(name)
                self.assertNotEqual(hint.leader, name)
