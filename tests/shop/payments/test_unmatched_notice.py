"""The owner's mail about a payment that cannot be applied to its order."""

from cartnet.shop.notifications.notice_job import NoticeJob
from cartnet.shop.notifications.owner import Owner
from tests.shop.books.bookshop import Bookshop
from tests.shop.refusals import code_of


def test_mail_names_an_existing_order_by_its_number():
    shop, words = Bookshop(), []
    order = shop.pay(shop.buy())
    unknown, payment = order["id"] + "9", {"amount": 100, "reference": "TX 2"}
    for order_id, code in (order["id"], "conflict"), (unknown, "not_found"):
        assert code_of(shop.staff, "confirm_payment", order=order_id, **payment) == code

    async def send(message, message_id):
        words.extend(message.text.split())

    job = NoticeJob(shop.job_context(), Owner("ann@shop.test", send))
    job.on_elected()
    shop.run(4)
    job.on_step_down()
    shop.stop()

    assert f"arrived for order {order['number']}, with" in " ".join(words)
    assert f'arrived for the order "{unknown}", with' in " ".join(words)
