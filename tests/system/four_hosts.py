"""Checks that three hosts encrypt their traffic and reject a fourth, invalid one.

    python -m tests.system.four_hosts

Each host is a network namespace inside an isolated namespace that this command creates.
It needs root, iproute2 and tcpdump.
"""

import json
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from cartnet.base.errors import ApiError
from cartnet.config.configuration import load
from cartnet.server.clients import group_clients, with_tls
from cartnet.server.system_environment import system_environment
from cartnet.tools.certificates import create_missing
from tests.system.clusters import ProcessCluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.https import REQUIRED
from tests.system.storm.namespaces import (
    HOSTS,
    PASSWORD,
    SECRET,
    NamespaceNetwork,
    is_isolated,
    isolated_command,
)

NAMES = ("first", "second", "third", "fourth")
ITEM = "Marmalade of quinces"
WORDS = (ITEM, PASSWORD, SECRET, "operator", '"call"', "argon2id")
MEMBER_CALL = """
import sys
from twisted.internet.task import react
from tests.system.four_hosts import call_as_member
react(call_as_member, sys.argv[1:])
"""


async def call_as_member(reactor: Any, file: str, credentials: str) -> None:
    """Make a call that only cluster members may make, identifying as s1r2."""
    configuration = load(Path(file))
    environment: Any = with_tls(configuration, system_environment(reactor), "s1r2")
    if credentials == "nothing":
        environment.server_tls._own.clear()
    try:
        await group_clients(configuration, environment, "s1r2")["it"].call(
            "conservation", resend=True
        )
        print("answered")
    except ApiError:
        print("refused")


