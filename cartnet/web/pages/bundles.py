"""Joins scripts and style sheets, so that a page needs few requests.

Each module becomes a block, after the blocks of the modules that it imports::

    { const {h} = modules["js/lib/dom.js"]; ...; modules["js/lib/toast.js"] = {toast}; }

Unlike a function, a block may contain a top-level ``await``. The modules that only
``import()`` reaches form a second bundle, which is loaded on first use. The operator's
page has a single bundle, so it goes on working after an upgrade has removed its files.

rjsmin strips comments and spaces. Neither it nor this module parses JavaScript, so
syntax that either might misread is refused.
"""

import posixpath
import re
from collections.abc import Mapping
from typing import Final

from rjsmin import jsmin

from cartnet.replication.storage.owner import StartError

MAIN: Final = "js/shop/main.js"
EARLY_SCRIPTS: Final = ("js/lib/theme_early.js", "js/shop/early.js")
STYLE_SHEETS: Final = (
    "css/base.css",
    "css/shop/page.css",
    "css/shop/header.css",
    "css/shop/footer.css",
    "css/shop/home.css",
    "css/shop/filters.css",
    "css/shop/cards.css",
    "css/shop/item.css",
    "css/shop/drops.css",
    "css/shop/reviews.css",
    "css/shop/cart.css",
    "css/shop/orders.css",
    "css/shop/account.css",
    "css/checkout.css",
    "css/invoice.css",
    "css/prose.css",
)
OPERATOR_MAIN: Final = "js/operator/main.js"
OPERATOR_BUNDLE: Final = "js/operator/bundle.js"
OPERATOR_STYLE_SHEETS: Final = (
    "css/base.css",
    "css/operator.css",
    "css/orders.css",
    "css/order_list.css",
    "css/overview.css",
    "css/more_menu.css",
    "css/invoice.css",
    "css/books.css",
    "css/items.css",
    "css/import.css",
    "css/review_list.css",
    "css/settings.css",
    "css/prose.css",
)

_LIVE_BINDINGS: Final = {"js/lib/i18n.js": "locale", "js/lib/format.js": "decimals"}
"""The variables that are exported with ``let``, by module.

Importers must see their changes, so they are declared outside the blocks.
"""

_LIVE_NAMES: Final = ", ".join(_LIVE_BINDINGS.values())
_EXPORTS: Final = f"export let modules = {{}}, {_LIVE_NAMES};\n"

_COMMENT: Final = r"(?> //.* | /\*(?s:.*?)\*/ )"
_STRING: Final = r"""(?: "(?:[^"\\\n]++|\\.)*" | '(?:[^'\\\n]++|\\.)*' )"""
_DIVISION: Final = r"/ (?<=[\w)\]][ ]/) =?\s"
_PLAIN_CODE: Final = rf"""(?: (?!import\b)[^`{{}}"'/] | "[^`"\\]*" | {_DIVISION} )"""
_SUBSTITUTION: Final = rf"\$\{{ (?: {_PLAIN_CODE} | \{{ {_PLAIN_CODE}* \}} )* \}}"
_TOKEN: Final = re.compile(
    rf"""
    # rjsmin would drop this line break, which stands for a semicolon.
    (?<=[\w)\]"'`]) (?:[ \r]|{_COMMENT})* (?P<line_break>\n) (?:\s|{_COMMENT})* ["'`#~]

    # These stay as they are, whatever words they contain.
    | {_COMMENT} \n?
    | {_STRING}
    | ` (?: [^`\\$]++ | \\. | \$(?!\{{) | {_SUBSTITUTION} )* `
    | (?: [(,=:\[!&|?] | \breturn ) \s*+  # Here rjsmin recognises a regular expression.
      /(?!\*) (?: [^/\\\[\n] | \\. | \[(?:[^\]\\\n]|\\.)*\] )+ /
    | {_DIVISION}
    | import:  # A property's name.
    | import\(`\.\./\.\./locales/\$\{{\w+\}}\.js`\)  # The bundles' folder is as deep.

    # These are rewritten.
    | ^import[ ]\{{ (?P<names> \s*\w+ (?:,\s*\w+)* ,?\s* ) \}}
      [ ]from[ ]"(?P<path>\.[\w./-]+)";
    | import\( \s* "(?P<lazy_path>\.[\w./-]+)" \s* \)
    | ^export[ ] (?P<kind>const|let|class|(?:async[ ])?function\*?) [ ](?P<name>\w+)

    | (?P<refused> [`/] | (?:import|export|var|modules)\b )
    | \w++ | [ ]++(?=\w)  # Skipping whole words keeps "reimport" from matching.
    """,
    re.VERBOSE | re.MULTILINE,
)
_REMEDIES: Final = {
    "`": "Move the expressions in this template literal into variables.",
    "/": "Move this regular expression into a variable, or put spaces around the /.",
    "import": 'Write import { a, b } from "./file.js"; or import("./file.js").',
    "export": "Write export only before const NAME, function NAME or class NAME.",
    "var": "Use let or const instead of var.",
    "modules": "The name modules is reserved. Choose another.",
}


