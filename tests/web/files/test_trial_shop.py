"""The sample settings and sale, over HTTP."""

import pytest
from twisted.internet.defer import fail

from cartnet.base.errors import ApiError
from cartnet.shop.api.errors import still_upgrading
from cartnet.shop.settings.model import Settings
from tests.shop.pictures.replicas import PictureGroup
from tests.web.http_harness import ConsoleHarness, asset_folder

pytestmark = pytest.mark.full

SAMPLE = "/catalogue/sample"
SET_UP = f"{SAMPLE}?shop=true"
ON_SALE = ["sample-cactus", "sample-lamp", "sample-teapot"]


class TrialConsole(ConsoleHarness):
    def __init__(self, folder, from_file):
        self.folder = folder
        self.library = PictureGroup(folder / "pictures").library
        assets = asset_folder(folder / "assets")
        super().__init__(assets, pictures=self.library)
        self.settings.current = self.settings.from_file = Settings(**from_file)
        self.session = self.operator()

    def send(self, method, path, session=None, **body):
        bearer = f"Bearer {session or self.session}"
        return self.api(method, path, body or None, Authorization=bearer)

    def ask(self, *args, **body):
        response = self.send(*args, **body)
        assert response.status < 300, response.body
        return response.json

    def sales(self):
        return {s["sale"]: s["state"] for s in self.ask("GET", "/sales")["sales"]}

    def contents(self):
        stored = [self.ask("GET", path) for path in ("/items", "/settings", "/sales")]
        return stored, sorted(self.folder.rglob("*"))

    def intercept(self, name, respond):
        """Answer the next such call with ``respond(forward)``."""
        forward = self.calls.call

        def call(request, caller):
            if request.call != name:
                return forward(request, caller)
            self.calls.call = forward
            return respond(lambda: forward(request, caller))

        self.calls.call = call

    def assert_refused(self, status, text, session=None):
        before = self.contents()
        response = self.send("POST", SET_UP, session)
        assert response.status == status
        assert text in response.json["error"]["message"]
        assert self.contents() == before


@pytest.fixture
def shop(request, tmp_path):
    shop = TrialConsole(tmp_path, getattr(request, "param", {}))
    yield shop
    shop.stop()
    shop.library.stop()


def test_no_seller_or_order_is_invented_and_a_second_run_changes_nothing(shop):
    assert shop.ask("POST", SET_UP)["shop"]
    settings = shop.ask("GET", "/settings")
    assert {settings[name] for name in ("address", "iban", "vat_id")} == {None}
    before = shop.contents()
    assert shop.ask("POST", SET_UP)["added"] == 0  # An order would make it refuse.
    assert shop.contents() == before

    shop.ask("PATCH", "/settings", expected_version=1, name="Mine")
    shop.assert_refused(409, "has saved settings")


def test_the_shop_gets_a_brand_a_menu_and_an_order(shop):
    shop.ask("POST", SET_UP)
    settings = shop.ask("GET", "/settings")
    assert settings["name"] == "Alder & Clay"
    assert all(settings[name] for name in ("footer", "home_categories", "home_offers"))
    assert settings["filter_options"] == ["Colour", "Height"]
    assert settings["swatches"][0]["value"] == "Sage"
    for name in ("logo", "home_picture"):
        assert list(shop.folder.rglob(settings[name]))
    assert [link["path"] for link in settings["menu"][-2:]] == [
        "/categories/Tableware",
        "/offers",
    ]
    items = shop.ask("GET", "/items")["items"]
    assert sorted(each["position"] for each in items if "position" in each) == [
        1,
        2,
        3,
        4,
    ]


@pytest.mark.parametrize("edited", ["menu", "swatches"])
def test_removal_clears_the_menu_and_filters_unless_they_were_edited(shop, edited):
    shop.ask("POST", SET_UP)
    own = {edited: shop.ask("GET", "/settings")[edited][1:]}
    shop.ask("PATCH", "/settings", expected_version=1, name="Mine", **own)

    shop.ask("DELETE", SAMPLE)

    settings = shop.ask("GET", "/settings")
    for name in ("menu", "filter_options", "swatches"):
        assert settings.get(name, []) == own.get(name, [])


OWN_TERMS = {
    "shipping_methods": [
        {"id": "post", "name": "Post", "price": 1, "countries": ["DE"]}
    ],
    "tax_rates": [{"country": "DE", "class": "standard", "rate": "19"}],
    "payment_methods": [{"id": "on_delivery", "name": "Cash"}],
}


@pytest.mark.parametrize("unedited", [*OWN_TERMS, None])
def test_removal_closes_a_shop_that_still_has_sample_terms(shop, unedited):
    shop.ask("POST", SET_UP)
    own = {name: value for name, value in OWN_TERMS.items() if name != unedited}
    shop.ask("PATCH", "/settings", expected_version=1, **own)

    status = shop.ask("DELETE", SAMPLE)

    settings = shop.ask("GET", "/settings")
    assert {name: settings[name] for name in OWN_TERMS if settings[name]} == own
    assert settings["closed"] == status.get("closed", False) == (unedited is not None)


