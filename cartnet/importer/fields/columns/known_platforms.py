"""The shop platforms whose exports are recognised, each described as a table.

``platforms.py`` explains the entries. A column that is not listed for a platform gets
the default role for its title from ``column_names.py``.
"""

from dataclasses import replace
from typing import Final

from cartnet.importer.fields.columns.platforms import (
    Categories,
    Exclusion,
    Platform,
)

_NEVER: Final = "(?!)"
_SLASHED_PATH: Final = Categories(_NEVER, " / ")

PRICE_LIST: Final = Platform(None, may_use_cents=True, has_addresses=True)

CARTNET: Final = Platform(
    "cartnet",
    (
        "id|name|price|stock|hidden|group|option",
        "id|name|price|description|category|picture|hidden|tax|group|option",
        "export digest",
    ),
    columns={"title": "title"},
)

SHOPIFY: Final = Platform(
    "Shopify",
    ("handle|variant price", "url handle|price", "handle|variant sku|option1 value"),
    columns={
        "compare_at_price": "(variant )?compare at price",
        "tracker": "(variant )?inventory tracker",
        "backorders": "variant inventory policy, continue selling when out of stock",
        "option name": r"option\d name",
        "option value": r"option\d value",
        "option link": r"option\d linked to",
        "standard attribute": r".+ product metafields shopify (color pattern|.*size)",
        "category": "(custom product )?type, (product )?category"
        ", standard(ized)? product type",
        "weight": "variant grams, weight value grams",
        "requires_shipping": "(variant )?requires shipping",
        "brand": "vendor",
        "net_content": "unit price total measure",
        "content unit": "unit price total measure unit",
        "gift card": "gift card",
        "taxable": "variant taxable, charge tax",
        "seo_title": "seo title",
        "seo_description": "seo description",
    },
    # Other markets have their own prices, which do not affect the home market.
    ignored="(compare at )?price .+, unit price .+, google shopping .+, .+metafields.+"
    ", published (at|scope)",
    untracked=("",),
    ignores_untracked_stock=True,
    has_addresses=True,
)

SHOPIFY_INVENTORY: Final = Platform(
    "Shopify",
    (
        "handle|option1 value|sku|location|available",
        "handle|option1 value|sku|location|on hand",
    ),
    columns={
        "option value": r"option\d value",
        # Prefer "available", because "on hand" includes the units that have been sold
        # but not yet shipped.
        "stock": "available( not editable)?, on hand( current)?",
    },
    ignored="title, unavailable.*",
    structure="locations",
)

SHOPIFY_INVENTORY_BY_COLUMN: Final = replace(
    SHOPIFY_INVENTORY,
    signatures=("handle|option1 value|sku|hs code|coo",),
    columns={
        "option value": r"option\d value",
        # Each location has a column, whose title is its name.
        "location stock": r"(?!(handle|title|option\d \w+|sku|hs code|coo|.*price)$).+",
    },
)

SHOPIFY_DISCOUNTS: Final = Platform(
    "Shopify",
    ("name|value type|discount class", "name|value type|times used in total"),
    columns={"discount": "value"},
    refusal="this is a list of discount codes, not of products: in Shopify, export the"
    " list on the Products page",
)

WOOCOMMERCE: Final = Platform(
    "WooCommerce",
    columns={
        "kind": "type",
        "price": "regular price",
        "sale_price": "sale price",
        "sale start": "date sale price starts",
        "sale end": "date sale price ends",
        "in stock": "in stock",
        "backorders": "backorders allowed",
        "taxable": "tax status",
        "tax class": "tax class",
        "shipping_class": "shipping class(es)?",
        "listing": "visibility in catalog(ue)?",
        "option name": r"attribute \d+ name",
        "option value": r"attribute \d+ values?( s)?",
        "attribute visible": r"attribute \d+ visib\w+",
        "weight": r"weight( \w+)?",
        "handle": "(product )?slug, post name, permalink, product (page )?url",
        # The prefix "Meta:" is in the shop's language.
        "seo_title": "(.+ )?yoast wpseo title, (.+ )?rank math title",
        "seo_description": "(.+ )?yoast wpseo metadesc, (.+ )?rank math description",
    },
    ignored=r"meta .+, attribute \d+ .+",
    structure="reference",
    kinds={
        "variable": "parent",
        "variable-subscription": "parent",
        "grouped": "parent",
        "variation": "variant",
        "subscription_variation": "variant",
    },
    untracks_empty_stock=True,
    shared_stock=("parent",),
    hidden=("2",),
    listed=("visible", "catalog", "search"),
    unlisted=("hidden",),
    categories=Categories(noise=_NEVER),
    has_addresses=True,
)

