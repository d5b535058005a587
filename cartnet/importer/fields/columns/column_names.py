"""The column titles that shop exports and hand-made price lists use.

Titles are compared ignoring case, accents, punctuation and spacing. If several columns
could fill the same role, the one whose title is listed first wins.
"""

import re
import unicodedata
from collections.abc import Container
from enum import IntEnum, auto
from functools import lru_cache
from typing import Final, Literal, get_args

from cartnet.importer.fields.cells.currencies import CODES, currency_in

Field = Literal[
    "id",
    "name",
    "price",
    "stock",
    "description",
    "category",
    "picture",
    "hidden",
    "tax",
    "group",
    "option",
    "tax_class",
    "weight_grams",
    "requires_shipping",
    "compare_at_price",
    "track_stock",
    "options",
    "more_pictures",
    "title",
    "brand",
    "gtin",
    "net_content",
    "handle",
    "description_markdown",
    "sale_price",
    "visible",
    "name_suffix",
    "extra_categories",
    "preorder_date",
    "text_field",
    "variant_position",
    "shipping_class",
    "lead_days",
    "filter_values",
    "seo_title",
    "seo_description",
    "scheduled_sale",
    "available_from",
    "add_stock",
]
"""A field that a column can hold. Previews publish this list, so new fields go last.

``sale_price``, ``visible``, ``name_suffix`` and ``add_stock`` are not stored: they
affect an item's prices, its field ``hidden``, its name and its stock.
"""

FIELDS: Final[tuple[Field, ...]] = get_args(Field)
"""The columns of a catalogue file.

For the manual:

A file of products can be CSV (with commas, semicolons or tabs; in UTF-8, UTF-16 or a
Windows code page), a workbook (``.xlsx``, ``.xls``, ``.ods``) or a product feed in XML.
Its columns can be in any order. A missing column or an empty cell changes nothing, so a
file with ``id,price`` changes only prices. A new product needs a name and a price. An
overlong name, description, category or option is shortened.

In every upload, a file that is not Unicode is read in the Windows code page of the
shop's country, or else of its language. The report then quotes some words. If they look
wrong, as with a file from another region, choose another ``encoding``.

:column id: The SKU, which must be unique in the whole file. If it is empty, an id is
    made from the name.
:column name: The name in carts and orders.
:column name_suffix: Text to add to the name. You must choose this column yourself.
:column title: The product's heading. Except in cartnet's export, a column headed
    ``title`` is read as the name, unless you assign it to this field.
:column price: The price that customers pay.
:column compare_at_price: The usual price, which is shown struck through.
:column sale_price: A reduced price; ``price`` then becomes the compare-at price. An
    empty cell or 0 ends the reduction. Without a ``price`` column, the regular price is
    kept, and only 0 ends the reduction.
:column scheduled_sale: A sale price that starts and ends by itself, such as
    ``9.90 from 2030-06-01 until 2030-06-30``. Either date may be left out. A date may
    have a time, as in ``2030-06-01T08:00``, which is in UTC if it ends in ``Z``.
:column stock: A number, which is rounded down. ``10+`` counts as 10. ``yes``,
    ``in stock`` and ``Unlimited`` mean untracked stock, and ``no`` and ``out of stock``
    mean 0. For ``+12``, choose with ``signed_stock`` whether to add it or to set it.
:column add_stock: A whole number of units to add to the stock, or to take away if it is
    negative. Rows with the same SKU add up. The file's other cells then apply only to
    new products, except in cartnet's own export. Nothing is added to pre-orders and
    untracked items.
:column visible, hidden, track_stock, requires_shipping: Yes or no. The titles
    ``Published``, ``Active`` and ``Status`` mean ``visible``, and ``Archived`` means
    ``hidden``.
:column description, description_markdown: HTML in ``description`` becomes plain text,
    and its formatting is kept in ``description_markdown``. Struck-out text is dropped.
    If the plain description is unchanged, the item keeps its Markdown.
:column category: The main category, such as ``Garden > Chairs``.
:column extra_categories: Further categories, one on each line of the cell.
:column picture, more_pictures: ``https://`` URLs, or names of uploaded pictures. In
    ``more_pictures``, separate them with spaces.
:column group: Rows with the same group are variants of one product.
:column handle: The product's name in the old shop's addresses. Rows with the same
    handle are variants of one product if they have an ``option``. A row without a name
    gets the name of the first row with its handle.
:column option: A variant's label, such as ``M / Blue``. Each column that you choose,
    as in ``option=Size+Colour``, also becomes an option named after its title.
:column options: A variant's named options, such as ``Size: M | Colour: Blue``. A
    backslash escapes a colon, a bar or a backslash.
:column variant_position: A variant's place in its product. Without it, a new product's
    variants keep the order of their rows, unless that order is alphabetical or jumbles
    the sizes, or the file is cartnet's export.
:column tax_class: The class that selects the tax rate, such as ``standard``.
:column tax: The item's own tax rate as a percentage, which overrides ``tax_class``
    in every taxed place. Under any other title, such as ``VAT``, a rate of the shop's
    own country selects its tax class instead, unless it is 0 or the item has it
    already.
:column weight_grams: The weight of one unit.
:column shipping_class: The class that shipping methods can name, such as ``Bulky``.
    WooCommerce's ``Shipping class`` is read too, and a variation without one takes its
    parent's. The report lists the classes that no shipping method names.
:column lead_days: The working days that are added to the delivery time, for goods that
    are made to order.
:column filter_values: Further values by which filters find the item, such as
    ``Colour:Red``, one on each line of the cell.
:column seo_title, seo_description: The title and the description for search engines.
    Only cartnet's own export replaces a text that the item already has. Any file fills
    an empty one, even if you have cleared it. To prevent that, ignore the column.
:column brand: The brand's name.
:column gtin: The barcode, such as ``4006381333931``. Leading zeros that a spreadsheet
    has dropped are restored. An invalid barcode is left out.
:column net_content: The content for the unit price, such as ``6 x 330 ml``. An unclear
    one is left out.
:column preorder_date: A date such as 2030-12-31. A past date gets a warning. A
    pre-order's ``stock`` must exclude the units that wait in orders. Clearing the date
    releases no order.
:column available_from: The time from which customers can order the item, such as
    ``2030-03-05 18:00`` in the shop's time zone, or ``2030-03-05 18:00+01:00``. A time
    that has passed counts as an empty cell, but is an error for a new item in a list.
:column text_field: The field for a personal text, such as
    ``label: Name | max_length: 20 | required: yes``, or for a choice, such as
    ``label: Grind | choices: Whole; Filter | required: yes``.
:column export_digest: A checksum in an export for editing, by which the import finds
    the cells that you have edited.
"""

