"""The causes of the error ``conflict``, each with the code that reports it.

A source is written as ``module:name``, where the name is that of a constant, a function
or a method. A test compares the sources with the code, so whoever adds a conflict must
explain it in ``CAUSES``, or list it in ``GENERAL`` or ``INTERNAL``.
"""

import ast
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from typing import Final

from tests.repository import TOP


@dataclass(frozen=True)
class Cause:
    """One cause. ``calls``, ``sources`` and ``reasons`` are separated by spaces.

    :ivar reasons: The values that ``details.reason`` can have.
    """

    calls: str
    sources: str
    text: str
    reasons: str = ""

    def to_markdown(self) -> str:
        if not self.reasons:
            return f"{self.text}."
        *others, last = [f"`{each}`" for each in self.reasons.split()]
        listed = " or ".join(filter(None, [", ".join(others), last]))
        return f"{self.text} (reason {listed})."


REUSED_KEY: Final = Cause(
    "add_to_cart set_quantity remove_from_cart merge_cart change_app remove_item"
    " put_webhook remove_webhook remove_tax_table remove_discount"
    " put_redirects remove_redirect clear_redirects create_trial_link",
    "shop.machines.idempotency:CONFLICT",
    "The idempotency key was used with another call or other arguments",
)
"""Every call with a key has this cause. It is shown for those that have no other."""

