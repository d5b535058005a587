"""Second factors, through a balancer."""

import base64
from typing import Any
from unittest import mock

import msgspec
import pytest
from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP
from twisted.internet.defer import fail
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.shop.accounts.totp import codes
from cartnet.shop.notifications.notice_job import NoticeJob
from cartnet.shop.notifications.owner import Owner
from tests.shop.market import PASSWORD
from tests.shop.orders.cases import MarketCase

pytestmark = pytest.mark.standard


class CodeTests(SynchronousTestCase):
    def test_rfc_6238_vector_is_valid_for_three_steps(self) -> None:
        secret = base64.b32encode(b"12345678901234567890").decode()
        code, step = codes.hash_code("081 804"), 1111111109 // 30
        found = [codes.find_step(secret, code, 30 * (step + n)) for n in range(-2, 3)]
        self.assertEqual(found, [None, step, step, step, None])

    def test_the_uri_escapes_spaces_as_every_app_reads_them(self) -> None:
        uri = codes.provisioning_uri("A" * 32, "a+b@c.test", "Tea + Co")
        self.assertIn("issuer=Tea%20%2B%20Co", uri)
        self.assertNotIn("+", uri)


class FactorCase(MarketCase):
    user = "jess"

    def setUp(self) -> None:
        super().setUp()
        self.ask = ask = self.market.ask
        self.shard = ask("create_account", username="jess", password=PASSWORD)["shard"]
        ask("put_staff", self.operator, user="jess", rights=["orders"])
        self.session = self.log_in()
        self.secret = ask("begin_totp", self.session, password=PASSWORD)["secret"]

    def code(self, steps_ahead: int = 0) -> str:
        generator = TOTP(base64.b32decode(self.secret), 6, SHA1(), 30)
        now = self.market.environment.wall()
        return generator.generate(now + 30 * steps_ahead).decode()

    def confirm(self, **args: Any) -> Any:
        response = self.ask("confirm_totp", self.session, code=self.code(), **args)
        return response["recovery_codes"]

    def log_in(self, **args: Any) -> Any:
        credentials = {"username": self.user, "password": PASSWORD}
        return self.ask("login", **credentials | args)["session"]

    def refusal(self, **args: Any) -> dict[str, Any]:
        with self.assertRaises(ApiError) as caught:
            self.log_in(**args)
        return dict(caught.exception.details)

    def guess(self, times: int, **args: Any) -> None:
        for _ in range(times):
            self.refusal(code="000000", **args)

    def call_group(self, group: str, call: str, **args: Any) -> Any:
        client = self.market.clients[group]
        return msgspec.json.decode(
            self.market.wait(client.call(call, args, resend=True))
        )