_LAST_FIELDS: Final = FIELDS[
    FIELDS.index("extra_categories") : FIELDS.index("add_stock")
]

EXPORTED_FIELDS: Final = (*FIELDS[: FIELDS.index("sale_price")], *_LAST_FIELDS)
"""All columns of cartnet's own export.

For the manual:

A small catalogue's export omits the columns from ``tax_class`` to ``more_pictures`` if
no item uses any of them, and likewise those from ``title`` to ``description_markdown``.
Any export ends before ``extra_categories``, ``preorder_date``, ``shipping_class``,
``filter_values``, ``scheduled_sale`` or ``available_from``, if no item uses that column
or a later one.

If you import an export again, an empty cell clears its field, except for the name, the
price, the stock and the cells that say yes or no.
"""

DIGEST_TITLE: Final = "export_digest"
"""The title of the column that an export for editing adds. See ``products/edits``."""

EXTRA_FIELDS: Final = (
    *FIELDS[FIELDS.index("tax_class") : FIELDS.index("title")],
    *_LAST_FIELDS,
    "sale_price",
)
"""The fields whose column title must be spelt as in cartnet's export.

For example, ``tax_class`` is read strictly, but "Tax class" only as ``labels.py`` says,
because other programs use that title for values of their own.
"""

_NEWER_IDS: Final = "idprod|id prodotto|id producto"
_NEWER_SKUS: Final = (
    "num kat|nr kat|nr katalogowy|numer katalogowy|indeks|код товара|код товару"
)