MAGENTO: Final = Platform(
    "Magento",
    (
        *("sku|product online", "sku|attribute set code", "sku|store view code"),
        *("sku|attribute set|store", "sku|attribute set|type|visibility"),
        *("sku|product websites", "sku|configurable variations"),
    ),
    columns={
        "kind": "(product )?type",
        "format": "bundle price type",
        "store": "store( view code)?",
        "sale_price": "special price",
        "sale start": "special (price )?from date",
        "sale end": "special (price )?to date",
        "in stock": "is in stock",
        "tracker": "manage stock",
        "default tracker": "use config manage stock",
        "backorders": "(allow )?backorders",
        "visible": "product online",
        "listing": "visibility",
        "variants": "configurable variations",
        "members": "associated skus?, bundle values",
        "variant sku": "super products sku",
        "option name": "super attribute code",
        "option value": "super attribute option",
        "picture": "base image, image",
        "gallery": "additional images, media image",
        "weight": "weight",
        "tax class": "tax class( name| id)?",
    },
    address="/{slug}.html",
    untaxed=("none", "0"),
    taxed=("taxable goods", "2"),
    ignored="bundle price .+, .+ price type, gift .+, media is disabled"
    ", stock status .+, use config .+, enable .+"
    ", m(in|ax) sale qty, price (view|type)",
    structure="list",
    continued_without="sku",
    kinds={"configurable": "parent", "grouped": "parent"},
    exclusions=(Exclusion("format", "dynamic", "its price depends on its contents"),),
    keeps_names=True,
    hidden=("2",),
    listed=("catalog, search", "catalog", "search", "2", "3", "4"),
    unlisted=("not visible individually", "1"),
    categories=Categories(
        levels=r"(?<!\\)/", noise=r"\A(Default Category\b|\d+\Z)", adds_further=True
    ),
)

BIGCOMMERCE: Final = Platform(
    "BigCommerce",
    (
        *("item|name|inventory tracking", "item|name|is visible"),
        *("item type|product name|product code sku", "product name|allow purchases"),
        *("name|allow purchases", "name|product inventoried"),
    ),
    columns={
        "kind": "item( type)?",
        "name": "(product )?name",
        "sku": "(product code )?sku, code",
        "price": "price, calculated price",
        "sale_price": "sale price",
        "stock": "current stock( level)?, stock level",
        "tracker": "inventory tracking, track inventory, product inventoried",
        "sellable": "allow purchases",
        "option list": "options, product name",
        "category": "category, categories, category details",
        "picture": "internal image url export, image url import, images",
        "gallery": r"product image (url|file) \d+",
        "is main picture": "image is thumbnail",
        "weight": "(product )?weight",
        "product type": "(product )?type",
        "tax class": "(product )?tax class",
        "custom fields": "(product )?custom fields",
    },
    untaxed=("non-taxable products",),
    taxed=("default tax class", "0"),
    ignored="retail price, gps .+, product availability, fixed shipping price",
    structure="position",
    kinds={
        "variant": "variant",
        "sku": "variant",
        "image": "picture",
        "rule": "rule",
        "video": "other",
    },
    # "Type=Swatch|Name=Size|Value=S", or "[RB]Size=S" in the older format.
    option_pattern=r"(?:\|Name=|\[[A-Z]{1,2}\])(?P<name>[^|=\[]+)(?:\|Value)?="
    r"(?P<value>.+?)(?=\s*Type=\w+\||,\s*\[[A-Z]{1,2}\]|\Z)",
    untracked=("none", "n"),
    shared_stock=("product", "by product"),
    categories=Categories(
        r"[;|]",
        r"(?<!\\)/",
        r"\A\d+\Z|\ACategory (ID|Name): .*Category Path: ",
        adds_further=True,
    ),
)

