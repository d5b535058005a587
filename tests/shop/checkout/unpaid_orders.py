"""A shop that limits the units in a customer's unpaid orders."""

ON_DELIVERY = {"id": "on_delivery"}
TRANSFER = {"id": "bank_transfer", "instructions": "IBAN"}


def open_shop(market, *methods):
    """Limit unpaid units to two, and return a customer's session."""
    market.change_settings(unpaid_pieces=2, payment_methods=methods)
    market.run(1)
    return market.log_in("s1", "ann")
