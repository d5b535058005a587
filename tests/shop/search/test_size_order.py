"""The order of sizes in filters and on an item's page."""

import pytest

from cartnet.shop.search.size_order import SizeOrder, is_size


@pytest.mark.parametrize(
    "sizes",
    [
        "Preemie; Newborn; Up to 1 month; 0-3 months; 3M; 3-6m; 6M; 12 mo.; 18-24 mths;"
        " 2T; 2-3 years; 3T-4T; 4/5Y; 10-11yrs; 12+ years; 6; 104; S; XL",
        "NB; 3M; 24M; 3T",
        "Frühchen; Neugeboren; 3 Monate; 18 Monate; 1½ - 2 Jahre; 2 bis 3 Jahre",
        "Prématuré; Naissance; 1 mois; 1 an; 18 mois; 2/3 ans; 3/4 ans; 10 ans",
        "Recién nacido; 1 mes; 9 meses; 1 año; 18 meses; 2 a 3 años",
        "1/16; 1/8; ¼; 3/8; 1/2; 3/4; 1; 1-1/4; 1 1/2; 2",
        "6 7/8; 7; 7 1/8; 7 1/4; 7 3/8; 7 1/2",
        "38; 38 1/3; 38½; 38 2/3; 39; 39,5; 40",
        "1/2in; 1in; 1 1/2in; 2in",
        "4 oz; 1/2 lb; 1 lb",
        "1/2; 3/4; 5/6; 7/8; 9/10; 11",
        "29/32; 30/30; 30/32; 31/32",
        "50 cm; 1m; 150 cm; 6 m",
        "XS; S; M; XXL; 3XL",
        "Xtra Small; Small; Extra large; 2 Extra Large; 3 Extra large",
        "3 XS; 2 X-Small; XS; Medium; XL; 2 XL; 3 X-Large; 4X Large; 5XL; Custom",
        "S; L; 1X; 2X; 3XL; 4X",
        "L/XL; 1X/2X; 3X/4X",
        "2 x 250 ml; 2 x 500 ml; 3 x 250 ml",
    ],
)
def test_sizes_sort_from_small_to_large(sizes: str) -> None:
    for template in ("{}", "Red / {}", "{} (Red)"):
        values = [template.format(each) for each in sizes.split("; ")]
        key = SizeOrder(values).key
        assert sorted(values, key=key, reverse=True) == values[::-1]


def test_ages_and_fractions_are_sizes() -> None:
    assert all(map(is_size, ["Newborn", "0-3 months", "2T", "38½", "7 1/4", "2X"]))
    assert not any(map(is_size, ["Premium", "Red / 2T", "3 mosaics", "2x4"]))


@pytest.mark.parametrize(
    "sizes",
    ["6; 8; 10; 12Y; 14Y", "1-2m; 50cm; 5m", "2 XS; 4 S; 8 XL", "1.5x; 2x; 10x"],
)
def test_neighbours_decide_how_a_value_is_read(sizes: str) -> None:
    values = sizes.split("; ")
    assert sorted(values, key=SizeOrder(values).key, reverse=True) == values[::-1]
