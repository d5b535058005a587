"""The search index's tables, and its interfaces to SQLite and PostgreSQL."""

from collections.abc import Callable, Sequence
from enum import IntEnum
from typing import Any, Final, Protocol

import msgspec

from cartnet.base.errors import ApiError

LAYOUT: Final = 2
"""The version of the index's tables.

Increase it with any change but a column with a default, which makes existing indexes
rebuild. On PostgreSQL, two releases share the tables during an upgrade, and each would
discard the other's index. A new layout therefore needs new names for the tables too.
"""

TEXT_VERSION: Final = 2
"""The version of the folded texts, sort keys and tokens in the tables.

If an index has another version when it is opened, SQLite's is rebuilt, and PostgreSQL's
is corrected in place. Both keep answering meanwhile.
"""

TABLES: Final = {
    "search_state": "number {key}, state {text}",
    "search_items": (
        "number {key}, product {integer}, id {text}, id_hash {integer},"
        " availability {integer}, price {integer}, stock {integer}, tracked {integer},"
        " pictured {integer}, category {text}, option_key {text},"
        " position {integer} DEFAULT 0, reduced {integer} DEFAULT 0,"
        " options {text} DEFAULT '', option_labels {text} DEFAULT ''"
    ),
    # Texts have their own table, because many queries read many item rows.
    "search_texts": "number {key}, title {text}, words {text}",
    # A product has a row in the list of everything, which is list 0, and in the list of
    # each category that contains it. Its availability, price and item come from the
    # variant that represents it.
    "search_products": (
        "list {integer}, number {integer}, product_key {text}, name_key {text},"
        " availability {integer}, price {integer}, item {text},"
        " PRIMARY KEY (list, number)"
    ),
    # Sums over a product's variants, so that no request reads all of a large group.
    "search_sums": (
        "product {integer}, availability {integer}, category {text}, items {integer},"
        " stock {integer}, PRIMARY KEY (product, availability, category)"
    ),
    "search_categories": (
        "path {text}, parent {text}, sort_key {text}, products {integer},"
        " visible {integer}, PRIMARY KEY (path)"
    ),
}
"""The columns of each table. Each database engine fills in its own SQL types."""


class Availability(IntEnum):
    """Whether an item can be bought. A product has the lowest value of its variants."""

    IN_STOCK = 0
    SOLD_OUT = 1
    HIDDEN = 2
    HIDDEN_SOLD_OUT = 3


VISIBLE: Final = f"availability < {Availability.HIDDEN:d}"
HIDDEN: Final = f"availability >= {Availability.HIDDEN:d}"
IN_STOCK: Final = (
    f"availability IN ({Availability.IN_STOCK:d}, {Availability.HIDDEN:d})"
)
STOCK_MATTERS: Final = f"{VISIBLE} AND tracked = 1"

_NEWER_INDEXES: Final = (
    "INDEX search_positioned ON search_items (product, position) WHERE position > 0",
    "INDEX search_reduced ON search_items (number) WHERE reduced = 1",
)

_OPTION_PRICES: Final = (
    "INDEX search_option_prices ON search_items (price, product) WHERE options <> ''"
)

UPGRADES: Final = {
    "search_reduced": (
        "ALTER TABLE search_items ADD COLUMN position {integer} DEFAULT 0",
        "ALTER TABLE search_items ADD COLUMN reduced {integer} DEFAULT 0",
        *(f"CREATE {index}" for index in _NEWER_INDEXES),
    ),
    "search_option_prices": (
        "ALTER TABLE search_items ADD COLUMN options {text} DEFAULT ''",
        "ALTER TABLE search_items ADD COLUMN option_labels {text} DEFAULT ''",
        f"CREATE {_OPTION_PRICES}",
    ),
}
"""The steps that upgrade an older release's tables, in order.

A step is needed if the SQL index that its key names is missing. Each database engine
fills in its own SQL types.
"""

