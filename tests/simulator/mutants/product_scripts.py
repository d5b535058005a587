"""Situations of drops, choices and regrouping that random faults seldom produce."""

from cartnet.verification.simulator.world import EPOCH
from tests.simulator.mutants.staff_scripts import ask
from tests.simulator.profiles import ScriptedRun


def buy_before_drop(run: ScriptedRun) -> None:
    """A shopper checks out an item that is available only tomorrow."""
    run.open_idle_shop()
    ask(run, "change_item", item="A", available_from=int(EPOCH) + 86_400)
    run.call("add_to_cart", item="A", quantity=1)
    run.call("checkout")
    ask(run, "change_item", item="A", available_from=0)


def buy_removed_choice(run: ScriptedRun) -> None:
    """A shopper checks out a choice that staff have removed since she picked it."""
    run.open_idle_shop()
    field = {"label": "Grind", "choices": ["Whole", "Fine"]}
    ask(run, "change_item", item="A", text_field=field)
    run.call("add_to_cart", item="A", quantity=1, text="Fine")
    ask(run, "change_item", item="A", text_field=field | {"choices": ["Whole"]})
    run.call("checkout")


def buy_after_regrouping(run: ScriptedRun) -> None:
    """A shopper buys a product whose group was renamed during its sale."""
    run.open_idle_shop()
    ask(run, "change_item", item="A", group="Hat")
    ask(run, "put_sale", sale="hats", percent="40", groups=["Hat"])
    ask(run, "change_items", items=[{"ids": ["A"], "group": "Cap"}])
    run.call("add_to_cart", item="A", quantity=1)
    run.call("checkout")
