"""The size and features of a workload."""

from collections.abc import Callable
from dataclasses import dataclass, field

from cartnet.config.shop import Terms
from cartnet.verification.workload.scope import Scope


@dataclass(frozen=True)
class LoadProfile:
    """The number of customers, their pace, and the features that they use.

    :ivar users: the number of shoppers, each with one or two devices.
    :ivar think_seconds: the mean time between two operations of a device.
    :ivar stock: the highest stock level that the workload sets for an item.
    :ivar operator_password: the password of the operator (administrator) account.
    :ivar logins: the fraction of random logins that are really performed. Each costs a
        password hash.
    :ivar scope: the accounts and items that the workload may use.
    :ivar sale: the stock of the flash sale item, or 0 for no flash sale.
    :ivar roaming: whether one inventory subscriber keeps disconnecting and resuming.
    :ivar following: whether shoppers subscribe to their carts.
    :ivar terms: the shop's payment, shipping and tax settings. If None, the workload
        does not pay, ship or cancel orders.
    :ivar settings: whether an owner saves settings and creates discount codes, shoppers
        make choices at the checkout, and staff refund parts of orders. It needs
        ``terms``.
    :ivar offers: whether a marketer runs dated sales, restricts codes and loads tax
        tables. It needs ``settings``.
    :ivar visit_stripe: opens the URL of a payment page. Without it, the owner offers no
        card payments.
    :ivar books: whether an accountant starts series of invoice numbers and issues
        invoices, and clerks enter, correct, copy and change orders.
    :ivar reviews: whether guests consent to marketing and review products. It needs
        ``settings``.
    :ivar withdrawal: whether the owner offers the withdrawal form.
    :ivar bulk_edits: whether the operator edits several items in one call.
    :ivar deliveries: whether the operator adds deliveries, which needs this release.
    :ivar delivery_digests: whether checkouts send ``expected_delivery``, which needs
        this release.
    :ivar imports: whether an importer runs jobs that make the catalogue large.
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
    settings: bool = False
    offers: bool = False
    visit_stripe: Callable[[str], None] | None = None
    books: bool = False
    reviews: bool = False
    withdrawal: bool = False
    bulk_edits: bool = False
    deliveries: bool = False
    delivery_digests: bool = False
    imports: bool = False
