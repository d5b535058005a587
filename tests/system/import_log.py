"""Runs a cartnet process that logs its imports.

``import_log.py FILE PYTHON TWISTD ...`` runs ``PYTHON TWISTD ...``. It adds a line to
``FILE`` whenever Python loads a module, and whenever cartnet resolves an import.
A line has the module's name, a space, and the thread's name.
"""

import builtins
import os
import runpy
import sys
import threading
from pathlib import Path
from typing import Any


def wrapper(log: Path) -> list[str]:
    """Return the command prefix that logs a process's imports."""
    return [sys.executable, "-P", __file__, str(log)]


def main() -> None:
    _, path, _, *sys.argv = sys.argv
    log = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    import_ = builtins.__import__

    def record(name: str) -> None:
        os.write(log, f"{name} {threading.current_thread().name}\n".encode())

    # A lazy import of a module that another request has loaded loads nothing.
    def record_and_import(name: str, *arguments: Any, **named: Any) -> Any:
        namespace = arguments[0] if arguments else None
        if namespace and namespace.get("__name__", "").startswith("cartnet."):
            record(name)
        return import_(name, *arguments, **named)

    sys.addaudithook(lambda event, values: event == "import" and record(values[0]))
    builtins.__import__ = record_and_import
    runpy.run_path(sys.argv[0], run_name="__main__")


if __name__ == "__main__":
    main()
