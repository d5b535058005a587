"""The list of the shop's features. A feature is registered here, and nowhere else."""

from functools import partial
from typing import Final

from cartnet.shop.accounts import calls as accounts_calls
from cartnet.shop.accounts import machine as accounts_machine
from cartnet.shop.accounts.apps import calls as app_calls
from cartnet.shop.accounts.apps import machine as app_machine
from cartnet.shop.accounts.assigner import ShardAssigner
from cartnet.shop.accounts.handlers import (
    CommonAccountHandlers,
    CustomerAccountHandlers,
)
from cartnet.shop.accounts.routes import AccountRoutes
from cartnet.shop.accounts.staff_handlers import StaffHandlers
from cartnet.shop.accounts.staff_routes import StaffRoutes
from cartnet.shop.accounts.totp import calls as totp_calls
from cartnet.shop.accounts.totp import machine as totp_machine
from cartnet.shop.accounts.totp.routes import TotpRoutes
from cartnet.shop.addresses import calls as addresses_calls
from cartnet.shop.addresses.routes import AddressRoutes
from cartnet.shop.api import calls as api_calls
from cartnet.shop.assembly import shop_info, shop_info_routes
from cartnet.shop.assembly.feature import Feature
from cartnet.shop.assembly.witnesses import WitnessHandlers
from cartnet.shop.books import calls as books_calls
from cartnet.shop.books import machine as books_machine
from cartnet.shop.books.handlers import LedgerHandlers
from cartnet.shop.books.job import BooksJob
from cartnet.shop.books.routes import BooksRoutes
from cartnet.shop.books.shard_handlers import DocumentHandlers
from cartnet.shop.buyers import calls as buyers_calls
from cartnet.shop.buyers.routes import BuyerRoutes
from cartnet.shop.carts import calls as carts_calls
from cartnet.shop.carts import machine as carts_machine
from cartnet.shop.carts.handlers import CartHandlers
from cartnet.shop.catalogue import calls as catalogue_calls
from cartnet.shop.catalogue import deliveries, last_imports, picture_copies
from cartnet.shop.catalogue import machine as catalogue_machine
from cartnet.shop.catalogue.handlers import CatalogueHandlers
from cartnet.shop.catalogue.routes import CatalogueRoutes
from cartnet.shop.checkout import calls as checkout_calls
from cartnet.shop.checkout import closing
from cartnet.shop.checkout import machine as checkout_machine
from cartnet.shop.checkout.allocation_handlers import AllocationHandlers
from cartnet.shop.checkout.closing_handlers import ClosingHandlers
from cartnet.shop.checkout.closing_routes import ClosingRoutes
from cartnet.shop.checkout.handlers import CheckoutHandlers
from cartnet.shop.checkout.routes import CheckoutRoutes
from cartnet.shop.customers import calls as customers_calls
from cartnet.shop.customers import machine as customers_machine
from cartnet.shop.customers import migration, migration_job
from cartnet.shop.customers.email_change import correct_open_orders
from cartnet.shop.customers.guest_handlers import GuestHandlers
from cartnet.shop.customers.guest_routes import GuestRoutes
from cartnet.shop.customers.handlers import ReleaseHandlers
from cartnet.shop.discounts import calls as discounts_calls
from cartnet.shop.discounts import machine as discounts_machine
from cartnet.shop.discounts.handlers import DiscountHandlers
from cartnet.shop.kept_orders import calls as kept_orders_calls
from cartnet.shop.kept_orders import old_transfers, settlement_job
from cartnet.shop.kept_orders import rules as kept_orders_rules
from cartnet.shop.kept_orders.account_routes import OtherShardRoutes
from cartnet.shop.kept_orders.handlers import KeptOrderHandlers
from cartnet.shop.kept_orders.login_routes import JoiningLogin
from cartnet.shop.kept_orders.routes import KeptOrderRoutes
from cartnet.shop.machines import common
from cartnet.shop.notifications import calls as notifications_calls
from cartnet.shop.notifications import confirmations
from cartnet.shop.notifications import machine as notifications_machine
from cartnet.shop.notifications.confirmation_handlers import (
    ConfirmationHandlers,
    ConfirmationRoutes,
)
from cartnet.shop.notifications.handlers import SubscriberHandlers
from cartnet.shop.notifications.jobs import (
    make_document_job,
    make_low_stock_job,
    make_notice_job,
    make_notification_job,
)
from cartnet.shop.notifications.mails.mail_preview import MailPreviewRoutes
from cartnet.shop.notifications.sending.mail_check_handler import MailCheckHandler
from cartnet.shop.order_index import indexer as order_indexer
from cartnet.shop.order_index import machine as order_index_machine
from cartnet.shop.order_index.job import OrderIndexJob
from cartnet.shop.order_lists import calls as order_lists_calls
from cartnet.shop.order_lists.key_cache import KeyCache
from cartnet.shop.order_lists.routes import OrderListRoutes
from cartnet.shop.orders import calls as orders_calls
from cartnet.shop.orders import machine as orders_machine
from cartnet.shop.orders import next_number
from cartnet.shop.orders.feed_handlers import OffsetHandlers
from cartnet.shop.orders.handlers import OrderHandlers
from cartnet.shop.orders.holds import calls as holds_calls
from cartnet.shop.orders.routes import OrderRoutes
from cartnet.shop.orders.rules import has_bought
from cartnet.shop.orders.steps import machine as steps_machine
from cartnet.shop.overview import calls as overview_calls
from cartnet.shop.overview.handlers import OrderCountHandler
from cartnet.shop.overview.routes import OverviewRoutes
from cartnet.shop.pages import calls as pages_calls
from cartnet.shop.pages import machine as pages_machine
from cartnet.shop.pages.routes import PageRoutes
from cartnet.shop.payments import calls as payments_calls
from cartnet.shop.payments import machine as payments_machine
from cartnet.shop.payments.handlers import (
    PaymentSessionHandlers,
    UnmatchedPaymentHandlers,
)
from cartnet.shop.payments.routes import PaymentRoutes
from cartnet.shop.payments.stripe.job import make_stripe_job
from cartnet.shop.pictures import calls as pictures_calls
from cartnet.shop.preorders import calls as preorders_calls
from cartnet.shop.preorders import delays as preorder_delays
from cartnet.shop.preorders.list_route import PreorderListRoute
from cartnet.shop.preorders.routes import PreorderRoutes
from cartnet.shop.pricing import calls as pricing_calls
from cartnet.shop.pricing import decimal_point, pickup_rates
from cartnet.shop.pricing import machine as pricing_machine
from cartnet.shop.pricing.handlers import PricingHandlers, QuoteHandlers
from cartnet.shop.pricing.routes import PricingRoutes
from cartnet.shop.product_ids import calls as product_ids_calls
from cartnet.shop.product_ids import machine as product_ids_machine
from cartnet.shop.product_ids.handlers import ProductIdHandlers
from cartnet.shop.product_ids.job import ProductIndexJob
from cartnet.shop.product_reviews import calls as product_reviews_calls
from cartnet.shop.product_reviews import machine as product_reviews_machine
from cartnet.shop.product_reviews import upload_calls, upload_rules
from cartnet.shop.product_reviews.erasure_job import ReviewErasureJob
from cartnet.shop.product_reviews.handlers import ProductReviewHandlers
from cartnet.shop.product_reviews.requests import calls as review_requests_calls
from cartnet.shop.product_reviews.requests import machine as review_requests_machine
from cartnet.shop.product_reviews.requests.job import make_request_job
from cartnet.shop.product_reviews.routes import ProductReviewRoutes
from cartnet.shop.redirects import calls as redirects_calls
from cartnet.shop.redirects import machine as redirects_machine
from cartnet.shop.redirects.handlers import RedirectHandlers
from cartnet.shop.redirects.routes import RedirectRoutes
from cartnet.shop.refunds import calls as refunds_calls
from cartnet.shop.refunds import machine as refunds_machine
from cartnet.shop.restores import calls as restores_calls
from cartnet.shop.restores import machine as restores_machine
from cartnet.shop.restores.handlers import RestoreReviewFollower, RestoreReviewReader
from cartnet.shop.restores.job import RestoreReviewJob
from cartnet.shop.restores.routes import RestoreReviewRoutes
from cartnet.shop.sales import calls as sales_calls
from cartnet.shop.sales import machine as sales_machine
from cartnet.shop.sales.job import SalesJob
from cartnet.shop.sales.preview import SalePreviewHandler
from cartnet.shop.search import calls as search_calls
from cartnet.shop.search.handlers import SearchHandlers
from cartnet.shop.search.routes import SearchRoutes
from cartnet.shop.sessions import machine as sessions_machine
from cartnet.shop.settings import calls as settings_calls
from cartnet.shop.settings import machine as settings_machine
from cartnet.shop.settings.file_registry import FileRegistry
from cartnet.shop.settings.handlers import SettingsHandlers
from cartnet.shop.settings.routes import SettingsRoutes
from cartnet.shop.settings.rules import shipping_method_ids
from cartnet.shop.shards import calls as shards_calls
from cartnet.shop.shards import machine as shards_machine
from cartnet.shop.shards.handlers import ShardMapHandlers
from cartnet.shop.staff_orders import calls as staff_orders_calls
from cartnet.shop.staff_orders import machine as staff_orders_machine
from cartnet.shop.staff_orders.draft_routes import DraftRoutes
from cartnet.shop.staff_orders.handlers import StaffOrderHandlers
from cartnet.shop.staff_orders.job import PaymentMoveJob
from cartnet.shop.staff_orders.routes import StaffOrderRoutes
from cartnet.shop.swaps import calls as swaps_calls
from cartnet.shop.swaps import machine as swaps_machine
from cartnet.shop.swaps import stock as swaps_stock
from cartnet.shop.swaps.handlers import SwapHandlers, serve_stock
from cartnet.shop.swaps.routes import SwapRoutes
from cartnet.shop.tax_table import calls as tax_table_calls
from cartnet.shop.tax_table import machine as tax_table_machine
from cartnet.shop.tax_table.handlers import TaxTableHandlers
from cartnet.shop.tax_table.job import TaxCleanupJob
from cartnet.shop.token_expiry import machine as token_expiry_machine
from cartnet.shop.token_expiry.job import TokenExpiryJob
from cartnet.shop.token_expiry.usage import TokenUseRecorder
from cartnet.shop.unsubscribes import calls as unsubscribes_calls
from cartnet.shop.unsubscribes import machine as unsubscribes_machine
from cartnet.shop.unsubscribes.handlers import RecordHandler, SweepHandler
from cartnet.shop.unsubscribes.job import UnsubscribeJob, make_unsubscribes_mail_job
from cartnet.shop.unsubscribes.routes import UnsubscribeRoutes
from cartnet.shop.visits import calls as visits_calls
from cartnet.shop.visits import machine as visits_machine
from cartnet.shop.webhooks import calls as webhooks_calls
from cartnet.shop.webhooks import machine as webhooks_machine
from cartnet.shop.webhooks.handlers import serve_webhooks
from cartnet.shop.webhooks.job import WebhooksJob
from cartnet.shop.withdrawals import calls as withdrawals_calls
from cartnet.shop.withdrawals import machine as withdrawals_machine
from cartnet.shop.withdrawals.handlers import WithdrawalHandlers
from cartnet.shop.withdrawals.holds_job import HoldsJob
from cartnet.shop.withdrawals.job import make_withdrawals_job
from cartnet.shop.withdrawals.routes import WithdrawalRoutes

