"""Reading files of product reviews."""

import re
from datetime import UTC, datetime
from decimal import Decimal
from random import Random

import msgspec
import pytest

from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.uploads import review_plan
from cartnet.importer.uploads.review_plan import ReviewPlan, plan_upload
from cartnet.shop.product_reviews.upload_calls import ProductKey, UploadedReviewArgs
from tests import cases
from tests.importer.files import csv_text, excel, workbook
from tests.importer.uploads.review_cases import CASES, ZONE, read_case

NOW = 1_800_000_000
ROW = {
    "product_handle": "mug",
    "state": "published",
    "rating": "5",
    "date": "2025-03-04",
}


def plan(data: bytes | str) -> ReviewPlan:
    result = plan_upload(data.encode() if isinstance(data, str) else data, ZONE, NOW)
    assert isinstance(result, ReviewPlan), result
    return result


def plan_rows(*changes: dict[str, str]) -> ReviewPlan:
    rows = [ROW | each for each in changes]
    return plan(csv_text([list(rows[0]), *(list(row.values()) for row in rows)]))


def reasons(result: ReviewPlan) -> str:
    return " ".join(each.reason for each in result.report.skipped)


@pytest.mark.parametrize(
    ("cell", "expected"),
    [
        ("2025-03-04 10:15:07 UTC", "2025-03-04T10:15:07Z"),
        ("2025-03-04T10:15:07.250+05:30", "2025-03-04T04:45:07Z"),
        ("2025-03-04 21:05:00 -0500", "2025-03-05T02:05:00Z"),
        ("2025-07-04 10:15", "2025-07-04T08:15Z"),
        ("2025-03-04", "2025-03-04T11:00Z"),
        ("04.03.25 10:15", "2025-03-04T09:15Z"),
        ("3/14/2025 12:05 AM", "2025-03-13T23:05Z"),
        ("14/03/2025 1:05 pm", "2025-03-14T12:05Z"),
        ("\uff12025-03-04\u200b", "2025-03-04T11:00Z"),
        ("March 4, 2025", "2025-03-04T11:00Z"),
    ],
)
def test_dates(cell, expected):
    (review,) = plan_rows({"date": cell}).reviews
    assert review.created_at == datetime.fromisoformat(expected).timestamp()


@pytest.mark.parametrize(("other", "month"), [("13/01/2025", 4), ("01/13/2025", 3)])
def test_another_date_shows_whether_the_day_comes_first(other, month):
    first, _ = plan_rows({"date": "03/04/2025"}, {"date": other}).reviews
    assert datetime.fromtimestamp(first.created_at, UTC).month == month


def test_local_time_is_used_if_wordpress_has_no_utc_time():
    (review,) = plan_rows({"comment_date_gmt": "0000-00-00 00:00:00"}).reviews
    assert review.created_at == plan_rows({}).reviews[0].created_at


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        ({"date": "03/04/2025"}, "3 April 2025 or 4 March"),
        ({"date": "", "comment_date_gmt": "03/04/2025"}, "3 April 2025 or 4 March"),
        ({"date": "2025-02-30"}, "cannot be read"),
        ({"date": "1969-12-30"}, "cannot be read"),
        ({"date": ""}, "date is missing"),
        ({"date": "2027-02-01"}, "in the future"),
        ({"rating": "0"}, "no rating"),
        ({"rating": "4.5"}, "whole number"),
        ({"rating": "10"}, "whole number"),
        ({"state": ""}, "not published"),
        ({"state": "not-yet"}, "not published"),
        ({"state": "Pending"}, "not published"),
        ({"state": "Live"}, 'The status "Live" is unknown'),
        ({"product_handle": ""}, "names no product"),
        ({"title": "A", "body": 4_999 * "b"}, "5,000 characters"),
    ],
)
def test_row_is_skipped_with_its_reason(change, reason):
    result = plan_rows(change)
    assert not result.reviews
    assert reason in reasons(result)


@pytest.mark.parametrize(
    ("title", "body", "expected"),
    [
        ("Good", "One\r\n\r\n\r\nTwo", "Good\nOne\n\nTwo"),
        ("Same", "Same", "Same"),
        ("", "<p>Tea &amp; <b>cake</b></p>", "Tea & cake"),
        ("", "<em>One</em>\nTwo<br />\nThree", "One\nTwo\nThree"),
        ("", "<300 ml <3, this&nothing > that", "<300 ml <3, this&nothing > that"),
        ("", "Ask a.b+c@mail.example.org.", "Ask […]."),
        ("", "From 192.0.2.1. And 2001:db8::1", "From […]. And […]"),
        ("", "At 10:15:30, 2 @ 9.50 or 2@9.50", "At 10:15:30, 2 @ 9.50 or 2@9.50"),
        ("", "", None),
    ],
)
def test_texts(title, body, expected):
    assert plan_rows({"title": title, "body": body}).reviews[0].text == expected


