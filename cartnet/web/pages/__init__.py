"""Renders the shop's pages, and serves the other files in web_console/.

Read in this order::

    colour_fallbacks.py  makes colours work in browsers without light-dark()
    accent_styles.py     the style sheet for the shop's accent colour
    script_constants.py  the limits and lists that the scripts import
    theme_markup.py      checks a theme's CSS and HTML
    theme.py             loads a theme's folder
    bundles.py           joins each page's scripts and style sheets
    static_files.py      assets and static pages, kept in memory
    assets.py            serves scripts, styles, the icon and the operator's page
    urls.py              the addresses of pages and pictures
    lease.py             finds out whether cached pages are still current
    catalogue.py         reads the catalogue, or recent results during an outage
    prices.py            the note on tax and shipping below a price
    unit_prices.py       the price per kilogram, litre or other unit
    drops.py             the time from which a waiting product can be ordered
    placeholders.py      patterns for products without a picture
    templates.py         the Jinja2 environment
    option_filters.py    the filters by size or colour, and swatches
    product_reviews.py   the ratings on cards, and an item's reviews
    lists/               the home, category and search pages
    menu.py              the header's menu, with its subcategories
    variants.py          the links that choose a variant
    related_products.py  more products of an item's category
    identifiers.py       the ids and barcodes that Google is given
    structured_data.py   schema.org data for search engines
    item_page.py         the page of an item
    content_page.py      one of the shop's own pages, such as its terms
    redirects.py         redirects an old address that has no page
    arrivals/            counts the visitors who arrive from outside the shop
    rendered.py          the cache of rendered pages
    storefront.py        the HTTP handlers of these pages
    sitemap.py           sitemap.xml and robots.txt
"""
