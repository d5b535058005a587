"""Renaming a category: its job, its refusals, and the links that follow it."""

from functools import partial

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.catalogue import commands, import_jobs, view
from cartnet.shop.catalogue.renaming import rename_rules
from cartnet.shop.catalogue.renaming.renames import former_path
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.discounts.commands import PutDiscount
from cartnet.shop.redirects.commands import PutRedirects
from cartnet.shop.redirects.lookup import find_target
from cartnet.shop.redirects.paths import digest_of
from cartnet.shop.sales import rules as sales
from cartnet.shop.settings import rules as settings
from cartnet.shop.settings.commands import SaveSettings
from tests.shop.dated_sales.shop import DAY, HatShop
from tests.shop.market import Market


@pytest.fixture
def shop():
    return HatShop()


@pytest.fixture
def slow_shop(shop, monkeypatch):
    """A shop whose scan needs three steps, the first of which passes A and B."""
    monkeypatch.setattr(rename_rules, "SCAN_STEP_ROWS", 2)
    return shop


@pytest.fixture
def market():
    market = Market()
    market.ask("change_item", market.operator, item="A", category="Men > Hats")
    yield market
    market.stop()


def begin(shop, category="Men", to="Gents"):
    return shop.do(commands.RenameCategory(None, None, category, to))


def rename(shop, category="Men", to="Gents"):
    batch = begin(shop, category, to).batch
    shop.merge()
    return shop.read(partial(import_jobs.status, batch=batch))


def put_code(shop, *categories):
    shop.do(PutDiscount(None, None, "TEN", "10", categories=categories))


def test_items_sales_and_codes_change_in_one_entry(shop):
    shop.put("cap", 500, category="Mend", extra_categories=("Kids", " Men  >  Caps"))
    shop.sale(categories=("Men", "Mend"), excluded_categories=("Men > Caps",))
    put_code(shop, "Men > Hats")
    before = shop.read(view.revision)

    job = begin(shop, " Men ", "Gents > ")

    assert (job.state, job.changed, job.added, job.removed) == ("merging", 2, 0, 0)
    assert shop.read(view.reloaded_at) > before
    for _ in range(2):
        hat, cap = shop.item(), shop.item("cap")
        assert (hat.category, hat.price) == ("Gents > Hats", 800)
        assert (cap.category, cap.price) == ("Mend", 500)
        assert cap.extra_categories == ("Kids", "Gents > Caps")
        shop.merge()
    sale = shop.read(partial(sales.find, name="sale"))
    assert sale.categories == ("Gents", "Mend")
    assert sale.excluded_categories == ("Gents > Caps",)
    code = shop.read(partial(discounts.find, code="TEN"))
    assert code.categories == ("Gents > Hats",)
    assert shop.read(lambda tables: view.stored_page(tables, "cap", 1)) == [shop.row()]


def test_former_path_lasts_until_another_job_commits(shop):
    def former(path):
        return shop.read(partial(former_path, path=path))

    assert former("Gents") is None
    rename(shop)
    assert [*map(former, ("Gents > Hats", "Men", "Gent"))] == ["Men > Hats", None, None]
    shop.commit_job(commands.StagedItem("hat", category="Men"))
    assert (former("Gents"), shop.item().category) == (None, "Men")


@pytest.mark.parametrize(
    ("category", "to", "code"),
    [
        ("Women", "Ladies", "not_found"),
        ("Me", "Gents", "not_found"),
        ("Men", "Kids", "conflict"),
        ("Men", "Sale", "conflict"),
        ("Men > Hats", "Men", "conflict"),
        ("Men", "x" * 250, "too_large"),
        ("Sale", "ü" * 240, "too_large"),
    ],
)
def test_refusal_stores_nothing(shop, category, to, code):
    extra = tuple(f"Sale > {n}" for n in range(4))
    shop.put("cap", 500, category="Kids > Caps", extra_categories=extra, hidden=True)
    before = shop.replica.tables()
    assert begin(shop, category, to).code == code
    assert shop.replica.tables() == before


@pytest.mark.parametrize(
    ("named", "to"),
    [
        ("Men > Caps", "Men > Caps"),
        ("Men > Caps > Wool", "Men > Caps"),
        ("Men", "Hats"),
        ("Kids", "Kids > Hats"),
    ],
)
@pytest.mark.parametrize("where", ["code", "categories", "excluded_categories"])
def test_no_offer_may_gain_or_lose_items(shop, named, to, where):
    if where == "code":
        put_code(shop, named)
    else:
        shop.sale("Spring", start=DAY, **{where: (named,)})
    refused = begin(shop, "Men > Hats", to)
    assert refused.code == "conflict"
    assert ("TEN" if where == "code" else "Spring") in refused.message


@pytest.mark.parametrize("limit", ["sales", "codes", "path"])
def test_offers_stay_within_their_limits(shop, monkeypatch, limit):
    shop.sale(categories=("Men",))
    put_code(shop, "Men > " + "x" * (249 if limit == "path" else 9))
    if limit == "sales":
        monkeypatch.setattr(rename_rules, "SALES_BYTES_MAX", 10)
    elif limit == "codes":
        monkeypatch.setattr(discounts, "DISCOUNT_RULES_BYTES_MAX", 35)
    assert begin(shop).code == "too_large"
    assert rename(shop, to="Man").state == "done"


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        (lambda shop: shop.edit("A", category="Gents > Ties"), "exists already"),
        (lambda shop: shop.edit("C", extra_categories=("Gents",)), "exists already"),
        (lambda shop: shop.edit("A", category="Men > " + "x" * 249), "too long"),
        (lambda shop: shop.edit("hat", category="Kids"), "No product"),
        (lambda shop: put_code(shop, "Gents"), "TEN"),
    ],
)
def test_change_during_the_scan_cancels_the_job(slow_shop, change, reason):
    assert begin(slow_shop).state == "staging"
    change(slow_shop)
    slow_shop.merge()
    job = slow_shop.read(partial(import_jobs.status, batch=None))
    assert job.state == "cancelled"
    assert reason in job.reason
    assert slow_shop.item().category in ("Men > Hats", "Kids")