def bundles(files: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the storefront's joined files by their paths, or none without it.

    :raise StartError: if a script cannot be joined safely.
    """
    if MAIN not in files:
        return {}
    joined = {name: jsmin(text).encode() for name, text in join_scripts(files).items()}
    joined["css/storefront.css"] = b"\n".join(files[name] for name in STYLE_SHEETS)
    return joined


def join_scripts(files: Mapping[str, bytes]) -> dict[str, str]:
    """Return the script bundles by their paths, still with their comments."""
    early = "".join(_Joiner(files).join(name) for name in EARLY_SCRIPTS)
    joiner = _Joiner(files)
    first = joiner.join(MAIN)
    lazy = ""
    while joiner.lazy_modules:
        lazy += joiner.join(joiner.lazy_modules.pop(0))
    imports = f'import {{modules, {_LIVE_NAMES}}} from "./bundle.js";\n'
    return {
        "js/shop/bundle_early.js": early,
        "js/shop/bundle.js": _EXPORTS + first,
        "js/shop/bundle_lazy.js": imports + lazy,
    }


def operator_styles(files: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the operator's joined style sheet by its path, if that page exists."""
    if OPERATOR_MAIN not in files:
        return {}
    styles = b"\n".join(files[name] for name in OPERATOR_STYLE_SHEETS)
    return {"css/operator_bundle.css": styles}


def operator_bundle(files: Mapping[str, bytes]) -> bytes:
    """Return the operator's script bundle. This is too slow for the reactor's thread.

    :raise StartError: if a script cannot be joined safely.
    """
    stripped: str = jsmin(join_operator_scripts(files))
    return stripped.encode()


def join_operator_scripts(files: Mapping[str, bytes]) -> str:
    """Return the operator's script bundle, still with its comments."""
    joiner = _Joiner(files)
    blocks = joiner.join(OPERATOR_MAIN)
    if joiner.lazy_modules:
        raise StartError(
            f"The operator's page cannot load {joiner.lazy_modules[0]} with import()."
            ' Write import { a, b } from "./file.js"; instead.'
        )
    return _EXPORTS + blocks


class _Joiner:
    """Turns modules into blocks, each module only once.

    :ivar lazy_modules: the modules that the blocks so far load with ``import()``.
    """

    def __init__(self, files: Mapping[str, bytes]) -> None:
        self.lazy_modules: list[str] = []
        self._files = files
        self._visited: set[str] = set()
        self._exports: dict[str, list[str]] = {}

    def join(self, module: str) -> str:
        """Return the blocks of a module and its imports, except earlier ones."""
        if module in self._visited:
            return ""
        self._visited.add(module)
        blocks: list[str] = []
        imports: list[str] = []
        exports: list[str] = []

        def rewrite(token: re.Match[str]) -> str:
            match token.lastgroup:
                case "path":
                    target = self._resolve(module, token)
                    blocks.append(self.join(target))
                    imports.append(self._import(module, token, target))
                    return ""
                case "lazy_path":
                    target = self._resolve(module, token)
                    self.lazy_modules.append(target)
                    return f'import("./bundle_lazy.js").then(() => modules["{target}"])'
                case "name" if token["kind"] != "let":
                    exports.append(token["name"])
                    return token[0].removeprefix("export ")
                case "name" if token["name"] == _LIVE_BINDINGS.get(module):
                    return token["name"]
                case "name" | "refused":
                    raise _error(module, token, _REMEDIES[token["refused"] or "export"])
                case "line_break":
                    raise _error(module, token, "End the statement with a semicolon.")
            return token[0]

        body = _TOKEN.sub(rewrite, self._files[module].decode())
        self._exports[module] = exports
        if exports:
            body += f'\nmodules["{module}"] = {{{", ".join(exports)}}};'
        return "".join([*blocks, "{\n", *imports, body, "\n}\n"])

    def _resolve(self, module: str, token: re.Match[str]) -> str:
        path = token["path"] or token["lazy_path"]
        target = posixpath.normpath(f"{module}/../{path}")
        if target not in self._files:
            raise _error(module, token, f"There is no {target}. Correct the path.")
        return target

    def _import(self, module: str, token: re.Match[str], target: str) -> str:
        """Return the declaration that replaces an import from ``target``."""
        if target not in self._exports:
            raise _error(module, token, f"{target} depends on it. Remove the cycle.")
        live = _LIVE_BINDINGS.get(target)
        names = [name for name in re.findall(r"\w+", token["names"]) if name != live]
        for name in names:
            if name not in self._exports[target]:
                raise _error(module, token, f"Export {name} from {target}.")
        return f'const {{{", ".join(names)}}} = modules["{target}"];\n'


def _error(module: str, token: re.Match[str], remedy: str) -> StartError:
    line = token.string.count("\n", 0, token.start()) + 1
    return StartError(f"The script {module} cannot be joined at line {line}. {remedy}")