@pytest.mark.parametrize(
    ("column", "name", "expected"),
    [
        ("reviewer_name", "Ida van Berg", "Ida B."),
        ("reviewer_name", "Ida", "Ida"),
        ("reviewer_name", "Ida (ida@example.org)", None),
        ("author", "Ida Berg", "Ida Berg"),
        ("author", "192.0.2.1", None),
        ("author", 60 * "a", 49 * "a" + "…"),
    ],
)
def test_names(column, name, expected):
    assert plan_rows({column: name}).reviews[0].name == expected


def test_only_the_first_unknown_statuses_are_quoted():
    skipped = plan_rows(*({"state": f"s{n}"} for n in range(30))).report.skipped
    assert [each.count for each in skipped] == [*20 * [1], 10]


@pytest.mark.parametrize(
    ("title", "text"),
    [
        ("Opinion", "It keeps tea warm."),
        ("Product review", "It keeps tea warm."),
        ("感想", "とても使いやすいです。"),
    ],
)
def test_sentences_in_an_unread_column_are_refused(title, text):
    rows = [[*ROW, title], [*ROW.values(), "Good"], [*ROW.values(), text]]
    result = plan_upload(csv_text(rows).encode(), ZONE, NOW)
    assert isinstance(result, UnreadableFile)
    assert f'"{title}". Give that column the title "body"' in str(result)


@pytest.mark.parametrize(
    "change",
    [
        {"Product title": "Large blue stoneware mug"},
        {"Updated": "4 March 2025 10:15 UTC"},
        {"body": "", "Note": "We sent another one."},
    ],
)
def test_stars_alone_are_read(change):
    assert plan_rows(change).reviews[0].text is None


def test_looxs_titles_do_not_change_the_fingerprints_of_other_files():
    known = {"author": "Ida", "body": "Good"}
    both = plan_rows({"nickname": "ida7", "review": "17", **known})
    assert both.reviews == plan_rows(known).reviews


def test_yotpos_reply_is_not_the_review_after_columns_were_renamed():
    (review,) = plan(
        "rating,Comment Date,Comment Content,Review Creation Date,body,sku\n"
        "2,2025-04-01,Sorry,2025-03-04,Chipped,A"
    ).reviews
    assert (review.text, review.reply) == ("Chipped", "Sorry")
    assert review.created_at == plan_rows({}).reviews[0].created_at


def test_wordpress_file_with_one_of_yotpos_titles_keeps_its_texts():
    change = {"comment_author": "Ida", "comment_content": "Good", "review_status": ""}
    assert plan_rows(change).reviews[0].text == "Good"


def test_yotpos_older_layout_is_read():
    result = plan(
        "product_url,date,review_content,review_score,display_name,published,"
        "comment_content,comment_public\n"
        "https://a.example/products/mug?v=1,2025-03-04,Good,5,Ida,true,Secret,false\n"
        "https://a.example/product/cup/,2025-03-04,Fine,4,Ole,true,Thanks,true\n"
        "https://a.example/products/mug,2025-03-04,Spam,5,Bot,false,,\n"
    )
    assert [(r.product.handle, r.name, r.text, r.reply) for r in result.reviews] == [
        ("mug", "Ida", "Good", None),
        ("cup", "Ole", "Fine", "Thanks"),
    ]


def test_only_an_exact_repeat_is_skipped():
    result = plan_rows({}, {"date": "2025-03-05"}, {"product_handle": "cup"}, {})
    assert len(result.reviews) == 3
    assert result.report.skipped[0].places == ['row 5 ("mug")']


def test_overlong_reply_is_left_out():
    result = plan_rows({"reply": 2_001 * "a"})
    assert result.reviews[0].reply is None
    assert "are left out: row 2" in result.report.notices[0]


def test_first_approved_reply_by_someone_else_is_the_shops():
    result = plan(
        "comment_ID,comment_parent,comment_approved,comment_author,comment_content,"
        "product_SKU,rating,comment_date\n"
        "2,1,1,Ann,Update,A,,\n3,1,spam,Bot,Buy,A,,\n4,1,1,Shop,Sorry,A,,\n"
        "5,1,1,Bo,Me too,A,,\n6,9,1,Shop,Lost,A,,\n1,0,1,Ann,Bad,A,1,2025-03-04\n"
    )
    assert [(each.text, each.reply) for each in result.reviews] == [("Bad", "Sorry")]
    assert sum(each.count for each in result.report.skipped) == 4
    assert result.report.notices == [
        'Replies by these authors are shown as the shop\'s: "Shop".'
    ]


