"""A customer who has not finished paying by card is not yet told of a delay."""

from tests.shop.preorders.workshop import DATE, LATER


def test_unpaid_card_order_is_told_once_it_is_paid(shop):
    def announce():
        return shop.staff("announce_preorder_delay", item="A")

    def announced_date():
        [listed] = shop.staff("list_preorders", item="A")["orders"]
        return listed.get("announced_date")

    shop.staff("change_item", item="A", preorder_date=DATE)
    order, page = shop.start(contact={"email": "ada@example.org"})
    shop.staff("change_item", item="A", preorder_date=LATER)

    for _ in range(2):
        assert announce() == {"announced": 0, "unreachable": 0, "postponed": 1}
    assert [each["what"] for each in shop.get(order)["changes"]] == ["delayed"]
    assert (shop.mails(order), announced_date()) == ([], None)

    shop.account.pay(page)
    shop.deliver()
    assert [announce()["announced"] for _ in range(2)] == [1, 0]

    confirmation, notice = shop.messages(order)
    assert "Pre-order: expected on April 6, 2099" in confirmation.text
    assert "ship your order on April 6, 2099" in notice.text
    assert announced_date() == LATER
