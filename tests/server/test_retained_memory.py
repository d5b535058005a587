"""A process gives back the memory that hashing passwords took."""

import subprocess
import sys

import pytest

PROGRAM = """
import resource
from pathlib import Path

from argon2 import PasswordHasher

from cartnet.server.system_environment import limit_retained_memory

def resident_bytes():
    return int(Path("/proc/self/statm").read_text().split()[1]) * resource.getpagesize()

limit_retained_memory()
hasher = PasswordHasher(time_cost=1, memory_cost=19 * 1024, parallelism=1)
before = resident_bytes()
for _ in range(3):
    hasher.hash("a password")
print(resident_bytes() - before)
"""


@pytest.mark.standard
def test_hashing_keeps_none_of_its_19_mebibytes() -> None:
    kept = int(subprocess.check_output([sys.executable, "-c", PROGRAM]))

    assert kept < 5 * 1024**2
