"""The owner's own machine, from which ssh and scp reach the servers."""

import os
import shlex
import subprocess
import sysconfig
from collections.abc import Sequence
from pathlib import Path

from tests.system.deployment.servers import Server

SSH = """
ssh() { "on_${1#root@}" bash -c "${*:2}" </dev/null; }
scp() {
    local word host paths=()
    for word; do
        if [[ $word = root@* ]]; then
            host=${word%%:*}
            word=$("files_${host#root@}")${word#*:}
        fi
        paths+=("$word")
    done
    cp "${paths[@]}"
}
"""


class Workstation:
    def __init__(self, folder: Path, servers: Sequence[Server]) -> None:
        self.folder = folder
        folder.mkdir()
        self._functions = SSH + "".join(
            f'on_{each.machine.address}() {{ {shlex.join(each.entry())} "$@"; }}\n'
            f"files_{each.machine.address}() {{ echo {each.path('')}; }}\n"
            for each in servers
        )

    def run(self, commands: str) -> str:
        """Run commands that have to succeed; return their output."""
        path = f"{sysconfig.get_path('scripts')}{os.pathsep}{os.environ['PATH']}"
        done = subprocess.run(
            ["bash", "-ec", self._functions + commands],
            cwd=self.folder,
            env={**os.environ, "PATH": path},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        assert done.returncode == 0, f"{commands}\n{done.stdout}"
        return done.stdout


def printed_commands(output: str) -> str:
    """Return the commands that ``cartnet init`` has printed."""
    return "\n".join(line for line in output.splitlines() if line.startswith("    "))
