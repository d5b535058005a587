"""A shop on PostgreSQL sends each request for a review once, through a mail server."""

from twisted.internet import reactor
from twisted.internet.task import deferLater

from cartnet.shop.product_reviews.requests import job, shipments
from tests.postgres import whole_process
from tests.postgres.whole_process import (
    DatabaseTestCase,
    Process,
    is_reactor_idle,
    until,
)
from tests.shop.books.bookshop import ADDRESS, GERMANY
from tests.shop.notifications.smtp_server import SmtpServer

MAIL = """
[shop]
url = https://shop.example
[mail]
server = 127.0.0.1
port = {port}
tls = none
from = noreply@shop.example
"""


async def sell(process, email, **args):
    session = (await process.ask("create_guest", None))["session"]
    await process.ask("add_to_cart", session, item="A", quantity=1)
    args |= {"address": ADDRESS, "contact": {"email": email}}
    order = await process.ask("checkout", session, **args)
    await process.pay(order)
    await process.staff("mark_order", order=order["id"], delivery="shipped")
    return order


class ReviewRequestTests(DatabaseTestCase):
    async def test_each_order_with_consent_is_asked_once(self):
        smtp, events = SmtpServer(), []
        self.addCleanup(smtp.stop)
        configuration = whole_process.CONFIGURATION + MAIL.format(port=smtp.port)
        self.patch(whole_process, "CONFIGURATION", configuration)
        self.patch(job, "DAY_SECONDS", 1)
        self.patch(job, "IDLE_SECONDS", 0.1)
        self.patch(shipments, "_EVENTS_PER_PAGE", 2)
        self.addCleanup(until, is_reactor_idle)
        process, other = (Process(self.engine, self.folder, events) for _ in range(2))
        for each in (process, other):
            self.addCleanup(each.groups.stop)
            await each.open()
        settings = {"product_reviews": True, "footer_contact": "help@shop.example"}
        await process.staff("change_settings", expected_version=0, **GERMANY | settings)
        await sell(process, "unticked@example.org")
        objected = await sell(other, "objected@example.org", marketing_consent="Yes")
        removal = {"order": objected["id"], "remove": ["marketing_consent"]}
        await process.staff("correct_order", **removal)
        emails = [f"{number}@example.org" for number in range(3)]
        for email in emails:
            await sell(process, email, marketing_consent="Yes")

        await other.staff("change_settings", expected_version=1, review_request_days=1)

        def requests():
            mails = list(smtp.received)
            return [each for each in mails if "How was" in each.message["Subject"]]

        while len(requests()) < len(emails):
            await deferLater(reactor, 0.05)
        self.assertEqual(sorted(each.recipient for each in requests()), emails)
        self.assertEqual(requests()[0].message["Reply-To"], "help@shop.example")
        self.assertIn("https://shop.example/#/orders/", requests()[0].body("html"))
        self.assertEqual([each for each in events if "log_failure" in each], [])
