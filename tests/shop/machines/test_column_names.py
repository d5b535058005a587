"""PostgreSQL's dialect recognises a text column by its name alone."""

from cartnet.shop.assembly.machines import TABLES

STORED_WITH_BOTH_TYPES = {
    "attempt",
    "change",
    "day",
    "event",
    "number",
    "rates",
    "swaps",
    "tax",
}


def test_no_new_name_is_text_in_one_table_and_a_number_in_another() -> None:
    """PostgreSQL would sort the text column by language, and not by its bytes."""
    columns = [column for table in TABLES.values() for column in table.columns]
    texts = {column.name for column in columns if column.type == "TEXT"}
    others = {column.name for column in columns if column.type != "TEXT"}

    assert texts & others == STORED_WITH_BOTH_TYPES
