"""A whole shop in memory that runs the books' job."""

from cartnet.shop.books.job import BooksJob
from tests.shop.market import PASSWORD, Market

ADDRESS = {
    "name": "Ada Lovelace",
    "line1": "Hauptstr. 1",
    "city": "Berlin",
    "postcode": "10115",
    "country": "DE",
}

GERMANY = {
    "name": "Buchladen",
    "address": "Marktplatz 2\n04109 Leipzig",
    "currency": "EUR",
    "country": "DE",
    "timezone": "Europe/Berlin",
    "tax_rates": [
        {"country": "DE", "rate": "19"},
        {"country": "DE", "class": "reduced", "rate": "7"},
        {"country": "FR", "rate": "20"},
    ],
    "shipping_methods": [
        {"id": "parcel", "name": "Parcel", "price": 490, "countries": ["*"]},
        {"id": "pickup", "name": "Pickup", "price": 0, "pickup": True},
    ],
    "payment_methods": [{"id": "bank_transfer", "days": 14, "instructions": "IBAN"}],
}


class Bookshop(Market):
    """Sells a mug for 19.90 at 19 % tax, and a book for 8.49 at 7 %.

    :ivar logged: The events that the job has logged.
    """

    def __init__(self, **options):
        super().__init__(**options)
        self.logged = []
        self.change_settings(**GERMANY)
        for item, price, more in (
            ("mug", 1990, {}),
            ("book", 849, {"tax_class": "reduced"}),
        ):
            fields = {"item": item, "name": item.title(), "price": price, **more}
            self.ask("put_item", self.operator, stock=10_000, **fields)
        self.ada = self.log_in("s1", "ada")
        self.bob = self.log_in("s2", "bob")
        self.job = self.make_job()
        self.job.on_elected()

    def make_job(self):
        return BooksJob(self.job_context(self.logged))

    def skip(self, seconds):
        """Jump ahead in time, and let the shop catch up."""
        self.clock.advance(seconds)
        self.run(2)
        self.operator = self.log_in("it", "operator", PASSWORD)

    def staff(self, call, **args):
        return self.ask(call, self.operator, **args)

    def buy(self, session=None, units=None, address=ADDRESS, **args):
        """Check out, and return the unpaid order."""
        session = session or self.ada
        for item, quantity in (units or {"mug": 3, "book": 2}).items():
            self.ask("add_to_cart", session, item=item, quantity=quantity)
        contact = {"email": "ada@example.com"}
        return self.ask("checkout", session, address=address, contact=contact, **args)

    def pay(self, order):
        args = {"order": order["id"], "amount": order["total"], "reference": "bank"}
        return self.staff("confirm_payment", **args)

    def refund(self, order, **args):
        key = f"refund-{self.environment.token_bytes(8).hex()}"
        return self.staff("refund_order", order=order["id"], key=key, **args)

    def documents(self, order):
        """Let the job number an order's documents, and return them in full."""
        self.run(1.1)
        return [
            self.staff("get_document", order=order["id"], document=each["id"])
            for each in self.staff("get_order", order=order["id"])["documents"]
        ]

    def journal(self, **args):
        """Let the job number all documents, and return the ledger, oldest first."""
        self.run(1.1)
        return self.staff("list_documents", oldest_first=True, **args)["documents"]

    def stop(self):
        self.job.on_step_down()
        super().stop()
        failures = [each for each in self.logged if "log_failure" in each]
        assert not failures, failures[0]["log_failure"].getTraceback()
