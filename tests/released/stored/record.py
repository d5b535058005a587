"""Recorded requests to the stored shop, with the responses that the release gave."""

import base64
import json
import re
import shutil
from functools import partial
from hashlib import sha256
from pathlib import Path
from typing import Any, Final

import msgspec
from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP

from tests.released.corrections import hide_staff
from tests.released.files import without_new_fields, without_volatile
from tests.released.stored.migration import Migration
from tests.released.stored.shop import Shop
from tests.system.clusters import BOOKS_WARNINGS
from tests.system.conditions import eventually

FILE_NAME: Final = "record.json"

CONTACT: Final = {
    "name": "Zoë Müller",
    "email": "zoe@example.org",
    "address": "Bahnhofstrasse 1\n8001 Zürich",
    "phone": "+41 79 123 45 67",
    "note": "Ring twice",
}

_STAFF: Final = ("operator", "clerk", "provider")
_NEXT_NUMBER: Final = r'("next_number": "R-)[\d-]+'
_RESTORED_HOLD: Final = r'\{"kind": "restored", "level": "warning"\}'
_CONTACT_TAKEN: Final = r'("checkout_takes": \["version"), "contact"'
_SET_WHEN_DECIDED: Final = frozenset({"placed_at", "pay_by", "first_tried_at"})
"""The times of a pending order, and of its mail if that is held back."""

_SET_WHEN_OPENED: Final = frozenset({"retry_at", "last_order_at", "backlog_seconds"})
"""The times of a retry and of a buyer's latest order, which may have been pending, and
the age of the oldest unsent mail.
"""