def test_webtoffee_and_wordpress_give_a_review_the_same_fingerprint():
    (review,) = plan(
        "comment_post_ID,product_SKU,comment_author,comment_date_gmt,comment_content,"
        "rating\n48,MUG-1,Ada Kern,2024-01-10 11:00,Thick walls.,5"
    ).reviews
    assert review.fingerprint == plan(read_case(CASES[3])).reviews[0].fingerprint


def test_product_is_also_sought_by_its_variations():
    variation = (
        b"<item><wp:post_id>61</wp:post_id><wp:post_parent>60</wp:post_parent>"
        b"<wp:post_type>product_variation</wp:post_type><wp:postmeta><wp:meta_key>_sku"
        b"</wp:meta_key><wp:meta_value>APRON-S</wp:meta_value></wp:postmeta></item>"
    )
    result = plan(read_case(CASES[3]).replace(b"</channel>", variation + b"</channel>"))
    assert ProductKey("id", "APRON-S") in result.keys[result.reviews[-1].product]


def test_report_names_what_is_not_read():
    result = plan("My reviews\nsku;Rating;Date;Photo;Empty\nA;5,0;2025-03-04;a.jpg;\n")
    assert len(result.reviews) == 1
    assert result.report.notices == [
        "The file has no column for a status, so all reviews are published.",
        "These rows are above the titles, and are not read: row 1.",
        'These columns are not read: "Photo".',
    ]


def test_row_with_a_stray_separator_is_skipped():
    result = plan("sku,rating,date,body\nA,5,2025-03-04,Good, but small\n")
    assert "more cells" in reasons(result)


def test_joined_exports_are_read_by_their_own_titles():
    first, second = map(read_case, CASES[:2])
    expected = [*plan(first).reviews, *plan(second).reviews]
    assert [r[1:] for r in plan(first + second).reviews] == [r[1:] for r in expected]


def test_hidden_sheet_is_not_read():
    rows = [["sku", "rating", "date", "state"], ["A", "4", "2025-03-04", "ok"]]
    sheets = {"Notes": [["Hello"]], "Old": rows, "New": rows}
    result = plan(workbook(sheets, hidden=["Old"]))
    assert [each.place for each in result.reviews] == ['row 2 of "New"']
    assert result.report.notices == [
        'The sheet "Notes" has no reviews.',
        'The hidden sheet "Old" is not read.',
    ]


def test_workbook_is_read():
    rows = [["sku", "rating", "date"], [Decimal(417), Decimal(4), "2025-03-04"]]
    (review,) = plan(excel(rows)).reviews
    assert (review.product.sku, review.rating) == ("417", 4)


@pytest.mark.parametrize(
    ("data", "message"),
    [
        (b"", "empty"),
        (b"product_handle,body,date\nmug,Good,2025-03-04", "these columns: rating."),
        (b"product_handle,rating,date\n", "no reviews"),
        (b"sku,rating,date" + 3 * b"\nA,5,2025-03-04", "more than 2 rows"),
    ],
)
def test_useless_file_is_refused(monkeypatch, data, message):
    monkeypatch.setattr(review_plan, "REVIEW_ROWS_MAX", 2)
    result = plan_upload(data, ZONE, NOW)
    assert isinstance(result, UnreadableFile)
    assert message in str(result)


FRAGMENTS = [
    *(each.encode() for each in "\",;\n\r\0\t<>&%@'-9\x85\u2028\u0663\u0130👍"),
    *b"\xff &#0; &#xD800; &#1; &#99999999999; %00 %ff <br> <![ ]]> 0000 +9999".split(),
    *(b" a@example.org ", b" 192.0.2.9 ", b"rating", b"<wp:comment>", 5_000 * b"9"),
]


@pytest.mark.parametrize("case", CASES)
def test_damaged_file_gives_valid_reviews_or_a_message(case):
    random, read = Random(case), 0
    for _ in range(cases(300)):
        data = bytearray(read_case(case))
        for _ in range(random.randint(1, 6)):
            at = random.randrange(len(data))
            data[at : at + random.choice((0, 0, 1, 8))] = random.choice(FRAGMENTS)
        result = plan_upload(bytes(data), ZONE, NOW)
        if isinstance(result, UnreadableFile):
            continue
        assert msgspec.json.encode(result.report)
        keys = msgspec.json.encode(list(result.keys.values()))
        msgspec.json.decode(keys, type=list[list[ProductKey]])
        for review in result.reviews:
            encoded = msgspec.json.encode(
                UploadedReviewArgs(review.fingerprint, "A", *review[3:-1])
            )
            msgspec.json.decode(encoded, type=UploadedReviewArgs)
            assert not re.search(rb"\w@example\.org\b| 192\.0\.2\.9 ", encoded)
            read += 1
    assert read
