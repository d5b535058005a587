"""The page behind a mail's link to unsubscribe, and the one-click POST of RFC 8058."""

import pytest
from twisted.internet.defer import Deferred, fail

from cartnet.base.errors import ApiError
from cartnet.shop.unsubscribes.tokens import make_token
from tests.shop.consent.consent_shop import ConsentShop
from tests.web.http_harness import MarketConsole, asset_folder
from tests.web.pages.documents import Document

pytestmark = pytest.mark.standard

ADA = "ada@example.com"
FORM = "application/x-www-form-urlencoded"
ONE_CLICK = b"List-Unsubscribe=One-Click"
MULTIPART = (
    b'--b\r\nContent-Disposition: form-data; name="List-Unsubscribe"\r\n\r\n'
    b"One-Click\r\n--b--\r\n"
)


class Site:
    """A shop with one order that has consent, and the token of its address."""

    def __init__(self, folder):
        self.shop = shop = ConsentShop()
        self.console = MarketConsole(shop, asset_folder(folder))
        self.order = shop.sell(ADA)
        store = shop.job_context(shop.logged).store
        making = make_token(store, shop.environment, ADA)
        self.token = shop.wait(Deferred.fromCoroutine(making))
        self.link = f"/unsubscribe?token={self.token}"

    def request(self, method, path, body=None, **headers):
        connection = self.console.connect()
        connection.send(method, path, body, **headers)
        self.shop.run(3)
        return connection.read_response(head_only=method == "HEAD")

    @property
    def has_consent(self):
        return self.shop.consent_of(self.order) is not None


@pytest.fixture
def site(tmp_path):
    site = Site(tmp_path)
    yield site
    site.console.stop()


@pytest.mark.parametrize("method", ["GET", "HEAD"])
def test_opening_the_link_changes_nothing(site, method):
    assert site.request(method, site.link).status == 200
    assert site.has_consent


@pytest.mark.parametrize(
    ("body", "headers"),
    [
        (ONE_CLICK, {"Content_Type": FORM}),
        (MULTIPART, {"Content_Type": "multipart/form-data; boundary=b"}),
        (b"", {"Content_Type": FORM, "Origin": "null", "Sec_Fetch_Site": "cross-site"}),
    ],
)
def test_one_post_unsubscribes_without_a_cookie_or_a_redirect(site, body, headers):
    response = site.request("POST", f"{site.link}&utm_source=mail", body, **headers)

    assert response.status == 200
    assert "set-cookie" not in response.headers
    assert not site.has_consent


def test_repeating_the_post_is_harmless(site):
    first, second = (site.request("POST", site.link) for _ in range(2))

    assert (second.status, second.body) == (200, first.body)


@pytest.mark.parametrize("token", ["", "a", "%00%ff", "%C3%A9", "a" * 3_000])
def test_a_wrong_token_says_that_nothing_happened(site, token):
    response = site.request("POST", f"/unsubscribe?token={token}")

    assert response.status == 404
    assert b"You have not been unsubscribed" in response.body
    assert site.has_consent


def test_an_outage_offers_the_button_again(site, monkeypatch):
    error = ApiError("unavailable", "The inventory has no leader.")
    monkeypatch.setattr(site.console.calls, "call", lambda *_: fail(error))

    response = site.request("POST", site.link)

    assert (response.status, "retry-after" in response.headers) == (503, True)
    assert Document(response.body).texts("form//button") == ["Unsubscribe"]


def test_no_response_or_log_has_the_token(site):
    responses = [
        site.request(method, path, Accept="text/html")
        for method in ("GET", "POST", "PUT")
        for path in (site.link, f"{site.link}x", f"/unsubscribe/?token={site.token}")
    ]
    site.console.calls.broken = True
    responses.append(site.request("POST", site.link))

    assert responses[0].headers["referrer-policy"] == "no-referrer"
    assert responses[-1].status == 500
    written = f"{responses}{site.console.logged()}{site.shop.logged}"
    assert site.token not in written


def test_the_address_without_a_token_is_missing(site):
    assert site.request("GET", "/unsubscribe").status == 404
