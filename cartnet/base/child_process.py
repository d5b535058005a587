"""Starts Python child processes for risky work, and limits their memory."""

from __future__ import annotations

import os
import resource
import subprocess
import sys
from typing import IO, Final

_IMPORT_PATH: Final = os.pathsep.join(map(os.path.abspath, sys.path))


def start_child(
    module: str,
    *,
    stderr: IO[bytes] | int = subprocess.DEVNULL,
    pass_fds: tuple[int, ...] = (),
) -> subprocess.Popen[bytes]:
    """Run a module's function ``serve``, with pipes for standard input and output."""
    return subprocess.Popen(
        # With -P, the child does not import files from the current folder.
        [sys.executable, "-P", "-c", f"from {module} import serve; serve()"],
        env={**os.environ, "PYTHONPATH": _IMPORT_PATH},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=stderr,
        pass_fds=pass_fds,
        start_new_session=True,  # Ctrl-C is for the parent.
    )


def limit_memory(bytes_max: int) -> None:
    """Limit the address space of this process. The child calls this."""
    # Native code may abort when an allocation fails, and leave a large core file.
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    if sys.platform == "linux":  # macOS rejects or ignores such a limit.
        current, _ = resource.getrlimit(resource.RLIMIT_AS)
        if current == resource.RLIM_INFINITY or current > bytes_max:
            resource.setrlimit(resource.RLIMIT_AS, (bytes_max, bytes_max))
