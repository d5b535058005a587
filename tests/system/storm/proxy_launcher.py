"""Runs a cartnet process whose outgoing connections all go through the proxy.

``proxy_launcher.py HOST PYTHON TWISTD ...`` runs ``PYTHON TWISTD ...``, redirecting
every connection to ``HOST`` with its original port.
"""

import runpy
import sys
from typing import Final

from twisted.internet.interfaces import IStreamClientEndpoint

from cartnet.replication.cluster.address import join, split
from cartnet.server.system_environment import SocketNetwork

_direct_client: Final = SocketNetwork.client


def main() -> None:
    _, via, _, *sys.argv = sys.argv

    def client(self: SocketNetwork, address: str) -> IStreamClientEndpoint:
        _, port = split(address)
        return _direct_client(self, join(via, port))

    setattr(SocketNetwork, "client", client)  # noqa: B010 # mypy knows it as final
    runpy.run_path(sys.argv[0], run_name="__main__")


if __name__ == "__main__":
    main()
