"""The notice that tells a customer which items of an order have been swapped."""

from collections.abc import Iterator

from cartnet.base.i18n import _
from cartnet.shop.notifications.mails.mail_layout import isolate_bidi
from cartnet.shop.notifications.mails.mail_tables import line_label
from cartnet.shop.orders.results import Change


def swap_notice(change: Change) -> Iterator[str]:
    """Yield the paragraphs about a change of the kind ``swapped``."""
    sentences = [
        _("You will get %(new)s instead of %(old)s.")
        % {
            "new": line_label(swap.quantity, swap.to_name),
            "old": line_label(swap.quantity, swap.name),
        }
        for swap in change.swaps
    ]
    yield "\n".join([*sentences, _("Your total stays the same.")])
    if change.note:
        yield isolate_bidi(change.note)