WIX: Final = Platform(
    "Wix",
    ("handleid|fieldtype", "handle|fieldtype", "handle id|field type"),
    columns={
        "kind": "field ?type",
        "product": "handle ?id",
        "description": "(plain)?description",
        "compare_at_price": "strikethroughprice",
        "surcharge": "surcharge",
        "discount": "discountvalue",
        "discount mode": "discountmode",
        "backorders": "preorderenabled",
        "option name": r"productoptionname\d",
        "option value": r"productoption(description|choices)\d",
        "attribute name": r"additionalinfotitle\d",
        "attribute value": r"additionalinfodescription\d",
        "text label": r"(custom ?text ?field|modifier ?name) ?\d+",
        "text kind": r"modifier ?type ?\d+",
        "text length": r"(custom ?text|modifier) ?char ?limit ?\d+",
        "text required": r"(custom ?text|modifier) ?mandatory ?\d+",
        "category": "collection, primarycategoryslug, categoryslugs",
        "picture": "productimageurl, media",
        "weight": "weight",
    },
    structure="position",
    product_role="product",
    kinds={"variant": "variant", "media": "picture"},
    categories=Categories(";", _NEVER, adds_further=True),
    picture_prefix="https://static.wixstatic.com/media/",
)

SQUARESPACE: Final = Platform(
    "Squarespace",
    (
        *("product id non editable|title", "title|hosted image urls"),
        "product url|title|sku|visible",
    ),
    columns={
        "token": "variant id non editable",
        "product": "product url",
        "address": "product url",
        "sale_price": "sale price",
        "on sale": "on sale",
        "option name": r"option name \d",
        "option value": r"option value \d",
        "picture": "hosted image urls",
        "weight": "weight",
        "product type": "product type( non editable)?",
    },
    structure="continuation",
    address="/shop/p/{slug}",
    categories=Categories(levels="/", adds_further=True),
)

SQUARE: Final = Platform(
    "Square",
    ("item name|variation name",),
    columns={
        "token": "token",
        "sale_price": "online sale price",
        "location stock": "current quantity( .+)?",
        "new location stock": "new quantity( .+)?",
        "visible": "square online item visibility, visibility",
        "sellable": "sellable",
        "taxes": r"tax .*\d",
        "option name": r"option name \d+",
        "option value": r"option value \d+",
        "category": "category, categories, reporting category",
        "weight": r"weight( \w+)?",
    },
    ignored="(.+ )?enabled( .+)?, modifier set .+, tax .+, stock alert .+",
    product_role="name",
    exclusions=(Exclusion("price", "variable", "its price is variable"),),
    untracks_empty_stock=True,
    hidden=("unavailable", "unindexed"),
    categories=Categories(noise=r" \([A-Z0-9]{24}\)", adds_further=True),
)

ETSY: Final = Platform(
    "Etsy",
    (
        *("title|currency code|quantity", "titel|wahrungscode|stuckzahl"),
        *("titre|code devise|quantite", "titulo|precio|imagen1|imagen10"),
        "titolo|prezzo|immagine1|immagine10",
    ),
    columns={
        "sku": "sku, bestandseinheit, reference",
        "currency": "currency code, wahrungscode, code devise, codigo .*(divisa|moneda)"
        ", codice valuta",
        "picture": "(image|bild|imagen|immagine) ?1",
        "gallery": r"(image|bild|imagen|immagine) ?([2-9]|\d\d)",
        "choices": r"variation \d values, variationswerte? \d, valeurs variation \d"
        r", .*valor[ei].*",
        "option name": r"variation \d name",
        "titled attribute": "materia(ls|lien|ux|les|li)",
    },
    tag_space="_",
    has_sku_lists=True,
)

