"""Tells the shop's own addresses from those of other sites."""

from cartnet.shop.visits.sources import host_of


def is_own_site(address: str, host: str, shop_url: str | None) -> bool:
    """Return whether a URL has one of the shop's hosts, with or without ``www.``.

    :param host: the request's ``Host`` header.
    :param shop_url: the configured ``[shop] url``.
    """
    site = _site_of(address)
    return bool(site) and site in (_site_of(f"//{host}"), _site_of(shop_url or ""))


def _site_of(address: str) -> str:
    return host_of(address).removeprefix("www.")
