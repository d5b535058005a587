"""An order goes back to the cart only once its session can take no money."""

import pytest

from cartnet.base.errors import ApiError


def move(shop, order):
    return shop.ask("cancel_order", shop.ada, order=order, to_cart=True)


def refusal(shop, order):
    with pytest.raises(ApiError) as raised:
        move(shop, order)
    assert shop.ask("get_cart", shop.ada)["items"] == []
    return raised.value


def test_order_stays_until_stripe_has_expired_its_session(shop):
    order, page = shop.start()
    shop.stripe.is_down = True

    assert refusal(shop, order).details == {"reason": "payment_open"}

    assert shop.get(order)["status"] == "unpaid"
    shop.stripe.is_down = False
    assert move(shop, order)["status"] == "cancelled"
    assert shop.account.session(page)["status"] == "expired"


def test_payment_that_the_shop_has_not_heard_of_keeps_the_order(shop):
    order, page = shop.start()
    shop.account.pay(page)

    assert refusal(shop, order).code == "conflict"

    assert shop.get(order)["status"] == "placed"


def test_debit_keeps_the_order_until_it_has_failed(shop):
    shop.change(stripe_methods="dashboard")
    order, page = shop.start()
    shop.account.pay(page, "sepa_debit")

    assert refusal(shop, order).details == {"reason": "clearing"}

    assert shop.get(order)["clearing"]
    shop.account.fail(page)
    assert move(shop, order)["status"] == "cancelled"


def test_page_that_another_tab_opens_meanwhile_keeps_the_order(shop):
    order, _ = shop.start()
    service, pages = shop.router.stripe, []
    end_session = service.end_session

    async def end_and_start_again(order):
        await end_session(order)
        pages.append(await service.start_payment(order))

    service.end_session = end_and_start_again

    assert refusal(shop, order).details == {"reason": "payment_open"}

    shop.account.pay(*pages)
    shop.deliver()
    assert (shop.get(order)["status"], shop.due()) == ("placed", [])
