from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import CODES, OUTCOME_UNKNOWN, ApiError
from cartnet.replication.client.outcome import CallOutcome, RetryAction

LOG_DECIDED = ["out_of_stock", "conflict", "not_found", "username_taken", "empty_cart"]


def make_error(code: str) -> ApiError:
    return ApiError(code, f"{code}, said the server")  # type: ignore[arg-type]


class OutcomeTests(SynchronousTestCase):
    """The error that results from a call's failed attempts (S10)."""

    def test_nothing_sent(self) -> None:
        """A call that was never sent is ``unavailable``."""
        outcome = CallOutcome("s1", resend=True, keyed=True)

        self.assertEqual(outcome.error().code, "unavailable")

    def test_inventory_is_named(self) -> None:
        """The group ``it`` is called the inventory, because its name is a pronoun."""
        outcome = CallOutcome("it", resend=True, keyed=True)
        self.assertRegex(outcome.error().message, "^the inventory has no reachable")

        outcome.record_no_reply()
        self.assertRegex(outcome.error().message, "^the inventory did not reply")

    def test_leader_message_is_reported(self) -> None:
        """The leader's own ``unavailable`` message is passed on."""
        outcome = CallOutcome("s1", resend=True, keyed=True)

        self.assertIs(
            outcome.record_error(make_error("unavailable")), RetryAction.BACK_OFF
        )
        self.assertEqual(outcome.error().message, "unavailable, said the server")

    def test_message_mentions_key(self) -> None:
        """The timeout message mentions the key only if the call has one."""
        for keyed in (True, False):
            outcome = CallOutcome("s1", resend=keyed, keyed=keyed)
            outcome.record_no_reply()
            self.assertEqual("idempotency key" in outcome.error().message, keyed)

    def test_unknown_then_refused_for_now(self) -> None:
        """A temporary error does not resolve an earlier unknown outcome."""
        for code in ("not_leader", "unavailable", "overloaded", "rate_limited"):
            outcome = CallOutcome("s1", resend=True, keyed=True)
            self.assertIs(outcome.record_no_reply(), RetryAction.FIND_LEADER)
            self.assertIsNot(outcome.record_error(make_error(code)), RetryAction.RAISE)
            self.assertEqual(outcome.error().code, "timeout")

    def test_unknown_then_session_gone(self) -> None:
        """A write whose session ended between two attempts may have taken effect."""
        outcome = CallOutcome("s1", resend=True, keyed=True)
        outcome.record_no_reply()

        self.assertIs(
            outcome.record_error(make_error("unauthenticated")), RetryAction.RAISE
        )
        self.assertEqual(outcome.error().code, "timeout")

    def test_read_after_unknown(self) -> None:
        """A read never has an unknown outcome, so its last error is reported."""
        outcome = CallOutcome("s1", resend=True, keyed=False, reads=True)
        outcome.record_no_reply()

        self.assertIs(
            outcome.record_error(make_error("unauthenticated")), RetryAction.RAISE
        )
        self.assertEqual(outcome.error().code, "unauthenticated")

    def test_unanswered_read(self) -> None:
        """An unanswered read is ``unavailable``, because it had no effect."""
        outcome = CallOutcome("s1", resend=True, keyed=False, reads=True)
        outcome.record_no_reply()
        for code in OUTCOME_UNKNOWN:
            self.assertIs(outcome.record_error(make_error(code)), RetryAction.BACK_OFF)

        self.assertEqual(outcome.error().code, "unavailable")

    def test_not_resent(self) -> None:
        """A call that is not idempotent ends at the first unknown outcome."""
        for code in OUTCOME_UNKNOWN:
            outcome = CallOutcome("s1", resend=False, keyed=False)
            self.assertIs(outcome.record_error(make_error(code)), RetryAction.RAISE)
            self.assertEqual(outcome.error().code, code)
        outcome = CallOutcome("s1", resend=False, keyed=False)
        self.assertIs(outcome.record_no_reply(), RetryAction.RAISE)
        self.assertEqual(outcome.error().code, "timeout")

    @given(
        st.lists(st.sampled_from([*sorted(CODES), "lost"]), max_size=6),
        st.sampled_from(LOG_DECIDED),
    )
    def test_log_decides(self, before: list[str], decided: str) -> None:
        """An error that the log decided is reported, whatever came before."""
        outcome = CallOutcome("s1", resend=True, keyed=True)
        for code in before:
            action = (
                outcome.record_no_reply()
                if code == "lost"
                else outcome.record_error(make_error(code))
            )
            if action is RetryAction.RAISE:
                return

        self.assertIs(outcome.record_error(make_error(decided)), RetryAction.RAISE)
        self.assertEqual(outcome.error().code, decided)

    @given(st.lists(st.sampled_from([*sorted(CODES), "lost"]), max_size=8))
    def test_unknown_outcome_is_never_hidden(self, codes: list[str]) -> None:
        """After an unknown outcome, the error is ``timeout`` or the log's own."""
        outcome = CallOutcome("s1", resend=True, keyed=True)
        unknown = False
        for code in codes:
            action = (
                outcome.record_no_reply()
                if code == "lost"
                else outcome.record_error(make_error(code))
            )
            unknown = unknown or code in OUTCOME_UNKNOWN or code == "lost"
            if action is RetryAction.RAISE:
                break
        reported = outcome.error().code
        if unknown and reported != "timeout":
            self.assertNotIn(
                reported,
                {
                    "not_leader",
                    "unavailable",
                    "overloaded",
                    "rate_limited",
                    "unauthenticated",
                    "forbidden",
                },
            )
