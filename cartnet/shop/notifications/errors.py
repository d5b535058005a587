"""The ways in which a delivery can fail."""


class Undelivered(Exception):
    """The subscriber accepts nothing at the moment, so all its events wait.

    The message gives the reason in one line. It is logged and replicated, so it must
    contain no customer's address and no password.

    :ivar retry_after: the number of seconds that the subscriber asks us to wait.
    """

    def __init__(self, reason: str, *, retry_after: float = 0.0) -> None:
        super().__init__(reason)
        self.retry_after = retry_after


class SubscriberGone(Undelivered):
    """The subscriber wants no more events. It is suspended until staff resume it."""


class DeliveryHeld(Undelivered):
    """The shop withholds the subscriber's events. This does not count as a failure."""


class MailRejected(Exception):
    """One mail was not accepted, although others may be.

    The error's message is logged and replicated, so it must be one line and contain no
    customer's address and no password.

    :ivar permanent: whether the same mail would be rejected again.
    """

    def __init__(self, reason: str, *, permanent: bool) -> None:
        super().__init__(reason)
        self.permanent = permanent
