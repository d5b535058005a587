"""Servers that run Debian with the real systemd, in ``systemd-nspawn``."""

import contextlib
import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.deployment.servers import CHECKOUT, Server, check_out

DEBIAN = Path(sys.prefix) / "debian"
ENVIRONMENT = (
    *(
        "PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
        "HOME=/root",
        "LANG=C.UTF-8",
    ),
    *("PIP_NO_INDEX=1", "PIP_FIND_LINKS=/wheels"),
)

needs_debian = pytest.mark.skipif(
    not (shutil.which("systemd-nspawn") and (DEBIAN / "wheels").exists()),
    reason="needs systemd-nspawn, and the Debian that .ci/debian prepares",
)


class Container(Server):
    """A booted Debian. What it writes stays in memory."""

    def __init__(self, machine, nspawn):
        self.machine = machine
        self._nspawn = nspawn
        self._systemd = eventually(self._find_systemd, "systemd has started", 0.1)

    def _find_systemd(self):
        assert self._nspawn.poll() is None, "systemd-nspawn has ended"
        pid = self._nspawn.pid
        for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
            with contextlib.suppress(OSError):
                if Path(f"/proc/{child}/comm").read_text() == "systemd\n":
                    return int(child)
        return None

    def path(self, absolute):
        return Path(f"/proc/{self._systemd}/root{absolute}")

    def entry(self):
        enter = ["nsenter", "--target", str(self._systemd), "--all", "--root", "--wd"]
        return [*enter, "env", "-i", *ENVIRONMENT]

    def destroy(self):
        if self._nspawn.poll() is None:
            print(self.log_tails())  # pytest shows this if the test fails.
            os.kill(self._systemd, signal.SIGKILL)
            self._nspawn.wait()

    def attempt(self, commands):
        done = subprocess.run(
            [*self.entry(), "bash", "-ec", f"cd {CHECKOUT}\n{commands}"],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            umask=0o022,
            timeout=6 * CONDITION_SECONDS_MAX,  # Enough to install all packages.
            check=False,
        )
        return done.returncode == 0, done.stdout

    def unit_property(self, unit, name):
        return self.run(f"systemctl show --value -p {name} {unit}").strip()

    def journal(self, unit="cartnet"):
        invocation = self.unit_property(unit, "InvocationID")
        return self.run(f"journalctl -o cat _SYSTEMD_INVOCATION_ID={invocation}")

    def wait_until_serving(self):
        eventually(lambda: "serving" in self.journal(), "the service is serving", 0.5)

    def log_tails(self):
        tails = "journalctl -n 40 -u cartnet -u caddy; tail -n 40 /var/log/cartnet/c*"
        return self.attempt(tails)[1]


@contextlib.contextmanager
def booted_debian(machine, folder):
    """Boot Debian in the machine's network. Its files and processes end with it."""
    (folder / "checkout").mkdir(parents=True)
    check_out(folder / "checkout")
    command = [
        *("systemd-nspawn", "--boot", f"--directory={DEBIAN}", "--volatile=overlay"),
        # These let it run on a host that has no systemd itself.
        *("--register=no", "--keep-unit", "--link-journal=no"),
        *("--resolv-conf=off", "--console=passive", f"--machine=shop{os.getpid()}"),
        f"--bind={folder / 'checkout'}:{CHECKOUT}",
    ]
    quiet = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL}
    with machine.call(subprocess.Popen, command, **quiet) as nspawn:
        try:
            server = Container(machine, nspawn)
        except BaseException:
            nspawn.kill()
            raise
        try:
            is_up = "systemctl is-active multi-user.target"
            eventually(lambda: server.attempt(is_up)[0], "Debian has booted", 0.5)
            yield server
        finally:
            server.destroy()
