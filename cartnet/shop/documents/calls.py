"""The internal call that reads an invoice or a credit note from its shard."""

from typing import Annotated, Final

from msgspec import Meta

from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import OrderId
from cartnet.shop.documents.results import Document

DocumentId = Annotated[
    str, Meta(pattern=r"\A[0-9]{1,18}-[01]\Z", description="a document's id")
]


class ReadDocumentArgs(Arguments, frozen=True):
    order: OrderId
    document: DocumentId


READ_DOCUMENT: Final = Call(
    "read_document",
    ReadDocumentArgs,
    "replica",
    response=Document,
    is_large=True,
    group="shard",
)