INDEXES: Final = (
    "UNIQUE INDEX search_by_id ON search_items (id)",
    "INDEX search_by_product ON search_items (product, availability, price, id)",
    "INDEX search_by_option ON search_items (product, option_key, id)",
    "INDEX search_pictured ON search_items"
    " (product, availability, id) WHERE pictured = 1",
    f"INDEX search_by_hash ON search_items (id_hash, id) WHERE {VISIBLE}",
    f"INDEX search_by_stock ON search_items (stock, id) WHERE {STOCK_MATTERS}",
    f"INDEX search_hidden ON search_items (number) WHERE {HIDDEN}",
    *_NEWER_INDEXES,
    _OPTION_PRICES,
    "UNIQUE INDEX search_by_key ON search_products (product_key) WHERE list = 0",
    "INDEX search_by_name ON search_products"
    " (list, name_key, product_key, availability)",
    "INDEX search_by_price ON search_products (list, price, product_key, availability)",
    # The next two indexes cover only products in stock. They change only when a product
    # moves in a list, sells out or is restocked.
    "INDEX search_stocked_by_name ON search_products"
    f" (list, name_key, product_key, availability) WHERE {IN_STOCK}",
    "INDEX search_stocked_by_price ON search_products"
    f" (list, price, product_key, availability) WHERE {IN_STOCK}",
    "INDEX search_by_path ON search_categories (sort_key, path)",
    "INDEX search_by_parent ON search_categories (parent, sort_key, path)",
)


class State(msgspec.Struct):
    """The index's progress and totals. It is written with each change to the index.

    :ivar origin: The id of the inventory group that the index was built from.
    :ivar history: The inventory group's id and the revision of the catalogue's last
        reload. If this value changes, the whole catalogue must be compared with the
        index.
    :ivar revision: The catalogue's revision up to which the index includes the changes.
    :ivar pass_after: During a pass over the whole catalogue, the last id compared.
    :ivar is_ready: Whether a pass has ever been completed.
    :ivar last_number: The number of the newest item row. Numbers are never reused.
    :ivar text_version: The ``TEXT_VERSION`` that all rows have, or will have after the
        current pass.
    :ivar has_reductions: Whether the column ``reduced`` is right, or will be after the
        current pass. Only PostgreSQL needs it.
    :ivar has_options: Whether the columns of the options are right, or will be after
        the current pass.
    :ivar has_text_version_2: Whether no process with an older ``TEXT_VERSION`` has
        written since the last pass began. Such a process dropped this field.
    :ivar rewritten_at: The revision since which only stock levels have changed,
        without any item selling out or returning. None if an older release wrote last.
    """

    layout: int = LAYOUT
    origin: str = ""
    history: str = ""
    revision: int = 0
    pass_after: str | None = None
    is_ready: bool = False
    last_number: int = 0
    items: int = 0
    products: int = 0
    hidden: int = 0
    units: int = 0
    sold_out: int = 0
    text_version: int = 0
    has_reductions: bool = False
    has_options: bool = False
    has_text_version_2: bool = False
    rewritten_at: int | None = None

    @property
    def row_format(self) -> tuple[int, bool, bool, bool]:
        """The fields that tell whether an older release has written rows."""
        return (
            self.text_version,
            self.has_reductions,
            self.has_options,
            self.has_text_version_2,
        )

    @property
    def has_older_rows(self) -> bool:
        """Whether the index is in an older release's format, and must be rewritten.

        Its rows can then lack reductions or options, or have outdated search text.
        This becomes false when the rewriting starts, not when it ends.
        """
        return self.row_format != (TEXT_VERSION, True, True, True)

    def mark_rows_current(self) -> None:
        """Record that all rows have this release's format, or will after this pass."""
        self.text_version = TEXT_VERSION
        self.has_reductions = self.has_options = self.has_text_version_2 = True


class IndexDamaged(Exception):
    """The index is damaged, missing or not this catalogue's, and must be rebuilt."""


class DiskFull(IndexDamaged):
    """A write to the index has failed because the disk is full, or may be full."""


class Text(msgspec.Struct, frozen=True):
    """The searchable text of an item, or the part of it that a search asks for.

    :ivar title: The item's name and group, folded (normalised for matching). The title
        of its product, if there is one, follows on a second line.
    :ivar words: All its folded words.
    :ivar category: The paths of its categories, one on each line.
    :ivar is_whole: Whether a search asks for whole words only.
    """

    title: str
    words: str
    category: str
    is_whole: bool = False


