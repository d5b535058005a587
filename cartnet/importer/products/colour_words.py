"""Recognises the names of common colours and patterns, in the importer's languages."""

import re
from functools import lru_cache
from typing import Final

from cartnet.base.folded_text import fold

_WORDS: Final = (
    # English
    "black|white|gr[ae]y|red|green|blue|yellow|orange|pink|purple|violet|brown|beige"
    "|gold(en)?|silver|bronze|copper|brass|navy|teal|turquoise|aqua|cyan|indigo|denim"
    "|olive|khaki|sage|mint|lime|emerald|cream|ivory|ecru|natural|nude|sand|stone|tan"
    "|camel|taupe|oat(meal)?|chocolate|coffee|mocha|charcoal|slate|anthracite|graphite"
    "|burgundy|bordeaux|maroon|wine|rust|terracotta|coral|peach|salmon|blush|rose|plum"
    "|lilac|lavender|mauve|magenta|fuchsia|mustard|ochre|amber|champagne|cognac|clear"
    r"|transparent|rainbow|multi(colo\w+)?|floral|stripe[sd]?|check(ed)?|plaid|dots"
    "|leopard|camo(uflage)?|solid"
    # French
    "|noire?|blanc(he)?|grise?|rouge|verte?|bleue?|jaune|marron|brune?|dore|argente?"
    "|marine|creme|kaki"
    # Spanish, Portuguese and Italian
    "|(negr|blanc|roj|amarill|morad|dorad|platead|pret|branc|vermelh|amarel|rox|dourad"
    "|pratead|ner|bianc|grigi|ross|giall|azzurr|dorat)[oa]|verde|azul|blu|rosa|viola"
    "|violeta|[nl]aranja|arancione|cinza|cinzento|marrom|marrone|castanho|oro|plata"
    "|prata|argento|celeste"
    # Polish and Russian
    "|(czarn|bial|szar|czerwon|zielon|niebiesk|zolt|rozow|fioletow|brazow|bezow|zlot"
    "|srebrn|granatow|pomaranczow)[aeiy]"
    r"|(черн|бел|сер|красн|зелен|син|голуб|желт|розов|фиолетов|коричнев|бежев)\w\w"
    # German, Dutch and Swedish, which make compounds such as "dunkelblau"
    r"|\w*(schwarz|weiss|grau|grue?n|blau|gelb|braun|lila|silber|zwart|grijs|rood|groen"
    "|blauw|geel|bruin|paars|roze|oranje|svart|gron)"
    "|(hell|dunkel|wein)?rot|(ljus|mork)?(vit|gra|rod|bla|gul)|wit|goud|zilver|guld"
    "|bunt|natur|tue?rkis|anthrazit|oliv"
)
_COLOUR: Final = re.compile(rf"\b(?:light|dark|off)?(?:{_WORDS})\b")


@lru_cache(maxsize=1024)
def has_colour_word(text: str) -> bool:
    """Return whether a text such as ``navy-blue`` names a colour or a pattern."""
    return _COLOUR.search(fold(text)) is not None
