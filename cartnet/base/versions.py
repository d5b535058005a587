"""Format versions: one number for database files, tables and network messages.

A release opens data of every version from :data:`FIRST` to :data:`NEWEST`, but serves
only :data:`OLDEST_SERVED` and later. A Raft group moves to a newer version through a
log entry, once all its members support that version.

A rule whose result has changed asks a gate in :mod:`cartnet.shop.machines.old_rules`.
Other code that must wait for a rolling upgrade asks a :class:`Capability` declared
here, which is deleted a release later.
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


FIXED_DECIMAL_POINT: Final = Capability(V15)
"""The number of decimals cannot change while the shop has prices of its own."""

KEPT_PAYMENT: Final = Capability(V15)
"""An open shop loses its last way to pay only if the same change chooses none."""

HOME_VAT_RATES: Final = Capability(V15)
"""A place in the EU's VAT area that has no tax rates is taxed at the shop's own."""

UNANNOUNCED_SALES: Final = Capability(V15)
"""The product feed announces no sale unless ``sale_notice_days`` is set."""

ITEM_SALES: Final = Capability(V15)
"""An item can have a sale price of its own, with a start and an end."""

REMOVED_HANDLES_INDEX: Final = Capability(V15)
"""An index finds removed items by their handle."""

COMMON_PASSWORD_FLAG: Final = Capability(V15)
"""An account records that its password is common, which withholds its staff rights."""

CHECKED_ORDER_CHANGES: Final = Capability(V15)
"""The server refuses to cancel a shipped order that has not come back, and to swap in,
exchange or add items that do not suit the shipping.
"""

DEFAULT_WITHDRAWAL_HOLDS: Final = Capability(V15)
"""A shop that has not chosen a value for ``withdrawal_holds`` has it turned on."""

ACCOUNTS_ORDERS: Final = Capability(V15)
"""An account has an alias for other shards, and its open orders follow its address."""

DELIVERY_CHECKS: Final = Capability(V15)
"""A checkout fails if the delivery details differ from those that the customer saw."""

STEPS_TABLE: Final = Capability(V15)
"""A shard has the table of the steps that orders have yet to take."""

REVOCATIONS_TABLE: Final = Capability(V15)
"""A group has the table of revocations and erasures."""
