"""Uploading the reviews of a previous shop."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.importer.uploads import review_upload
from cartnet.shop.product_reviews import upload_rules
from cartnet.web.files.shop_client import ShopClient
from tests.importer.uploads.review_cases import (
    CASES,
    change_settings,
    check_case,
    open_shop,
    read_case,
)
from tests.shop.memory import EPOCH
from tests.web.http_harness import ConsoleHarness, asset_folder

pytestmark = pytest.mark.standard

PATH = "/product-reviews.csv"
REMOVAL = "/uploaded-reviews/remove"
NOW = 1_800_000_000  # 2027-01-15 08:00 UTC


@pytest.fixture
def console(tmp_path):
    harness = ConsoleHarness(asset_folder(tmp_path))
    harness.clock.advance(NOW - EPOCH)
    yield harness
    harness.stop()


@pytest.fixture
def send(console):
    operator = console.operator()

    def send(method, path, body=None, status=200):
        response = console.api(method, path, body, Authorization=f"Bearer {operator}")
        assert response.status == status, response.body
        return response.body and response.json

    open_shop(send)
    return send


def make_file(*texts: str, sku: str = "MUG-1") -> bytes:
    rows = [f"{sku},5,2024-01-02,published,{text}" for text in texts]
    return "\n".join(["product_SKU,rating,date,state,body", *rows]).encode()


def find(send):
    return send("GET", "/product-reviews/find")["reviews"]


@pytest.mark.parametrize("case", CASES)
def test_export_gives_the_right_reviews(send, case):
    check_case(send, case)


def test_preview_equals_the_result_and_stores_nothing(send):
    file = read_case("01-judgeme")
    preview = send("POST", f"{PATH}?check=true", file)
    assert not find(send)
    assert send("POST", PATH, file) == {**preview, "imported": True}
    assert preview["examples"][0]["product"] == "Linen apron"
    assert ['row 8 ("old-teapot")'] in [each["places"] for each in preview["skipped"]]


def test_second_upload_keeps_the_owners_decisions(send):
    file = make_file("hide", "erase", "answer")
    send("POST", PATH, file)
    changes = {
        "hide": {"status": "hidden", "reason": "abusive"},
        "erase": {"status": "erased", "reason": "author_request"},
        "answer": {"reply": "Thanks."},
    }
    for review in find(send):
        send("POST", f"/product-reviews/{review['id']}", changes[review["text"]], 204)
    before = find(send)
    send("PATCH", "/inventory/MUG-1", {"group": "mugs", "option": "Small"})

    report = send("POST", PATH, file)

    assert (report["added"], report["known"]) == (0, 3)
    assert find(send) == [{**each, "product": "mugs"} for each in before]


def test_split_product_is_found_by_its_sku_and_handle(send):
    catalogue = (
        b"handleId,fieldType,name,sku,price,inventory,productOptionName1,"
        b"productOptionDescription1\np1,Product,Hat,HAT,9.00,InStock,Size,S;M\n"
    )
    send("POST", "/catalogue", catalogue)
    send("POST", "/catalogue", b"id,handle\nHAT,hat")
    by_handle = b"product_handle,rating,date\nhat,3,2024-01-02"
    for file in make_file("Warm", sku="HAT"), by_handle, make_file("No", sku="HA"):
        send("POST", PATH, file)
    ratings = send("POST", "/product-ratings", {"items": ["HAT~~s"]})["ratings"]
    assert ratings == {"HAT~~s": {"count": 2, "average": 4.0, "imported": 2}}


def test_variants_are_preferred_to_the_hidden_item_that_they_replaced(send):
    send("POST", "/catalogue", b"id,name,price,stock\nCANDLE-W~~red,Candle,9.00,1")
    send("POST", PATH, make_file("Bright", sku="CANDLE-W"))
    assert [each["item"] for each in find(send)] == ["CANDLE-W~~red"]


def test_removed_item_gets_no_reviews(send):
    send("DELETE", "/inventory/MUG-1")
    (skipped,) = send("POST", PATH, make_file("Gone"))["skipped"]
    assert "WordPress's export" in skipped["reason"]


def test_limit_counts_earlier_uploads(send, monkeypatch):
    monkeypatch.setattr(upload_rules, "UPLOADED_REVIEWS_MAX", 3)
    send("POST", PATH, make_file("a", "b"))
    report = send("POST", PATH, make_file("a", "c", "d"))
    assert (report["known"], report["added"]) == (1, 1)
    assert report["skipped"][0]["places"] == ['row 4 ("MUG-1")']
    assert sorted(each["text"] for each in find(send)) == ["a", "b", "c"]


def test_longest_texts_fit_into_requests(send):
    quotes = [f'"{n}{2 * 4_999 * chr(34)}"' for n in range(3)]
    faces = [f"{n}{4_999 * '👍'}" for n in range(3)]
    send("POST", PATH, make_file(*quotes, *faces))
    assert [len(each["text"]) for each in find(send)] == 6 * [5_000]


def test_repeating_completes_an_interrupted_upload(send, monkeypatch):
    original = ShopClient.send

    async def fail_at_b(self, call, **options):
        if any(each.text == "b" for each in call.args.get("reviews", ())):
            raise ApiError("unavailable", "no leader")
        return await original(self, call, **options)

    monkeypatch.setattr(review_upload, "REVIEWS_PER_CALL_MAX", 1)
    file = make_file("a", "b", "c")
    with monkeypatch.context() as patch:
        patch.setattr(ShopClient, "send", fail_at_b)
        assert "Upload it again" in send("POST", PATH, file, 503)["error"]["message"]
    assert send("POST", PATH, file)["added"] == 2
    assert sorted(each["text"] for each in find(send)) == ["a", "b", "c"]


def test_date_is_never_in_the_future(send):
    file = b"product_SKU,rating,date\nMUG-1,5,2027-01-15 20:00 UTC"
    send("POST", PATH, file)
    assert NOW <= find(send)[0]["created_at"] < NOW + 60


def test_report_says_if_reviews_are_turned_off(send):
    assert not send("POST", PATH, make_file("a"))["notices"]
    change_settings(send, product_reviews=False)
    assert "turned off" in send("POST", PATH, make_file("a"))["notices"][0]


def test_log_has_no_content(console, send):
    send("POST", PATH, make_file("Remarkable"))
    assert "add_uploaded_reviews" in repr(console.events)
    assert "Remarkable" not in repr(console.events)


# Each file, with a file of what release 0.12.0 read in it.
MISREAD = {
    "yotpo": (
        b"handle,rating,Review Creation Date,Review Content,Comment Date,"
        b"Comment Content\nstoneware-mug,2,2024-01-02,Chipped,2024-02-03,Sorry",
        b"handle,rating,date,body\nstoneware-mug,2,2024-02-03,Sorry",
    ),
    "loox": (
        b"handle,rating,date,nickname,review\nstoneware-mug,5,2024-01-02,Ida,Good",
        b"handle,rating,date\nstoneware-mug,5,2024-01-02",
    ),
}


@pytest.mark.parametrize("app", MISREAD)
def test_misread_review_is_added_again_only_after_a_removal(send, app):
    file, misread = MISREAD[app]
    send("POST", PATH, misread)
    assert send("POST", PATH, file)["added"] == 0
    send("POST", REMOVAL)
    assert send("POST", PATH, file)["added"] == 1


@pytest.mark.parametrize("app", MISREAD)
@pytest.mark.parametrize("status", ["hidden", "erased"])
def test_misread_review_stays_hidden_or_erased(send, app, status):
    file, misread = MISREAD[app]
    send("POST", PATH, misread)
    decision = {"status": status, "reason": "abusive"}
    send("POST", f"/product-reviews/{find(send)[0]['id']}", decision, 204)
    send("POST", REMOVAL)
    assert send("POST", PATH, file)["added"] == 0


def test_stars_alone_are_not_taken_for_another_rows_misreading(send):
    file = b"handle,rating,date,review\nstoneware-mug,5,2024-01-02,\n"
    send("POST", PATH, file)
    assert send("POST", PATH, file + b"stoneware-mug,4,2024-01-02,Good")["added"] == 1


@pytest.mark.parametrize("case", CASES)
def test_removed_reviews_can_be_uploaded_again(send, case):
    added = send("POST", PATH, read_case(case))["added"]
    assert send("POST", REMOVAL) == {"removed": added, "more": False}
    check_case(send, case)


def test_hidden_and_erased_reviews_stay_so_after_a_removal(send):
    file = make_file("hidden", "erased", "published")
    send("POST", PATH, file)
    for review in find(send):
        if review["text"] != "published":
            decision = {"status": review["text"], "reason": "abusive"}
            send("POST", f"/product-reviews/{review['id']}", decision, 204)

    assert send("POST", REMOVAL)["removed"] == 1

    assert send("POST", PATH, file)["known"] == 2
    statuses = {each["text"]: each["status"] for each in find(send)}
    assert statuses == {"hidden": "hidden", "published": "published"}


def test_removal_says_whether_there_is_more(send, monkeypatch):
    monkeypatch.setattr(upload_rules, "REMOVED_REVIEWS_MAX", 2)
    send("POST", PATH, make_file(*"abcd"))
    steps = [tuple(send("POST", REMOVAL).values()) for _ in range(3)]
    assert steps == [(2, True), (2, False), (0, False)]


def test_removal_makes_room_for_other_uploads(send, monkeypatch):
    monkeypatch.setattr(upload_rules, "UPLOADED_REVIEWS_MAX", 2)
    send("POST", PATH, make_file("a", "b"))
    send("POST", REMOVAL)
    assert send("POST", PATH, make_file("c", "d", "e"))["added"] == 2


def test_removal_is_audited(console, send):
    send("POST", REMOVAL)
    assert "remove_uploaded_reviews" in repr(console.events)
