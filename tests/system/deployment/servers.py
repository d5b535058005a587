"""Servers with a file system, users and processes of their own."""

import contextlib
import re
import shlex
import shutil
import site
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from tests import released
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.machines import Machine

HERE = Path(__file__).resolve().parent
TOP = HERE.parents[2]
CHECKOUT = "/root/cartnet"
"""The checkout's path on a simulated server, inside its own mount namespace."""
RELEASED = (
    *("cartnet", "deploy", "docs", "twisted", "web_console", "CHANGELOG.md"),
    *("cartnet.ini", "LICENSE", "pyproject.toml", "README.md", "setup.py"),
)
ENVIRONMENT = {
    "PATH": "/commands:/usr/sbin:/usr/bin:/sbin:/bin",
    "HOME": "/root",
    "REAL_PYTHON": str(Path(sys.base_prefix, "bin", "python3")),
    "PIP_NO_INDEX": "1",
    # pip reads this as the value of --build-isolation.
    "PIP_NO_BUILD_ISOLATION": "0",
}


def blocks(heading: str, language: str = "") -> list[str]:
    """Return the fenced blocks directly under a heading of the operator's manual."""
    pages = (TOP / "docs" / "operator").glob("*.md")
    text = "".join(page.read_text("utf-8") for page in pages)
    sections = re.findall(rf"(?ms)^#+ {heading}\n(.*?)(?=^#+ |\Z)", text)
    assert len(sections) == 1, heading
    fenced = re.findall(r"(?ms)^```(\w*)\n(.*?)^```$", sections[0])
    return [block for kind, block in fenced if kind == language]


def can_make_servers() -> bool:
    """Whether this process may make namespaces, which takes root on Linux."""
    if shutil.which("unshare") is None:
        return False
    probe = ["unshare", "--mount", "--pid", "--net", "--fork", "true"]
    return subprocess.run(probe, capture_output=True, check=False).returncode == 0


class Server:
    """A root shell on a machine, with a checkout of the release."""

    def __init__(
        self, machine: Machine, shell: subprocess.Popen[str], root: Path
    ) -> None:
        self.machine = machine
        self._shell = shell
        self._root = root

    def path(self, absolute: str) -> Path:
        """Return the path by which the test reaches one of the server's files."""
        return Path(f"/proc/{self._shell.pid}/root{self._root}{absolute}")

    def entry(self) -> list[str]:
        """Return the words that run a command on the server from outside."""
        pid = self._shell.pid
        init = Path(f"/proc/{pid}/task/{pid}/children").read_text().strip()
        enter = [
            "nsenter",
            "--target",
            init,
            "--mount",
            "--pid",
            "--net",
            "--root",
            "--wd",
        ]
        return [*enter, "env", "-i", *(f"{k}={v}" for k, v in ENVIRONMENT.items())]

    def destroy(self) -> None:
        """Kill all processes at once. The files, which are in memory, go with them."""
        self._shell.kill()

    def attempt(self, commands: str) -> tuple[bool, str]:
        """Run commands in the checkout until one fails; return success and output."""
        assert self._shell.stdin is not None
        assert self._shell.stdout is not None
        self._shell.stdin.write(
            f"cd {CHECKOUT}; timeout {2 * CONDITION_SECONDS_MAX}"
            f" bash -ec {shlex.quote(commands)} </dev/null >/run/output 2>&1; echo $?\n"
        )
        self._shell.stdin.flush()
        status = int(self._shell.stdout.readline())
        return status == 0, self.path("/run/output").read_text()

    def run(self, commands: str) -> str:
        """Run commands that have to succeed; return their output."""
        succeeded, output = self.attempt(commands)
        assert succeeded, f"{commands}\n{output}"
        return output

    def journal(self, unit: str = "cartnet") -> str:
        """Return what a service has printed since it last started."""
        name = "journal" if unit == "cartnet" else f"{unit}.journal"
        return self.path(f"/run/{name}").read_text()

    def wait_until_serving(self) -> None:
        """Wait until the service's journal says that the shop is open."""

        def serves() -> bool:
            active, _ = self.attempt("systemctl is-active cartnet")
            journal = self.journal()
            assert active, journal
            return "serving" in journal

        eventually(serves, "the service is serving", pause=0.2)

    def log_tails(self) -> str:
        """Return the last lines of the service's journal and of each of its logs."""
        logs = [self.path("/run/journal"), *self.path("/var/log/cartnet").glob("*.log")]
        return "\n".join(
            f"{self.machine.address} {log.name}: {line}"
            for log in sorted(filter(Path.exists, logs))
            for line in log.read_text().splitlines()[-40:]
        )


@contextlib.contextmanager
def booted(machine: Machine, root: Path) -> Iterator[Server]:
    """Start a server in the machine's network. Its files and processes end with it."""
    root.mkdir()
    shared = [str(HERE / "commands"), "/commands", sys.base_prefix, sys.base_prefix]
    for number, folder in enumerate(site.getsitepackages()):
        if Path(folder).is_dir():
            shared += [folder, f"/packages/{number}"]
    namespaces = ["unshare", "--mount", "--pid", "--fork", "--kill-child"]
    shell: subprocess.Popen[str] = machine.call(
        subprocess.Popen,
        [*namespaces, "bash", HERE / "boot.sh", root, *shared],
        env=ENVIRONMENT,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        umask=0o022,
    )
    with shell:
        try:
            assert shell.stdin is not None
            assert shell.stdout is not None
            print(f"mkdir -m 700 {CHECKOUT}; echo up", file=shell.stdin, flush=True)
            assert shell.stdout.readline() == "up\n", "the server did not boot"
            server = Server(machine, shell, root)
            check_out(server.path(CHECKOUT))
            try:
                yield server
            except Exception as error:
                error.add_note(server.log_tails())  # Its files vanish with the server.
                raise
        finally:
            shell.kill()


def install_latest_release(server: Server) -> None:
    """Install the previous release with the commands of its own manual."""
    released.extract(released.LATEST, server.path("/root/old"))
    # The release's archive lacks the files that package it.
    server.run("cp pyproject.toml setup.py /root/old")
    # Only today's libraries are at hand, and they need the Python of .ci/debian.
    server.run("cp deploy/constraints.txt /root/old/deploy")
    page = server.path("/root/old/docs/operator/README.md").read_text()
    commands = re.findall(r"(?s)## Installing\n.*?```\n(.*?)```", page)[0]
    server.run(f"(cd /root/old\nPATH=/opt/python/bin:$PATH\n{commands})")


def check_out(target: Path) -> None:
    """Copy the files of a release into a folder."""
    # tar copies them, because the manual's text must not count as an input of the test.
    caches = ("--exclude=__pycache__", "--exclude=dropin.cache")
    archive = subprocess.check_output(["tar", "-c", *caches, *RELEASED], cwd=TOP)
    target.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "-x"], input=archive, cwd=target, check=True)
