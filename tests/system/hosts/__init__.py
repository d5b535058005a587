"""Hosts, addresses, proxies and TLS, with real processes."""
