"""The lint rules on which the security policy relies stay enabled."""

import tomllib

import pytest

from tests.repository import TOP

RULES = {
    "S102": "exec",
    "S301": "pickle",
    "S302": "marshal",
    "S307": "eval",
    "S608": "SQL built from strings",
    "TID251": "guessable random values",
}
"""The code of each ruff rule, and what the rule forbids."""


@pytest.mark.parametrize("rule", RULES)
def test_rule_is_enabled(rule: str) -> None:
    project = tomllib.loads((TOP / "pyproject.toml").read_text("utf-8"))
    lint = project["tool"]["ruff"]["lint"]

    assert rule.rstrip("0123456789") in lint["select"], RULES[rule]
    assert rule not in lint["ignore"], RULES[rule]
