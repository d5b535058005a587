"""Confirms an action on the selected rows of a list."""

from playwright.sync_api import expect


def confirm(modal, verb):
    modal.get_by_role("button", name=verb).click()
    expect(modal).to_have_count(0)