def test_scan_excludes_other_jobs_and_never_expires(slow_shop):
    shop, batch = slow_shop, begin(slow_shop).batch
    for command in (
        commands.RenameCategory(None, None, "Men > Hats", "Men > Caps"),
        commands.BeginImport(None, None, "other"),
        commands.BeginImport(None, None, batch),
        commands.AddImportItems(None, None, batch, 0, (commands.StagedItem("A"),)),
        commands.CommitImport(None, None, batch, 0),
    ):
        assert shop.do(command).code == "conflict"
    shop.time += DAY
    shop.merge()
    assert shop.item().category == "Gents > Hats"


def test_scan_can_be_cancelled(slow_shop):
    batch = begin(slow_shop).batch
    assert slow_shop.do(commands.CancelImport(None, None, batch)).state == "cancelled"
    assert rename(slow_shop, to="Lads").merged == 1
    assert slow_shop.item().category == "Lads > Hats"


def save(shop, **values):
    text = msgspec.json.encode({"name": "Shop", "currency": "EUR", **values}).decode()
    shop.do(SaveSettings(None, None, 0, text, "", "operator"))


def test_menu_and_home_category_follow(shop):
    links = {
        ("Men", "/categories/Men"): ("Für ihn", "/categories/F%C3%BCr%20ihn"),
        ("Cheap", "/categories/M%65n/Hats/?sort=price#top"): (
            "Cheap",
            "/categories/F%C3%BCr%20ihn/Hats?sort=price#top",
        ),
        ("Mend", "/categories/Mend"): ("Mend", "/categories/Mend"),
        ("Men", "/pages/Men"): ("Men", "/pages/Men"),
    }
    menu = [{"label": label, "path": path} for label, path in links]
    save(shop, menu=menu, home_category="Men > Hats")
    begin(shop, to="Für ihn")
    saved = shop.read(settings.saved)
    assert [(each.label, each.path) for each in saved.menu] == [*links.values()]
    assert (saved.home_category, saved.version) == ("Für ihn > Hats", 2)


def test_unaffected_settings_keep_their_version(shop):
    save(shop, home_category="Kids", menu=[{"label": "All", "path": "/products"}])
    rename(shop)
    assert shop.read(settings.saved).version == 1


def target(shop, address):
    try:
        return shop.read(partial(find_target, address=f"/categories/{address}")).target
    except ApiError as error:
        return error.code


def test_old_addresses_redirect(shop):
    rename(shop, "Men > Hats", "Men > Caps")
    rename(shop)
    assert target(shop, "Men/Hats/Wool?a=b") == "/categories/Men/Caps/Wool?a=b"
    assert target(shop, "Men/Caps/") == "/categories/Gents/Caps"
    for address in ("Gents", "Mend", "", "Men/%00", "Men" + "/x" * 900):
        assert target(shop, address) == "not_found"


@pytest.mark.parametrize("to", ["Men", "Men > All"])
def test_name_that_is_used_again_stops_redirecting(shop, to):
    rename(shop)
    rename(shop, "Gents", to)
    assert target(shop, "Gents") == "/categories/" + to.replace(" > ", "/")
    assert target(shop, "Men/Ties") == "not_found"


def test_owners_redirect_wins_and_cannot_loop(shop):
    def redirect(source, to):
        row = digest_of(source), source, to
        shop.do(PutRedirects(None, None, (row,), "operator"))

    rename(shop)
    redirect("/categories/Men/Hats", "/offers")
    redirect("/categories/Gents", "/categories/Men")
    assert (target(shop, "Men/Hats"), target(shop, "Men")) == ("/offers", "not_found")
    assert target(shop, "Gents") == "/categories/Men"


def test_call_returns_the_same_job_for_the_same_key(market):
    staff = partial(market.ask, session=market.operator)
    job = staff("rename_category", category="Men", to="Gents", key="k")
    market.run(2)
    again = staff("rename_category", category="Men", to="Gents", key="k")
    assert again == staff("get_import", batch=job["batch"])
    assert again == job | {"state": "done", "merged": 1}
    assert [each["id"] for each in staff("find_items", category="Gents")["items"]] == [
        "A"
    ]
    found = market.ask("find_redirect", path="/categories/Men")
    assert found["target"] == "/categories/Gents"
    with pytest.raises(ApiError, match="key"):
        staff("rename_category", category="Gents", to="Men", key="k")


@pytest.mark.parametrize("to", ["", " > ", " Men", "Men > All"])
def test_new_name_must_be_another_one(market, to):
    with pytest.raises(ApiError) as refused:
        market.ask("rename_category", market.operator, category="Men", to=to)
    assert refused.value.code == "bad_request"


def test_call_accepts_a_token_with_both_rights(market):
    rights = ["catalogue", "settings"]
    token = market.ask("create_token", market.operator, name="t", rights=rights)
    call = partial(market.ask, "rename_category", token["token"], category="Men")
    assert call(to="Gents")["state"] == "merging"
