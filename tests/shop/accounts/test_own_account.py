"""Staff need their password to change their own account, however they name it."""

from tests.shop.orders.cases import MarketCase

PASSWORD = "a few plain words"
EMAIL = "new@example.com"


class OwnAccountTests(MarketCase):
    def setUp(self) -> None:
        super().setUp()
        ask = self.market.ask
        ask("create_account", None, username="jess", password=PASSWORD)
        ask("put_staff", self.operator, user="jess", rights=["customers"])
        self.jess = ask("login", None, username="jess", password=PASSWORD)["session"]

    def test_no_spelling_of_the_name_replaces_the_password(self) -> None:
        for user in ("jess", "JESS", "Jeß", "\uff4aess"):
            for call, args, code in (
                ("create_reset", {}, "forbidden"),
                ("change_account", {"email": EMAIL}, "bad_request"),
                ("delete_account", {}, "conflict"),
            ):
                self.assertEqual(self.refused(call, self.jess, user=user, **args), code)
        for user in ("j\u0435ss", "\u0458\u0435\u0455\u0455", "operator"):
            code = self.refused("create_reset", self.jess, user=user)
            self.assertEqual(code, "not_found")
        self.assertIsNone(self.market.ask("get_account", self.jess).get("email"))

    def test_the_password_is_checked(self) -> None:
        args = {"user": "Jess", "email": EMAIL}
        code = self.refused("change_account", self.jess, password="wrong words", **args)
        self.assertEqual(code, "forbidden")
        account = self.market.ask(
            "change_account", self.jess, password=PASSWORD, **args
        )
        self.assertEqual(account["email"], EMAIL)

    def test_a_token_is_not_the_account_of_the_same_name(self) -> None:
        args = {"name": "jess", "rights": ["customers"]}
        self.assertEqual(self.refused("create_token", self.jess, **args), "forbidden")
        token = self.market.ask("create_token", self.operator, **args)["token"]
        self.assertIn("token", self.market.ask("create_reset", token, user="jess"))