EBAY: Final = Platform(
    "eBay",
    (
        *("title|custom label", "title|customlabel", "item title|custom label"),
        *("title|startprice", "title|start price|item number", "title|relationship"),
        *("angebotsnummer|titel", "artikelnummer|angebotsende"),
        "artikelnummer|titel|startpreis",
    ),
    columns={
        "kind": "relationship",
        "id": "item ?(number|id), angebotsnummer, artikelnummer",
        "sku": "custom ?label( sku)?, bestandseinheit( sku)?",
        "name": "(item )?title, titel, artikelbezeichnung",
        "price": "start ?price, (current )?price, (start)?preis",
        "stock": "available quantity, quantity( available)?"
        ", verfugbare (menge|stuckzahl)",
        "option list": "(variation|relationship) ?details, variantendetails",
        "category": "(ebay )?category( 1| leaf)? name, ebay kategorie 1 name"
        ", name der unterkategorie",
        "picture": "picurl, item photo url",
        "format": "format, type?",
        "action": "action( .+)?",
        "titled attribute": "c .+",
    },
    ignored="reserve ?price, aktueller preis, c .+, shipping.+"
    ", .*discount ?profile.*, .*promotional ?shipping.*, .*offer.*",
    structure="position",
    product_role="id",
    kinds={"variation": "variant", "compatibility": "other"},
    exclusions=(
        Exclusion("format", "auction|auktion|chinese|1", "it is an auction"),
        Exclusion("action", "end", "its listing has ended"),
    ),
    option_pattern=r"(?P<name>[^|=]+)=(?P<value>[^|]+)",
    categories=Categories(_NEVER, r"\A/", r"\A\d+\Z| \(\d+\)\Z"),
)

LIGHTSPEED_X_SERIES: Final = Platform(
    "Lightspeed",
    ("handle|sku|retail price|supply price", "handle|variant option one name"),
    columns={
        "price": "retail price",
        "location stock": "inventory .+",
        "tracker": "track inventory",
        "visible": "active online",
        "option name": r"variant option \w+ name",
        "option value": r"variant option \w+ value",
        "category": "product category, type",
        "weight": "weight",
        "weight unit": "weight unit",
        "taxes": "tax name, outlet tax .+",
    },
    ignored="account code.*",
    categories=_SLASHED_PATH,
)

LIGHTSPEED_R_SERIES: Final = Platform(
    "Lightspeed",
    ("system id|custom sku", "system id|manufact sku"),
    columns={
        "id": "system id",
        "sku": "custom sku",
        "token": "manufact(urer)? sku, upc, ean",
        "gtin": "ean, upc",
        "name": "item, description",
        "visible": "publish to ecom",
        "category levels": r"category, subcategory \d",
        "taxable": "tax",
    },
    untracks_empty_stock=True,
)

LIGHTSPEED_C_SERIES: Final = Platform(
    "Lightspeed",
    ("stock track|stock level", "internal id|internal variant id"),
    columns={
        "product": "internal id",
        "token": "internal variant id",
        "sku": "sku, article code",
        "name": r"\w\w title short, \w\w title long",
        "description": r"\w\w description long",
        "short": r"\w\w description short",
        "compare_at_price": "price old",
        "stock": "stock level",
        "tracker": "stock track",
        "option": r"\w\w variant",
        "option list": r"\w\w variant",
        "category levels": r"\w\w category \d",
        "weight": "weight",
    },
    ignored="price unit",
    product_role="product",
    option_pattern=r'(?P<name>[^":,]+):(?P<value>[^",]+)',
    shown=("s",),
    address="/{slug}.html",
    weight_unit="g",
)

LIGHTSPEED_E_SERIES: Final = Platform(
    "Lightspeed (Ecwid)",
    ("type|product name|product price", "product internal id|product name"),
    columns={
        "kind": "type",
        "id": "product internal id",
        "sku": "product variation sku, product sku",
        "price": "product price",
        "compare_at_price": "product compare to price",
        "stock": "product quantity",
        "tracker": "product is inventory tracked",
        "backorders": "product quantity out of stock behaviour",
        "visible": "product is available",
        "titled option": "product variation option .+",
        "category": r"product category \d+",
        "picture": "product media main image url",
        "gallery": r"product media gallery image url \d+",
        "weight": "product weight",
        "requires_shipping": "product is shipping required",
        "taxable": "product taxable",
        "titled attribute": "product attribute .+",
    },
    ignored="category .+, product (option|subscription) .+",
    structure="position",
    product_role="id",
    kinds={
        "product_variation": "variant",
        "product_option": "choice",
        "category": "other",
    },
    categories=_SLASHED_PATH._replace(adds_further=True),
)