_TITLES_BY_ROLE: Final = {
    "id": f"id|product id|item id|item number|listing id|{_NEWER_IDS}",
    "sku": "variant sku|sku|article number|article no|article nr|item no|item code"
    "|product code|product number|part number|internal reference|custom label"
    "|artikelnummer|artikel nummer|artikelnr|artikel nr|art nr|artnr|artikelcode"
    "|bestellnummer|bestellnr|produktnummer|reference|ref|code article"
    "|reference produit"
    "|numero d article|ugs|referencia|codigo de articulo|codigo|codice articolo|codice"
    "|riferimento|kod produktu|kod|symbol|varenummer|varenr|артикул|код|cikkszam"
    "|urun kodu|stok kodu|κωδικος|商品コード|商品番号"
    "|型番|商品编码|货号|编号|code"
    f"|{_NEWER_SKUS}",
    "handle": "handle|url handle",
    "name": "name|title|item name|product name|product title|product|article name|item"
    "|bezeichnung|artikelbezeichnung|produktbezeichnung|artikelname|produktname|titel"
    "|artikel|produkt|nom|nom du produit|titre|designation|libelle|produit|article"
    "|nombre|nombre del producto|titulo|producto|articulo|denominacion|nome"
    "|nome prodotto|nome do produto|titolo|prodotto|articolo|produto|naam|productnaam"
    "|nazwa|nazwa produktu|namn|produktnamn|benamning|navn|varenavn|nazev|nazov"
    "|наименование|название|имя|товар|megnevezes|nev|urun adi|urun|ad|ονομα|商品名"
    "|名前|商品名称|名称|名稱|상품명|ชื่อ|ชื่อสินค้า|наименование товара"
    "|номенклатура|найменування|назва|nazwa towaru|название товара|назва товару"
    "|products|produits|productos|prodotti|produtos|produkte|produkty|articulos"
    "|service|leistung|prestation|servicio|servizio|usługa|sluzba|услуга|послуга",
    "price": "variant price|regular price|price|price tax incl|price incl tax"
    "|price incl vat|gross price|retail price|selling price|sales price|sale price"
    "|unit price|start price|startprice|current price|list price|price tax excl"
    "|price excl tax|preis brutto|bruttopreis|vk brutto|endpreis|verkaufspreis"
    "|vk preis|vk|regularer preis|preis|einzelpreis|stuckpreis|ladenpreis|preis netto"
    "|prix ttc|prix de vente ttc|prix de vente|tarif regulier|prix public ttc"
    "|prix public|prix"
    "|prix unitaire|tarif|prix ht|pvp|precio con iva|precio de venta|precio venta"
    "|precio normal|precio|precio unitario|prezzo di vendita|prezzo di listino|prezzo"
    "|prezzo unitario|preco de venda|preco normal|preco|verkoopprijs|normale prijs"
    "|prijs|cena brutto|cena sprzedazy|cena regularna|cena|ordinarie pris|normalpris"
    "|pris|базовая цена|цена|ar|eladasi ar|fiyat|normal fiyat|satis fiyati|τιμη"
    "|販売価格|通常価格|価格|价格|售价|價格|가격|ราคา|ціна"
    "|розничная цена|цена розничная|розница|цена розница|роздрібна ціна|роздріб"
    "|ceny brutto|cena detaliczna|cena s dph|prix unitaire ttc|precio publico"
    "|precio al publico|prezzo al pubblico|preco unitario|ceny|cena netto|ceny netto"
    "|prix public ht|prix unitaire ht|liste fiyatı|liste fiyati|fiyatı|birim fiyat"
    "|рекомендованная цена|рекомендована ціна|mrp|m r p|отпускная цена|відпускна ціна",
    "stock": "variant inventory qty|stock|stock quantity|quantity on hand"
    "|inventory quantity|available quantity|current quantity|quantity|qty|inventory"
    "|on hand|in stock quantity|units in stock|available|lagerbestand|bestand|lager"
    "|vorrat|menge|anzahl|stuckzahl|stuck|quantite en stock|quantite|qte|existencias"
    "|inventario|cantidad|giacenza|magazzino|quantita|scorte|disponibilita|estoque"
    "|quantidade|voorraad|aantal|stan magazynowy|stan|ilosc|magazyn|lagersaldo|antal"
    "|lagerbeholdning|sklad|mnozstvi|остаток|запасы|количество|склад|keszlet|stok"
    "|miktar|αποθεμα|在庫数|在庫|数量|库存|庫存|재고|สต็อก|จำนวน|остатки",
    "add_stock": "add stock|add to stock|stock to add",
    "description": "description|body|body html|product description|long description"
    "|item description|sale description|sales description|beschreibung"
    "|produktbeschreibung|artikelbeschreibung|langtext|descripcion|descrizione"
    "|descricao|omschrijving|beschrijving|opis|beskrivning|beskrivelse|popis|описание"
    "|leiras|aciklama|περιγραφη|商品説明|説明|描述|설명|รายละเอียด",
    "short": "short description|kurzbeschreibung|kurztext|description courte|resume"
    "|descripcion corta|descrizione breve|descricao curta|korte beschrijving"
    "|krotki opis|kort beskrivning|kort beskrivelse|краткое описание"
    "|короткое описание|summary",
    "category": "category|categories|reporting category|product category|kategorie"
    "|kategorien|warengruppe|produktgruppe|categorie|rayon|categoria|categorias"
    "|kategoria|kategori|kategorier|категория|категории|カテゴリー|カテゴリ|分类|類別",
    "type": "type|product type|typ|tipo|тип|tur",
    "tags": "tags|tag|schlagworter|etiquettes|etiquetas|znaczniki|метки|etiketter",
    "picture": "picture|image|images|image src|image url|image urls|product image url"
    "|picture url|picurl|photo|photos|image1|bild|bilder|bild url|imagen|imagenes"
    "|immagine|immagini|imagem|imagens|afbeelding|afbeeldingen|zdjecie|obrazki"
    "|billede|billeder|изображения|изображение|resim|gorseller|画像|图片",
    "own picture": "variant image|variant image url",
    "hidden": "hidden|versteckt|ausgeblendet|archived",
    "published": "published|published on online store|active|veroffentlicht|aktiv"
    "|sichtbar|publie|actif|publicado|activo|pubblicato|attivo|gepubliceerd"
    "|opublikowany|publicerad|udgivet|опубликован",
    "status": "status",
    "visible": "visible|is visible|product visible|is published",
    "currency": "currency|currency code|wahrung|devise|moneda|valuta|валюта",
    "tax": "tax|vat|mwst|ust|tva|iva|btw|moms",
    "group": "group",
    "option": "option|variation name|variation details|variante|variant",
    "option 1": "option1 value|option value 1",
    "option 2": "option2 value|option value 2",
    "option 3": "option3 value|option value 3",
    "brand": "brand|brands|brand name|manufacturer|marke|marken|hersteller|marque"
    "|marques|fabricant|marca|marcas|fabricante|marchio|merk|marka|producent|varumarke"
    "|бренд|производитель|ブランド|品牌",
    "gtin": "gtin|ean|ean13|ean 13|ean code|ean nr|ean nummer|code ean|codigo ean|upc"
    "|upc ean|ean upc|ean gtin|gtin ean|product upc ean|gtin upc ean or isbn|isbn"
    "|variant barcode|barcode|bar code|strichcode|code barres|code barre|gencod"
    "|codigo de barras|codice a barre|kod kreskowy|штрихкод",
    "net_content": "net content|nettoinhalt|nettofullmenge|fullmenge"
    "|contenido neto|unit pricing measure",
    "description_markdown": "description markdown",
    "parent": "parent|ubergeordnetes produkt|superior|genitore|родительский",
}
"""The known titles for each column role (meaning), such as ``price`` or ``sku``.

Most roles are named after the :data:`Field` that they set.
"""