class Sql(Protocol):
    """One transaction on the index. Statements are in SQLite's dialect.

    :ivar indexes_options: Whether an index serves :meth:`has_line` on ``options``.
    """

    indexes_options: bool

    def rows(self, statement: str, /, **values: Any) -> list[Any]:
        """Run a query with ``:name`` parameters. ``IN :name`` takes a list."""

    def write(self, statement: str, rows: Sequence[Sequence[Any]], /) -> None:
        """Run a statement with ``?`` parameters once for each row."""

    def index_texts(self, removed: dict[int, Text], added: dict[int, Text], /) -> None:
        """Update the engine's own text index. The keys are item numbers."""

    def candidates(self, *wanted: Sequence[Text]) -> tuple[str, dict[str, Any]]:
        """Return a query for the numbers of candidate items, and its parameters.

        Each argument lists alternative texts. The query finds every item that contains
        at least one text from each list, but may also return false positives.
        """

    def has_line(self, text: str, lines: Sequence[str], /) -> str:
        """Return an SQL condition that ``text`` has at least one of ``lines``.

        The arguments are SQL. Each line of the text must lie between two line breaks.
        """

    def matches(self, text: str, expression: str, /) -> str:
        """Return an SQL condition that ``expression`` matches somewhere in ``text``.

        Both arguments are SQL. The expression's value consists of letters, digits and
        classes such as ``[^a-z]``.
        """


class Draft(Protocol):
    """A new SQLite file that is built beside an open index, and then replaces it.

    Its methods raise :class:`IndexDamaged`. It must be discarded after any failure.
    """

    async def create(self) -> None:
        """Start a file with empty tables, and without ``INDEXES``."""

    async def write[T](self, job: Callable[[Sql], T], *, sync: bool = False) -> T:
        """Run ``job`` on the new file. If ``sync`` is set, sync the whole file too."""

    async def install(self) -> None:
        """Replace the index with this file. Reads of the index wait meanwhile.

        The index is open afterwards, even if this fails.
        """

    async def discard(self) -> None:
        """Try to delete the file, if it exists."""


class Index(Protocol):
    """The storage of the index.

    Its methods raise :class:`IndexDamaged`, or ``ApiError`` for a temporary failure.
    """

    @property
    def draft(self) -> Draft | None:
        """The file for bulk builds, or None if the engine has none."""

    async def open(self) -> bool:
        """Create the tables if there are none. It may be called again after a failure.

        :return: whether the index must be compared with the whole catalogue, because
            the catalogue may have been replaced, or another release has written rows.
        """

    async def read[T](self, job: Callable[[Sql], T]) -> T:
        """Run a job on a consistent snapshot.

        :raises ApiError: :func:`too_much_work`, if the job exceeds the engine's limit.
        """

    async def write[T](self, job: Callable[[Sql], T]) -> T:
        """Run a job in a transaction, while no other job writes."""

    async def discard(self) -> None:
        """Delete the index and its draft. :meth:`open` must be called next."""

    def close(self) -> None:
        """Release all resources. No calls follow."""


def too_much_work() -> ApiError:
    """Return the error for a search that was aborted because it took too long."""
    return ApiError(
        "too_large", "this search takes too long: add a word or choose a category"
    )


def run_all(statements: Sequence[str], sql: Sql) -> None:
    """Run statements that have no parameters."""
    for statement in statements:
        sql.rows(statement)


def read_state(sql: Sql) -> State:
    """Return the index's state.

    :raises IndexDamaged: if it is unreadable, or was written by another release.
    """
    rows = sql.rows("SELECT state FROM search_state")
    if not rows:
        state = State()
        state.mark_rows_current()
        return state
    try:
        state = msgspec.json.decode(rows[0][0], type=State)
    except msgspec.MsgspecError, TypeError:
        raise IndexDamaged("its state is unreadable") from None
    if state.layout != LAYOUT:
        raise IndexDamaged("it was written by another release")
    return state


def write_state(sql: Sql, state: State) -> None:
    sql.write(
        "INSERT INTO search_state VALUES (1, ?)"
        " ON CONFLICT (number) DO UPDATE SET state = excluded.state",
        [(msgspec.json.encode(state).decode(),)],
    )