class Record(msgspec.Struct):
    """The contents of ``record.json``, which describe the stored data.

    :ivar stopped_at: the shop's Unix time when the data was saved.
    :ivar passwords: each user's password, by username.
    :ivar sessions: each user's session token. Guests and API tokens have entries too.
    :ivar orders: the id of an order in each state, by the name of the state.
    :ivar pending: the orders that were undecided when the data was saved.
    :ivar pictures: the SHA-256 of each picture, by name.
    :ivar reset_token: an unused password reset token for ``ann``.
    :ivar terms: the arguments that a checkout needs under the shop's last settings.
    :ivar import_job: the batch of a committed import job that was not merged yet.
    :ivar events: the number of order events once no order is pending.
    :ivar app_key: an app's key and secret, joined by a colon.
    :ivar totp_secrets: the secret of each second factor, by username.
    :ivar recovery_codes: the unused recovery codes of each second factor, by username.
    :ivar trial: the secret of an unused trial link.
    :ivar unsubscribe_token: the token of an unused unsubscribe link.
    :ivar questions: requests that change nothing. ``as`` names the user who sends one.
        For the user ``app``, ``call`` is a path in WooCommerce's API.
    :ivar answers: the response to each of those requests.
    """

    stopped_at: int = 0
    passwords: dict[str, str] = {}
    sessions: dict[str, str] = {}
    orders: dict[str, str] = {}
    pending: list[str] = []
    pictures: dict[str, str] = {}
    reset_token: str = ""
    terms: dict[str, Any] = msgspec.field(default_factory=lambda: {"contact": CONTACT})
    import_job: str = ""
    events: int = 0
    app_key: str = ""
    totp_secrets: dict[str, str] = {}
    recovery_codes: dict[str, list[str]] = {}
    trial: str = ""
    unsubscribe_token: str = ""
    questions: list[dict[str, Any]] = []
    answers: list[dict[str, Any]] = []

    @staticmethod
    def read(folder: Path) -> Record:
        return msgspec.json.decode((folder / FILE_NAME).read_bytes(), type=Record)

    def write(self, folder: Path) -> None:
        (folder / FILE_NAME).write_bytes(msgspec.json.format(msgspec.json.encode(self)))

    def call(self, shop: Shop, user: str, call: str, /, **args: Any) -> dict[str, Any]:
        """Make a call that must succeed."""
        request = {"as": user, "call": call, "args": args}
        if _asks_staff_to_log_in(response := self.send(shop, request)):
            self.log_in(shop, user)
            response = self.send(shop, request)
        assert "ok" in response, (call, args, response)
        return dict(response["ok"])

    def send(self, shop: Shop, question: dict[str, Any]) -> dict[str, Any]:
        """Send a request with the session of the user that it names."""
        if question["as"] == "app":
            return {"ok": shop.get_as_app(question["call"], self.app_key)}
        request = dict(question)
        if user := request.pop("as"):
            request["session"] = self.sessions[user]
        return shop.send(request)

    def log_in(self, shop: Shop, *users: str) -> None:
        """Log these users in. The default is every user who has a password."""
        for user in users or self.passwords:
            account = {"username": user, "password": self.passwords[user]}
            if user in self.recovery_codes:
                account["code"] = self.recovery_codes[user].pop()
            self.sessions[user] = self.call(shop, "", "login", **account)["session"]

    def totp(self, user: str, at: int) -> str:
        """Return the code that a user's authenticator app shows at a Unix time."""
        key = base64.b32decode(self.totp_secrets[user])
        return TOTP(key, 6, SHA1(), 30).generate(at).decode()

    def feed(self, shop: Shop) -> list[dict[str, Any]]:
        """Return all order events."""
        page = self.call(shop, "operator", "list_order_events", limit=1000)
        return list(page["events"])

    def waiting(self, shop: Shop) -> dict[str, int]:
        """Return the number of undelivered events for each subscriber."""
        receivers = self.call(shop, "operator", "list_receivers")["receivers"]
        return {each["name"]: each["waiting"] for each in receivers}

    def wait_for_notifications(self, shop: Shop) -> None:
        """Wait until every subscriber that has a receiver has got all events."""
        names = ["webhook:warehouse"]
        if shop.mail is not None:
            names += ["mail to customers", "mail to the owner"]
        eventually(
            lambda: not any(map(self.waiting(shop).__getitem__, names)),
            "the notifications are sent",
        )

    def current_answers(self, shop: Shop) -> list[dict[str, Any]]:
        """Wait for background work to finish, then send all the recorded requests."""
        if shop.format >= 4:
            eventually(lambda: len(self.feed(shop)) >= self.events, "a complete feed")
        if shop.format >= 5:
            self.wait_for_notifications(shop)
        if "bounced" in self.orders:
            eventually(partial(self._has_bounced, shop), "the queued mails bounce")
        if self.import_job:
            status = partial(self.call, shop, "operator", "get_import")
            eventually(lambda: status()["state"] == "done", "the import job is merged")
            eventually(partial(self._is_indexed, shop), "the search index is current")
        if "successor of an addition" in self.orders:
            eventually(partial(self._has_followed, shop), "the stored step is applied")
        answers = [self._answer(shop, question) for question in self.questions]
        return [self._stable(without_volatile(response)) for response in answers]

    def _answer(self, shop: Shop, question: dict[str, Any]) -> dict[str, Any]:
        """Send a recorded request, as the operator if its session has lost its rights.

        A new login would change the stored data that is being compared.
        """
        if _asks_staff_to_log_in(response := self.send(shop, question)):
            return self.send(shop, {**question, "as": "operator"})
        return response

    def _has_bounced(self, shop: Shop) -> bool:
        """Return whether an order's confirmation and its documents have bounced."""
        call = partial(self.call, shop, "operator", order=self.orders["bounced"])
        documents = call("get_order").get("documents", ())
        return len(call("list_undelivered_mail")["mails"]) == 1 + len(documents)

    def _has_followed(self, shop: Shop) -> bool:
        """Return whether an order lists the successor of its addition."""
        order = self.call(shop, "operator", "get_order", order=self.orders["followed"])
        partners = [each.get("order") for each in order.get("shipping_holds", ())]
        return self.orders["successor of an addition"] in partners

    def _is_indexed(self, shop: Shop) -> bool:
        found = shop.send({"call": "find_items", "args": {"text": "lamp"}})
        return bool(found.get("ok", {}).get("items"))

    def verify(self, shop: Shop, *, restored: bool = False) -> None:
        """Check that the shop gives the recorded responses and has its pictures.

        After :meth:`Shop.migrate_orders`, they must have the migration's changes.

        :param restored: ignore the random prefix that each restore gives to cursors.
        """
        both = [self.current_answers(shop), self._stable(self.answers)]
        is_before_15 = not shop.runs_release and shop.format < 15
        if is_before_15 and "test payment" in self.orders:
            _deduct_test_payment(self.questions, both[1], self.orders["test payment"])
        if is_before_15:
            _remove_exported_holds(self.questions, both[1])
        if is_before_15 and "matched by reference" in self.orders:
            _settle_match(self.questions, both[1], self.orders["matched by reference"])
        if restored:
            both = json.loads(re.sub(r'("cursor": ")\w+', r"\1", json.dumps(both)))
        if restored or shop.server is not None:
            # A restore, even of a dump, starts a series that is named after its time.
            both = json.loads(re.sub(_NEXT_NUMBER, r"\1", json.dumps(both)))
        if shop.server is not None and not restored:
            # The release answered before its dump was loaded, which opens a review.
            in_list = f"{_RESTORED_HOLD}, |(, )?{_RESTORED_HOLD}"
            both = json.loads(re.sub(in_list, "", json.dumps(both)))
        if shop.format < 4:
            # A cart lists the arguments of a checkout, which have since gained one.
            both = json.loads(re.sub(_CONTACT_TAKEN, r"\1", json.dumps(both)))
        migration = Migration(self.orders, self.answers)
        for question, today, released in zip(self.questions, *both, strict=True):
            if shop.has_migrated() and is_before_15:
                released = migration.change_response(question, released, today)
            if not shop.runs_release:
                is_export = question["call"] == "export_guest"
                for_customer = is_export or question["as"] not in _STAFF
                released = hide_staff(released, today, for_customer=for_customer)
            if question["call"] == "list_receivers" and shop.mail is None:
                self._undo_new_failures(today, released)
            if question["call"] == "list_apps" and shop.has_migrated():
                self._undo_new_uses(today, released)
            assert without_new_fields(today, released) == released, (
                question,
                today,
                released,
            )
        for name, digest in self.pictures.items():
            assert sha256(shop.http(f"/pictures/{name}")).hexdigest() == digest

    def _undo_new_failures(
        self, today: dict[str, Any], released: dict[str, Any]
    ) -> None:
        """Remove the effects of mail attempts since the opening from today's response.

        Without a mail server, a first attempt starts a failure, and a retry describes
        the refused connection in today's words.
        """
        pairs = zip(today["ok"]["receivers"], released["ok"]["receivers"], strict=True)
        for now, then in pairs:
            was_untried = then["waiting"] and then["failing_since"] is None
            if was_untried and (now["failing_since"] or 0) >= self.stopped_at:
                assert "Connection refused" in now["why"], now
                now.update(failing_since=None, why=None)
            elif all("Connection refused" in (e["why"] or "") for e in (now, then)):
                now["why"] = then["why"]

    def _undo_new_uses(self, today: dict[str, Any], released: dict[str, Any]) -> None:
        """Remove the use of an app's key by the check before the migration."""
        for now, then in zip(today["ok"]["apps"], released["ok"]["apps"], strict=True):
            if (now.get("used_at") or 0) >= self.stopped_at:
                now["used_at"] = then.get("used_at")

    def _stable(self, value: Any) -> Any:
        """Remove the times that depend on when the data is opened."""
        if isinstance(value, list):
            return [self._stable(each) for each in value]
        if not isinstance(value, dict):
            return value
        is_pending = value.get("id", value.get("order")) in self.pending
        late = _SET_WHEN_DECIDED if is_pending else _SET_WHEN_OPENED
        return {k: self._stable(v) for k, v in value.items() if k not in late}


