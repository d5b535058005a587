"""Format versions: one number for database files, tables and network messages.

A release opens data of every version from :data:`FIRST` to :data:`NEWEST`, but serves
only :data:`OLDEST_SERVED` and later. A Raft group moves to a newer version through a
log entry, once all its members support that version.

A rule whose result has changed asks a gate in :mod:`cartnet.shop.machines.old_rules`.
Any other fallback for the previous release has a :class:`Capability` declared here, and
both are deleted a release later. A fallback that cannot ask its capability, such as a
script's, names it in a comment.
"""

from typing import Final, NamedTuple

FIRST: Final = 2
"""The format version of release 0.1.0, at which every new group begins."""

V3: Final = 3
"""Adds the cart's version to a checkout, and changes of single fields of an item."""

V4: Final = 4
"""Adds order fulfilment: orders can be paid, packed and cancelled."""

V5: Final = 5
"""Adds item descriptions, pictures and variants, atomic catalogue imports, account
addresses, and staff accounts.
"""

V6: Final = 6
"""Adds the columns, tables and commands of release 0.5.0, changes of a group's members,
and several log entries in one row of the log table.
"""

V7: Final = 7
"""Adds the columns, tables and commands of release 0.6.0."""

V8: Final = 8
"""Adds the columns, tables and commands of release 0.7.0."""

V9: Final = 9
"""Adds the columns, tables and commands of release 0.8.0."""

V10: Final = 10
"""Adds the columns, tables and commands of release 0.9.0."""

V11: Final = 11
"""Adds the columns, tables and commands of release 0.10.0."""

V12: Final = 12
"""Adds the columns, tables and commands of release 0.11.0."""

V13: Final = 13
"""Adds the columns, tables and commands of release 0.12.0."""

V14: Final = 14
"""Adds the columns, tables and commands of release 0.13.0."""

V15: Final = 15
"""Adds the columns, tables and commands of release 0.14.0."""

V16: Final = 16
"""Adds the columns, tables and commands of release 0.15.0."""

RELEASES: Final = {
    V7: "0.6.0",
    V8: "0.7.0",
    V9: "0.8.0",
    V10: "0.9.0",
    V11: "0.10.0",
    V12: "0.11.0",
    V13: "0.12.0",
    V14: "0.13.0",
    V15: "0.14.0",
    V16: "0.15.0",
}
"""The release that introduced each format version. Only the versions that a shop can
require all its processes to support are listed.
"""

NEWEST: Final = max(RELEASES)
"""The newest format version that this release supports. Every database file that a
replica opens is marked with this version.
"""

OLDEST_SERVED: Final = V15
"""The format version of the previous release.

A group below it replays its log and upgrades itself before it serves anything, and a
process below it is refused.
"""


class Capability(NamedTuple):
    """A feature that needs at least the format version ``since``."""

    since: int

    def is_available(self, version: int) -> bool:
        """Return whether a group or process at a format version has the capability."""
        return version >= self.since


IMPLIED_ORDER_CHECKS: Final = Capability(V16)
"""A shard takes an absent ``returned`` or ``any_shipping`` for false. An older one
skips its check unless the balancer sends false.
"""

UNVERSIONED_RESPONSES: Final = Capability(V16)
"""A process decodes ``PaymentState`` and ``ProductPage`` without their ``version``."""

ORDER_STATE: Final = Capability(V16)
"""A shard gives every order its ``state``."""

EXPECTED_VALUES: Final = Capability(V16)
"""``change_items`` and ``correct_order`` take the argument ``expected``."""

LOGIN_BY_ADDRESS: Final = Capability(V16)
"""A shard finds the accounts with an email address, and checks their passwords."""

ALIAS_EMAILS: Final = Capability(V16)
"""An account's new email address reaches its orders on other shards."""

SETTLED_OWNERS: Final = Capability(V16)
"""A shard finds the orders that release 0.14.0 gave away for their private link."""

COMMON_PASSWORDS_REFUSED: Final = Capability(V16)
"""A balancer refuses a common password if a call has ``refuse_common``, which
``create_account`` now accepts too.
"""

ERASING_AGAIN: Final = Capability(V16)
"""A shard can erase an order a second time. An older one would lose its country."""
