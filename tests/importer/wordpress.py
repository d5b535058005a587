"""An invented shop's exports from WooCommerce and from WordPress."""


def post(number, title, slug, sku="", *, parent=0, status="publish", old="", base=""):
    meta = "".join(
        f"<wp:postmeta><wp:meta_key>{key}</wp:meta_key>"
        f"<wp:meta_value><![CDATA[{value}]]></wp:meta_value></wp:postmeta>"
        for key, value in (("_sku", sku), ("_wp_old_slug", old))
        if value
    )
    return f"""<item><title><![CDATA[{title}]]></title>
<link>https://old.example/{base or "produkt"}/{slug}/</link>
<content:encoded><![CDATA[<p>Text</p>]]></content:encoded>
<excerpt:encoded><![CDATA[Short]]></excerpt:encoded>
<wp:post_id>{number}</wp:post_id><wp:post_name>{slug}</wp:post_name>
<wp:status>{status}</wp:status><wp:post_parent>{parent}</wp:post_parent>
<wp:post_type>product{"_variation" if parent else ""}</wp:post_type>{meta}</item>
"""


def export(*posts):
    return f"""<?xml version="1.0" encoding="UTF-8" ?>
<rss version="2.0" xmlns:wp="http://wordpress.org/export/1.2/"><channel>
<title>Pantry</title><wp:wxr_version>1.2</wp:wxr_version>
{"".join(posts)}</channel></rss>
"""


PRODUCTS = """\
ID,Type,SKU,Name,Published,In stock?,Stock,Regular price,Parent
11,simple,JAM,Quince jam,1,1,14,6.50,
12,simple,,Smoked tea,1,1,9,8.90,
13,variable,,Cup & saucer,1,1,,,
14,variation,CUP-S,Cup & saucer - S,1,1,2,4.00,id:13
15,variation,,Cup & saucer - L,1,1,2,5.00,id:13
16,simple,TWICE,Salt,1,1,1,1.00,
17,simple,TWICE,Pepper,1,1,1,2.00,
"""
EXPORT = export(
    post(9, "Quince jam", "jam__trashed", "JAM", status="trash"),
    post(10, "Draft", "", status="draft"),
    post(11, "Quince jam", "jam", "JAM", old="jelly"),
    post(12, "Smoked tea", "%d1%87%d0%b0%d0%b9"),
    post(14, "Cup - S", "cup-s", "CUP-S", parent=13),
    post(13, "Cup", "cup"),
    post(15, "Cup - L", "cup-l", parent=13),
    post(16, "Salt", "salt", "TWICE", old="pepper", base="spices"),
    post(17, "Pepper", "pepper", "TWICE", base="spices"),
    post(18, "Hamper", "hamper"),
)