CAUSES: Final = (
    REUSED_KEY,
    # Carts and checkout
    Cause(
        "set_cart_texts",
        "shop.carts.rules:CART_CHANGED",
        "The cart no longer has the given `cart_version`",
        "cart_changed",
    ),
    Cause(
        "set_cart_texts",
        "shop.carts.rules:TOO_FEW_UNITS",
        "There are more texts than units of the item",
    ),
    Cause(
        "quote checkout quote_order create_order",
        "shop.pricing.declines:_ERRORS",
        "The discount code is not valid now, or not for these items",
        "code_not_started code_expired code_used_up code_minimum code_not_applicable",
    ),
    Cause(
        "checkout create_order",
        "shop.pricing.declines:_ERRORS",
        "The code is for one use per customer, and this email address has used it",
        "code_already_used",
    ),
    Cause(
        "checkout",
        "shop.pricing.declines:_ERRORS",
        "The shop is closed, and there is no valid `trial`",
        "shop_closed",
    ),
    Cause(
        "checkout",
        "shop.pricing.declines:_ERRORS",
        "The item `details.item` cannot be ordered before `details.available_from`."
        " Then try again with a new key",
        "not_yet_available",
    ),
    Cause(
        "checkout",
        "shop.pricing.declines:_ERRORS",
        "The delivery or payment details differ from `expected_delivery`. Show a new"
        " quote, and try again with a new key",
        "delivery_changed",
    ),
    Cause(
        "checkout create_order",
        "shop.checkout.rejections:already_finished",
        "The checkout was interrupted, and has been undone. Try again with a new key",
    ),
    # Accounts
    Cause(
        "create_account",
        "shop.accounts.handlers:_require_retry_by_creator",
        "The idempotency key has created this account with another password",
    ),
    Cause(
        "change_password",
        "shop.accounts.rules:PASSWORD_CHANGED",
        "Another request changed the password at the same time",
    ),
    Cause(
        "delete_account",
        "shop.accounts.routes:_require_no_rights",
        "The account has staff rights, which the operator must remove first",
        "staff_account",
    ),
    Cause(
        "delete_account erase_guest erase_order",
        "shop.customers.deletion:has_open_orders",
        "An order is still in progress, for example because it has to be shipped or"
        " refunded. `details.orders` has the ids of the first few",
    ),
    Cause(
        "keep_order",
        "shop.kept_orders.rules:HAS_ACCOUNT",
        "The order belongs to another account",
        "has_account",
    ),
    Cause(
        "erase_order",
        "shop.customers.guest_data:HAS_ACCOUNT",
        "The order belongs to an account",
    ),
    Cause(
        "put_staff",
        "shop.accounts.staff_rules:ALREADY_STAFF",
        "With `if_absent`, the account is already on the staff with other rights",
    ),
    Cause(
        "create_token create_app_key",
        "shop.accounts.staff_rules:NAME_TAKEN",
        "An API token or an app key already has this name",
    ),
    Cause(
        "begin_totp confirm_totp",
        "shop.accounts.totp.machine:ALREADY_ENABLED",
        "The account already has a second factor",
    ),
    Cause(
        "confirm_totp",
        "shop.accounts.totp.machine:NOT_BEGUN",
        "There is no secret to confirm. Call `begin_totp` first",
    ),
    # The catalogue
    Cause(
        "put_item change_item change_items import_items add_import_items",
        "shop.catalogue.expected_prices:check",
        "An item's price is not its `expected_price`. `details.items` names the first"
        " few such items",
    ),
    Cause(
        "change_items",
        "shop.catalogue.bulk_changes:_check",
        "An id in `add` is already in use",
    ),
    Cause(
        "change_items",
        "shop.catalogue.bulk_changes:_check_preorder",
        "A change has `expected_preorder_date`, and the item has another date, or its"
        " stock would fall below 0",
        "preorder_changed too_few_units",
    ),
    Cause(
        "add_delivery",
        "shop.catalogue.deliveries:_ALREADY_ADDED",
        "One of the items has had another delivery within the last day, and"
        " `add_again` does not allow for it",
        "already_added",
    ),
    Cause(
        "add_delivery",
        "shop.catalogue.deliveries:_NOTHING_TO_CORRECT"
        " shop.catalogue.deliveries:_IN_OTHER_BATCH",
        "With `correct`, the batch has added to none of the items within the last day,"
        " or one of them has had only other deliveries",
    ),
    Cause(
        "update_inventory",
        "shop.catalogue.rules:STOCK_TOO_SMALL",
        "The stock would fall below 0",
    ),
    Cause(
        "reset_inventory",
        "shop.catalogue.import_jobs:_STILL_MERGING",
        "The catalogue is large, and an import job is still `merging`",
    ),
    Cause(
        "begin_import rename_category",
        "shop.catalogue.import_jobs:_STILL_STAGING"
        " shop.catalogue.import_jobs:_STILL_MERGING"
        " shop.catalogue.import_jobs:begin_rename",
        "Another import or renaming is running. `details.state` is `staging` or"
        " `merging`",
    ),
    Cause(
        "begin_import",
        "shop.catalogue.import_jobs:_BATCH_IN_USE",
        "The `batch` belongs to a job with another value of `replace`",
    ),
    Cause(
        "begin_import add_import_items commit_import",
        "shop.catalogue.import_jobs:_BATCH_IN_USE",
        "The `batch` belongs to the renaming of a category",
    ),
    Cause(
        "import_items add_import_items",
        "shop.catalogue.import_jobs:duplicate",
        "The import has an item twice. `details.item` names it",
    ),
    Cause(
        "add_import_items commit_import",
        "shop.catalogue.import_jobs:_was_cancelled",
        "The job has been cancelled. The message says why",
    ),
    Cause(
        "add_import_items cancel_import",
        "shop.catalogue.import_jobs:_reject_unless_staging",
        "The job has already been committed",
    ),
    Cause(
        "rename_category",
        "shop.catalogue.renaming.renames:check_item",
        "The category `to` already has items",
    ),
    Cause(
        "rename_category",
        "shop.catalogue.renaming.rename_rules:_selection",
        "A sale or a discount code would apply to other products than before",
    ),
    Cause(
        "put_sale preview_sale",
        "shop.sales.rules:_RUNNING shop.sales.rules:_LOSES_EXCLUSION",
        "The sale is running, and the call does more than change `ends_at` or add"
        " exclusions. `details.state` is `running`",
    ),
    Cause(
        "put_sale preview_sale remove_sale",
        "shop.sales.rules:_ENDED",
        "The sale has ended. `details.state` is `ended`",
    ),
    Cause(
        "put_sale preview_sale",
        "shop.sales.rules:_EXISTS",
        "With `if_absent`, a sale already has this name",
    ),
    Cause(
        "put_sale preview_sale",
        "shop.sales.rules:_END_HAS_PASSED",
        "The sale is new or scheduled, and `ends_at` has passed",
    ),
    Cause(
        "submit_product_review",
        "shop.product_reviews.routes:_submit",
        "The order has not been shipped, had a test payment, or was free, or all units"
        " of the item were refunded before shipping",
        "not_shipped test_payment free_order refunded",
    ),
    Cause(
        "submit_product_review",
        "shop.product_reviews.rules:_ALREADY_REVIEWED",
        "The order already has a different review of this product",
        "already_reviewed",
    ),
    Cause(
        "change_product_review",
        "shop.product_reviews.rules:_ERASED",
        "The review has been erased",
        "erased",
    ),
    Cause(
        "load_sample",
        "web.files.sample.trial_shop:require_new_shop",
        "`shop` is true, but the shop has orders or saved settings, or `cartnet.ini`"
        " sets tax, shipping, payment or Stripe",
    ),
    # Orders
    Cause(
        "cancel_order",
        "shop.orders.fulfilment:PLACED",
        "A customer tries to cancel an order that is already placed",
    ),
    Cause(
        "cancel_order",
        "shop.orders.machine:_ENTERED_BY_STAFF",
        "A customer tries to cancel an order that staff entered",
        "staff_entry",
    ),
    Cause(
        "cancel_order",
        "shop.orders.payment_sessions:CLEARING",
        "A customer tries to cancel an order whose payment is on its way",
        "clearing",
    ),
    Cause(
        "cancel_order",
        "shop.orders.fulfilment:ALREADY_SHIPPED shop.orders.fulfilment:ALREADY_PAID",
        "The order is in a state that `unless` lists",
    ),
    Cause(
        "cancel_order",
        "shop.orders.fulfilment:NOT_RETURNED",
        "The order has been shipped, and the call lacks `returned`",
        "shipped",
    ),
    Cause(
        "cancel_order",
        "shop.orders.move_to_cart:PAYMENT_OPEN shop.pricing.declines:_ERRORS"
        " shop.checkout.closing_routes:_ITEM_IS_WAITING",
        "With `to_cart`, Stripe has not confirmed that the order is unpaid, the shop"
        " is closed, or an item waits for its `available_from`",
        "payment_open shop_closed not_yet_available",
    ),
    Cause(
        "mark_order ship_order",
        "shop.orders.fulfilment:UNPAID",
        "The order is `unpaid`",
    ),
    Cause(
        "mark_order ship_order hold_order refund_order",
        "shop.orders.fulfilment:CANCELLED shop.refunds.rules:CANCELLED",
        "The order is cancelled",
    ),
    Cause(
        "mark_order",
        "shop.orders.fulfilment:_held_by shop.refunds.shipping_hold:REFUNDING",
        "`delivery` would change to anything but `open`, while the order is on hold,"
        " waits for a pre-ordered item, or is being refunded in full by Stripe",
        "held refunding",
    ),
    Cause(
        "ship_order",
        "shop.orders.fulfilment:_held_by",
        "Somebody else holds the order, or it waits for a pre-ordered item",
        "held",
    ),
    Cause(
        "ship_order mark_order",
        "shop.orders.packing:_HELD",
        "The order has a hold above a warning, and the caller has only the right"
        " `packing`",
        "held",
    ),
    Cause(
        "ship_order mark_order",
        "shop.orders.fulfilment:WITHDRAWN",
        "A withdrawal holds the order. `mark_order` refuses only API tokens",
        "withdrawn",
    ),
    Cause(
        "ship_order mark_order",
        "shop.orders.fulfilment:ON_HOLD shop.orders.fulfilment:EXCHANGE_ON_HOLD",
        "The order has another [hold](types.md#shippinghold) that is more than a"
        " warning, for example after a dispute, a refund or a test payment."
        " `mark_order` refuses only API tokens",
    ),
    Cause(
        "ship_order",
        "shop.orders.fulfilment:TRACKING_REMOVED",
        "The order is shipped, and staff have removed this tracking number from it",
    ),
    Cause(
        "hold_order",
        "shop.orders.app_holds:TOO_LATE",
        "The order has been shipped",
    ),
    Cause(
        "swap_items",
        "shop.swaps.rejections:conflict",
        "The order is cancelled, has ever been shipped, or has been anonymised",
        "cancelled shipped erased",
    ),
    Cause(
        "swap_items",
        "shop.swaps.rejections:conflict",
        "The order has a refund, Stripe is refunding it, or its payment has an open or"
        " lost dispute",
        "has_refunds refunding disputed",
    ),
    Cause(
        "swap_items",
        "shop.swaps.rejections:conflict",
        "Another caller holds the order",
        "held",
    ),
    Cause(
        "swap_items",
        "shop.swaps.rejections:conflict",
        "The order has fewer units of `details.item`, lacks the `old_texts`, or would"
        " keep more texts than units of it",
        "too_many_units texts_unclear",
    ),
    Cause(
        "swap_items",
        "shop.swaps.rejections:conflict",
        "The order has `details.to` already, at another price, tax rate or tax class",
        "line_exists",
    ),
    Cause(
        "swap_items",
        "shop.swaps.rejections:conflict",
        "Today, `details.item` costs `details.price` and `details.to` costs"
        " `details.to_price`, and the call lacks `any_price`",
        "price_differs",
    ),
    Cause(
        "swap_items",
        "shop.swaps.shipping:find_refusal",
        "The order's shipping method cannot carry the new items, or its surcharge rises"
        " by `details.surcharge`, and the call lacks `any_shipping`",
        "not_shippable surcharge_differs",
    ),
    Cause(
        "swap_items",
        "shop.swaps.rejections:conflict",
        "The two items differ in their tax class, their own tax rate or"
        " `requires_shipping`",
        "tax_differs shipping_differs",
    ),
    Cause(
        "swap_items",
        "shop.swaps.rejections:conflict",
        "The inventory has lost its record of the order, for example in a recovery",
        "stock_record_missing",
    ),
    Cause(
        "annotate_order correct_order",
        "shop.orders.corrections:ANONYMISED",
        "The order has been anonymised",
    ),
    Cause(
        "resend_confirmation",
        "shop.notifications.confirmations:CANCELLED"
        " shop.notifications.confirmations:ERASED",
        "The order is cancelled, or its customer has been erased",
        "cancelled erased",
    ),
    Cause(
        "resend_confirmation",
        "shop.notifications.confirmations:NO_EMAIL"
        " shop.notifications.confirmation_handlers:_require_mail",
        "The order has no email address, or the shop has no mail server",
        "no_email mail_off",
    ),
    Cause(
        "correct_order",
        "shop.orders.corrections:_correct_contact",
        "The delivery address would get another country or region",
    ),
    Cause(
        "correct_order",
        "shop.orders.corrections:TOO_MANY_TEXTS",
        "A line would have more texts than units",
        "too_many_texts",
    ),
    Cause(
        "correct_order",
        "shop.orders.fulfilment:CANCELLED",
        "The call changes the texts of a cancelled order",
    ),
    Cause(
        "correct_order",
        "shop.orders.corrections:TEXT_SHIPPED",
        "The call changes the texts of a shipped order",
        "shipped",
    ),
    Cause(
        "confirm_payment",
        "shop.orders.fulfilment:confirm_payment",
        "`amount` is not the order's total, which is in `details.total`",
    ),
    Cause(
        "confirm_payment",
        "shop.orders.fulfilment:OTHER_PAYMENT",
        "The order was paid under another `reference`",
    ),
    Cause(
        "confirm_payment",
        "shop.orders.copies:check_not_replaced",
        "The operator or a staff account records a payment without `another_payment`,"
        " although the order is cancelled and has been replaced",
        "already_replaced",
    ),
    Cause(
        "confirm_payment",
        "shop.refunds.moves:ALREADY_MOVED",
        "With `another_payment`, the payment with this `reference` has already moved"
        " to a copy of the order",
        "payment_moved",
    ),
    Cause(
        "extend_payment",
        "shop.orders.fulfilment:NOT_UNPAID",
        "The order is not `unpaid`",
    ),
    Cause(
        "extend_payment",
        "shop.orders.fulfilment:DEADLINE_OUT_OF_RANGE",
        "`pay_by` is before the current deadline, has passed, or is more than a year"
        " away",
    ),
    Cause(
        "confirm_refund",
        "shop.orders.fulfilment:NOTHING_DUE shop.refunds.rules:NAME_THE_REFUND",
        "`refund` is omitted, but the order is not cancelled, has no payment, or owes"
        " only a part of it",
    ),
    Cause(
        "confirm_refund",
        "shop.refunds.rules:PAID_BY_STRIPE",
        "Stripe is paying the refund",
    ),
    Cause(
        "confirm_refund",
        "shop.refunds.rules:STILL_OWED",
        "With `not_owed`, the refund is not due, or no dispute has been lost",
    ),
    Cause(
        "confirm_refund move_payment",
        "shop.refunds.moves:ALREADY_MOVED",
        "Another order has claimed the payment",
        "payment_moved",
    ),
    Cause(
        "move_payment",
        "shop.refunds.moves:move",
        "The payment came through Stripe, the order is not cancelled with its whole"
        " payment due, or `to` is the order's own number",
    ),
    Cause(
        "move_payment",
        "shop.payments.move_target:_refuse",
        "No order has the number `to`; that order is unpaid, cancelled or a test; or it"
        " is no copy, and has another buyer and another total",
        "target_unknown target_unpaid target_unrelated",
    ),
    Cause(
        "refund_order",
        "shop.refunds.rules:BEING_REFUNDED",
        "Stripe's dashboard is refunding the whole payment",
        "refunding",
    ),
    Cause(
        "refund_order",
        "shop.refunds.rules:REFUNDED_MEANWHILE",
        "`expected_refunds` is not the number of the order's refunds",
    ),
    Cause(
        "refund_order",
        "shop.refunds.rules:NOT_CHARGED",
        "The order has not been paid",
    ),
    Cause(
        "refund_order",
        "shop.refunds.rules:_too_much",
        "`lines`, `shipping` or `amount` is more than is left to refund."
        " `details.field` names the argument, and `details.most` is its limit",
    ),
    Cause(
        "refund_order",
        "shop.refunds.rules:_credit",
        "`fee` is not less than the refund of `lines` and `shipping`",
    ),
    Cause(
        "refund_order",
        "shop.refunds.rules:NOTHING_LEFT",
        "The refund would have neither units nor money",
    ),
    Cause(
        "issue_invoice",
        "shop.orders.invoicing:NOT_IN_BOOKS",
        "The shop has no series of invoice numbers, or has not yet added this older"
        " order to its books",
    ),
    Cause(
        "issue_invoice",
        "shop.orders.fulfilment:CANCELLED",
        "The call would write an invoice for a cancelled order",
    ),
    Cause(
        "issue_invoice",
        "shop.orders.invoicing:HAS_REFUNDS shop.orders.invoicing:ANONYMISED",
        "With `replace`, the order has refunds, or has been anonymised",
    ),
    Cause(
        "create_order",
        "shop.staff_orders.follow_ups:NOT_CANCELLED"
        " shop.staff_orders.follow_ups:IS_EXCHANGE"
        " shop.orders.copies:check_not_replaced",
        "With `replaces`, the original is not cancelled, is an exchange, or has"
        " already been replaced",
        "not_cancelled is_exchange already_replaced",
    ),
    Cause(
        "create_order",
        "shop.refunds.moves:ALREADY_MOVED"
        " shop.staff_orders.follow_ups:PAYMENT_REFUNDED"
        " shop.staff_orders.follow_ups:PAYMENT_NOT_MOVABLE",
        "With `replaces`, the original's payment has been moved or refunded, came"
        " through Stripe, or is in another currency",
        "payment_moved payment_refunded payment_not_movable",
    ),
    Cause(
        "create_order",
        "shop.staff_orders.follow_ups:PAYMENT_DIFFERS",
        "With `replaces`, the original has a payment, but the new order is not `paid`"
        " with the same total",
        "payment_differs",
    ),
    Cause(
        "create_order quote_exchange",
        "shop.staff_orders.follow_ups:NOT_SHIPPED"
        " shop.staff_orders.follow_ups:TOO_MANY_RETURNED",
        "The original of an exchange is not shipped, or has fewer units left than"
        " `returned` lists",
        "not_shipped too_many_returned",
    ),
    Cause(
        "refund_order",
        "shop.orders.exchange_refunds:NOT_EXCHANGED",
        "The order in `exchange` is no standing exchange for the units in `lines`",
        "not_exchanged",
    ),
    Cause(
        "create_order",
        "shop.staff_orders.additions:CANCELLED shop.staff_orders.additions:SHIPPED"
        " shop.staff_orders.additions:IS_ADDITION",
        "The order in `ships_with` is cancelled, has been shipped, or is itself an"
        " addition",
        "cancelled shipped is_addition",
    ),
    Cause(
        "create_order",
        "shop.staff_orders.shipping:find_refusal",
        "The shipping method cannot carry an exchange or an addition, or its surcharge"
        " rises by `details.surcharge`, which `shipping_price` does not cover, and the"
        " call lacks `any_shipping`",
        "not_shippable surcharge_differs",
    ),
    Cause(
        "create_order",
        "shop.accounts.assigner:_assign_guest",
        "The call is a retry, and the order's shard has been declared lost",
    ),
    Cause(
        "quote_exchange",
        "shop.staff_orders.exchange_drafts:quote",
        "The exchange is not even, and the order is itself an exchange",
        "is_exchange",
    ),
    Cause(
        "start_payment",
        "shop.payments.stripe.service:not_payable",
        "The order is not waiting for a payment through Stripe, or the shop has no"
        " `[stripe]` section",
        "not_payable",
    ),
    Cause(
        "start_payment",
        "shop.payments.stripe.service:_open_session",
        "Stripe has refused to open a payment page",
        "stripe_refused",
    ),
    Cause(
        "start_payment",
        "shop.payments.sessions:NOT_PAYABLE shop.payments.sessions:OUTDATED_ATTEMPT",
        "The order was paid or cancelled, or the attempt to pay ended, while the call"
        " was running",
    ),
    Cause(
        "set_next_order_number",
        "shop.orders.next_number:_skip_to",
        "The number is below `details.lowest`",
    ),
    Cause(
        "start_invoice_series",
        "shop.books.series:PREFIX_USED shop.books.series:LIKE_ORDER_NUMBERS",
        "The new numbers could repeat those of another series, or those of older"
        " invoices that have their order's number",
    ),
    Cause(
        "release_preorders",
        "shop.preorders.routes:_require_no_date",
        "`on_hand` is omitted, and the item still has a `preorder_date`",
        "still_preorder",
    ),
    Cause(
        "announce_preorder_delay",
        "shop.preorders.routes:_announce",
        "The item's `preorder_date` is missing or past",
        "no_new_date",
    ),
    Cause(
        "send_test_mail",
        "shop.notifications.sending.mail_check_handler:_send_test_mail",
        "`cartnet.ini` has no `[mail]` section",
    ),
    # Settings
    Cause(
        "change_settings",
        "shop.settings.rules:version_conflict",
        "`expected_version` is not the settings' version, which is in"
        " `details.version`",
    ),
    Cause(
        "put_staff put_sale preview_sale put_discount",
        "shop.machines.content_versions:OUTDATED",
        "`expected_version` is not the stored version",
    ),
    Cause(
        "change_items correct_order",
        "shop.machines.preconditions:check",
        "A stored value is neither the `expected` nor the new one. `details.changed`"
        " names the first few such fields",
        "changed_meanwhile",
    ),
    Cause(
        "put_page remove_page",
        "shop.pages.rules:CHANGED",
        "`expected_version` is not the page's version",
    ),
    Cause(
        "stage_tax_rates",
        "shop.tax_table.rules:_CLOSED",
        "The batch has expired, or has already become the tax table",
    ),
    Cause(
        "switch_tax_table",
        "shop.tax_table.rules:_CLOSED shop.tax_table.rules:_INCOMPLETE",
        "The batch is unknown, has expired, or does not have exactly `rows` rates",
    ),
    Cause(
        "put_discount",
        "shop.discounts.rules:EXISTS",
        "With `if_absent`, the code already exists",
    ),
    # The cluster
    Cause(
        "control_replica",
        "supervisor.cluster:start supervisor.cluster:_no_response_error"
        " supervisor.child_processes:_kill supervisor.child_processes:_start"
        " supervisor.child_processes:_require_alive"
        " supervisor.in_process:_occupied_slot supervisor.in_process:_start"
        " supervisor.in_process:_running_replica"
        " replication.replica.fault_gate:inject",
        "The replica's state does not allow the command. For example, it is dead"
        " already, or is not paused",
    ),
    Cause(
        "transfer",
        "supervisor.cluster:transfer supervisor.in_process:transfer",
        "The replica `to` is not alive, or already leads the group",
    ),
    Cause(
        "transfer get_shards create_shard control_shard",
        "shop.api.errors:no_shard_map postgres.gateway.gateway:transfer",
        "The shop is stored in PostgreSQL",
    ),
    Cause(
        "create_shard",
        "shop.shards.rules:_conflict",
        "A shard with this name has other addresses, or has been used and is lost",
    ),
    Cause(
        "create_shard",
        "shop.shards.handlers:_require_free_addresses"
        " shop.shards.handlers:_require_configured_addresses"
        " supervisor.membership_admin:require_usable_address",
        "An address is in use, is given twice, differs from the shard's section in"
        " `cartnet.ini`, or can be reached from other machines without a"
        " `[cluster] secret`",
    ),
    Cause(
        "control_shard",
        "shop.shards.rules:_conflict",
        "`close` or `lose` names the last open shard, or `close` names one that is"
        " joining or lost",
    ),
    Cause(
        "control_shard",
        "shop.shards.handlers:_require_down supervisor.shard_admin:_require_silence",
        "`lose` names a shard of which a replica still responds",
    ),
    Cause(
        "control_shard",
        "shop.shards.handlers:_set_state shop.shards.rules:_conflict",
        "`open` names a lost shard that does not respond, or whose addresses are"
        " unknown",
    ),
)

