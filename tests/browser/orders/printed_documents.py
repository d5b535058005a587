"""Renders an order's printed documents with the page's own scripts."""

SHOP = {"name": "Today's name", "address": "New Street 2", "timezone": "Asia/Tokyo"}
OLD_ORDER = {
    "id": "a1-7",
    "status": "placed",
    "lines": [{"item": "A", "name": "Tea", "quantity": 2, "price": 1250}],
    "shipping": 700,
    "tax": 240,
    "total": 3200,
    "placed_at": 1_795_389_300,
    "user": "~",
}

IMPORT = (
    """(path) => import(new URL(path, document.querySelector("[type=module]").src))"""
)

RENDER = f"""async ([orders, shop]) => {{
    const {{ documentsOf }} = await ({IMPORT})("../lib/documents.js");
    const {{ renderDocument }} = await ({IMPORT})("../lib/invoice.js");
    const amount = (cell) => Number(cell.textContent.replace("\u2212", "-")
        .replace(/[^-\\d]/g, ""));
    const read = async (doc) => {{
        const sheet = await renderDocument(doc, shop);
        const column = (selector) => [...sheet.querySelectorAll(selector)].map(amount);
        return {{
            text: sheet.textContent,
            tables: [...sheet.querySelectorAll("table")].map((t) => t.textContent),
            lines: column(".invoice-lines tbody td:last-child"),
            totals: column(".invoice-lines tfoot td"),
            net: column(".invoice-taxes td:nth-of-type(1)"),
            tax: column(".invoice-taxes td:nth-of-type(2)"),
        }};
    }};
    const readAll = (order) => Promise.all(documentsOf(order, shop).map(read));
    return Promise.all(orders.map(readAll));
}}"""
"""A script that returns the figures on each order's invoice and credit notes.

An order's ``documents`` must be whole documents, or null to have them derived.
"""
