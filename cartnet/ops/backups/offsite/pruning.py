"""Deletes a shop's old chains. Other shops and the pictures are never touched."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.ops.backups.offsite import layout

if TYPE_CHECKING:
    from cartnet.ops.backups.offsite.bucket import Bucket


def prune(bucket: Bucket, current: str, days: int) -> None:
    """Delete the earlier chains whose last object is more than ``days`` old.

    Ages are measured by the bucket's clock, from the current chain's contents. So
    neither a wrong clock nor a missing current chain can cause a loss.

    :param current: the ``SHOP/CHAIN`` of a complete chain.
    """
    base = {each.name: each.stored_at for each in bucket.objects(f"{current}/base")}
    if (now := base.get(layout.contents_name(current))) is None:
        return
    shop, _, newest = current.partition("/")
    for name in bucket.folders(shop):
        if not layout.CHAIN.fullmatch(name) or name >= newest:
            continue
        objects = bucket.objects(f"{shop}/{name}")
        if objects and all(now - each.stored_at > days * 86_400 for each in objects):
            # A chain that is partly deleted must not pass for a complete one.
            bucket.delete([layout.contents_name(f"{shop}/{name}")])
            bucket.delete([each.name for each in objects])
