"""A closed network of servers, with DNS, Let's Encrypt's test server and a bucket."""

import contextlib
import itertools
import json
import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.replication.rpc.tls.authorities import root
from tests.system.conditions import eventually
from tests.system.deployment.servers import (
    Server,
    blocks,
    booted,
    can_make_servers,
)
from tests.system.machines import Machine, connected, isolated
from tests.system.minio import Minio, running_minio

DOMAIN = "shop.example"
ORIGIN = f"https://{DOMAIN}"

needs_servers = pytest.mark.skipif(
    not (can_make_servers() and shutil.which("caddy") and shutil.which("pebble")),
    reason="needs Caddy, Pebble, and root on Linux to make namespaces",
)


class Internet:
    """The domain points to the first machine. The last one provides the services."""

    def __init__(
        self, folder: Path, machines: list[Machine], stack: contextlib.ExitStack
    ) -> None:
        *self._machines, self.outside = machines
        self._folder = folder
        self._stack = stack
        self._numbers = itertools.count()
        self._pebble_authority = root(folder / "pebble")
        self.authority = folder / "issuer.pem"

    def start(self) -> None:
        here = self.outside.address
        unused = ("-http01", "-https01", "-tlsalpn01", "-defaultIPv4", "-defaultIPv6")
        self._spawn(
            *("pebble-challtestsrv", "-dns01", f"{here}:53"),
            *("-management", "127.0.0.1:8055", *(f"{each}=" for each in unused)),
        )
        record = json.dumps({"host": DOMAIN, "addresses": [self._machines[0].address]})
        self._retry("--data", record, "http://127.0.0.1:8055/add-a")

        own = self._pebble_authority.issue("acme.example")
        record = json.dumps({"host": "acme.example", "addresses": [here]})
        self._retry("--data", record, "http://127.0.0.1:8055/add-a")
        settings = {
            "listenAddress": f"{here}:14000",
            "managementListenAddress": f"{here}:15000",
            "certificate": str(own.certificate),
            "privateKey": str(own.key),
            "httpPort": 80,
            "tlsPort": 443,
        }
        file = self._folder / "pebble.json"
        file.write_text(json.dumps({"pebble": settings}))
        self._spawn("pebble", "-config", str(file), "-dnsserver", f"{here}:53")
        self.authority.write_bytes(self._retry("-k", f"https://{here}:15000/roots/0"))

    def _spawn(self, *command: str) -> None:
        quick = {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0"}
        with (self._folder / f"{command[0]}.log").open("wb") as log:
            process = self.outside.call(
                subprocess.Popen,
                command,
                env={"PATH": os.environ["PATH"], "PEBBLE_AUTHZREUSE": "0", **quick},
                stdout=log,
                stderr=log,
            )
        self._stack.enter_context(process)
        self._stack.callback(process.kill)

    def _retry(self, *arguments: str) -> bytes:
        """Run curl outside the servers until it succeeds, and return the body."""
        command = ["curl", "-sSf", "--noproxy", "*", "--max-time", "20", *arguments]

        def attempt():
            done = self.outside.call(subprocess.run, command, capture_output=True)
            return done if done.returncode == 0 else None

        return eventually(attempt, " ".join(arguments), pause=0.2).stdout

    def curl_options(self, server: Server) -> list[str]:
        """Return options that reach the domain at a server, and verify its chain."""
        address = server.machine.address
        return ["--cacert", str(self.authority), "--connect-to", f"::{address}:"]

    def get(self, server: Server, url: str, *options: str) -> bytes:
        """Request a URL through a server's Caddy, as soon as that has a certificate."""
        try:
            return self._retry(*self.curl_options(server), *options, url)
        except AssertionError as error:
            error.add_note(server.journal("caddy")[-6000:])
            raise

    def bucket(self) -> Minio:
        minio = running_minio(self._folder / "minio", self.outside.address)
        return self.outside.call(self._stack.enter_context, minio)

    def server(self, number: int = 0, *, caddy: bool = True) -> Server:
        """Boot a bare server on a machine, and install cartnet as the manual says."""
        server = self.boot(booted, number)
        (install,) = blocks("Installing")
        if not caddy:
            server.run("rm -r /etc/caddy")
            _apt_get, install = install.split("\n", 1)
        server.run(install)
        return server

    def boot(self, start, number: int = 0) -> Server:
        """Boot a server with ``start``, and point it to the DNS and the authority."""
        folder = self._folder / f"server{next(self._numbers)}"
        server = self._stack.enter_context(start(self._machines[number], folder))
        resolver = server.path("/etc/resolv.conf")
        resolver.unlink(missing_ok=True)
        resolver.write_text(f"nameserver {self.outside.address}\n")
        shutil.copy(self._pebble_authority.certificate, server.path("/etc/acme.pem"))
        server.path("/etc/acme.pem").chmod(0o644)
        debians = server.path("/etc/caddy/Caddyfile")
        options = "acme_ca https://acme.example:14000/dir\nacme_ca_root /etc/acme.pem"
        debians.write_text(f"{{\n{options}\n}}\n{debians.read_text()}")
        return server


@contextlib.contextmanager
def internet_of(folder: Path, count: int) -> Iterator[Internet]:
    """Provide a network for servers at 10.0.0.1 and up. No route leads out of it."""
    with connected(count + 1) as cable, contextlib.ExitStack() as stack:
        assert cable.real, "the manual's ports need networks of their own: install ip"
        internet = Internet(folder, list(cable.machines), stack)
        internet.start()
        yield internet


@contextlib.contextmanager
def internet_on_loopback(folder: Path) -> Iterator[Internet]:
    """Provide one server's network, in which the services share its loopback."""
    with isolated() as machine, contextlib.ExitStack() as stack:
        internet = Internet(folder, [machine, machine], stack)
        internet.start()
        yield internet
