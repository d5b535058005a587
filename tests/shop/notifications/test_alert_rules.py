"""The inventory's record of alerts, and of the shop's URLs that have answered."""

from msgspec.structs import replace

from cartnet.shop.notifications.alert_rules import all_alerts, was_reached
from cartnet.shop.notifications.commands import RecordReachedUrl, ReplaceAlerts
from cartnet.shop.notifications.tables import AlertRow
from tests.shop.log_fixture import inventory

URL = "https://shop.example"


def test_alerts_are_replaced_as_a_whole():
    group = inventory()
    first, second, third = (AlertRow("disk", name, "full", None, 1) for name in "abc")
    mailed = replace(second, mailed=1)
    group.do(ReplaceAlerts((first, second)))

    group.do(ReplaceAlerts((third, mailed)))

    assert group.read(all_alerts) == [mailed, third]


def test_url_keeps_the_time_of_its_first_answer():
    group = inventory()
    assert not group.read(lambda tables: was_reached(tables, URL))
    group.do(RecordReachedUrl(URL))
    before = group.replica.tables()

    group.time += 60
    group.do(RecordReachedUrl(URL))

    assert group.read(lambda tables: was_reached(tables, URL))
    after = group.replica.tables()
    assert [name for name in after if after[name] != before[name]] == ["machine"]