def _results_of(
    questions: list[dict[str, Any]], answers: list[dict[str, Any]], call: str
) -> list[dict[str, Any]]:
    """Return the results of the recorded requests for one call."""
    pairs = zip(questions, answers, strict=True)
    return [a["ok"] for q, a in pairs if q["call"] == call and "ok" in a]


def _remove_exported_holds(
    questions: list[dict[str, Any]], answers: list[dict[str, Any]]
) -> None:
    """Remove staff's holds, which releases up to 0.13.0 put into a guest's download."""
    for page in _results_of(questions, answers, "export_guest"):
        for order in page["orders"]:
            order.pop("shipping_holds", None)


def _settle_match(
    questions: list[dict[str, Any]], answers: list[dict[str, Any]], order_id: str
) -> None:
    """Mark a refund as done in the event of a late payment that a successor has.

    Releases up to 0.13.0 showed it as due until the next event.
    """
    for page in _results_of(questions, answers, "list_order_events"):
        for order in [event["order"] for event in page["events"]]:
            latest = [change["what"] for change in order.get("changes", [])[-1:]]
            if order["id"] == order_id and latest == ["paid"]:
                order["payment"]["refund"] = order["refunds"][0]["status"] = "done"


def _deduct_test_payment(
    questions: list[dict[str, Any]], answers: list[dict[str, Any]], order_id: str
) -> None:
    """Take an order that has no source out of the recorded sales figures.

    Releases up to 0.13.0 counted a test payment as revenue.
    """
    results_of = partial(_results_of, questions, answers)
    order = next(each for each in results_of("get_order") if each["id"] == order_id)
    for overview in results_of("get_overview"):
        for currency in overview["sales"]:
            for day in currency["days"]:
                if day["since"] <= order["placed_at"] < day["until"]:
                    day.pop("test_amount", None)
                    day["amount"] -= order["total"]
                    day["orders"] -= 1
    for sources in results_of("get_sources"):
        sources["unknown"]["revenue"][0]["amount"] -= order["total"]
        sources["unknown"]["orders"] -= 1


def _asks_staff_to_log_in(response: dict[str, Any]) -> bool:
    """Return whether a staff session is refused for predating format version 15."""
    return "to use your staff rights" in response.get("error", {}).get("message", "")


def install(shop: Shop, folder: Path) -> Record:
    """Give a shop the stored data and the date on which that was stored."""
    record = Record.read(folder)
    shutil.copytree(folder / "db", shop.cluster.folder / "db")
    if shop.server is not None:
        shop.server.sql((folder / "dump.sql").read_text("utf-8"), shop.database)
        shop.cluster.warnings += BOOKS_WARNINGS  # Loading a dump is a restore.
    shop.set_clock(record.stopped_at)
    return record