GENERAL: Final = frozenset(
    (
        "shop.accounts.apps.machine:_OLDER_PROCESSES",
        "shop.accounts.apps.machine:_PROCESSES_WITHOUT_HOLDS",
        "shop.accounts.totp.machine:_OLDER_PROCESSES",
        "shop.settings.handlers:_check_ask",
    )
)
"""The conflicts during an upgrade, which the reference's README explains once."""

INTERNAL: Final = frozenset(
    (
        "ops.admin.commands:_leader",
        "replication.replica.backup_source:take",
        "replication.replica.reconfiguration:_change",
        "replication.replica.reconfiguration:add",
        "replication.replica.reconfiguration:remove",
        "replication.replica.replica:call",
        "shop.accounts.other_shards:check_handled",
        "shop.accounts.other_shards:require_corrected",
        "shop.checkout.allocation:OTHER_ORDER",
        "shop.checkout.restocks:ALREADY_RESTOCKED",
        "shop.checkout.restocks:NOT_ALLOCATED",
        "shop.kept_orders.rules:_FENCED",
        "shop.machines.daily_notices:_CLAIM_CHANGED",
        "shop.product_reviews.requests.machine:_TAKEN",
        "shop.shards.keeper:_require_known",
        "supervisor.membership_admin:_name_for",
        "supervisor.membership_admin:_require_changeable",
        "supervisor.membership_admin:_require_pictures_copied",
        "web.woocommerce.approval:approve",
        "web.woocommerce.orders:_update",
    )
)
"""The conflicts between processes, of admin commands, and of WooCommerce's API."""