def test_removal_keeps_a_shipping_method_that_the_owners_payment_needs(shop):
    shop.ask("POST", SET_UP)
    cash = {"id": "on_delivery", "shipping_methods": ["pickup"]}
    shop.ask("PATCH", "/settings", expected_version=1, payment_methods=[cash])

    shop.ask("DELETE", SAMPLE)

    methods = shop.ask("GET", "/settings")["shipping_methods"]
    assert [each["id"] for each in methods] == ["pickup"]


def test_setup_that_must_wait_for_an_upgrade_fails_at_once(shop):
    shop.intercept("change_settings", lambda _: fail(still_upgrading("it", "wait")))

    assert shop.send("POST", SET_UP).status == 503

    assert shop.ask("GET", "/settings")["version"] == 0


def test_removal_needs_no_right_to_the_settings(shop):
    shop.ask("POST", SET_UP)
    token = shop.ask("POST", "/tokens", name="script", rights=["catalogue"])["token"]
    assert shop.ask("DELETE", SAMPLE, token)["removed"] == 20


def test_without_the_flag(shop):
    assert shop.send("POST", f"{SAMPLE}?shop=maybe").status == 400
    assert "shop" not in shop.ask("POST", SAMPLE)
    assert (shop.ask("GET", "/settings")["version"], shop.sales()) == (0, {})
    assert shop.ask("DELETE", SAMPLE) == {"items": 0, "added": 0, "removed": 20}


@pytest.mark.parametrize(
    "shop", [{"name": "Mine", "currency": "CHF", "ask": ("phone",)}], indirect=True
)
def test_the_files_other_settings_stay(shop):
    shop.ask("POST", SET_UP)
    settings = shop.ask("GET", "/settings")
    assert (settings["name"], settings["currency"]) == ("Mine", "CHF")
    assert set(settings["ask"]) == {"name", "email", "phone"}


def test_refuses_orders(shop):
    ann = shop.token()
    shop.ask("POST", "/cart/items", ann, item="A", quantity=1)
    shop.ask("POST", "/checkout", ann, expected_total=100)
    shop.assert_refused(409, "has orders")


def test_refuses_saved_settings(shop):
    shop.ask("PATCH", "/settings", expected_version=0, name="Mine")
    shop.assert_refused(409, "has saved settings")


@pytest.mark.parametrize(
    "shop", [{"tax": "19"}, {"shipping": 0}, {"payment": "outside"}], indirect=True
)
def test_refuses_terms_in_the_file(shop):
    shop.assert_refused(409, "[shop]")


@pytest.mark.parametrize("missing", ["catalogue", "settings", "orders"])
def test_refuses_staff_without_a_right(shop, missing):
    rights = sorted({"catalogue", "settings", "orders"} - {missing})
    token = shop.ask("POST", "/tokens", name="script", rights=rights)["token"]
    shop.assert_refused(403, "permission", token)


@pytest.mark.parametrize("call", ["change_settings", "put_sale"])
def test_repeat_after_an_interruption(shop, call):
    shop.intercept(call, lambda _: fail(ApiError("internal", "interrupted")))
    assert shop.send("POST", SET_UP).status == 500

    shop.ask("POST", SET_UP)
    assert shop.ask("GET", "/settings")["version"] == 1
    assert shop.sales() == {"sample-1": "running"}


@pytest.mark.parametrize("call", ["change_settings", "put_sale", "remove_sale"])
def test_a_call_that_arrives_twice(shop, call):
    shop.intercept(call, lambda forward: forward().addCallback(lambda _: forward()))
    shop.ask("POST", SET_UP)
    assert shop.ask("DELETE", SAMPLE)["sale_ended"]
    assert shop.sales() == {"sample-1": "ended"}


def test_a_concurrent_save_wins(shop):
    def save_first(forward):
        shop.ask("PATCH", "/settings", expected_version=0, name="Mine")
        return forward()

    shop.intercept("change_settings", save_first)
    assert shop.send("POST", SET_UP).status == 409
    assert (shop.ask("GET", "/settings")["tax_rates"], shop.sales()) == ([], {})


def test_removal_ends_only_the_sample_sale(shop):
    shop.ask("POST", SAMPLE)
    shop.ask("PUT", "/inventory/mine", name="Mine", price=500, stock=1)
    owners = {
        "autumn": {"items": ON_SALE},
        "sample-1": {},
        "sample-2": {"items": [*ON_SALE, "mine"]},
        "sample-3": {"items": ON_SALE, "categories": ["Kitchen"]},
        "sample-4": {"items": ON_SALE, "percent": "5"},
    }
    for name, terms in owners.items():
        shop.ask("PUT", f"/sales/{name}", **{"percent": "20", **terms})
    expected = dict.fromkeys(owners, "running")

    shop.ask("POST", SET_UP)
    assert shop.sales() == {**expected, "sample-5": "running"}
    shop.ask("DELETE", SAMPLE)
    assert shop.sales() == {**expected, "sample-5": "ended"}
    shop.assert_refused(409, "has saved settings")


def test_the_owners_items_are_never_reduced(shop):
    for item in ON_SALE:
        shop.ask("PUT", f"/inventory/{item}", name="Mine", price=500, stock=1)
    shop.ask("POST", SET_UP)
    assert shop.sales() == {}
