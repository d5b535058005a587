"""The size and features of a workload."""

from __future__ import annotations

from dataclasses import dataclass, field

from cartnet.config.shop import Terms
from cartnet.verification.workload.scope import Scope


@dataclass(frozen=True)
class LoadProfile:
    """The number of customers, their pace, and the features that they use.

    :ivar users: the number of shoppers, each with one or two devices.
    :ivar think_seconds: the mean time between two operations of a device.
    :ivar stock: the most stock that the operator gives an item.
    :ivar operator_password: the password with which the operator logs in.
    :ivar logins: the fraction of planned logins that are made. Each costs a password
        hash.
    :ivar scope: the accounts and items that the workload may use.
    :ivar sale: the stock of the flash sale item (W4), or 0 for no flash sale.
    :ivar roaming: whether one inventory watcher keeps disconnecting and resuming.
    :ivar following: whether shoppers subscribe to their carts.
    :ivar terms: the shop's payment, shipping and tax terms. If None, the workload does
        not pay, ship or cancel orders.
    """

    users: int
    think_seconds: float
    stock: int
    operator_password: str
    logins: float = 1.0
    scope: Scope = field(default_factory=Scope)
    sale: int = 0
    roaming: bool = False
    following: bool = False
    terms: Terms | None = None