class Hosts:
    """The four hosts, each with its own data folder."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.network = NamespaceNetwork(
            {name: f"{HOSTS[n]}:0" for n, name in enumerate(NAMES)}, folder
        )
        self.cluster = ProcessCluster(
            folder, {"lb": 3, "s1": 3, "it": 3}, hosts=HOSTS[:3] * 3, secret=SECRET
        )

    def start(self, tls: str) -> None:
        cluster = self.cluster
        cluster.tls = f"{tls}listen = 0.0.0.0\n"
        cluster.configure(extra=f"[operator]\npassword = {PASSWORD}\n")
        for name in NAMES[:3]:
            (self.folder / f"{name}.out").unlink(missing_ok=True)
            cluster.start(name, wrapper=self.network.wrapper(name))
        for name in NAMES[:3]:
            cluster.wait_for_output(name, "serving")

    def on_fourth(self, *arguments: str, stdin_text: str = "") -> str:
        done = subprocess.run(
            [*self.network.wrapper("fourth"), sys.executable, *arguments],
            input=stdin_text,
            cwd=self.folder,
            env={"PYTHONPATH": str(Path(__file__).resolve().parents[2])},
            capture_output=True,
            text=True,
            timeout=CONDITION_SECONDS_MAX,
            check=False,
        )
        assert done.returncode == 0, done.stderr
        return done.stdout

    def call(self, call: str, session: str | None = None, **args: Any) -> Any:
        line = {"id": 1, "call": call, "args": args} | (
            {"session": session} if session else {}
        )
        response = json.loads(
            self.on_fourth("-m", "cartnet", "talk", stdin_text=json.dumps(line))
        )
        assert "ok" in response, response
        return response["ok"]

    def shop(self, user: str) -> None:
        """Import a catalogue and place an order from the fourth host, using the CLI."""
        (self.folder / "items.csv").write_text(
            f"id,name,price,stock\nQ,{ITEM},4.50,9\n"
        )
        self.on_fourth("-m", "cartnet", "import-catalog", "items.csv")
        assert ITEM in self.on_fourth("-m", "cartnet", "export-catalog")
        self.call("create_account", username=user, password=PASSWORD)
        session = self.call("login", username=user, password=PASSWORD)["session"]
        self.call("add_to_cart", session, item="Q", quantity=2)
        assert self.call("checkout", session)["total"] == 900

    @contextmanager
    def captured(self, case: str) -> Iterator[list[str]]:
        """Capture the first host's traffic, and list the secrets found in it."""
        path, readable = self.folder / "capture", list[str]()
        command = ["tcpdump", "-n", "-i", "first", "--immediate-mode", "-w", "-"]
        with (
            path.open("wb") as file,
            subprocess.Popen(command, stdout=file, stderr=subprocess.PIPE) as dump,
        ):
            try:
                assert dump.stderr is not None
                first_line = dump.stderr.readline()
                assert b"listening on" in first_line, first_line
                yield readable
            finally:
                dump.terminate()
                dump.communicate()
        content = path.read_bytes()
        assert len(content) > 50_000, "the capture contains the hosts' traffic"
        readable += [word for word in WORDS if word.encode() in content]
        print(
            f"{case}: an order is placed; readable in {len(content)} bytes: {readable}"
        )

    def intrude(self) -> None:
        """Connect as s1r2 with the right secret but one wrong setting each time."""
        assert self.on_fourth("-c", MEMBER_CALL, "cartnet.ini", "all") == "answered\n"
        print("with s1r2's certificate and secret: answered")
        assert (
            self.on_fourth("-c", MEMBER_CALL, "cartnet.ini", "nothing") == "refused\n"
        )
        assert "peer presented no certificate" in self.cluster.logs()
        print("by TLS without a certificate: refused")
        shutil.copytree(self.folder / "certs", self.folder / "old")
        (self.folder / "old" / "s1r2.pem").unlink()
        create_missing(self.folder / "old", "test", ["s1r2"], days=0)
        right = (self.folder / "cartnet.ini").read_text()
        for case, old, new, reason in (
            (
                "without TLS",
                "tls = required",
                "tls = off",
                "requires TLS from other machines",
            ),
            ("expired", "certs/", "old/", "certificate expired"),
            (
                "with another replica's certificate",
                "{replica}",
                "s1r1",
                "certificate is for s1r1",
            ),
            ("of another cluster", "name = test", "name = other", 'cluster "'),
        ):
            (self.folder / "wrong.ini").write_text(right.replace(old, new))
            assert (
                self.on_fourth("-c", MEMBER_CALL, "wrong.ini", "all") == "refused\n"
            ), case
            print(
                f"{case}: refused; as a member: {self.join(self.folder / case, reason)}"
            )

    def join(self, own: Path, reason: str) -> str:
        """Start a replica on the fourth host; return why it was rejected."""
        self.cluster.start(
            "fourth",
            *("--config", "wrong.ini", "--replica", "s1r2", "--host", HOSTS[2]),
            *("--data", str(own), "--logs", str(own), "--admin", "none"),
            wrapper=self.network.wrapper("fourth"),
        )
        log = own / "s1r2.log"
        found = eventually(
            lambda: (
                log.exists()
                and re.search(
                    f"the handshake with .* failed: (.*{reason}.*)", log.read_text()
                )
            ),
            reason,
        )
        self.cluster.kill("fourth")
        assert not re.search("term=[1-9]", log.read_text()), "it never reached a leader"
        return found[1]


def main() -> int:
    if not is_isolated():
        command = isolated_command([sys.executable, "-m", "tests.system.four_hosts"])
        if command is None:
            sys.exit("this machine does not allow creating network namespaces")
        return subprocess.call(command)
    with tempfile.TemporaryDirectory() as folder:
        hosts = Hosts(Path(folder))
        hosts.network.start()
        try:
            create_missing(
                hosts.folder / "certs", "test", hosts.cluster.addresses, days=1
            )
            with hosts.captured("without TLS") as readable:
                hosts.start("")
                hosts.shop("ada")
            assert {ITEM, PASSWORD} <= set(readable), (
                "plaintext is visible in a capture"
            )
            hosts.cluster.stop()
            with hosts.captured("with TLS") as readable:
                hosts.start(REQUIRED)
                hosts.intrude()
                hosts.shop("bob")
            assert not readable
            hosts.cluster.stop()
        finally:
            hosts.cluster.kill_all()
            hosts.network.stop()
    return 0


if __name__ == "__main__":
    sys.exit(main())