class StaffFactorTests(FactorCase):
    def test_confirming_ends_other_sessions(self) -> None:
        other = self.log_in()
        self.assertEqual(self.refused("confirm_totp", other, code="1"), "forbidden")
        self.confirm()
        self.assertEqual(self.refused("get_account", other), "unauthenticated")
        self.assertTrue(self.ask("get_account", self.session)["totp"])

    def test_only_a_retry_gets_the_recovery_codes_again(self) -> None:
        self.assertEqual(self.confirm(key="k"), self.confirm(key="k"))
        self.assertEqual(self.assertRaises(ApiError, self.confirm).code, "conflict")

    def test_a_code_works_once_even_with_the_same_key(self) -> None:
        self.confirm()
        self.assertEqual(self.refusal(), {"reason": "code_required"})
        self.assertEqual(self.refusal(code=self.code()), {"reason": "code_used"})
        code = self.code(1)
        self.assertEqual(self.refusal(code=code, password="wrong words"), {})
        self.log_in(code=code, key="k")
        self.assertEqual(self.refusal(code=code, key="k"), {"reason": "code_used"})

    def test_a_login_that_the_balancer_resends_succeeds(self) -> None:
        self.confirm()
        client = self.market.clients[self.shard]
        send = client.call

        def send_twice(*args: Any, **options: Any) -> Any:
            return send(*args, **options).addCallback(lambda _: send(*args, **options))

        self.patch(client, "call", send_twice)
        session = self.log_in(code=self.code(1))
        self.assertEqual(self.ask("whoami", session)["user"], "jess")

    def test_guesses_are_delayed_but_a_recovery_code_works_once(self) -> None:
        recovery = self.confirm()[0]
        for _ in range(4):
            self.refusal(code="000000")
        for seconds in (30, 60, 120):
            self.market.clock.advance(seconds / 2)
            self.assertEqual(self.refusal(code="000000"), {"reason": "code_wrong"})
            wait = self.refusal(code=self.code(1))["retry_after"]
            self.assertIn(wait, (seconds - 1, seconds))
        self.log_in(code=recovery.upper().replace("-", " "))
        self.assertEqual(self.refusal(code=recovery), {"reason": "code_wrong"})
        self.assertEqual(self.ask("get_totp", self.session)["recovery_codes_left"], 9)

    def test_recovery_codes_have_at_least_112_bits(self) -> None:
        bits = [5 * len(code.replace("-", "")) for code in set(self.confirm())]
        self.assertEqual(bits, [120] * 10)

    def test_shorter_recovery_codes_of_release_0_8_stay_valid(self) -> None:
        with mock.patch("cartnet.shop.accounts.totp.codes.RECOVERY_CODE_BYTES", 10):
            old = self.confirm()[0]
        self.log_in(code=old)
        self.assertEqual((len(old), self.market.acts[-1].reason), (19, "recovery_code"))

    def test_former_staff_turn_the_factor_off_and_end_other_sessions(self) -> None:
        first, second, *_ = self.confirm()
        other = self.log_in(code=first)
        self.ask("put_staff", self.operator, user="jess", rights=[])
        self.refused("disable_totp", self.session, password=PASSWORD, code="1")
        self.assertTrue(self.ask("get_account", other)["totp"])

        self.ask("disable_totp", self.session, password=PASSWORD, code=second)

        self.assertEqual(self.refused("get_account", other), "unauthenticated")
        self.assertNotIn("totp", self.ask("get_account", self.session))

    def test_a_guest_has_no_factor_to_turn_off(self) -> None:
        guest = self.ask("create_guest")["session"]
        error = self.refused("disable_totp", guest, password=PASSWORD, code="1")
        self.assertEqual(error, "forbidden")

    def test_a_password_reset_keeps_the_factor_and_the_wait(self) -> None:
        self.confirm()
        self.guess(5)
        token = self.ask("create_reset", self.operator, user="jess")["token"]
        new = {"username": "jess", "password": "other words"}
        self.ask("reset_password", reset_token=token, **new)
        self.assertEqual(self.refusal(**new), {"reason": "code_required"})
        self.assertEqual(self.refusal(code="1", **new)["reason"], "code_delayed")

    def test_replacing_the_factor_needs_the_password_and_a_code(self) -> None:
        recovery, session = self.confirm(), self.session
        error = self.refused("begin_totp", session, password=PASSWORD)
        self.assertEqual(error, "conflict")
        for password, code in ((PASSWORD, ""), ("wrong words", recovery[0])):
            error = self.refused("disable_totp", session, password=password, code=code)
            self.assertEqual(error, "forbidden")
        self.ask("disable_totp", session, password=PASSWORD, code=recovery[0])
        self.secret = self.ask("begin_totp", session, password=PASSWORD)["secret"]
        self.confirm()
        self.assertEqual(self.refusal(code=recovery[1]), {"reason": "code_wrong"})

    def test_a_new_account_does_not_inherit_the_factor(self) -> None:
        self.confirm()
        self.ask("put_staff", self.operator, user="jess", rights=[])
        self.ask("delete_account", self.operator, user="jess")
        self.ask("create_account", username="jess", password=PASSWORD)
        self.assertNotIn("totp", self.ask("get_account", self.log_in()))

    def test_required_factor_withholds_rights_but_protects_the_account(self) -> None:
        args = {"name": "operator2", "rights": ["customers"]}
        token = self.ask("create_token", self.operator, **args)["token"]
        for caller in (token, self.session):
            error = self.refused("require_totp", caller, required=True)
            self.assertEqual(error, "forbidden")
        self.ask("require_totp", self.operator, required=True)
        rights = self.ask("get_rights", self.session)
        self.assertEqual(rights, {"rights": [], "withheld": ["orders"]})
        self.assertEqual(self.refused("find_orders", self.session), "forbidden")
        self.assertEqual(self.refused("create_reset", token, user="jess"), "forbidden")
        self.confirm()
        self.assertEqual(self.ask("find_orders", self.session)["orders"], [])

    def test_customers_and_tokens_cannot_set_up_a_factor(self) -> None:
        token = self.ask("create_token", self.operator, name="jess", rights=["orders"])
        errors = [
            self.refused("begin_totp", caller, password=PASSWORD)
            for caller in (self.ann, token["token"])
        ]
        self.assertEqual(errors, ["forbidden", "unauthenticated"])


