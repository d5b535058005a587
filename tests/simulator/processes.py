"""Runs a module in a process of its own."""

import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).parents[2]
"""The folder that contains ``tests``, which need not be installed."""


def output_of(module: str, *arguments: object, hash_seed: int) -> str:
    """Run ``python -m MODULE ARGUMENTS`` with a hash seed, and return its output."""
    command = [
        sys.executable,
        "-c",
        "import runpy, sys; sys.path.append(sys.argv.pop(1));"
        f" runpy.run_module({module!r}, run_name='__main__', alter_sys=True)",
        str(ROOT),
        *map(str, arguments),
    ]
    environment = {**os.environ, "PYTHONHASHSEED": str(hash_seed)}
    done = subprocess.run(
        command, env=environment, capture_output=True, text=True, check=True
    )
    return done.stdout.strip()
