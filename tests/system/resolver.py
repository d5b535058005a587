"""Runs a cartnet process that resolves host names from a file instead of DNS.

``resolver.py FILE PYTHON TWISTD ...`` runs ``PYTHON TWISTD ...``. The file is a JSON
object that maps each name to a list of addresses. Looking up a name with an empty list
fails, and looking up a missing name hangs forever.
"""

import json
import runpy
import socket
import sys
import threading
from pathlib import Path
from typing import Any

from twisted.internet.abstract import isIPAddress, isIPv6Address

_system_getaddrinfo = socket.getaddrinfo


def main() -> None:
    _, names, _, *sys.argv = sys.argv

    def getaddrinfo(host: Any, *arguments: Any, **more: Any) -> Any:
        name = host.decode() if isinstance(host, bytes) else host
        if name is None or isIPAddress(name) or isIPv6Address(name):
            return _system_getaddrinfo(name, *arguments, **more)
        known = json.loads(Path(names).read_text())
        if name not in known:
            threading.Event().wait()
        if not known[name]:
            raise socket.gaierror(socket.EAI_AGAIN, "no answer from the name server")
        return [
            found
            for address in known[name]
            for found in _system_getaddrinfo(address, *arguments, **more)
        ]

    setattr(socket, "getaddrinfo", getaddrinfo)  # noqa: B010
    runpy.run_path(sys.argv[0], run_name="__main__")


if __name__ == "__main__":
    main()
