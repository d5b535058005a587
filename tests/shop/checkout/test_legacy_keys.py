"""A retry finds the order of release 0.6.0, which printed other address labels."""

from functools import partial

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.checkout import handlers
from cartnet.shop.checkout.recipient import with_recipient
from tests.shop.market import Market

ADDRESS = {
    "name": "Ana",
    "line1": "Calle Mayor 1",
    "city": "Getafe",
    "region": "M",
    "postcode": "28901",
    "country": "ES",
}


def test_retry_finds_the_key_of_a_legacy_label(request, monkeypatch):
    market = Market()
    request.addfinalizer(market.stop)
    ana = market.log_in("s1", "ana")
    with monkeypatch.context() as old:
        old.setattr(handlers, "with_recipient", partial(with_recipient, is_legacy=True))
        order = market.order(ana, address=ADDRESS, key="k")
    assert "Getafe M\n" in order["contact"]["address"]

    assert market.ask("checkout", ana, address=ADDRESS, key="k")["id"] == order["id"]

    with pytest.raises(ApiError, match="This key was used before"):
        market.ask("checkout", ana, address=ADDRESS | {"line1": "Other"}, key="k")
    assert "Getafe Madrid\n" in market.order(ana, address=ADDRESS)["contact"]["address"]
