"""The server's side of the rules that the scripts implement too."""

import pytest

from cartnet.base.i18n import use_language
from tests.shared_rules import RULES


@pytest.mark.parametrize("name", RULES)
def test_python(name: str) -> None:
    rule, results = RULES[name], []
    for tag, arguments in rule.cases():
        with use_language(tag):
            results.append(rule.python(*arguments))
    assert rule.with_results(results) == rule.examples