MEDUSA: Final = Platform(
    "Medusa",
    ("product handle|product title",),
    columns={
        "product": "product handle",
        "address": "product handle",
        "token": "variant id",
        # The second pattern matches a region's price, such as "Variant Price Europe
        # [EUR]".
        "price": "(variant )?price [a-z]{3}, (variant )?price .+ [a-z]{3}",
        "stock": "variant inventory quantity",
        "tracker": "variant manage inventory",
        "backorders": "variant allow backorder",
        "status": "product status",
        "gtin": "variant ean, variant upc, variant barcode",
        "variant title": "variant title",
        "option name": r"(variant )?option \d+ name",
        "option value": r"(variant )?option \d+ value",
        "category": r"product category \d+( name)?, product collection title"
        ", product type",
        "picture": "product thumbnail",
        "gallery": r"(product )?image \d+( url)?",
        "weight": "variant weight, product weight",
    },
    ignored="product discountable, .*sales channel.*",
    product_role="product",
    hidden=("proposed", "rejected"),
    address="/products/{slug}",
    categories=Categories(_NEVER, noise=r"\Apcat_\w+", adds_further=True),
    weight_unit="g",
)

VENDURE: Final = Platform(
    "Vendure",
    ("sku|optiongroups", "sku|variantassets", "slug|sku|taxcategory"),
    columns={
        "product": r"slug( \w+)*",
        "address": r"slug( \w+)*",
        "name": r"name( \w+)*",
        "description": r"description( \w+)*",
        "stock": "stockonhand",
        "tracker": "trackinventory",
        "option names": r"optiongroups( \w+)*",
        "option values": r"optionvalues( \w+)*",
        "category": r"facets( \w+)*",
        "picture": "assets",
        "own picture": "variantassets",
        "tax class": "taxcategory",
    },
    address="/products/{slug}",
    untaxed=("zero", "zero tax"),
    taxed=("standard", "standard tax"),
    structure="continuation",
    # Only the facet (tag) named "category" is read from a cell such as
    # "category:Lamps|brand:Lux".
    categories=Categories(_NEVER, r"\|", r"(?i)(?<![^|])\s*(category:|[^|]*)"),
)

PRESTASHOP: Final = Platform(
    "PrestaShop",
    (
        *("reference|price tax excl", "reference|price tax excluded"),
        *("reference|price tax included", "reference|base price|final price"),
        *("name|tax rules id", "name|tax rule id", "reference|montant ht|montant ttc"),
        "referencia|precio imp excl|precio imp incl",
    ),
    columns={
        "id": "(product |produit )?id",
        "price": "price tax incl(uded)?, final price, montant ttc, precio imp incl"
        ", price tax excl(uded)?, price",
        "gtin": "ean ?13, upc, isbn",
        "discount": "discount amount",
        "discount percent": "discount percent",
        "sale start": "discount from( .+)?",
        "sale end": "discount to( .+)?",
        "status": "status, etat, estado",
        "sellable": "available for order( 0 no 1 yes)?",
        "listing": "visibility",
        "weight": "weight",
        "virtual": "virtual product( 0 no 1 yes)?",
        "features": "features? name value position.*",
        "titled attribute": "feature (?!name value).+",
        "tax class": "tax rules? id",
    },
    address="/{id}-{slug}.html",
    untaxed=("0",),
    taxed=("1",),
    ignored="on sale( 0 1)?, (base|unit|show) price.*"
    ", precio imp excl, .*available .+, only .+, text .+",
    listed=("both", "catalog", "search"),
    unlisted=("none",),
    categories=Categories(
        position=-1,
        adds_further=True,
        roots=("Home", "Accueil", "Inicio", "Startseite"),
    ),
    weight_unit="kg",
)

