"""The warnings about other shops in a bucket."""

from dataclasses import replace

from cartnet.config.configuration import parse
from cartnet.ops.backups.offsite.other_shops import find_warning
from tests.ops.backups.offsite.chains import DAY, OTHER_SHOP, SHOP, Chains

EMPTY_SHOP = "e" * 16


def warning(chains, shop, now, cluster="x", **changes):
    text = f"[cluster]\nname = {cluster}\n[backup]\nbucket = {chains.bucket.url}\n"
    configuration = replace(parse(text, "x.ini"), **changes)
    return find_warning(chains.reader, shop, configuration, now)


def test_two_copies_warn_of_each_other_until_one_has_stopped(tmp_path):
    chains = Chains(tmp_path)
    chains.add((100, 1))
    chains.begin(OTHER_SHOP, 200, SHOP)
    assert warning(chains, OTHER_SHOP, 210) is None

    chains.add((300, 1))

    assert f"/{SHOP} at 1970-01-01T00:05:00Z" in warning(chains, OTHER_SHOP, 300 + DAY)
    assert f"/{OTHER_SHOP} at " in warning(chains, SHOP, 310)
    origin = f"was restored from {SHOP} at 1970-01-01T00:02:30Z"
    assert f"That copy {origin}. This one is {SHOP}." in warning(chains, SHOP, 310)
    assert f"one is {OTHER_SHOP}, and {origin}." in warning(chains, OTHER_SHOP, 310)
    assert warning(chains, OTHER_SHOP, 2 * DAY) is None
    assert warning(chains, SHOP, 2 * DAY) is None


def test_an_empty_shop_names_a_backup_only_if_it_has_replaced_the_others(tmp_path):
    chains = Chains(tmp_path)
    chains.begin(SHOP, 100)
    chains.begin(OTHER_SHOP, 200, SHOP)
    chains.begin(EMPTY_SHOP, 300)
    command = f"`cartnet restore {chains.bucket.url}"
    assert f"{command}/{OTHER_SHOP}`." in warning(chains, EMPTY_SHOP, 310)

    chains.add((250, 2))

    assert f"{command}`, which lists" in warning(chains, EMPTY_SHOP, 310)


def test_only_the_shop_that_started_empty_warns_of_that(tmp_path):
    chains = Chains(tmp_path)
    pruned = chains.begin(SHOP, 100)
    chains.begin(EMPTY_SHOP, 200)
    assert "started empty" in warning(chains, EMPTY_SHOP, 99 * DAY)
    assert warning(chains, EMPTY_SHOP, 210, cluster="another") is None
    assert warning(chains, EMPTY_SHOP, 210, expect_data=True) is None

    chains.add((300, 2))
    chains.bucket.delete([each.name for each in chains.bucket.objects(pruned)])
    assert warning(chains, SHOP, 310) is None
    chains.begin(OTHER_SHOP, 400, SHOP)
    assert warning(chains, OTHER_SHOP, 410) is None
