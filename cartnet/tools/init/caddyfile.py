"""Generates the Caddyfile, which sets Caddy up as the shop's HTTPS reverse proxy."""

from collections.abc import Sequence
from typing import Final

from cartnet.replication.cluster.address import join

_SITE: Final = """\
# Caddy obtains and renews the certificate. The domain must point to this server, and
# ports 80 and 443 must be open. Behind a CDN, see docs/operator/deployment.md.
%(domain)s {
	reverse_proxy %(upstream)s
	# Caddy logs the URL of a failed request unless its error is handled. Some apps put
	# their key into the URL, and a link to unsubscribe has a token, so only the errors
	# of other requests are raised again.
	handle_errors {
		@keyless not expression `{http.request.orig_uri}.matches("consumer_|token=")`
		error @keyless 502
	}
%(tls)s}
"""

_HTTP_CHALLENGE_ONLY: Final = """\
	tls {
		issuer acme {
			disable_tlsalpn_challenge
		}
	}
"""

_CHALLENGES: Final = """
# The certificate authority may send its challenge to any of the hosts. Caddy answers
# its own challenges first. These rules pass the others from host to host, once each.
http://%(domain)s {
%(hops)s	handle {
		redir https://%(domain)s{uri} permanent
	}
}
"""

_HOP: Final = """\
	@hop%(number)d {
		path /.well-known/acme-challenge/*
		header %(condition)s
	}
	handle @hop%(number)d {
		reverse_proxy %(hosts)s {
			header_up Challenge-Hop %(number)d
			lb_policy first
			lb_try_duration 5s
			fail_duration 10s
		}
	}
"""


def render(domain: str, upstream: str, hosts: Sequence[str]) -> str:
    """Return the Caddyfile, which is the same for all of a shop's hosts.

    :param upstream: the URL of cartnet's web server on each host.
    """
    values = {"domain": domain, "upstream": upstream}
    if len(hosts) == 1:
        return _SITE % {**values, "tls": ""}
    hops = "".join(_hop(index, hosts) for index in range(len(hosts)))
    site = _SITE % {**values, "tls": _HTTP_CHALLENGE_ONLY}
    return site + _CHALLENGES % {**values, "hops": hops}


def _hop(index: int, hosts: Sequence[str]) -> str:
    """Return the Caddy rule that passes a certificate challenge on to another host.

    If that host is down, the challenge goes to a later one in ``hosts``.
    """
    return _HOP % {
        "number": index + 1,
        "condition": f"Challenge-Hop {index}" if index else "!Challenge-Hop",
        "hosts": " ".join(join(host, 80) for host in hosts[index:]),
    }
