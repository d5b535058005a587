"""Deletes a shop's old backup chains from the bucket.

A chain is a full backup and the log entries that follow it. Pictures and other shops'
backups are never deleted.
"""

from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.bucket import BucketError
from cartnet.ops.backups.offsite.encryption import UnreadableObject
from cartnet.ops.backups.offsite.listing import BucketReader
from cartnet.ops.backups.offsite.lost_chains import list_lost


def prune(reader: BucketReader, current: str, days: int) -> None:
    """Delete the earlier chains whose last object is more than ``days`` old.

    Ages are measured by the bucket's clock, back from the time at which the current
    chain was completed. So neither a wrong clock nor a missing current chain can cause
    a needed backup to be deleted. If a group has been lost or emptied, the last chain
    that has its data is kept, because it is the only copy. So is a chain with writes
    that the shop has lost.

    :param current: the path of the current chain, as ``SHOP/CHAIN``. That chain must be
        complete.
    :raises BucketError: if a chain cannot be deleted, after trying the others.
    """
    bucket = reader.bucket
    base = {each.name: each.stored_at for each in bucket.objects(f"{current}/base")}
    if (now := base.get(layout.contents_name(current))) is None:
        return
    shop, _, newest = current.partition("/")
    saved = _group_ids(reader, current)
    lost = list_lost(bucket, shop)
    failure = None
    for name in reversed(bucket.folders(shop)):
        is_earlier = layout.CHAIN.fullmatch(name) and name < newest
        if not is_earlier or f"{shop}/{name}" in lost:
            continue
        if unsaved := _group_ids(reader, f"{shop}/{name}") - saved:
            saved |= unsaved
            continue
        objects = bucket.objects(f"{shop}/{name}")
        if objects and all(now - each.stored_at > days * 86_400 for each in objects):
            # Delete the table of contents first, so that a partly deleted chain is not
            # mistaken for a complete one.
            names = {each.name for each in objects}
            contents = names & {layout.contents_name(f"{shop}/{name}")}
            try:
                for batch in filter(None, (contents, names - contents)):
                    bucket.delete(sorted(batch))
            except BucketError as error:
                failure = error
    if failure is not None:
        raise failure


def _group_ids(reader: BucketReader, chain: str) -> set[str]:
    try:
        return set(reader.read_contents(chain).group_ids.values())
    except UnreadableObject:
        return set()
