"""The product reviews' part of the inventory's state machine."""

from typing import Final

from cartnet.shop.machines.machine import Part
from cartnet.shop.product_reviews import rules
from cartnet.shop.product_reviews.tables import ItemRatingRow, ProductReviewRow

INVENTORY: Final = Part(
    (ProductReviewRow, ItemRatingRow), (rules.store, rules.change, rules.erase_orders)
)
