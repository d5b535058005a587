"""An export of each platform, with the items that it must give in a shop in euros.

The column titles and notations are those of real exports; the products are invented.
An item is written as its id, its price, and those of its other fields that matter here.
"""

from typing import NamedTuple

from cartnet.importer.products.prices.sale_dates import start_of_day
from cartnet.shop.catalogue.commands import StagedItem
from tests.importer.files import TODAY


class Export(NamedTuple):
    source: str
    text: str
    items: list[str]


def describe(item: StagedItem) -> str:
    stock = "unlimited" if item.track_stock is False else f"stock {item.stock}"
    options = ", ".join(f"{k}: {v}" for k, v in (item.options or {}).items())
    pictures = item.pictures or filter(None, [item.picture])
    sale = item.scheduled_sale and item.scheduled_sale.at(start_of_day(TODAY, "UTC"))
    parts = (
        f"{item.item} {item.price}",
        item.compare_at_price and f"was {item.compare_at_price}",
        sale and f"sale {sale.price}",
        stock != "stock None" and stock,
        item.hidden and "hidden",
        item.group and f"{item.group} [{options or item.option}]",
        item.category and f"in {item.category}",
        item.weight_grams and f"{item.weight_grams} g",
        item.requires_shipping is False and "not shipped",
        " ".join(each.rpartition("/")[2] for each in pictures),
    )
    return "; ".join(part for part in parts if part)


