"""A write by staff says which values it saw, unless it has a reason not to."""

import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.shop.assembly.definitions import ROUTED
from tests.shop.api.expected_cases import ExpectedValues, change
from tests.shop.books.bookshop import Bookshop

CONDITIONAL = """
    change_item change_items change_settings correct_order put_discount put_item
    put_page put_sale put_staff refund_order remove_page
"""
"""The writes that replace a value, and can be refused if somebody has changed it."""

ADDITIVE = """
    add_delivery add_import_items add_uploaded_reviews announce_preorder_delay
    begin_import confirm_payment create_app_key create_order create_reset create_token
    hold_order issue_invoice note_order record_last_imports resend_confirmation
    send_test_mail ship_order stage_items stage_tax_rates update_inventory
"""
"""The writes that replace nothing, so two of them can both take effect."""

UNCONDITIONAL = {
    "It ends something, whatever its values are.": """
        cancel_import cancel_order clear_redirects delete_account discard_mail
        discard_withdrawals end_sessions erase_guest erase_order finish_restore_review
        release_order remove_discount remove_item remove_redirect remove_sale
        remove_tax_table remove_token remove_uploaded_reviews remove_webhook
        resolve_unmatched_payment resolve_withdrawal resume_receiver retry_mail
        unsubscribe_customer
    """,
    "Its rule refuses it unless the present state allows it.": """
        confirm_refund extend_payment move_payment release_preorders rename_category
        set_next_order_number start_invoice_series swap_items use_picture_copy
    """,
    "A file or another program is the authority for these values.": """
        annotate_order commit_import import_items put_redirects put_webhook
        reset_inventory switch_tax_table
    """,
    "It is a single decision, and the latest one counts.": """
        change_account change_app change_product_review create_trial_link mark_order
        require_totp
    """,
}
"""The other writes, by the reason why they take no precondition."""


@pytest.fixture
def shop(request):
    shop = Bookshop(version=getattr(request, "param", versions.NEWEST))
    yield shop
    shop.stop()


def test_every_write_by_staff_is_listed_once():
    listed = " ".join([CONDITIONAL, ADDITIVE, *UNCONDITIONAL.values()]).split()

    assert sorted(listed) == sorted(n for n, c in ROUTED.items() if c.is_staff_write)
    for name in CONDITIONAL.split():
        arguments = ROUTED[name].arguments.__struct_fields__
        assert any(each.startswith("expected") for each in arguments), name


@pytest.mark.parametrize("shop", [versions.V15], indirect=True)
def test_a_group_in_an_upgrade_names_the_argument_that_it_refuses(shop):
    with pytest.raises(ApiError) as refused:
        change(shop, {"brand": "A"}, {"brand": None}, key="edit")

    assert refused.value.details == {"upgrading": True, "argument": "expected"}
    change(shop, {"brand": "A"}, key="edit")


class TestExpectedValues(ExpectedValues):
    """Runs the shared cases on SQLite."""
