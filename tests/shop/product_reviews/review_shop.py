"""A shop in memory whose buyers review hats."""

from cartnet.shop.product_reviews.erasure_job import PASS_SECONDS, ReviewErasureJob
from tests.shop.books.bookshop import Bookshop


class ReviewShop(Bookshop):
    """Also sells the group Hat in the sizes S and M, and has reviews turned on."""

    def __init__(self, **options):
        super().__init__(**options)
        self.change_settings(product_reviews=True)
        for size in "SM":
            self.put_hat(size)
        self.erasure_job = ReviewErasureJob(self.job_context(self.logged))
        self.erasure_job.on_elected()

    def put_hat(self, size, group="Hat"):
        fields = {"name": "Hat", "price": 900, "stock": 10_000, "option": size}
        self.staff("put_item", item=f"hat-{size}", group=group, **fields)

    def ship(self, *items, session=None):
        """Return the id of a new shipped order, which is a new guest's by default."""
        session = session or self.ask("create_guest")["session"]
        order = self.buy(session, dict.fromkeys(items, 1))
        self.pay(order)
        self.staff("mark_order", order=order["id"], delivery="shipped")
        return {"order": order["id"], "access_key": order["access_key"]}

    def review(self, item, rating, *, publish=True, **content):
        """Buy an item, review it, and return the review's id."""
        link = self.ship(item)
        args = {"item": item, "rating": rating, **link, **content}
        review = self.ask("submit_product_review", **args)["id"]
        if publish:
            self.decide(review, "published")
        return review

    def decide(self, review, status, reason=None):
        self.staff("change_product_review", review=review, status=status, reason=reason)

    def rating(self, item):
        found = self.ask("get_product_ratings", items=[item])["ratings"].get(item)
        return found and (found["count"], found["average"])

    def read_all(self, call, session=None, **args):
        page = self.ask(call, session, **args)
        reviews = page["reviews"]
        while page["next"]:
            page = self.ask(call, session, after=page["next"], **args)
            reviews += page["reviews"]
        return reviews

    def run_erasure(self):
        self.skip(PASS_SECONDS)

    def stop(self):
        self.erasure_job.on_step_down()
        super().stop()
