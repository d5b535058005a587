"""Recognises WooCommerce's exports, whose column titles are in the shop's language.

A complete export has a fixed order of columns, which identifies them in any language.
An export of selected columns is understood in the languages that are listed here.
"""

import re
from collections.abc import Sequence, Set
from itertools import groupby
from typing import Final

from cartnet.importer.fields.columns.column_names import (
    normalise_title,
    role_of,
)

_TRANSLATIONS: Final = {
    "id": "kimlik|identyfikator|מזהה|المعرف|代碼",
    "type": "typ|tipo|тип|tur|タイプ|类型|類型|형식|סוג|النوع|tipe|loại|laji",
    "sku": "cod|ugs|מק ט|رمز المنتج sku|貨號|mã sản phẩm|tuotetunnus sku",
    "name": "isim|назва|이름|שם|الاسم|nama|tên|nimi",
    "stock": "מלאי|المخزون|kho",
    "published": "opublikowano|yayımlanmış|publisert|опубліковано|公開済み|已发布"
    "|已發佈|발행됨|telah terbit|đã đăng|julkaistu",
    "categories": "카테고리|קטגוריות|التصنيفات|分類|danh mục|osastot|категорії",
    "visibility in catalog": "sichtbarkeit im katalog|visibilité dans le catalogue"
    "|visibilidad en el catálogo|visibilità nel catalogo|visibilidade no catálogo"
    "|zichtbaarheid in catalogus|widoczność w katalogu|видимость в каталоге"
    "|katalogda görünürlük|synlighet i katalog|カタログでの表示|在列表页可见",
    "date sale price starts": "datum an dem (der )?angebotspreis beginnt"
    "|date de début de promo|día en que empieza el precio rebajado"
    "|data di partenza del prezzo in saldo|data de (preço .+ começa em|início .+)"
    "|startdatum actieprijs|data rozpoczęcia promocji|дата начала действия .+"
    "|indirimli fiyatın başladığı tarih|datum när reapriset börjar|セール価格の開始日"
    "|促销开始日期",
    "date sale price ends": "datum an dem (der )?angebotspreis endet"
    "|date de fin de promo|día en que termina el precio rebajado"
    "|data in cui termina l offerta|data de (preço .+ termina em|término .+)"
    "|einddatum actieprijs|data zakończenia promocji|дата окончания действия .+"
    "|indirimli fiyatın bittiği tarih|datum när reapriset upphör|セール価格の終了日"
    "|促销截止日期",
    "tax status": "steuerstatus|état de la tva|estado del impuesto|stato delle imposte"
    "|status do imposto|btw status|status podatku|статус налога|vergi durumu"
    "|momsstatus|課税ステータス|税状态",
    "tax class": "steuerklasse|classe de tva|clase de impuesto|aliquota di imposta"
    "|classe de imposto|belastingklasse|klasa podatkowa|налоговый класс|vergi sınıfı"
    "|momsgrupp|税区分|税类",
    "in stock": "vorrätig|en stock|existencias|en inventario|em (estoque|stock)"
    "|op voorraad|w magazynie|в наличии|наличие|stokta|(i|på) lager|在庫の有無|有货",
    "weight": r"(gewicht|poids|peso|waga|вес|ağırlık|vikt|vægt|vekt|重量) \w+",
    "sale price": "angebotspreis|tarif promo|precio rebajado|prezzo in offerta"
    "|preço promocional|actieprijs|cena promocyjna|акционная цена|цена распродажи"
    "|indirimli satış fiyatı|reapris|tilbudspris|utsalgspris|セール価格|促销价格"
    "|折扣價|할인 가격|מחיר מבצע|سعر التخفيض|harga obral|giá khuyến mãi|ціна зі знижкою"
    "|alennettu hinta",
    "regular price": "regulärer preis|tarif régulier|precio normal|prezzo di listino"
    "|preço( normal)?|reguliere prijs|cena|базовая цена|normal fiyat|ordinarie pris"
    "|normalpris|ordinær pris|標準価格|常规售价|原價|정상 가격|מחיר רגיל"
    "|السعر الافتراضي|harga normal|giá bán thường|звичайна ціна|normaali hinta",
    "shipping class": "versandklasse|classe d expédition|classe de livraison"
    "|clase de envío|classe di spedizione|classe de (entrega|envio)|verzendklasse"
    "|klasa wysyłkowa|класс доставки|gönderim sınıfı|fraktklass|配送クラス",
    "parent": "ascendente|pai|hoofd|element nadrzędny|ebeveyn|överordnad|forældre"
    "|forelder|親|父级",
    "attribute 1 name": r"attribut[eo]? \d+ (name|nome|namn|navn)|atributo \d+ nome"
    r"|(nom de l attribut|nom(e|bre) d\w+ att?ributo|naam eigenschap|nazwa atrybutu"
    r"|(имя|название) атрибута) \d+|nitelik \d+ ismi|属性 \d+ (の名前|名称)",
    "attribute 1 value": r"att?ribut[eo]? \d+ (wert|valuta|valor|värde|verdi).*"
    r"|(val(eur|or).* att?ributo?|waarde eigenschap|wartości atrybutu|значени.*) \d+"
    r"|nitelik \d+ değer.*|属性 \d+ (の値|值)",
}
"""Regular expressions for the translations that ``column_names.py`` does not know."""

_KINDS: Final = ("simple", "variable", "variation", "grouped", "external")

