"""The payment page, and a dashboard on which one can play the customer's bank."""

import html
from collections.abc import Callable
from functools import partial

from cartnet.base.currencies import Currency, iso_decimals
from cartnet.shop.settings.stripe_amounts import from_stripe
from tests.fake_stripe.account import ENDED_DISPUTES, Account, Json
from tests.fake_stripe.errors import RequestError

PAGE = """<!doctype html><html lang="en"><meta charset="utf-8">
<meta name="viewport" content="width=device-width"><title>Fake Stripe</title>
<body style="font: 1.2rem sans-serif; max-width: 24rem; margin: 4rem auto">
<p>This page imitates Stripe. No money is moved.</p>{}</body></html>"""

BUTTONS = {
    "card": "Pay",
    "paypal": "Use PayPal",
    "sepa_debit": "Use SEPA debit",
    "multibanco": "Get a voucher",
}


def checkout(session: Json) -> str:
    offered = session["payment_method_types"]
    buttons = [
        _button("method", m, text) for m, text in BUTTONS.items() if m in offered
    ]
    action = f'<form method="post">{" ".join(buttons)}</form>'
    if session["status"] != "open":
        action = f"<p>This session is {session['status']}.</p>"
    back = f'<p><a href="{html.escape(session["cancel_url"])}">Back</a></p>'
    return PAGE.format(_describe(session, "h1") + action + back)


def dashboard(account: Account) -> str:
    with account.lock:
        forms = [
            f'<form method="post">{_describe(session, "h2")}'
            f'<input type="hidden" name="session" value="{session["id"]}">'
            f"{' '.join(_button('action', a, a) for a in _actions(account, session))}"
            "</form>"
            for session in reversed(account.sessions.values())
            if session["payment_intent"]
        ]
    return PAGE.format("<h1>Payments</h1>" + "".join(forms))


def act(account: Account, session_id: str, action: str) -> None:
    """Carry out the action of one of the dashboard's buttons."""
    with account.lock:
        actions = _actions(account, account.session(session_id))
        if action not in actions:
            raise RequestError("That is no longer possible. Reload the page.")
        actions[action]()


def _actions(account: Account, session: Json) -> dict[str, Callable[[], object]]:
    payment = session["payment_intent"]
    if account.is_clearing(session):
        return {
            "Clear": partial(account.clear, session["id"]),
            "Fail": partial(account.fail, session["id"]),
        }
    if session["payment_status"] != "paid":
        return {}
    for refund in account.refunds_of(payment):
        if refund["status"] == "pending":
            return {
                "Finish the refund": partial(account.finish_refund, refund["id"]),
                "Fail the refund": partial(account.fail_refund, refund["id"]),
            }
    disputes = account.disputes_of(payment)
    if not disputes:
        return {
            "Start a refund": partial(account.refund, payment, None, status="pending"),
            "Dispute": partial(account.dispute, payment),
            "Inquire": partial(
                account.dispute, payment, None, "warning_needs_response"
            ),
        }
    if disputes[-1]["status"] == "lost":
        return {"Win late": partial(account.win_dispute, payment)}
    if disputes[-1]["status"] in ENDED_DISPUTES:
        return {}
    if disputes[-1]["status"].startswith("warning_"):
        return {
            "Escalate": partial(account.update_dispute, payment, "needs_response"),
            "Close": partial(account.update_dispute, payment, "warning_closed"),
        }
    return {
        "Win": partial(account.win_dispute, payment),
        "Lose": partial(account.lose_dispute, payment),
    }


def _describe(session: Json, heading: str) -> str:
    code = session["currency"].upper()
    currency = Currency(code, iso_decimals(code))
    name = html.escape(session["line_items"][0]["price_data"]["product_data"]["name"])
    amount = currency.format(from_stripe(session["amount_total"], currency))
    return f"<{heading}>{name}</{heading}><p>{amount}</p>"


def _button(name: str, value: str, text: str) -> str:
    return (
        f'<button name="{name}" value="{value}" style="font: inherit">{text}</button>'
    )