FEATURES: Final = (
    Feature("accounts", shard=sessions_machine.PART, inventory=sessions_machine.PART),
    Feature(
        "accounts",
        shards_calls.CALLS,
        directory=shards_machine.DIRECTORY,
        in_directory=lambda d: ShardMapHandlers(d.dispatcher, d.keeper),
    ),
    Feature(
        "accounts",
        accounts_calls.CALLS,
        directory=accounts_machine.DIRECTORY,
        shard=accounts_machine.SHARD,
        inventory=accounts_machine.INVENTORY,
        in_directory=lambda d: ShardAssigner(d.dispatcher, d.shards, d.keeper),
        in_shard=lambda s: CustomerAccountHandlers(
            s.dispatcher,
            s.passwords,
            s.settings.config,
            s.mail_link,
            has_bought,
            partial(correct_open_orders, s.dispatcher),
        ),
        in_inventory=lambda i: (
            CommonAccountHandlers(i.dispatcher, i.passwords, i.operator.configured),
            StaffHandlers(i.dispatcher, i.operator),
        ),
        in_router=lambda r: StaffRoutes(
            r.routes,
            AccountRoutes(r.routes, r.settings, r.environment, r.locate_locally),
            r.environment,
        ),
    ),
    Feature("accounts", app_calls.CALLS, inventory=app_machine.INVENTORY),
    Feature(
        "accounts",
        totp_calls.CALLS,
        shard=totp_machine.SHARD,
        inventory=totp_machine.INVENTORY,
        in_router=lambda r: TotpRoutes(r.routes, r.settings),
    ),
    Feature(
        "catalogue",
        catalogue_calls.CALLS,
        inventory=catalogue_machine.INVENTORY,
        in_inventory=lambda i: CatalogueHandlers(i.dispatcher),
        in_router=lambda r: CatalogueRoutes(
            r.routes, r.tracker, r.settings, r.environment, r.logger
        ),
    ),
    Feature(
        "catalogue",
        search_calls.CALLS,
        in_inventory=lambda i: (
            i.search_index and SearchHandlers(i.dispatcher, i.search_index)
        ),
        in_router=lambda r: SearchRoutes(r.routes, r.settings),
    ),
    Feature(
        "catalogue",
        sales_calls.CALLS,
        inventory=sales_machine.INVENTORY,
        in_inventory=lambda i: SalePreviewHandler(i.dispatcher),
        jobs=[SalesJob],
    ),
    Feature(
        "catalogue",
        product_ids_calls.CALLS,
        inventory=product_ids_machine.INVENTORY,
        in_inventory=lambda i: ProductIdHandlers(i.dispatcher),
        jobs=[ProductIndexJob],
    ),
    Feature(
        "shopping",
        carts_calls.CALLS,
        shard=carts_machine.SHARD,
        in_shard=lambda s: CartHandlers(s.dispatcher, s.carts),
    ),
    Feature(
        "settings",
        settings_calls.CALLS,
        inventory=settings_machine.INVENTORY,
        in_directory=lambda d: FileRegistry(d.dispatcher),
        in_inventory=lambda i: SettingsHandlers(
            i.dispatcher,
            i.shop,
            i.currency,
            pickup_rates.encode_for_carts,
            decimal_point.check_change,
            has_stripe=i.has_stripe,
            has_mail=i.subscribers.has_mail,
        ),
        in_router=lambda r: SettingsRoutes(r.routes, r.settings, r.currency),
    ),
    Feature(
        "settings",
        tax_table_calls.CALLS,
        inventory=tax_table_machine.INVENTORY,
        in_inventory=lambda i: TaxTableHandlers(i.dispatcher),
        jobs=[TaxCleanupJob],
    ),
    Feature(
        "settings",
        discounts_calls.CALLS,
        inventory=discounts_machine.INVENTORY,
        in_inventory=lambda i: DiscountHandlers(i.dispatcher, shipping_method_ids),
    ),
    Feature(
        "settings",
        pages_calls.CALLS,
        inventory=pages_machine.INVENTORY,
        in_router=lambda r: PageRoutes(r.routes, r.environment),
    ),
    Feature(
        "settings",
        redirects_calls.CALLS,
        inventory=redirects_machine.INVENTORY,
        in_inventory=lambda i: RedirectHandlers(i.dispatcher),
        in_router=lambda r: RedirectRoutes(r.routes, r.environment),
    ),
    Feature(
        "shopping",
        pricing_calls.CALLS,
        shard=pricing_machine.SHARD,
        inventory=pricing_machine.INVENTORY,
        in_shard=lambda s: QuoteHandlers(
            s.dispatcher, s.inventory, s.settings.config.terms, s.guesses
        ),
        in_inventory=lambda i: PricingHandlers(i.dispatcher),
        in_router=lambda r: PricingRoutes(
            r.routes, r.pricer, r.tracker, r.guesses, r.environment.clock
        ),
    ),
    Feature(
        "shopping",
        checkout_calls.CALLS,
        shard=checkout_machine.SHARD,
        inventory=checkout_machine.INVENTORY,
        in_shard=lambda s: CheckoutHandlers(
            s.dispatcher,
            s.carts,
            s.coordinator,
            s.settings,
            s.currency,
            s.guesses,
        ),
        in_inventory=lambda i: AllocationHandlers(i.dispatcher),
        in_router=lambda r: CheckoutRoutes(r.routes, r.pricer, r.guesses),
    ),
    Feature(
        "shopping", addresses_calls.CALLS, in_router=lambda r: AddressRoutes(r.routes)
    ),
    Feature(
        "orders",
        orders_calls.CALLS,
        shard=orders_machine.SHARD,
        inventory=orders_machine.INVENTORY,
        in_shard=lambda s: OrderHandlers(s.dispatcher, s.coordinator),
        in_inventory=lambda i: OffsetHandlers(i.dispatcher, i.subscribers.register_new),
        in_router=lambda r: OrderRoutes(
            r.routes, r.shard_ids, r.order_feed, r.environment, r.logger
        ),
    ),
    Feature(
        "orders",
        swaps_calls.CALLS,
        shard=swaps_machine.SHARD,
        inventory=swaps_stock.INVENTORY,
        in_shard=lambda s: SwapHandlers(
            s.dispatcher, s.carts, s.coordinator, s.inventory
        ),
        in_inventory=lambda i: serve_stock(i.dispatcher),
        in_router=lambda r: SwapRoutes(r.routes, r.shard_ids),
    ),
    Feature(
        "orders",
        notifications_calls.CONFIRMATION_CALLS,
        shard=confirmations.SHARD,
        in_shard=lambda s: ConfirmationHandlers(s.dispatcher, s.coordinator),
        in_router=lambda r: ConfirmationRoutes(r.routes, r.shard_ids),
    ),
    Feature(
        "orders",
        staff_orders_calls.CALLS,
        shard=staff_orders_machine.SHARD,
        in_shard=lambda s: StaffOrderHandlers(
            s.dispatcher,
            s.coordinator,
            s.settings,
            s.currency,
            s.inventory,
            mail=bool(s.mail_link),
        ),
        in_router=lambda r: StaffOrderRoutes(
            r.routes, r.shard_ids, r.settings, r.environment.clock, mail=r.mail
        ),
        jobs=[PaymentMoveJob],
    ),
    Feature(
        "orders",
        staff_orders_calls.DRAFT_CALLS,
        in_router=lambda r: DraftRoutes(r.routes, r.shard_ids, r.settings, r.currency),
    ),
    Feature(
        "orders",
        payments_calls.CALLS,
        shard=payments_machine.SHARD,
        inventory=payments_machine.INVENTORY,
        in_shard=lambda s: PaymentSessionHandlers(s.dispatcher, s.coordinator),
        in_inventory=lambda i: UnmatchedPaymentHandlers(i.dispatcher),
        in_router=lambda r: PaymentRoutes(
            r.routes, r.payments, r.stripe, r.settings, r.environment.clock
        ),
        outside_jobs=[make_stripe_job],
    ),
    Feature(
        "settings",
        checkout_calls.CLOSING_CALLS,
        inventory=closing.INVENTORY,
        in_inventory=lambda i: ClosingHandlers(i.dispatcher),
        in_router=lambda r: ClosingRoutes(r.routes, r.settings, r.environment),
    ),
    Feature("orders", (), shard=steps_machine.SHARD),
    Feature("orders", refunds_calls.CALLS, shard=refunds_machine.SHARD),
    Feature(
        "orders",
        [order_indexer.INDEX_ORDERS],
        shard=order_index_machine.SHARD,
        in_shard=lambda s: order_indexer.serve(s.dispatcher),
        jobs=[OrderIndexJob],
    ),
    Feature(
        "orders",
        restores_calls.CALLS,
        shard=restores_machine.SHARD,
        inventory=restores_machine.INVENTORY,
        in_shard=lambda s: RestoreReviewFollower(s.dispatcher, s.coordinator),
        in_inventory=lambda i: RestoreReviewReader(
            i.dispatcher, webhooks_machine.list_labels
        ),
        in_router=lambda r: RestoreReviewRoutes(r.routes),
        jobs=[RestoreReviewJob],
    ),
    Feature("orders", orders_calls.NUMBER_CALLS, inventory=next_number.INVENTORY),
    Feature(
        "orders",
        books_calls.CALLS,
        shard=books_machine.SHARD,
        inventory=books_machine.INVENTORY,
        in_shard=lambda s: DocumentHandlers(s.dispatcher),
        in_inventory=lambda i: LedgerHandlers(i.dispatcher, i.shop),
        in_router=lambda r: BooksRoutes(
            r.routes, r.shard_ids, r.settings, r.environment
        ),
        jobs=[BooksJob],
    ),
    Feature(
        "orders",
        withdrawals_calls.CALLS,
        shard=withdrawals_machine.SHARD,
        in_shard=lambda s: WithdrawalHandlers(s.dispatcher),
        in_router=lambda r: WithdrawalRoutes(r.routes, r.settings, r.environment),
        jobs=[make_withdrawals_job],
    ),
    Feature("orders", holds_calls.CALLS, jobs=[HoldsJob]),
    Feature(
        "catalogue",
        product_reviews_calls.CALLS,
        inventory=product_reviews_machine.INVENTORY,
        in_inventory=lambda i: ProductReviewHandlers(i.dispatcher),
        in_router=lambda r: ProductReviewRoutes(r.routes, r.settings),
        jobs=[ReviewErasureJob],
    ),
    Feature("catalogue", upload_calls.CALLS, inventory=upload_rules.INVENTORY),
    Feature(
        "orders",
        review_requests_calls.CALLS,
        inventory=review_requests_machine.INVENTORY,
        outside_jobs=[make_request_job],
    ),
    Feature(
        "accounts",
        unsubscribes_calls.CALLS,
        shard=unsubscribes_machine.SHARD,
        inventory=unsubscribes_machine.INVENTORY,
        in_shard=lambda s: SweepHandler(s.dispatcher),
        in_inventory=lambda i: RecordHandler(i.dispatcher),
        in_router=lambda r: UnsubscribeRoutes(r.routes, r.environment.clock),
        jobs=[UnsubscribeJob],
        outside_jobs=[make_unsubscribes_mail_job],
    ),
    Feature(
        "accounts",
        customers_calls.CALLS,
        shard=customers_machine.SHARD,
        in_shard=lambda s: ReleaseHandlers(s.dispatcher),
    ),
    Feature(
        "accounts",
        customers_calls.GUEST_CALLS,
        in_shard=lambda s: GuestHandlers(s.dispatcher),
        in_router=lambda r: GuestRoutes(r.routes, r.shard_ids),
    ),
    Feature(
        "accounts",
        [migration_job.MIGRATE_ORDERS],
        shard=migration.SHARD,
        in_shard=lambda s: migration_job.serve(s.dispatcher),
        jobs=[migration_job.OrderMigrationJob],
    ),
    Feature(
        "orders",
        kept_orders_calls.CALLS,
        shard=kept_orders_rules.SHARD,
        in_shard=lambda s: KeptOrderHandlers(s.dispatcher),
        in_router=lambda r: (
            KeptOrderRoutes(r.routes, r.shard_ids),
            OtherShardRoutes(r.routes),
            JoiningLogin(r.routes, r.environment.clock),
        ),
    ),
    Feature(
        "orders",
        settlement_job.CALLS,
        shard=old_transfers.SHARD,
        in_shard=lambda s: settlement_job.serve(s.dispatcher),
        jobs=[settlement_job.SettlementJob],
    ),
    Feature(
        "orders",
        order_lists_calls.CALLS,
        in_shard=lambda s: KeyCache(s.dispatcher),
        in_router=lambda r: OrderListRoutes(r.routes),
    ),
    Feature(
        "orders",
        buyers_calls.CALLS,
        in_router=lambda r: BuyerRoutes(r.routes, r.environment.clock),
    ),
    Feature(
        "orders",
        preorders_calls.CALLS,
        shard=preorder_delays.SHARD,
        in_router=lambda r: (
            PreorderListRoute(r.routes, r.tracker.cache, r.environment),
            PreorderRoutes(r.routes, r.settings, r.environment),
        ),
    ),
    Feature("orders", visits_calls.CALLS, inventory=visits_machine.INVENTORY),
    Feature(
        "orders",
        overview_calls.CALLS,
        in_shard=lambda s: OrderCountHandler(s.dispatcher),
        in_router=lambda r: OverviewRoutes(
            r.routes, r.tracker.cache, r.settings, r.environment
        ),
    ),
    Feature(
        "orders",
        notifications_calls.CALLS,
        shard=notifications_machine.SHARD,
        inventory=notifications_machine.INVENTORY,
        in_inventory=lambda i: (
            SubscriberHandlers(i.dispatcher, i.mail_checker),
            MailCheckHandler(i.dispatcher, i.mail_checker),
        ),
        in_router=lambda r: MailPreviewRoutes(
            r.routes, r.settings, r.logos, r.environment.wall
        ),
        jobs=[make_document_job],
        outside_jobs=[make_notification_job, make_notice_job, make_low_stock_job],
    ),
    Feature(
        "orders",
        webhooks_calls.CALLS,
        inventory=webhooks_machine.INVENTORY,
        in_inventory=lambda i: serve_webhooks(
            i.dispatcher, allow_private=i.private_webhooks
        ),
        outside_jobs=[WebhooksJob],
    ),
    Feature(
        "accounts",
        inventory=token_expiry_machine.INVENTORY,
        in_inventory=lambda i: TokenUseRecorder(i.dispatcher),
        jobs=[TokenExpiryJob],
    ),
    Feature(
        "catalogue",
        pictures_calls.CALLS,
        in_inventory=lambda i: i.pictures.serve(i.dispatcher) if i.pictures else None,
    ),
    Feature(
        "catalogue",
        catalogue_calls.PICTURE_COPY_CALLS,
        inventory=picture_copies.INVENTORY,
    ),
    Feature("catalogue", last_imports.CALLS, inventory=last_imports.INVENTORY),
    Feature("catalogue", deliveries.CALLS, inventory=deliveries.INVENTORY),
    Feature(
        "shopping",
        (shop_info.GET_SHOP,),
        in_router=lambda r: shop_info_routes.ShopInfoRoutes(
            r.routes, r.settings, r.currency, mail=r.mail, stripe=r.stripe is not None
        ),
    ),
    # The calls, tables and commands that belong to no feature.
    Feature(
        "shopping",
        api_calls.CALLS,
        directory=common.DIRECTORY,
        shard=common.SHARD,
        inventory=common.INVENTORY,
        in_directory=lambda d: WitnessHandlers(d.dispatcher),
        in_shard=lambda s: WitnessHandlers(s.dispatcher),
        in_inventory=lambda i: WitnessHandlers(i.dispatcher),
    ),
)
"""The features, in the order in which their handlers, routes and jobs are created.

If one feature overrides a route of another, it must be listed later. The API
documentation also lists the calls of each topic in this order.
"""
