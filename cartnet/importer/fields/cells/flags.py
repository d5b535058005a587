"""The words for yes and no, in many languages."""

import re
import unicodedata
from functools import lru_cache
from typing import Final

_YES: Final = frozenset(
    "1 true yes y x ja oui si sí sì wahr vrai verdadero vero verdadeiro waar sim tak да"
    " истина active j s ano áno igen evet ναι так kyllä da はい 是 예 ใช่ ✓ ✔".split()
)
_NO: Final = frozenset(
    "0 -1 false no n nein non falsch faux falso onwaar não nie nee нет ложь draft"
    " archived inactive unlisted nao nej nei ne nem hayır hayir όχι οχι ні ei いいえ 否"
    " 아니요 아니오 ไม่ ไม่ใช่".split()
)


@lru_cache(maxsize=64)
def yes_or_no(cell: str) -> bool | None:
    """Return whether a cell says yes or no, or None if it says neither."""
    word = re.sub(r"[.,]0+$", "", unicodedata.normalize("NFKC", cell).casefold())
    return word in _YES if word in _YES or word in _NO else None
