"""Checks, for both engines, that requests name only goods that were sent."""


def pay_for(shop, *names, **fields):
    """Return a paid order with consent for a mug, and for new items of these names."""
    session = shop.ask("create_guest")["session"]
    for name in names:
        shop.staff("put_item", item=name, name=name, price=900, stock=9, **fields)
        shop.ask("add_to_cart", session, item=name, quantity=1)
    return shop.pay(shop.place(session=session))


def check_wait_for_repeated_shipment(shop, delivery):
    order = shop.sell()
    shop.staff("mark_order", order=order["id"], delivery=delivery)
    assert shop.asked_after(5) == []

    shop.ship(order)

    assert shop.asked_after(2) == []
    assert shop.asked_after(1) == ["ada@example.com"]


def check_only_sent_products_are_named(shop):
    order = pay_for(shop, "Unsent", "Returned", "Hidden", "Removed")
    shop.refund(order, lines=[{"item": "Unsent", "quantity": 1}])
    shop.ship(order)
    shop.refund(order, lines=[{"item": "Returned", "quantity": 1}])
    shop.staff("change_item", item="Hidden", hidden=True)
    shop.staff("remove_item", item="Removed")
    shop.asked_after(3)

    [mail] = shop.mails
    assert sorted(mail.blocks[1].split("\n")) == ["Mug", "Returned"]


def check_naming_of_hidden_variant(shop, is_other_hidden):
    shop.ship(pay_for(shop, "hat-S", group="Hat", option="S"))
    other = {"name": "Hat", "price": 900, "stock": 9, "group": "Hat", "option": "M"}
    shop.staff("put_item", item="hat-M", hidden=is_other_hidden, **other)
    shop.staff("change_item", item="hat-S", hidden=True)
    shop.asked_after(3)

    assert ("\nHat\n" in shop.mails[0].text) is not is_other_hidden
