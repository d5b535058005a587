"""A shop that runs the job for unsubscribing, and checks for both engines."""

from contextlib import contextmanager
from unittest import mock

import msgspec
from twisted.internet.defer import ensureDeferred, fail

from cartnet.base.errors import ApiError
from cartnet.replication.rpc.requests import Request
from cartnet.shop.unsubscribes.job import PASS_SECONDS, UnsubscribeJob
from cartnet.shop.unsubscribes.queries import list_pending
from cartnet.shop.unsubscribes.tokens import make_token
from tests.shop.consent.asking_shop import AskingShop
from tests.shop.consent.consent_shop import WORDING

ADA, BO = "ada@example.com", "bo@example.com"


class UnsubscribingShop(AskingShop):
    def __init__(self, **options):
        super().__init__(**options)
        self.sweeper = UnsubscribeJob(self.job_context(self.logged))
        self.jobs.append(self.sweeper)
        self.sweeper.on_elected()

    def receive_token(self, email=ADA):
        """Sell to an address, and return the token in its request for a review."""
        self.sell(email)
        self.asked_after(3)
        [mail] = self.mails
        self.mails.clear()
        return mail.unsubscribe_url.partition("token=")[2]

    def begin(self, call, session, **args):
        """Send a call to the router, and do not wait for its response."""
        request = Request(1, call, msgspec.Raw(msgspec.json.encode(args)), session)
        return self.router.call(request, self.caller)

    def unsubscribe(self, email=ADA):
        return self.staff("unsubscribe_customer", email=email)

    def click(self, email=ADA):
        """Unsubscribe as a customer does, with the token that her mail would have."""
        making = make_token(self.groups["it"].members["it0"], self.environment, email)
        self.ask("unsubscribe", unsubscribe_token=self.wait(ensureDeferred(making)))

    def unsubscribed(self):
        return self.staff("list_unsubscribes")["unsubscribes"]

    def pending_after_sweeps(self):
        """Let the job make some passes, and return the addresses that it still has."""
        for _ in range(3):
            self.clock.advance(PASS_SECONDS)
            self.run(4)
        return [row.email for row in self.groups["it"].query(list_pending)]

    @contextmanager
    def dead_shard(self, name):
        def refuse(*_args, **_options):
            return fail(ApiError("unavailable", "The shard has no leader."))

        with mock.patch.object(self.clients[name], "call", refuse):
            yield


def check_one_click_stops_both_shards(shop):
    token = shop.receive_token()
    first = shop.sell(ADA, shop.log_in("s1", "cy"))
    second = shop.sell("ADA@Example.com", shop.log_in("s2", "di"))
    other = shop.sell(BO)

    shop.ask("unsubscribe", unsubscribe_token=token)

    assert shop.consent_of(first) is shop.consent_of(second) is None
    assert shop.consent_of(other) == WORDING
    assert shop.asked_after(3) == [BO]


def check_later_consent_counts(shop):
    earlier = shop.sell()
    shop.unsubscribe()
    later = shop.sell()

    assert shop.pending_after_sweeps() == []
    assert (shop.consent_of(earlier), shop.consent_of(later)) == (None, WORDING)
    assert shop.asked_after(3) == [ADA]


def check_dead_shard_is_swept_later(shop):
    reached, missed = shop.sell(ADA, shop.ada), shop.sell(ADA, shop.bob)

    with shop.dead_shard("s2"):
        shop.click()
        assert shop.consent_of(reached) is None
        assert shop.pending_after_sweeps() == [ADA]
    later = shop.sell(ADA, shop.bob)

    assert shop.pending_after_sweeps() == []
    assert (shop.consent_of(missed), shop.consent_of(later)) == (None, WORDING)


def check_record_stops_a_request_before_the_sweep(shop):
    order = shop.sell(ADA, shop.bob)
    shop.sell(BO, shop.bob)
    shop.sweeper.on_step_down()
    with shop.dead_shard("s2"):
        shop.click()

    assert shop.asked_after(3) == [BO]
    assert shop.consent_of(order) == WORDING


CHECKS = (
    check_one_click_stops_both_shards,
    check_later_consent_counts,
    check_dead_shard_is_swept_later,
    check_record_stops_a_request_before_the_sweep,
)
