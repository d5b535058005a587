"""Tests for validating and encoding e-mail addresses."""

from typing import Any

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.addresses.mail_addresses import encode_address
from cartnet.shop.assembly.definitions import CALLS

VALID = {
    "Ann.O'Hara+shop@Example.org": "Ann.O'Hara+shop@Example.org",
    "root@localhost": "root@localhost",
    "a@shop.test": "a@shop.test",
    "a@my_host.invalid.": "a@my_host.invalid",
    "a@ab--cd.example": "a@ab--cd.example",
    "a@straße.example": "a@xn--strae-oqa.example",
    "a@☃.example": "a@xn--n3h.example",
    "a@ZÜRICH.example": "a@xn--zrich-kva.example",
    "a@βόλος.example": "a@xn--nxasmm1c.example",
    "a@例え。テスト": "a@xn--r8jz45g.xn--zckzah",
    "jörg@example.org": "jörg@example.org",
}
INVALID = (
    "a@\uff3bb",
    "a@b\uff20c",
    "a@b\uff1e",
    "a@b\u3000c",
    "a@\u00ad",
    "a..b@example.org",
    ".a@example.org",
    "a.@example.org",
    "a\u2028b@example.org",
    "a\u202eb@example.org",
    "=?utf-8?q?a?=@example.org",
    "a@example..org",
    "a@-example.org",
    "a@example.org/",
    "a@.",
    f"a@{'x' * 64}.example",
    f"{'ä' * 33}@example.org",
    f"a@{'ä.' * 40}example",
)


def decoded(call: str, **args: Any) -> Any:
    return CALLS[call].decode(msgspec.json.encode(args), trusted=False)


@pytest.mark.parametrize("address", VALID)
def test_valid_address_is_accepted(address: str) -> None:
    """A valid address is stored as typed, and encoded for SMTP."""
    assert decoded("checkout", contact={"email": address}).contact.email == address
    assert encode_address(address) == VALID[address]


@pytest.mark.parametrize("address", INVALID)
def test_invalid_address_is_rejected(address: str) -> None:
    """Each call that takes an address rejects an invalid one, and names the field."""
    with pytest.raises(ApiError, match=r"contact\.email must be an e-mail address"):
        decoded("checkout", contact={"email": address})
    with pytest.raises(ApiError, match="email must be an e-mail address"):
        decoded("change_account", email=address)
    with pytest.raises(ApiError, match="email must be an e-mail address"):
        decoded("create_account", username="ann", password="long enough", email=address)


def test_address_can_be_cleared() -> None:
    assert decoded("change_account", email="").email == ""


def test_username_as_address() -> None:
    """Folding a username does not change the domain that gets the account's mail."""
    args = decoded("create_account", username="a@straße.example", password="x" * 8)
    assert (args.username, args.email) == ("a@strasse.example", "a@straße.example")
