"""A base class for tests of the mail queue, with a scripted mail server."""

from typing import Any

from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase

from cartnet.config.notifications import CUSTOMERS
from cartnet.config.shop import ShopConfig
from cartnet.shop.notifications.delivery import SubscriberDelivery
from cartnet.shop.notifications.errors import MailRejected
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.mail_layout import MailMessage
from cartnet.shop.notifications.sending.mail import MailSubscriber
from cartnet.shop.orders.feed import OrderFeed
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.settings.cache import SettingsCache
from tests.shop.market import TIMEOUT, Market

ANN, BOB = "ann@example.org", "bob@example.org"
GREYLISTED = MailRejected("greylisted", permanent=False)
UNKNOWN = MailRejected("unknown", permanent=True)


class ScriptedMailer:
    """Accepts every message, unless ``outcomes`` has an entry for its address.

    An outcome is an error, or a Deferred that the attempt waits for.
    """

    def __init__(self) -> None:
        self.outcomes: dict[str, Exception | Deferred[None]] = {}
        self.tried: list[str] = []
        self.sent: list[MailMessage] = []

    async def send(self, message: MailMessage, message_id: str) -> None:
        self.tried.append(message.to)
        outcome = self.outcomes.get(message.to)
        if isinstance(outcome, Exception):
            raise outcome
        if outcome is not None:
            await outcome
        self.sent.append(message)


class MailQueueCase(SynchronousTestCase):
    """Mail to customers, with the real inventory and shards in memory."""

    client_max = 0

    def setUp(self) -> None:
        self.market = Market()
        self.addCleanup(self.market.stop)
        self.session = self.market.log_in("s1", "ann")
        self.mailer: Any = ScriptedMailer()
        self.unwritable: str | None = None
        self.is_limited = True
        self.delivery = self.start_delivery()
        self.market.run(1)

    def start_delivery(self) -> SubscriberDelivery:
        market = self.market
        ids = ShardIds({name: market.clients[name] for name in ("s1", "s2")})
        orders = OrderFeed(market.clients["it"], ids, market.clock, TIMEOUT)
        self.addCleanup(orders.stop)
        delivery = SubscriberDelivery(
            market.job_context(),
            MailSubscriber(
                CUSTOMERS,
                self.write,
                self.mailer,
                market.settings.when_loaded,
                is_limited=self.is_limited,
                client_max=self.client_max,
            ),
            orders,
        )
        self.addCleanup(delivery.stop)
        return delivery

    def write(self, order: Order) -> MailMessage | None:
        message = customer_mail(SettingsCache(ShopConfig()), order)
        if message is not None and message.to == self.unwritable:
            raise AttributeError(message.to)
        return message

    def call(self, call: str, **args: Any) -> Any:
        return self.market.ask(call, self.market.operator, **args)

    def order(self, address: str) -> str:
        order = self.market.order(self.session, contact={"email": address})
        self.market.run(1)
        return str(order["id"])

    def jump(self, seconds: float) -> None:
        self.market.clock.advance(seconds)
        self.market.run(5)

    def sent(self) -> list[str]:
        return [message.to for message in self.mailer.sent]

    def undelivered(self, **args: Any) -> list[Any]:
        return list(self.call("list_undelivered_mail", **args)["mails"])

    def state(self, *names: str) -> tuple[Any, ...]:
        [receiver] = self.call("list_receivers")["receivers"]
        return tuple(receiver[name] for name in names)
