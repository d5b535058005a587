"""Warns of other shops in the bucket that may be the real one.

These are only warnings, because a restored shop may be somebody's drill.
"""

from contextlib import suppress

from cartnet.config.configuration import Configuration
from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.encryption import UnreadableObject
from cartnet.ops.backups.offsite.listing import BucketReader, format_time


def find_warning(
    reader: BucketReader, shop: str, configuration: Configuration, now: float
) -> str | None:
    """Warn of a running copy of ``shop``, or of a shop that it has replaced empty.

    :param now: the time by the bucket's clock.
    """
    assert configuration.offsite is not None
    others = [each for each in reader.shops() if each != shop]
    if not others:
        return None
    began_at = reader.began_at(shop)
    # An idle shop uploads only its full backups, so wait longer than their interval.
    hours = configuration.offsite.hours + 1
    since = max(began_at or _first_upload(reader, shop), now - 3600 * hours)
    for other in others:
        is_related = layout.original_id(other) == layout.original_id(shop)
        if is_related and (uploaded_at := _last_upload(reader, other)) > since:
            return (
                f"Another copy of this shop uploaded to {reader.bucket.url}/{other} at"
                f" {format_time(int(uploaded_at))}, so two servers may be taking"
                f" orders. {_describe_origins(reader, shop, other)} Stop the one that"
                f" is not the real shop. This warning ends {hours} hours after that"
                " copy's last upload."
            )
    is_restored = shop != layout.original_id(shop)
    if began_at is None or is_restored or configuration.expect_data:
        return None
    earlier = {
        layout.original_id(each)
        for each in others
        if _cluster_before(reader, each, began_at) == configuration.topology.cluster
    }
    if not earlier:
        return None
    copies = [each for each in others if layout.original_id(each) in earlier]
    return (
        "This shop started empty, although its cluster has backups. If its data is"
        " missing, stop it. Then mount the data folder, or move the new data away and"
        f" run {_suggest_restore(reader, copies)}. If you meant to start anew, set"
        " [cluster] expect_data = yes and restart."
    )


def _describe_origins(reader: BucketReader, shop: str, other: str) -> str:
    ours, theirs = reader.describe_origin(shop), reader.describe_origin(other)
    text = f"This one is {shop}, and was {ours}." if ours else f"This one is {shop}."
    return f"That copy was {theirs}. {text}" if theirs else text


def _suggest_restore(reader: BucketReader, shops: list[str]) -> str:
    """Return a command, which names a shop only if that has replaced all the others."""
    chains = [chain for each in shops for chain in reader.chains(each)]
    latest = {each.shop for each in chains if each.contents or each.problem}
    latest -= {reader.find_replaced(each, chains) for each in latest}
    if len(latest) == 1:
        return f"`cartnet restore {reader.bucket.url}/{latest.pop()}`"
    return f"`cartnet restore {reader.bucket.url}`, which lists the backups"


def _first_upload(reader: BucketReader, shop: str) -> float:
    oldest = reader.chain_paths(shop)[:1]
    objects = (one for path in oldest for one in reader.bucket.objects(f"{path}/base"))
    return min((each.stored_at for each in objects), default=0.0)


def _last_upload(reader: BucketReader, shop: str) -> float:
    newest = reader.chain_paths(shop)[-1:]
    objects = (one for path in newest for one in reader.bucket.objects(path))
    return max((each.stored_at for each in objects), default=0.0)


def _cluster_before(reader: BucketReader, shop: str, time: float) -> str | None:
    """Return a shop's cluster name, if it has a readable backup from before a time."""
    if _first_upload(reader, shop) <= time:
        for path in reversed(reader.chain_paths(shop)):
            with suppress(UnreadableObject):
                return reader.read_contents(path).cluster
    return None
