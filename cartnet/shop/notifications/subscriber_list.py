"""Keeps the stored list of subscribers in step with the configuration."""

from cartnet.config.notifications import CUSTOMERS
from cartnet.replication.objects.group import NOT_BOOTSTRAPPED
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.notifications.commands import (
    PruneSubscribers,
    UpdateSubscriber,
)
from cartnet.shop.notifications.subscriber_rules import configured_subscribers


class SubscriberList:
    """Registers and deletes subscribers while this replica leads the inventory.

    :param configured: The names of the subscribers in the configuration.
    """

    def __init__(self, dispatcher: Dispatcher, configured: tuple[str, ...]) -> None:
        self._dispatcher = dispatcher
        self._configured = configured
        self._are_registered = False

    @property
    def has_mail(self) -> bool:
        """Whether the configuration has a mail server."""
        return CUSTOMERS in self._configured

    def on_elected(self) -> None:
        """Register the configured subscribers again, in case another leader deleted
        them.
        """
        self._are_registered = False

    async def sync_with_configuration(self) -> None:
        """Delete subscribers that are no longer configured, and register new ones."""
        store, clock = self._dispatcher.store, self._dispatcher.environment.clock
        deadline = clock.seconds() + self._dispatcher.request_timeout
        reading = store.read(configured_subscribers)
        subscribers = await self._dispatcher.wait_until(
            deadline, reading, NOT_BOOTSTRAPPED.to_error
        )
        if any(each.name not in self._configured for each in subscribers):
            await self._dispatcher.propose(PruneSubscribers(self._configured), deadline)
        await self.register_new(deadline)

    async def register_new(self, deadline: float) -> None:
        """Record each new subscriber's starting offset in the order feed.

        This must happen before further events get offsets, or the subscriber would miss
        them. On Raft replicas, the handler that assigns offsets therefore calls this
        first. PostgreSQL assigns an event's offset when it stores the order, so there a
        new shop registers its subscribers before it opens.
        """
        if self._are_registered or not self._configured:
            return
        reading = self._dispatcher.store.read(configured_subscribers)
        subscribers = await self._dispatcher.wait_until(
            deadline, reading, NOT_BOOTSTRAPPED.to_error
        )
        for name in sorted(set(self._configured) - {each.name for each in subscribers}):
            await self._dispatcher.propose(UpdateSubscriber(name), deadline)
        self._are_registered = True