EXPORTS = {
    "Shopify": Export(
        "Shopify",
        """\
Handle,Title,Type,Option1 Name,Option1 Value,Variant SKU,Variant Grams,\
Variant Inventory Tracker,Variant Inventory Qty,Variant Price,\
Variant Compare At Price,Image Src,Status
pot,Théière,Tea,Size,Regular,POT,400,shopify,3,20.00,25.00,https://x.example/a,active
pot,,,,Large,POT,600,shopify,-1,30.00,,https://x.example/b,
pot,,,,,,,,,,,https://x.example/c,
card,Card,,Title,Default Title,,0,,0,5.00,,,draft
""",
        [
            "pot 2000; was 2500; stock 3; Théière [Size: Regular]; in Tea; 400 g; a b c",
            "pot-large 3000; stock 0; Théière [Size: Large]; in Tea; 600 g; a b c",
            "card 500; unlimited; hidden",
        ],
    ),
    "WooCommerce in German, with selected columns": Export(
        "WooCommerce",
        """\
ID,Typ,Artikelnummer,Name,Veröffentlicht,"Datum, an dem Angebotspreis endet",Vorrätig?,\
Bestand,Gewicht (kg),Angebotspreis,Regulärer Preis,Kategorien,Übergeordnetes Produkt,\
Attribut 1 Name,Attribut 1 Wert(e)
8,variation,,Mütze - S,1,,1,parent,,"7,50",9,,id:7,Größe,S
7,variable,,Mütze,1,,1,5,"0,125",,,"Hüte > Winter, Neu",,Größe,"S, M"
9,variation,,Mütze,1,2030-06-14 23:59:59,1,parent,,5,9,,id:7,Größe,M
10,"simple, virtual",KURS,Kurs,'-1,,1,,,,40,Tee &amp; Kuchen,,,
11,simple,HUT,Hut,1,,0,,,,12,,,,
""",
        [
            "8 750; was 900; stock 3; Mütze [Größe: S]; in Hüte > Winter; 125 g",
            "9 900; stock 2; Mütze [Größe: M]; in Hüte > Winter; 125 g",
            "KURS 4000; unlimited; hidden; in Tee & Kuchen; not shipped",
            "HUT 1200; stock 0",
        ],
    ),
    "WooCommerce in an unknown language": Export(
        "WooCommerce",
        """\
Aa,Ab,Ac,Ad,Ae,Af,Ag,Ah,Ai,Aj,Ak,Al,Am,An,Ao,Ap,Aq,Ar,As (g),At (cm),Au (cm),Av (cm),\
Ba,Bb,Bc,Bd,Be,Bf,Bg,Bh,Bi,Bj,Bk,Bl,Bm,Bn,Bo,Bp,Bq,C 1,D 1,E 1,F 1
1,variable,cap,Cap,0,0,visible,,,,,taxable,,1,,,0,0,80,,,,1,,,,Hats,,,,,,,,,,,,0,Size,S,1,1
2,variation,s,Cap - S,1,0,visible,,,,,taxable,,1,4,,0,0,,,,,0,,7,9,,,,,,,cap,,,,,,1,Size,S,,1
""",
        ["s 700; was 900; stock 4; hidden; Cap [Size: S]; in Hats; 80 g"],
    ),
    "Magento 2": Export(
        "Magento",
        """\
sku,store_view_code,product_type,categories,name,product_online,visibility,price,\
special_price,special_price_to_date,qty,is_in_stock,manage_stock,\
use_config_manage_stock,bundle_price_type,bundle_values,configurable_variations
v-s,de,simple,,Weste-S,,,,,,,,,,,,
v-s,,simple,,Vest-S,1,Not Visible Individually,39.5000,30,12/31/30,7.0000,1,0,1,,,
v-m,,simple,,Vest-M,1,Not Visible Individually,39.5000,30,1/31/30,7.0000,0,1,1,,,
v,,configurable,"Default Category,Default Category/Men/Tops",Vest,1,"Catalog, Search",\
39.5,,,0,1,1,1,,,"sku=v-s,size=S|sku=v-s,fit_type=Slim|sku=v-m,size=M,fit_type=Slim"
e,,simple,,Éclair,1,Catalog,2,,,0,1,0,0,,,
kit,,bundle,,Kit,1,Catalog,50,80,,3,1,1,1,fixed,"name=A,sku=e",
mix,,bundle,,Mix,1,Catalog,50,,,3,1,1,1,dynamic,"name=A,sku=e",
""",
        [
            "v-s 3950; sale 3000; stock 7; Vest [Size: S, Fit type: Slim];"
            " in Men > Tops",
            "v-m 3950; stock 0; Vest [Size: M, Fit type: Slim]; in Men > Tops",
            "e 200; unlimited",
            "kit 4000; was 5000; stock 3",
        ],
    ),
    "Magento 1": Export(
        "Magento",
        """\
sku,_store,_attribute_set,_type,name,price,status,visibility,qty,_super_products_sku,\
_super_attribute_code,_super_attribute_option
r,,Default,simple,Pen Red,4,1,1,2,,,
b,,Default,simple,Pen Blue,4,1,1,3,,,
pen,,Default,configurable,Pen,4,1,4,0,r,color,Red
,,,,,,,,,b,color,Blue
""",
        ["r 400; stock 2; Pen [Color: Red]", "b 400; stock 3; Pen [Color: Blue]"],
    ),
    "BigCommerce": Export(
        "BigCommerce",
        """\
Item,ID,Name,Type,SKU,Options,Inventory Tracking,Current Stock,Price,Sale Price,\
Categories,Weight,Is Visible,Internal Image URL (Export),Image is Thumbnail
Product,1,[New] Towel,physical,T,,none,0,30.00,0.00,23;18,0.50,TRUE,,
Variant,1,,,T-S,Type=Radio|Name=Size|Value=SType=Swatch|Name=Ink|Value=Red[#f00],,0,,,,,,,
Variant,2,,,,Type=Radio|Name=Size|Value=LType=Swatch|Name=Ink|Value=Red[#f00],,0,35,,,,,,
Image,3,,,,,,,,,,,,https://x.example/b,FALSE
Image,4,,,,,,,,,,,,https://x.example/a,TRUE
Product,2,Guide,digital,,,product,14,9.00,6.00,,0,FALSE,,
""",
        [
            "T-S 3000; unlimited; [New] Towel [Size: S, Ink: Red]; 500 g; a b",
            "new-towel-l-red 3500; unlimited; [New] Towel [Size: L, Ink: Red]; 500 g; a b",
            "2 600; was 900; stock 14; hidden; not shipped",
        ],
    ),
    "BigCommerce, older format": Export(
        "BigCommerce",
        """\
Item Type,Product ID,Product Name,Product Code/SKU,Price,Allow Purchases?,\
Product Visible?,Track Inventory,Current Stock Level,Category
Product,1,Disc,D,10,Y,Y,by option,0,Golf/Discs;Sale
  SKU,1,"[S]Size=S,[CS]Colour=Red:#ff0000",D-S,,,,,4,
  SKU,2,"[S]Size=M,[CS]Colour=Red:#ff0000",D-M,,,,,5,
  SKU,3,"[S]Size=L,[CS]Colour=Red:#ff0000",D-L,,,,,6,
  Rule,1,"[S]Size=M,[S]Size=L",,[ADD]2.50,Y,Y,,,
  Rule,2,,D-L,[FIXED]20,N,Y,,,
""",
        [
            "D-S 1000; stock 4; Disc [Size: S, Colour: Red]; in Golf > Discs",
            "D-M 1250; stock 5; Disc [Size: M, Colour: Red]; in Golf > Discs",
            "D-L 2000; stock 6; hidden; Disc [Size: L, Colour: Red]; in Golf > Discs",
        ],
    ),
    "Wix": Export(
        "Wix",
        """\
handleId,fieldType,name,productImageUrl,collection,sku,price,surcharge,visible,\
discountMode,discountValue,inventory,productOptionName1,productOptionDescription1
p1,Product,Rug,a~mv2.jpg;b.png,Rugs;New,,80.0,,true,PERCENT,10.0,InStock,Ink,#000:Jet;#fff:Snow
p1,Variant,,,,,,-20.0,true,,,OutOfStock,,#000:Jet
p1,Variant,,,,,,40.0,false,,,InStock,,"rgb(9,9,9):Snow"
p2,Product,Mat,,,DM,20.0,,true,AMOUNT,2.5,4,,
""",
        [
            "rug-jet 5400; was 6000; stock 0; Rug [Ink: Jet]; in Rugs; a~mv2.jpg b.png",
            "rug-snow 10800; was 12000; unlimited; hidden; Rug [Ink: Snow]; in Rugs;"
            " a~mv2.jpg b.png",
            "DM 1750; was 2000; stock 4",
        ],
    ),
    "Wix, newer format": Export(
        "Wix",
        """\
handle,fieldType,name,visible,media,price,strikethroughPrice,inventory,sku,\
productOptionName1,productOptionChoices1
p1,PRODUCT,Tote,TRUE,,,,,,Size,S;M
p1,VARIANT,,TRUE,,20,25,IN_STOCK,T-S,Size,S
p1,MEDIA,,,a.jpg,,,,,,
""",
        ["T-S 2000; was 2500; unlimited; Tote [Size: S]; a.jpg"],
    ),
    "Squarespace": Export(
        "Squarespace",
        """\
Product ID [Non Editable],Product Type [Non Editable],Title,SKU,Option Name 1,\
Option Value 1,Price,Sale Price,On Sale,Stock,Categories,Visible,Hosted Image URLs
a1,PHYSICAL,Print,P4,Size,A4,20.00,9.00,No,Unlimited,"/art/prints, /new",No,\
https://x.example/a https://x.example/b
,,,P3,Size,A3,30.00,25.00,Yes,2,,,
a2,SERVICE,Class,C,,,4.00,0.00,No,6,,Yes,
""",
        [
            "P4 2000; unlimited; hidden; Print [Size: A4]; in art > prints; a b",
            "P3 2500; was 3000; stock 2; hidden; Print [Size: A3]; in art > prints; a b",
            "C 400; stock 6; not shipped",
        ],
    ),
    "Square": Export(
        "Square",
        """\
Token,Item Name,Variation Name,SKU,Categories,Square Online Item Visibility,Weight (lb),\
Price,Online Sale Price,Current Quantity North,Current Quantity South
T1,Loaf,Regular,,"Bread (ABCDEFGHIJKLMNOPQRSTUVWX), New",visible,1,5.50,,8,-2
T2,Loaf,Large,,,visible,,7.50,7.00,,
T3,Cake,Regular,,Cakes,visible,,variable,,,
T4,Bun,Regular,,,hidden,,1,,,3
""",
        [
            "loaf 550; stock 6; Loaf [Regular]; in Bread; 454 g",
            "loaf-large 700; was 750; unlimited; Loaf [Large]; in Bread; 454 g",
            "bun 100; stock 3; hidden",
        ],
    ),
    "Etsy in French": Export(
        "Etsy",
        """\
TITRE,PRIX,CODE_DEVISE,QUANTITÉ,TAGS,IMAGE 1,IMAGE 2,VALEURS VARIATION 1,RÉFÉRENCE
Cuillère,14.5,EUR,3,"bois,cuisine",https://x.example/a,https://x.example/b,,CU
Sac,18,EUR,20,,,,"Sable,Mousse","S-1,S-2"
""",
        ["CU 1450; stock 3; in bois; a b", "sac 1800; stock 20"],
    ),
    "eBay's active listings": Export(
        "eBay",
        """\
Item number,Title,Variation details,Custom label (SKU),Available quantity,Format,\
Currency,Start price,Current price,eBay category 1 name
11,Sign,Size=S;L,,9,FIXED_PRICE,EUR,2.2,2.2,"Signs, Plates"
11,Sign,Size=S,SG-S,4,FIXED_PRICE,EUR,2.2,,
11,Sign,Size=L,,5,FIXED_PRICE,EUR,3.4,,
12,Watch,,,1,AUCTION,EUR,1,17,
13,Strap,,,2,FIXED_PRICE,EUR,6,6,
""",
        [
            "SG-S 220; stock 4; Sign [Size: S]; in Signs, Plates",
            "sign-l 340; stock 5; Sign [Size: L]; in Signs, Plates",
            "13 600; stock 2",
        ],
    ),
    "eBay's upload format": Export(
        "eBay",
        """\
*Action(SiteID=Germany|Currency=EUR|Version=1193),CustomLabel,*Title,Relationship,\
RelationshipDetails,*StartPrice,*Quantity,PicURL
Add,,Tie,,Colour=Red;Blue,,,https://x.example/a|https://x.example/b
,T-R,,Variation,Colour=Red,9.90,2,Red=https://x.example/c
""",
        ["T-R 990; stock 2; Tie [Colour: Red]; c a b"],
    ),
    "Lightspeed X-Series": Export(
        "Lightspeed",
        """\
id,handle,sku,composite_sku,name,product_category,variant_option_one_name,\
variant_option_one_value,supply_price,retail_price,active,track_inventory,\
inventory_North,inventory_South
u1,tee,10,,Tee,Wear / Tops,Size,S,4,12.99,1,1,2,3
u2,set,12,10,,,,,,,,,,
u3,set,12,,Set,,,,0,20,0,0,,
u4,tee,11,,Tee,Wear / Tops,Size,M,4,12.99,1,1,0,0
u5,off,13,,Discount,,,,0,-5,1,0,,
""",
        [
            "10 1299; stock 5; Tee [Size: S]; in Wear > Tops",
            "12 2000; unlimited; hidden",
            "11 1299; stock 0; Tee [Size: M]; in Wear > Tops",
        ],
    ),
    "Lightspeed R-Series": Export(
        "Lightspeed",
        """\
System ID,Custom SKU,Item,Qty.,Price,Tax,Publish to eCom,Category,Subcategory 1
2.1E+11,TK,Tank,1,€5.00 ,Yes,Yes,Parts,Tanks
2.1E+11,,Labour,'-,€9.00 ,No,No,,
2.1E+11,,Credit,'-,(€50.00),No,No,,
""",
        ["TK 500; stock 1; in Parts > Tanks", "labour 900; unlimited; hidden"],
    ),
    "Lightspeed C-Series": Export(
        "Lightspeed",
        """\
Internal_ID,Internal_Variant_ID,Visible,NL_Title_Short,NL_Variant,Price,Price_Old,\
Stock_Track,Stock_Level,Article_Code,SKU,Weight,NL_Category_1,NL_Category_2
1,11,S,Sok,Maat: 38,6.5000,8.0000,Y,3,S38,,50,Kleding,Sokken
2,21,N,Bon,Default,10.0000,0.0000,N,0,,B,0,,
""",
        [
            "S38 650; was 800; stock 3; Sok [Maat: 38]; in Kleding > Sokken; 50 g",
            "B 1000; unlimited; hidden",
        ],
    ),
    "Lightspeed E-Series": Export(
        "Lightspeed (Ecwid)",
        """\
type,product_internal_id,product_sku,product_name,product_price,\
product_is_inventory_tracked,product_quantity,product_is_available,\
product_option_value,product_variation_option_Colour,product_variation_sku
product,80,G,Goggles,99.00,false,0,true,,,
product_option,80,G,,,,,,Red,,
product_variation,80,G,,,true,2,,,Red,G-R
product,81,H,Horn,5.00,false,0,false,,,
""",
        ["G-R 9900; stock 2; Goggles [Colour: Red]", "H 500; unlimited; hidden"],
    ),
    "Medusa": Export(
        "Medusa",
        """\
Product Id,Product Handle,Product Title,Product Status,Product Thumbnail,Product Weight,\
Variant Title,Variant Sku,Variant Manage Inventory,Variant Price EUR,\
Variant Price Europe [EUR],Variant Price USD,Variant Option 1 Name,\
Variant Option 1 Value,Product Image 1
p1,apron,Apron,published,https://x.example/a,200,S,,FALSE,20,,26,Size,S,https://x.example/b
p1,apron,Apron,published,https://x.example/a,200,L,,TRUE,,22,28,Size,L,https://x.example/b
p2,mitt,Mitt,draft,,,Default variant,M,TRUE,8,,11,,,
""",
        [
            "apron-s 2000; unlimited; Apron [Size: S]; 200 g; a b",
            "apron-l 2200; Apron [Size: L]; 200 g; a b",
            "M 800; hidden",
        ],
    ),
    "Vendure": Export(
        "Vendure",
        """\
name,slug,facets,optionGroups,optionValues,sku,price,stockOnHand,trackInventory
Lamp,lamp,brand:Lux|category:Home|category:Light,colour|watts,black|40,L-B,35,10,
,,,,white|60,L-W,37,0,false
""",
        [
            "L-B 3500; stock 10; Lamp [colour: black, watts: 40]; in Home > Light",
            "L-W 3700; unlimited; Lamp [colour: white, watts: 60]; in Home > Light",
        ],
    ),
    "PrestaShop": Export(
        "PrestaShop",
        """\
Product ID,Active (0/1),Name *,"Categories (x,y,z...)",Price tax excluded,\
Discount amount,Discount percent,Discount to (yyyy-mm-dd),Reference #,Weight,Quantity,\
Unit price,"Image URLs (x,y,z...)"
1,1,Desk,"Home,Desks",100.008,,10,2030-06-15,D,1.250,8,3,\
"https://x.example/a,https://x.example/b"
2,0,Shelf,13,19.99,5,,0000-00-00,,,0,,
""",
        [
            "D 10001; sale 9001; stock 8; in Desks; 1250 g; a b",
            "2 1499; was 1999; stock 0; hidden",
        ],
    ),
    "Odoo": Export(
        "Odoo",
        """\
Internal Reference,Name,Product Type,Sales Price,Quantity On Hand,Product Category,\
Variant Values
D5,Desk,Storable Product,15.0,4.5,All / Saleable / Office,Legs: Steel
,,,,,,Colour: White
D6,Desk,Storable Product,17.0,0.0,All / Saleable / Office,"Legs: Oak,Colour: Black"
,Assembly,Service,90.0,0.0,All,
""",
        [
            "D5 1500; stock 4; Desk [Legs: Steel, Colour: White]; in Saleable > Office",
            "D6 1700; stock 0; Desk [Legs: Oak, Colour: Black]; in Saleable > Office",
            "assembly 9000; unlimited; not shipped",
        ],
    ),
    "a feed for Meta": Export(
        "a product feed",
        """\
id,title,availability,price,image_link,sale_price,sale_price_effective_date,\
quantity_to_sell_on_facebook,item_group_id,size,shipping_weight,product_type,status
k-s,Kite - Small,in stock,15 EUR,https://x.example/a,12 EUR,\
2030-06-01T09:30-08:00/2030-06-15T23:59-08:00,,k,S,8 oz,Toys > Air,active
k-l,Kite - Large,out of stock,19 EUR,,9 EUR,2031-01-01/2031-02-01,,k,L,,,active
y,Yo-yo,in_stock,4.00 EUR,,,,75,y,M,,,archived
""",
        [
            "k-s 1500; sale 1200; unlimited; Kite [Size: S]; in Toys > Air; 227 g; a",
            "k-l 1900; sale 900; stock 0; Kite [Size: L]; in Toys > Air; 227 g; a",
            "y 400; stock 75; hidden",
        ],
    ),
}