ODOO: Final = Platform(
    "Odoo",
    (
        *("internal reference|sales price", "internal reference|sale price"),
        *("internal reference|public price", "quantity on hand|sales price|cost"),
        *("list price|default code", "list price|standard price", "name|lst price"),
        *("list price|categ id", "list price|categ id id", "list price|sale ok"),
        "external id|name|sales price",
        *("interne referenz|verkaufspreis", "reference interne|prix de vente"),
        *("referencia interna|precio de venta", "referencia interna|preco de venda"),
        *("riferimento interno|prezzo di vendita", "interne referentie|verkoopprijs"),
    ),
    columns={
        "token": "external id, barcode",
        "gtin": "barcode",
        "sku": "internal reference, default code, interne referen(z|tie)"
        ", reference interne, referencia interna, riferimento interno",
        "price": "sales? price, public price, lst price, list price",
        "compare_at_price": "compare (to|list) price, comparar al precio",
        "stock": "quantity on hand, qty available, bestandsmenge, vorratige menge"
        ", quantite (en stock|disponible), cantidad (a mano|real|a la mano)"
        ", quantita (in possesso|disponibile), aanwezige voorraad, quantidade em maos",
        "tracker": "is storable, track inventory, product type, (detailed )?type"
        ", produkt(art|typ), type d.*, tipo (de )?pro.*",
        "sellable": "can be sold, sale ok",
        "visible": "(is|website) published, visible on current website",
        "description": "ecommerce description, sales? description, description sale"
        ", description",
        "short": "sales? description, description sale",
        "option list": "(variant|attribute) values",
        "category": "(product )?category( (complete |display )?name)?, categ id"
        ", produktkategorie, categorie d.*, categoria d.* produ.to, categoria",
        "weight": "weight",
        "product type": "product type, (detailed )?type",
    },
    ignored="standard price, .*activi.*, sale (delay|line).*, .+ ids?"
    ", .*(tpv|pos|point of sale).*",
    product_role="name",
    continued_without="name",
    option_pattern=r"(?P<name>[^:,]+):(?P<value>[^:]+?)(?=,[^:,]+:|\Z)",
    untracked=(
        *("false", "0", "consumable", "consommable", "consumible", "consumabile"),
        *("verbrauchsartikel", "service", "servicio", "servizio", "dienstleistung"),
    ),
    categories=Categories(_NEVER, " / ", r"\AAll\b( / |\Z)|\A__export__.*"),
    weight_unit="kg",
)

PRODUCT_FEED: Final = Platform(
    "a product feed",
    ("id|title|link|image link", "id|link|availability", "id|image link|availability"),
    columns={
        "product": "item group id",
        "id": "id",
        "price": "price",
        "sale_price": "sale price",
        "sale period": "sale price effective date",
        "stock": "quantity to sell on facebook, inventory, quantity",
        "availability": "availability",
        "visible": "visibility",
        "titled option": "colou?r, size, material, pattern",
        "description": "description, summary, rich text description",
        "category": "product type, google product category, fb product category",
        "picture": "image link",
        "gallery": "additional image link",
        "weight": "shipping weight, product weight",
    },
    ignored="availability date, unit pricing .+, promotion id",
    product_role="product",
    keeps_names=True,
    hidden=("staging",),
    categories=Categories(_NEVER),
    may_use_cents=True,
)

