"""Reading files of redirects."""

import pytest

from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.uploads.redirect_plan import plan_upload
from cartnet.shop.redirects.results import Redirect


def plan(text, *stored, encoding="utf-8", other_sites=False, missing=()):
    before = [Redirect(*each) for each in stored]
    data = text.encode(encoding)
    planned = plan_upload(data, ["new.example:8080"], before, other_sites)
    if isinstance(planned, UnreadableFile):
        return planned
    return planned.changes, planned.complete_report(set(missing))


@pytest.mark.parametrize(
    ("text", "encoding"),
    [
        ("Redirect from,Redirect to\n/über uns,/pages/us\n", "utf-8-sig"),
        ("/%C3%BCber%20uns,/pages/us", "ascii"),
        ("Weiterleitungen;\r\nAlt;Neu\r\n\r\n /über uns ;/pages/us\r\n", "cp1252"),
        ("New URL\tOld URL\n/pages/us\tüber uns\n", "utf-16"),
        ("ID,Path,Command,Target\n7,/über uns,MERGE,/pages/us\n", "utf-8"),
        ('source,target,regex,code\n"/über uns","/pages/us",0,301\n', "utf-8"),
        ("https://www.old.example/über uns#a,http://old.example/pages/us", "utf-8"),
        ("old.example/über uns,https://new.example/pages/us", "utf-8"),
    ],
)
def test_files_as_people_save_them(text, encoding):
    changes, report = plan(text, encoding=encoding)
    assert changes == [Redirect("/%C3%BCber%20uns", "/pages/us")]
    assert report.skipped == report.warnings == ()


@pytest.mark.parametrize(
    ("row", "reason"),
    [
        ("/b,https://other.example/b", "another site"),
        ("/b,//other.example", "another site"),
        ("/b,///other.example", "another site"),
        ("/b,/\\other.example", "backslash"),
        ("/b,javascript:alert(1)", "must start with a slash"),
        ("/b", "must start with a slash"),
        (",/b", "is missing"),
        ("/b/*,/", "Patterns"),
        ("/journal/{post}/,/pages/{post}", "Patterns"),
        ("/b/{id:int},/", "Patterns"),
        ("/b/{{ post-name }},/", "Patterns"),
        ("/b?id={id},/", "Patterns"),
        ("/b/:slug,/pages/:slug", "Patterns"),
        ("/b/<int:id>/,/", "Patterns"),
        ("/b/[...slug],/", "Patterns"),
        ("/b/%postname%/,/", "Patterns"),
        ("/b/(.+),/pages/$1", "Patterns"),
        ("/b/([0-9]+),/pages/$1", "Patterns"),
        ("/b/?$,/", "Patterns"),
        ("/b.+,/,1", "Patterns"),
        ("/b,/,0,disabled", "disabled"),
        (f"/{'ü' * 200},/", "at most 1000"),
        ("/?p=12,/pages/b", "uses that address itself"),
        ("/A/,/pages/b", "Row 2 already redirects"),
        ("/b,/B/", "back to itself"),
        ("/b,/stored", "back to itself"),
    ],
)
def test_bad_row_is_reported(row, reason):
    text = f"source,target,regex,status\n/a,/pages/a\n{row}\n"
    changes, report = plan(text, ("/stored", "/b"))
    assert changes == [Redirect("/a", "/pages/a")]
    ((number, found),) = [(each.row, each.reason) for each in report.skipped]
    assert number == 3
    assert reason in found


def test_redirect_may_correct_the_spelling_of_a_page():
    rows, report = plan("/categories/hats,/categories/Hats\n/pages/a/,/pages/a\n")
    assert (len(rows), report.skipped, report.warnings) == (2, (), ())


@pytest.mark.parametrize(
    "source",
    [
        "/a_(b)",
        "/a?f[b]=:c&utm_term={d}",
        "/under-10$",
        "/tag:a",
        "/%ea%b0%80",
        "/St.+Ives",
    ],
)
def test_punctuation_is_no_pattern(source):
    assert plan(f"{source},/")[0] == [Redirect(source, "/")]


def test_other_sites_can_be_allowed():
    text = (
        "/blog,https://blog.example/blog?ü\n/news,/blog\n"
        "https://old.example/a,https://old.example/pages/a\n"
        '/b,https://new.example@other.example/\n/c,"https://a.example/\nb: c"\n'
        "/d,///other.example\n"
    )
    changes, report = plan(text, other_sites=True)
    targets = ["https://blog.example/blog?%C3%BC", "/blog", "/pages/a"]
    assert [each.target for each in changes] == targets
    assert (report.skipped_count, report.warnings) == (3, ())


def test_own_url_cannot_smuggle_another_host():
    changes, _ = plan("/a,https://new.example//other.example/b")
    assert changes == [Redirect("/a", "/other.example/b")]


def test_target_without_a_page_is_stored_with_a_warning():
    text = "/a,/collections/x\n/b,/a\n/c,/products/c\n/d,/c\n"
    changes, report = plan(text, missing=["/collections/x"])
    assert len(changes) == 4
    assert [each.source for each in report.warnings] == ["/a", "/b"]
    assert "/collections/x" in report.warnings[1].reason


def test_product_list_is_not_taken_for_redirects():
    text = "name,link,image\nHat,https://a.example/hat,https://a.example/hat.jpg\n"
    assert isinstance(plan(text), UnreadableFile)
