"""A shop on PostgreSQL tells its owner about low stock, through a mail server."""

from twisted.internet.defer import Deferred, gatherResults

from cartnet.shop.notifications import daily_job
from tests.postgres import whole_process
from tests.postgres.whole_process import (
    DatabaseTestCase,
    Process,
    is_reactor_idle,
    until,
)
from tests.shop.books.bookshop import GERMANY
from tests.shop.notifications.smtp_server import SmtpServer

MAIL = """
[shop]
url = https://shop.example
[mail]
server = 127.0.0.1
port = {port}
tls = none
from = noreply@shop.example
owner = ann@shop.example
"""


class LowStockMailTests(DatabaseTestCase):
    async def open_shop(self):
        """Start two processes that sell the item A, of which there are 12."""
        self.smtp, self.events = SmtpServer(), []
        self.addCleanup(self.smtp.stop)
        configuration = whole_process.CONFIGURATION + MAIL.format(port=self.smtp.port)
        self.patch(whole_process, "CONFIGURATION", configuration)
        self.patch(daily_job, "POLL_SECONDS", 0.1)
        self.addCleanup(until, is_reactor_idle)
        processes = [Process(self.engine, self.folder, self.events) for _ in range(2)]
        for each in processes:
            self.addCleanup(each.groups.stop)
            await each.open()
        staff = processes[0].staff
        settings = GERMANY | {"low_stock": 2, "low_stock_mail": True}
        await staff("change_settings", expected_version=0, **settings)
        await staff("put_item", item="A", name="Apple", price=100, stock=12)
        return processes

    async def assert_told(self, listed):
        async def find_mails():
            mails = list(self.smtp.received)
            return [each for each in mails if "An item is" in each.message["Subject"]]

        async def is_queue_empty():
            return not database.execute("SELECT FROM it.daily_notices").rowcount

        database = self.connect()
        await until(find_mails)
        await until(is_queue_empty)
        [mail] = await find_mails()
        self.assertEqual(mail.recipient, "ann@shop.example")
        self.assertIn(listed, " ".join(mail.body().split()))
        self.assertEqual([each for each in self.events if "log_failure" in each], [])

    async def test_concurrent_checkouts_cause_one_mail(self):
        processes = await self.open_shop()
        purchases = [Deferred.fromCoroutine(each.buy()) for each in 2 * processes]
        await gatherResults(purchases)
        await self.assert_told("Sold out Apple")

    async def test_a_swap_causes_a_mail(self):
        process, _ = await self.open_shop()
        await process.staff("put_item", item="B", name="Pear", price=100, stock=3)
        order = await process.buy()
        swaps = [{"item": "A", "quantity": 1, "to": "B"}]
        await process.staff("swap_items", order=order["id"], swaps=swaps)
        await self.assert_told("2 left Pear")
