"""A German shop's rates, and addresses inside and outside the EU's VAT area."""

from tests.shop.books.bookshop import ADDRESS, GERMANY

HOME = GERMANY["tax_rates"][:2]
PARIS = {**ADDRESS, "country": "FR", "postcode": "75001"}
MONACO = {**ADDRESS, "country": "MC", "postcode": "98000"}
TENERIFE = {**ADDRESS, "country": "ES", "postcode": "38001", "region": "TF"}
BELFAST = {**ADDRESS, "country": "GB", "postcode": "BT1 1AA"}
LONDON = {**BELFAST, "postcode": "SW1A 1AA"}