_BEFORE_WEIGHT: Final = (
    "id|type|sku|gtin|name|published|is featured|visibility in catalog"
    "|short description|description|date sale price starts|date sale price ends"
    "|tax status|tax class|in stock|stock|low stock amount|backorders allowed"
    "|sold individually"
).split("|")
_FROM_WEIGHT: Final = (
    "weight|length|width|height|allow customer reviews|purchase note|sale price"
    "|regular price|categories|tags|shipping class|images|download limit"
    "|download expiry days|parent|grouped products|upsells|cross sells|external url"
    "|button text|position"
).split("|")
_ADDED_LATER: Final = ("gtin", "low stock amount")
"""The columns that older versions of WooCommerce lack, newest first."""

_ATTRIBUTE: Final = ("name", "value", "visible", "global", "default")
_SPECIFIC: Final = {
    "visibility in catalog",
    "date sale price starts",
    "date sale price ends",
    "attribute 1 name",
}
_NUMBER: Final = re.compile(r"\d+")


def _without_accents(pattern: str) -> str:
    return re.sub(r"[^\x00-\x7f]", lambda letter: normalise_title(letter[0]), pattern)


_PATTERNS: Final = {
    english: re.compile(_without_accents(pattern))
    for english, pattern in _TRANSLATIONS.items()
}


def translate_titles(titles: Sequence[str], first_row: Sequence[object]) -> list[str]:
    """Return a header's titles as WooCommerce has them in English, where known."""
    english = [_translate(title) for title in titles]
    for at, title in enumerate(titles[1:]):
        # In every language, an attribute's visibility follows its values.
        is_next = english[at : at + 2] == ["attribute 1 value", title]
        if is_next and _NUMBER.search(title) and "global" not in title.lower():
            english[at + 1] = "attribute 1 visible"
    layout = _complete_layout(titles)
    # Confirm the layout with the first row. Plugins can add unknown kinds of product,
    # so the tax status "taxable" also counts as evidence.
    if layout and (any(map(_is_kind, first_row[1:2])) or "taxable" in first_row):
        layout = _unshifted_part(layout, english)
        english[: len(layout)] = layout
        _translate_attributes(english, titles, len(layout))
    return english


def is_woocommerce(
    titles: Sequence[str],
    english: Sequence[str],
    roles: Set[str],
    first_row: Sequence[object],
) -> bool:
    """Return whether a file was exported by WooCommerce.

    ``roles`` are the roles of its columns, after translating their titles to English.
    """
    names = [normalise_title(title) for title in english]
    has_ids = "id" in roles or roles >= {"sku", "parent"}
    if has_ids and roles >= {"type", "published", "price"}:
        return True
    kinds = (
        cell for name, cell in zip(names, first_row, strict=False) if name == "type"
    )
    return "regular price" in names and (
        any(map(_is_kind, kinds))
        or not _SPECIFIC.isdisjoint(names)
        # Only WooCommerce uses this title for prices. If the file were read as a plain
        # price list, no price column would be found.
        or role_of(titles[names.index("regular price")]) is None
    )


def _translate(title: str) -> str:
    name = normalise_title(title)
    found = (each for each, pattern in _PATTERNS.items() if pattern.fullmatch(name))
    return next(found, title)


def _is_kind(cell: object) -> bool:
    return str(cell).partition(",")[0].strip().lower() in _KINDS


def _complete_layout(titles: Sequence[str]) -> list[str] | None:
    """Return the English titles of a complete export, or None if the file is not one.

    The layout is recognised by the four adjacent columns for the weight and the
    dimensions, whose titles end with a unit in brackets.
    """
    for count in range(len(_ADDED_LATER) + 1):
        before = [each for each in _BEFORE_WEIGHT if each not in _ADDED_LATER[:count]]
        sizes = titles[len(before) : len(before) + 4]
        is_long_enough = len(titles) >= len(before) + len(_FROM_WEIGHT)
        if is_long_enough and all(title.endswith((")", "）")) for title in sizes):
            return [*before, *_FROM_WEIGHT]
    return None


def _unshifted_part(layout: list[str], english: Sequence[str]) -> list[str]:
    """Cut a layout where known titles show that a column was deleted or moved."""
    names = [normalise_title(title) for title in english[: len(layout)]]
    known = {*layout, "gtin", "attribute 1 name"}
    shifted = [at for at, name in enumerate(names) if name in known - {layout[at]}]
    # A single title may just have another meaning in the shop's language.
    if len(shifted) < 2 and all(names[at] in layout for at in shifted):
        return layout
    confirmed = (at + 1 for at in range(shifted[0]) if names[at] == layout[at])
    return layout[: max(confirmed, default=0)]


def _translate_attributes(
    english: list[str], titles: Sequence[str], start: int
) -> None:
    """Give the columns of each product attribute their English titles.

    An attribute has four or five adjacent columns whose titles contain its number.
    """

    def number_of(position: int) -> list[str]:
        return [] if ":" in titles[position] else _NUMBER.findall(titles[position])

    expected = 1
    for numbers, group in groupby(range(start, len(titles)), number_of):
        positions = list(group)
        if numbers == [str(expected)] and len(positions) >= len(_ATTRIBUTE) - 1:
            for position, part in zip(positions, _ATTRIBUTE, strict=False):
                english[position] = f"attribute {expected} {part}"
            expected += 1