class OperatorFactorTests(FactorCase):
    user = "operator"

    def test_login_codes_work_once_expire_and_allow_no_more_guesses(self) -> None:
        self.confirm()
        first, second = (self.call_group("it", "create_login_code") for _ in range(2))
        for _ in range(5):
            self.refusal(code="000000")
        self.log_in(**first)
        self.assertEqual(self.refusal(**first)["reason"], "code_delayed")
        self.market.clock.advance(62)
        self.assertEqual(self.refusal(**second), {"reason": "code_wrong"})

    def test_the_audit_log_gives_reasons_and_marks_recovery_codes(self) -> None:
        recovery = self.confirm()[0]
        self.refusal(password="wrong words")
        self.refusal()
        self.log_in(code=self.code(1))
        self.log_in(**self.call_group("it", "create_login_code"))
        self.log_in(code=recovery.replace("-", "  "))
        self.refusal(code=recovery)
        reasons = [act.reason for act in self.market.acts if act.what == "login"]
        expected = [None, "code_required", None, None, "recovery_code", "code_wrong"]
        self.assertEqual(reasons[-6:], expected)

    def test_the_error_fits_a_used_recovery_code(self) -> None:
        recovery = self.confirm()[0]
        self.log_in(code=recovery)
        error = self.assertRaises(ApiError, self.log_in, code=recovery)
        self.assertIn("an unused recovery code", error.message)

    def test_clients_cannot_make_the_admin_calls(self) -> None:
        for call in ("create_login_code", "remove_totp"):
            self.assertEqual(self.refused(call, self.operator), "bad_request")


class WrongCodeTests(FactorCase):
    def setUp(self) -> None:
        super().setUp()
        self.sent: list[str] = []

    def mails(self, seconds: int = 5) -> list[str]:
        """Elect a new sender of notices, and return all mails about wrong codes."""

        async def send(message: Any, message_id: str) -> None:
            self.sent.append(message.text)

        job = NoticeJob(self.market.job_context(), Owner("ann@shop.test", send))
        job.on_elected()
        self.market.run(seconds)
        job.on_step_down()
        return [text for text in self.sent if "wrong codes" in text]

    def test_the_owner_is_told_once_of_a_series_of_wrong_codes(self) -> None:
        for _ in range(3):
            self.refused("confirm_totp", self.session, code="1")
        self.confirm()
        self.guess(3, password="wrong words")
        self.guess(2)
        self.assertEqual(self.mails(), [])
        self.guess(1)
        [mail] = self.mails()
        self.guess(3)
        self.assertEqual(self.mails(), [mail])
        self.assertIn(f'"{self.user}"', mail)

    def test_a_shard_that_refuses_writes_does_not_repeat_the_mail(self) -> None:
        self.confirm()
        self.guess(3)
        refusal = ApiError("unavailable", "The disk is full.")
        self.patch(self.market.groups[self.shard], "propose", lambda *_: fail(refusal))
        self.assertEqual(len(self.mails(60)), 1)

    def test_guesses_to_turn_the_factor_off_count_too(self) -> None:
        self.confirm()
        for _ in range(3):
            self.refused("disable_totp", self.session, password=PASSWORD, code="1")
        self.assertEqual(len(self.mails()), 1)

    def test_changing_the_password_ends_the_wait(self) -> None:
        self.confirm()
        self.guess(5)
        self.assertEqual(self.refusal(code=self.code(1))["reason"], "code_delayed")
        new = "other words"
        self.ask("change_password", self.session, password=PASSWORD, new_password=new)
        self.log_in(password=new, code=self.code(1))


class OperatorWrongCodeTests(WrongCodeTests):
    user = "operator"
