"""The commands that each state machine accepts."""

from __future__ import annotations

from cartnet.replication.objects.commands import InitGroup, RecordClockSkew
from cartnet.shop.accounts.commands import (
    AssignShard,
    ChangeAccount,
    CloseSession,
    CreateAccount,
    CreateGuest,
    CreateResetToken,
    CreateToken,
    DeleteAccount,
    EndSessions,
    OpenSession,
    PutStaff,
    ReassignShard,
    RemoveStaff,
    RemoveToken,
    RevokeResets,
    SetOperatorPassword,
    SetPassword,
)
from cartnet.shop.carts.commands import (
    AddToCart,
    MergeCart,
    RemoveFromCart,
    SetQuantity,
)
from cartnet.shop.catalogue.commands import (
    AddImportItems,
    BeginImport,
    CancelImport,
    ChangeItem,
    ChangeStock,
    CommitImport,
    ContinueImport,
    ImportItems,
    PutItem,
    RemoveItem,
    ResetInventory,
    SetStock,
    StageItems,
)
from cartnet.shop.checkout.commands import (
    AllocateBatch,
    AllocateStock,
    BeginCheckout,
    FinishCheckout,
    FinishRestock,
    Restock,
)
from cartnet.shop.customers.commands import RaiseEpoch, ReleaseName
from cartnet.shop.discounts.commands import PutDiscount, RemoveDiscount
from cartnet.shop.notifications.commands import (
    CountMail,
    PruneSubscribers,
    RecordMailFailure,
    RemoveMailFailure,
    RetryMail,
    UpdateSubscriber,
)
from cartnet.shop.orders.commands import (
    AssignOffsets,
    CancelOrder,
    ConfirmPayment,
    ConfirmRefund,
    ExpireOrder,
    ExtendPayment,
    MarkOrder,
)
from cartnet.shop.pages.commands import PutPage, RemovePage
from cartnet.shop.payments.commands import (
    ClosePaymentSession,
    OpenPaymentSession,
    RecordUnmatchedPayment,
    ResolveUnmatchedPayment,
)
from cartnet.shop.pricing.commands import RecordCurrency
from cartnet.shop.refunds.commands import RefundOrder, UpdateRefund
from cartnet.shop.sessions.commands import ExtendSession
from cartnet.shop.settings.commands import SaveSettings
from cartnet.shop.shards.commands import MapCommand

DirectoryCommand = (
    InitGroup | RecordClockSkew | AssignShard | ReassignShard | MapCommand
)

ShardCommand = (
    InitGroup
    | RecordClockSkew
    | RecordCurrency
    | CreateAccount
    | CreateGuest
    | SetPassword
    | CreateResetToken
    | RevokeResets
    | ChangeAccount
    | EndSessions
    | DeleteAccount
    | RaiseEpoch
    | ReleaseName
    | OpenSession
    | ExtendSession
    | CloseSession
    | AddToCart
    | SetQuantity
    | RemoveFromCart
    | MergeCart
    | BeginCheckout
    | FinishCheckout
    | MarkOrder
    | CancelOrder
    | ConfirmPayment
    | ConfirmRefund
    | ExpireOrder
    | FinishRestock
    | ExtendPayment
    | RefundOrder
    | UpdateRefund
    | OpenPaymentSession
    | ClosePaymentSession
)

InventoryCommand = (
    InitGroup
    | RecordClockSkew
    | RecordCurrency
    | OpenSession
    | SetPassword
    | EndSessions
    | ExtendSession
    | CloseSession
    | SetOperatorPassword
    | PutItem
    | ChangeItem
    | RemoveItem
    | ChangeStock
    | SetStock
    | ResetInventory
    | AllocateStock
    | AllocateBatch
    | Restock
    | AssignOffsets
    | UpdateSubscriber
    | PruneSubscribers
    | RecordMailFailure
    | RemoveMailFailure
    | RetryMail
    | CountMail
    | CreateToken
    | RemoveToken
    | StageItems
    | ImportItems
    | BeginImport
    | AddImportItems
    | CommitImport
    | CancelImport
    | ContinueImport
    | PutStaff
    | RemoveStaff
    | SaveSettings
    | PutDiscount
    | RemoveDiscount
    | PutPage
    | RemovePage
    | RecordUnmatchedPayment
    | ResolveUnmatchedPayment
)