_ROLES_BY_FIELD: Final[dict[Field, str]] = {
    "id": "sku|token|chosen id",
    "price": "currency|surcharge|format",
    "sale_price": "sale start|sale end|sale period|on sale|discount|discount mode"
    "|discount percent",
    "stock": "location stock|new location stock|availability|backorders",
    "track_stock": "tracker|default tracker|in stock",
    "description": "short|attribute name|attribute value|attribute visible"
    "|titled attribute|features|custom fields",
    "description_markdown": "is markdown",
    "handle": "address",
    "text_field": "text label|text kind|text length|text required|text choices",
    "category": "type|tags|category levels",
    "picture": "own picture|gallery|is main picture",
    "visible": "published|status|sellable|listing|members|action",
    "group": "product|parent|kind|store|variants|variant sku",
    "option": "option 1|option 2|option 3|variant title|option value|option values"
    "|option list|titled option|choices",
    "options": "option name|option names|option link|standard attribute",
    "weight_grams": "weight|weight unit",
    "requires_shipping": "product type|virtual|gift card",
    "net_content": "content unit",
    "tax": "taxable|taxes",
    "tax_class": "tax class",
}

FIELD_OF: Final[dict[str, Field]] = {
    role: name
    for name in FIELDS
    for role in (name, *_ROLES_BY_FIELD.get(name, name).split("|"))
}
"""The item field that each column role contributes to."""

