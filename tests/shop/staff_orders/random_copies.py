"""Copies random orders after their terms have changed. It runs on either engine."""

from random import Random

from tests.shop.books.bookshop import ADDRESS

ITEMS = {
    "pen": {},
    "tea": {"tax_class": "reduced"},
    "map": {"tax": "13"},
    "pdf": {"requires_shipping": False},
}
CODES = ({"percent": "12.5"}, {"amount": 499}, {"free_shipping": True})
PARIS = {**ADDRESS, "city": "Paris", "postcode": "75001", "country": "FR"}
CONTACT = {"email": "eve@example.com", "note": "Ring twice."}
SAME = "total", "taxes", "lines", "shipping", "discount", "contact", "address"


async def copy_random_orders(staff, ask, seed, count, now):
    """Check that every copy has its original's amounts, in a shop like ``GERMANY``."""
    random, reached = Random(seed), set()
    for item, fields in ITEMS.items():
        await staff("put_item", item=item, name=item, price=999, stock=9_999, **fields)
    for number in range(count):
        sale = {"sale": f"sale {number}"}
        await staff(
            "put_sale",
            **sale,
            items=random.sample(list(ITEMS), 2),
            percent="15",
            starts_at=now - 1,
            ends_at=now + 9_999,
        )
        await staff("put_discount", code="CODE", **random.choice(CODES))
        original = await _place(staff, ask, random)

        await staff("remove_sale", **sale)
        await staff("put_discount", code="CODE", percent="50", ends_at=now - 1)
        price = random.randrange(500, 20_000)
        await staff("change_item", item=random.choice(list(ITEMS)), regular_price=price)
        if is_cancelled := random.random() < 0.6:
            await staff("cancel_order", order=original["id"], returned=True)
        draft = await staff("get_order_copy", order=original["id"])
        paid = {"paid": {"by": "transfer"}, "expected_total": draft["original_total"]}
        copy = await staff("create_order", **paid | draft["arguments"])

        assert [copy.get(key) for key in SAME] == [original.get(key) for key in SAME]
        code = original.get("discount_code") if is_cancelled else None
        assert copy.get("discount_code") == code
        reached.add((bool(code), len(copy["taxes"]) > 1))
    assert (True, True) in reached


async def _place(staff, ask, random):
    lines = [
        {"item": item, "quantity": random.choice((1, 2, 3, 7))}
        for item in random.sample(list(ITEMS), random.randint(2, 4))
    ]
    args = {"address": random.choice((ADDRESS, PARIS)), "contact": CONTACT}
    if random.random() < 0.4:
        guest = (await ask("create_guest", None))["session"]
        for line in lines:
            await ask("add_to_cart", guest, **line)
        return await ask("checkout", guest, **args, discount_code="CODE")
    lines[0]["price"] = random.choice((0, 333, random.randrange(20_000)))
    args |= random.choice(({}, {"discount_code": "CODE"}, {"discount_percent": "7.5"}))
    args |= random.choice(
        (
            {"shipping_price": random.randrange(3_000)},
            {"shipping_method": "pickup"},
            {"handed_over": True, "paid": {"by": "cash"}},
        )
    )
    total = (await staff("quote_order", lines=lines, **args))["total"]
    return await staff("create_order", lines=lines, expected_total=total, **args)
