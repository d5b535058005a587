"""A shop in memory whose orders the test indexes."""

from cartnet.shop.order_index.indexer import INDEX_ORDERS
from cartnet.shop.orders.tables import NOT_INDEXED
from tests.shop.books.bookshop import ADDRESS, Bookshop


class IndexedShop(Bookshop):
    def sell(self, email, session=None, item="mug"):
        """Place an order, by default as a new guest."""
        session = session or self.ask("create_guest")["session"]
        return self.order(session, item, address=ADDRESS, contact={"email": email})

    def index(self):
        """Index one batch of orders in each shard."""
        for shard in self.shards.values():
            self.wait(shard.call(INDEX_ORDERS.name, {}, resend=True))

    def store(self, name="s1"):
        return self.groups[name].members[f"{name}r0"]

    def rows(self, sql):
        """Return the rows of a query from both shards."""

        def query(tables):
            tables.cursor.execute(sql)
            return tables.cursor.fetchall()

        stores = map(self.store, self.shards)
        return [row for store in stores for row in self.wait(store.read(query))]

    def terms(self):
        return sorted(term for (term,) in self.rows("SELECT term FROM order_lookups"))

    def emails(self):
        return [email for (email,) in self.rows("SELECT buyer_email FROM orders")]

    def waiting(self):
        """Return the count of the orders that are not indexed."""
        return len(self.rows(f"SELECT 1 FROM orders WHERE {NOT_INDEXED}"))
