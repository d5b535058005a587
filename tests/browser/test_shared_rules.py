"""The scripts' side of the rules that the server implements too."""

from tests.browser.browsers import Browsers
from tests.browser.operator_page import open_without_bundle
from tests.browser.storefront.steps import IMPORT
from tests.shared_rules import RULES


def test_javascript(browsers: Browsers) -> None:
    """One page runs all rules, because opening it takes far longer than they do."""
    page = browsers.page()
    open_without_bundle(page)
    wrong = {}
    for name, rule in RULES.items():
        results = page.evaluate(
            f"""async ([script, cases]) => {{
              const module = await ({IMPORT})(`../${{script}}`);
              const {{ inLanguage }} = await ({IMPORT})("../lib/i18n.js");
              const {{ setCurrency }} = await ({IMPORT})("../lib/format.js");
              return Promise.all(cases.map(([tag, values]) => inLanguage(tag, () => {{
                setCurrency({{ currency: "USD", decimals: 2 }});
                return ({rule.javascript})(module, ...values);
              }})));
            }}""",
            [rule.script, rule.cases()],
        )
        actual = rule.with_results(results)
        if failed := [each for each in actual if each not in rule.examples]:
            wrong[name] = failed
    assert wrong == {}
