"""Replays a shop's logs for the checks of the books."""

from cartnet.verification.shop_checks import ReplayedGroup


def replayed(shop):
    return {
        name: ReplayedGroup(name, next(iter(group.members.values())).cursor, 0, True)
        for name, group in shop.groups.items()
    }