def list_causes(call: str) -> list[str]:
    return [each.to_markdown() for each in CAUSES if call in each.calls.split()]


@cache
def find_sources() -> dict[str, set[str]]:
    """Return each place that builds a conflict, with the reasons that it spells out."""
    package, sources = TOP / "cartnet", {}
    for path in package.rglob("*.py"):
        module = ".".join(path.relative_to(package).with_suffix("").parts)
        text = path.read_text("utf-8")
        if '"conflict",' not in text or module.startswith("verification."):
            continue
        for name, definition in _list_definitions(ast.parse(text)):
            if found := [*_find_conflicts(definition)]:
                sources.setdefault(f"{module}:{name}", set()).update(*found)
    return sources


def _list_definitions(
    parent: ast.Module | ast.ClassDef,
) -> Iterator[tuple[str, ast.stmt]]:
    for node in parent.body:
        match node:
            case ast.ClassDef():
                yield from _list_definitions(node)
            case (
                ast.AnnAssign(target=ast.Name(id=name))
                | ast.Assign(targets=[ast.Name(id=name)])
                | ast.FunctionDef(name=name)
                | ast.AsyncFunctionDef(name=name)
            ):
                yield name, node


def _find_conflicts(definition: ast.stmt) -> Iterator[set[str]]:
    """Yield the literal reasons of each conflict that a definition builds."""
    for node in ast.walk(definition):
        match node:
            case ast.Call(args=[ast.Constant("conflict"), *rest]):
                yield {
                    value.value
                    for details in rest
                    for key, value in _list_items(details)
                    if key == "reason" and isinstance(value, ast.Constant)
                }
            case ast.Dict():  # A table of errors by reason.
                for reason, error in _list_items(node):
                    match error:
                        case ast.Tuple(elts=[ast.Constant("conflict"), *_]):
                            yield {reason}


def _list_items(node: ast.expr) -> list[tuple[str, ast.expr]]:
    """Return the items of a literal dictionary whose keys are constants."""
    if not isinstance(node, ast.Dict):
        return []
    items = zip(node.keys, node.values, strict=True)
    return [(key.value, value) for key, value in items if isinstance(key, ast.Constant)]
