"""Compiles the code of an earlier release once for all test runs in a checkout."""

import compileall
import fcntl
import marshal
import sys
from hashlib import sha256
from pathlib import Path
from py_compile import PycInvalidationMode
from typing import Final

CACHE: Final = Path(__file__).with_name("__pycache__") / "releases"


def compile_package(package: Path) -> None:
    """Compile a package, or copy its bytecode from the cache if that is there.

    Only bytecode is shared. Python ignores it unless the source file has the same size
    and modification time, which an archive preserves.
    """
    digest = sha256()
    for path in sorted(package.rglob("*.py")):
        digest.update(bytes(path.relative_to(package)) + path.read_bytes())
    cached = CACHE / f"{digest.hexdigest()}.{sys.implementation.cache_tag}"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(f"{cached}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # Another worker may be compiling the same.
        if cached.exists():
            for name, code in marshal.loads(cached.read_bytes()).items():
                (package / name).parent.mkdir(exist_ok=True)
                (package / name).write_bytes(code)
            return
        mode = PycInvalidationMode.TIMESTAMP
        compileall.compile_dir(package, quiet=1, invalidation_mode=mode)
        files = {
            str(path.relative_to(package)): path.read_bytes()
            for path in package.rglob("*.pyc")
        }
        draft = Path(f"{cached}.tmp")
        draft.write_bytes(marshal.dumps(files))
        draft.replace(cached)