_WIDER_FIELDS: Final[dict[Field, Field]] = {
    "visible": "hidden",
    "sale_price": "compare_at_price",
    "handle": "group",
}

LIST_ROLES: Final = frozenset(
    (
        *("location stock", "new location stock", "category levels", "gallery"),
        *("members", "variant sku", "choices", "name_suffix", "taxes"),
        *("attribute name", "attribute value", "attribute visible", "titled attribute"),
        *("option name", "option value", "option list", "titled option"),
        *("option link", "standard attribute"),
        *("text label", "text kind", "text length", "text required", "text choices"),
    )
)
"""The column roles that several columns can share. Their cells form a list."""

_TITLE_CHARACTERS_MAX: Final = 200
"""The number of characters of a title that are compared. No known title is longer."""

_BRACKETS: Final = re.compile(r"[(\[][^()\[\]]*[)\]]")
_HYPHENATION: Final = re.compile(r"(?<=\w)-\s+(?=\w)")
_DELIVERED: Final = re.compile(
    r"\b(delivered|received|shipped|supplied|geliefert(e|er)?|erhalten(e|er)?"
    r"|liefermenge|wareneingang|zugang|livrees?|recue?s?|geleverde?|ontvangen"
    r"|(entregad|recibid)[oa]s?|(consegnat|ricevut)[aeio])\b"
)
"""Matches a word for delivered goods in a normalised title."""

_QUANTITY_WORD: Final = re.compile(
    r"\b(quantity|qty|menge|anzahl|stuck|stuckzahl|quantite|qte|cantidad|quantita"
    r"|quantidade|aantal|antal|ilosc|mnozstvi|количество|miktar|数量|จ านวน"
    r"|bestellmenge|anz|stk|pcs|pieces|units|q ta|кол во)\b"
)
_SENT_WORD: Final = re.compile(
    rf"{_DELIVERED.pattern}|\b(delivery|ship|sent|dispatched|liefer|gel)\b"
)
_ORDERED_WORD: Final = re.compile(r"\b(order(ed)?|bestell(te?|menge)?)\b")

_NAME_OF: Final = re.compile(r"(наименование|наименування) \w+( (и |та )?услуг)?")
"""Matches a normalised title for a column of names, such as "Наименование работ"."""

_PUNCTUATION: Final = re.compile(r"[\W_]+")
_CURRENCY: Final = re.compile(r" (in )?(eur|euro|chf|usd|gbp|pln|sek|dkk|nok|czk|huf)$")
_ANY_CURRENCY: Final = re.compile(rf" (in )?({'|'.join(sorted(CODES)).lower()})$")
_PRICE_UNIT: Final = re.compile(
    r" ((за|za) .+|(в )?(руб|грн)\w*( с ндс)?|с ндс|(?<=netto ).+|(?<=brutto ).+)$"
)
"""Matches the unit or date in a price column's title.

Examples are the endings of "Цена за 1 м" and "Ceny netto od 1 maja".
"""


def normalise_title(title: str) -> str:
    """Normalise a column title for comparison."""
    return _normalise(title[:_TITLE_CHARACTERS_MAX])


# The search for the separator and the header normalises each cell many times.
@lru_cache(maxsize=1024)
def _normalise(title: str) -> str:
    letters = unicodedata.normalize("NFKD", title.casefold())
    kept = "".join(each for each in letters if not unicodedata.combining(each))
    return _PUNCTUATION.sub(" ", kept).strip()