PLATFORMS: Final = (
    CARTNET,
    SHOPIFY,
    SHOPIFY_INVENTORY,
    SHOPIFY_INVENTORY_BY_COLUMN,
    SHOPIFY_DISCOUNTS,
    PRESTASHOP,
    ODOO,
    SQUARE,
    ETSY,
    EBAY,
    MAGENTO,
    # Medusa 1 wrote 10.00 as 1000 in some of its files.
    replace(
        MEDUSA,
        signatures=("product handle|product title|option 1 name",),
        may_use_cents=True,
    ),
    MEDUSA,
    BIGCOMMERCE,
    WIX,
    SQUARESPACE,
    VENDURE,
    LIGHTSPEED_X_SERIES,
    LIGHTSPEED_R_SERIES,
    LIGHTSPEED_C_SERIES,
    LIGHTSPEED_E_SERIES,
    PRODUCT_FEED,
)
"""The recognised platforms. The first one that matches a file's titles is used.

WooCommerce translates its titles, so ``woocommerce.py`` recognises its exports.

For the manual:

:platform Shopify: Product and inventory exports. If the product export has no
    quantities, import it first, and then the inventory export, which sets only the
    stock. Prices for other markets are ignored. cartnet issues no codes for gift cards.
    A product is hidden if ``Published`` is false, or ``Status`` is not active.
:platform WooCommerce: The product export. One with all columns is recognised in any
    language, and a partial one only in common languages. A product is hidden if
    ``Published`` is not 1. Products with the visibility "hidden" stay visible, because
    WooCommerce also sells them to anyone who has the link. External products get no
    stock. With a column ``Slug`` or ``Permalink``, you do not need WordPress's export
    for the old addresses.
:platform Magento: Exports of versions 1 and 2. Rows for store views other than the
    default are left out, as are dynamically priced bundles. A product marked "Not
    Visible Individually" is hidden unless its parent product is visible.
:platform BigCommerce: Current and older exports. The file's rules for the prices of
    variants are applied. ``Retail Price`` is ignored. A variant with its own price does
    not get its product's sale price. A product is hidden if ``Is Visible``,
    ``Product Visible?`` or ``Allow Purchases?`` is no.
:platform Wix: ``catalog_products.csv``. The imported prices include the file's
    surcharges and discounts. The first custom text becomes the personal text. The file
    has no old addresses, so upload redirects.
:platform Squarespace: The product export. ``Sale Price`` applies only if ``On Sale`` is
    Yes.
:platform Square: The item library. Prices for single locations are ignored. A product
    is hidden if Square marks it as hidden, unavailable, archived or not sellable.
:platform Etsy: ``EtsyListingsDownload.csv``. The file has no prices or stock for
    variations, so a listing becomes one item unless you ignore its quantity.
:platform eBay: Active listings and upload templates. Auctions and ended listings are
    left out.
:platform Lightspeed, Lightspeed (Ecwid): Exports of the X-Series (Vend), R-Series,
    C-Series and E-Series. Products that are not published online are hidden.
:platform Medusa: Exports of versions 1 and 2. A product is hidden unless its
    ``Product Status`` is published. Version 2 exports no quantities.
:platform Vendure: The product import file. Facets named ``category`` form the category.
:platform PrestaShop: The product list and the import template. The file's prices may
    exclude tax. The file of combinations (variants) cannot be imported, because it has
    no names or prices. A product is hidden if it is inactive or cannot be ordered.
:platform Odoo: Exports of products or variants. Services and consumables get untracked
    stock. A product is hidden if it is inactive or unpublished, or cannot be ordered.
:platform a product feed: Feeds for Google or Meta, in RSS, Atom, CSV or TSV. Products
    on preorder or backorder are imported as sold out.

.. rubric:: Ids

An item's id is its SKU. Without a SKU, the id is the platform's product number. Without
either, the id is made from the product's handle (its name in URLs) or its name,
followed by its options. The same file always gives the same ids, so importing it again
changes nothing.

A SKU is not used as the id if it is too long, is a list of SKUs, was turned into a
number such as ``1.2E+12``, or is shared by several rows. An item's id therefore changes
when another product starts or stops using the same SKU; ``--replace`` then removes the
old item. Rows that would still get the same id are numbered, so their ids change if you
reorder the rows.

.. rubric:: Untracked stock

- An item is untracked if the file gives its stock as ``InStock``, ``Unlimited`` or, in
  a product feed, ``in stock``. An untracked item never sells out.
- A new item is also untracked if a column such as Shopify's
  ``Variant Inventory Tracker`` says so, or if its quantity is empty in an export of
  WooCommerce or Square. An item that you already track stays tracked.
- Except in Shopify's exports, a positive quantity becomes tracked stock, even if the
  old shop does not track it.
- With ``--stock N``, new items get a stock of N instead of being untracked.
"""
