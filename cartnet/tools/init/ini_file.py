"""The text of a new ``cartnet.ini``, and its conversion for several hosts."""

import re
from base64 import b32encode
from collections.abc import Callable, Sequence
from typing import Final

from cartnet.base.manual import cite_manual
from cartnet.config.configuration import parse
from cartnet.config.ini_text import with_line_feeds
from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.address import join, split
from cartnet.tools.init.expect_data import PLACEHOLDER

_TEMPLATE: Final = """\
# The configuration of {domain}. docs/reference/configuration.md lists all keys.
# Check each change with cartnet doctor, and then run: systemctl restart cartnet
#
# Keep a private, current copy of this file OFF THE SERVER, such as in a password
# manager. If the server is lost, the off-site backup cannot be read without it.

[cluster]
name = shop
data = /var/lib/cartnet
logs = /var/log/cartnet
secret = {secret}
{expect_data}

[balancer]
replicas = 127.0.0.1:8005

[shard:s1]
replicas = 127.0.0.1:5005

[inventory]
replicas = 127.0.0.1:7105

[console]
# Caddy provides HTTPS, and forwards requests to this port.
listen = tcp:8080:interface=127.0.0.1
proxies = 127.0.0.1

[admin]
# The port for cartnet ctl, which reads the password from this file.
listen = tcp:8023:interface=127.0.0.1
password = {admin_password}

[operator]
# Log in at https://{domain}/operator as operator, with this password.
password = {operator_password}

[shop]
url = https://{domain}
# A new shop has no demo products, and takes no orders until its owner opens it.
start_closed = yes
idle_minutes = 1440
address_limit = all=3000 checkout=60
account_limit = all=600 checkout=10

[backup]
# A daily backup on the server's own disk.
folder = /var/lib/cartnet/backups
# The off-site backup is encrypted with this key, and cannot be read without it.
encryption_key = {encryption_key}
# To survive the loss of the server, name an S3-compatible bucket.
# See docs/operator/backups.md.
# bucket = s3://NAME/shop
# endpoint = https://s3.example
# region = auto
# access_key = ...
# secret_key = ...

# The mail server for order confirmations and alerts (docs/operator/services.md).
# [mail]
# server = mail.example
# user = shop@{domain}
# password = ...
# from = shop@{domain}
# owner = you@{domain}
# unpaid_per_client = 30

# Card payments (docs/operator/services.md).
# [stripe]
# secret_key = sk_live_...
# webhook_secret = whsec_...

# A dead server cannot send mail. cartnet requests this URL every minute while all is
# well, so that a monitoring service can tell you when it stops.
# See docs/operator/monitoring.md.
# [alerts]
# ping = https://monitor.example/...
"""

_TLS: Final = """\
tls = required
tls_certificate = /etc/cartnet/{replica}.pem
tls_key = /etc/cartnet/{replica}-key.pem
tls_authority = /etc/cartnet/authority.pem
"""

_REPLICAS: Final = re.compile(r"(?m)^([ \t]*replicas[ \t]*=\s*)(\S+)(?=[ \t\r]*$)")
_CLUSTER: Final = re.compile(r"(?ms)^[ \t]*\[cluster\].*?(?=^[ \t]*\[|\Z)")
_TLS_SETTING: Final = re.compile(r"(?m)^[ \t]*tls\w*[ \t]*=.*\n?")
_AFTER_SECRET: Final = re.compile(r"(?m)^[ \t]*secret[ \t]*=.*\n")


def for_one_server(domain: str, token_bytes: Callable[[int], bytes]) -> str:
    """Return the configuration of a new shop, with new secrets."""
    return _TEMPLATE.format(
        domain=domain,
        expect_data=PLACEHOLDER,
        secret=token_bytes(32).hex(),
        admin_password=token_bytes(16).hex(),
        operator_password=b32encode(token_bytes(15)).decode().lower(),
        encryption_key=token_bytes(32).hex(),
    )


def for_hosts(text: str, source: str, hosts: Sequence[str]) -> str:
    """Change one server's configuration to have a replica of each group on each host.

    The hosts use TLS. All other settings, and the comments, stay as they are.

    :param source: the name of the text's file, for errors.
    :raises ToolError: if the text does not describe one replica for each group.
    """
    before = parse(text, source)
    if not before.secret:
        raise ToolError(
            f"{source} has no [cluster] secret, which several hosts need. Set it to a"
            " long random string."
        )

    def on_each_host(line: re.Match[str]) -> str:
        _, port = split(line[2])
        return line[1] + " ".join(join(host, port) for host in hosts)

    def with_tls(section: re.Match[str]) -> str:
        others = _TLS_SETTING.sub("", section[0])
        return _AFTER_SECRET.sub(lambda secret: secret[0] + _TLS, others)

    text, count = _REPLICAS.subn(on_each_host, f"{with_line_feeds(text).rstrip()}\n")
    if before.engine is not None or count != len(before.topology.groups):
        raise ToolError(
            f"{source} does not list exactly one replica for each group. Add hosts to"
            " this shop with cartnet ctl add-replica: see"
            f" {cite_manual('operator/cluster', 'Adding a replica')}."
        )
    return _CLUSTER.sub(with_tls, text)