def _normalise_without_brackets(title: str) -> str:
    """Normalise a column title, dropping any text in brackets."""
    return normalise_title(_BRACKETS.sub(" ", unicodedata.normalize("NFKC", title)))


_ROLES: Final = {
    normalise_title(name): (role, rank)
    for role, names in _TITLES_BY_ROLE.items()
    for rank, name in enumerate(names.split("|"))
}


def role_of(title: str) -> tuple[str, int] | None:
    """Return a title's role (such as ``price``) and rank among that role's titles.

    Return None if the title is unknown.
    """
    whole, bare = normalise_title(title), _normalise_without_brackets(title)
    joined = normalise_title(_HYPHENATION.sub("", title))
    for name in (whole, bare, joined, *(_CURRENCY.sub("", n) for n in (whole, bare))):
        if name in _ROLES:
            is_stock = _ROLES[name][0] == "stock"
            is_delivery = is_stock and classify_quantity(title) is Quantity.DELIVERED
            return None if is_delivery else _ROLES[name]
    for name in (_ANY_CURRENCY.sub("", whole), _ANY_CURRENCY.sub("", bare)):
        if name in _ROLES and _ROLES[name][0] == "price" and currency_in(title):
            return _ROLES[name]
    found = _ROLES.get(_PRICE_UNIT.sub("", bare))
    if found and found[0] == "price":
        # Rank this title below every price title that has no unit or date.
        return "price", len(_ROLES) + found[1]
    if _NAME_OF.fullmatch(bare):
        return "name", len(_ROLES)
    # Lists that were cut out of Square's export have a stock column for each location.
    return ("stock", 99) if whole.startswith("current quantity ") else None


class Quantity(IntEnum):
    """The kinds of title that a delivery note may give its units, likeliest first."""

    DELIVERED = auto()
    """As in "Qty (received)". Such a column is never the stock."""

    SENT = auto()
    """As in "Ship qty"."""

    PLAIN = auto()
    """As in "Qty" or "Pcs", which may also be the stock or the size of a pack."""

    ORDERED = auto()


def classify_quantity(title: str) -> Quantity | None:
    """Return how a title may name a delivery's units. "Pack quantity" does not."""
    names = normalise_title(title), _normalise_without_brackets(title)
    for name in names:
        rest = " ".join(_DELIVERED.sub("", name).split())
        role, _ = _ROLES.get(rest, ("", 0))
        if rest != name and (rest in ("", "units") or role == "stock"):
            return Quantity.DELIVERED
    rest, count = _QUANTITY_WORD.subn("", names[1])
    if not count or _ORDERED_WORD.sub("", _SENT_WORD.sub("", rest)).strip():
        return None
    if _SENT_WORD.search(names[0]):
        return Quantity.SENT
    return Quantity.ORDERED if _ORDERED_WORD.search(names[0]) else Quantity.PLAIN


def is_newer_id_title(title: str) -> bool:
    """Return whether a title names a column of ids that release 0.6.0 ignored."""
    newer = f"{_NEWER_IDS}|{_NEWER_SKUS}".split("|")
    return role_of(title) in [role_of(each) for each in newer]


def extra_field(title: str) -> Field | None:
    """Return the field in ``EXTRA_FIELDS`` that a title names, or None.

    Letter case is ignored if the title has an underscore or is all capitals. "Options"
    does not match, because it is also an ordinary word.
    """
    name = title.lower() if "_" in title or title.isupper() else title
    return next((each for each in EXTRA_FIELDS if each == name), None)


def mapped_field(role: str, named: Container[str]) -> Field:
    """Return the field in the user's column mapping that governs a column role.

    For example, ``hidden=`` also ignores a column that says whether items are visible.

    :param named: the fields that the mapping names.
    """
    name = FIELD_OF[role]
    return name if name in named else _WIDER_FIELDS.get(name, name)


def is_known_title(title: object) -> bool:
    """Return whether a cell holds a known column title."""
    return isinstance(title, str) and role_of(title) is not None


def spellings(titles: list[str]) -> set[str]:
    """Return the normalised titles, both with and without their bracketed parts."""
    return {*map(normalise_title, titles), *map(_normalise_without_brackets, titles)}
