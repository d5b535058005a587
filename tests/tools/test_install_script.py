"""``deploy/install`` checks before it switches, and removes only what is not needed.

A copy of the script runs with its system folders replaced by temporary ones, and with
stand-ins for systemd and Python. ``tests/system/hosts`` runs it on a whole server.
"""

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

pytestmark = pytest.mark.standard

TOP = Path(__file__).parents[2]
NEW = "cartnet-0.14.0"

PROGRAMS = {
    "id": "echo 0",
    "sync": "",
    "systemctl": 'if [ "$1" = is-active ]; then echo "${STATE:-active}"; fi',
    "python3.15": """
        if [ "$1" = -c ]; then [ -z "$NO_PYTHON" ]; else cp -r "$VENV/." "$3"; fi
    """,
}
VENV_PROGRAMS = {
    "pip": 'if [ -n "$KILL_BUILD" ]; then kill -KILL $PPID; fi',
    "twistd": "",
    "python": '[ "$4" != "$FAILING" ]',
    "cartnet": '[ "$1" != "$FAILING" ]',
}


def write(path: Path, text: str = "") -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def write_programs(folder: Path, programs: dict[str, str]) -> None:
    for name, text in programs.items():
        write(folder / name, f"#!/bin/sh\n{text}\n")
        (folder / name).chmod(0o755)


def write_venv(folder: Path, release: str | None) -> None:
    write(folder / "pyvenv.cfg")
    write_programs(folder / "bin", VENV_PROGRAMS)
    if release is not None:
        packages = folder / "lib/python3.15/site-packages"
        write(
            packages / f"cartnet-{release}.dist-info/METADATA", f"Version: {release}\n"
        )


class Host:
    """A host whose shop runs cartnet 0.13.0."""

    def __init__(self, root: Path) -> None:
        self.root, self.opt, source = root, root / "opt", root / "source"
        script = (TOP / "deploy/install").read_text()
        script = re.sub(r"/(opt|etc|run)\b", rf"{root}/\1", script)
        assert f"\nlink={self.opt}/cartnet\n" in script
        write(source / "deploy/install", script)
        write(source / "cartnet/__init__.py", '__version__ = "0.14.0"\n')
        shutil.copy(TOP / "pyproject.toml", source)
        for name in ("docs", "twisted", "web_console", "cartnet.ini", "setup.py"):
            write(source / name)
        for name in ("etc/cartnet", "run"):
            (root / name).mkdir(parents=True)
        write_programs(root / "bin", PROGRAMS)
        write_venv(root / "venv", "0.14.0")
        (self.opt / "cartnet").symlink_to(self.add("0.13.0").name)

    def add(self, suffix: str, built_at: int = 1000) -> Path:
        """Add a finished installation."""
        folder = self.opt / f"cartnet-{suffix}"
        write_venv(folder, suffix.partition("-")[0])
        write(folder / "source.sha256", "another source")
        os.utime(folder / "pyvenv.cfg", (built_at, built_at))
        return folder

    def install(self, **variables: str) -> subprocess.CompletedProcess[str]:
        path = f"{self.root}/bin:/usr/bin:/bin"
        return subprocess.run(
            ["bash", self.root / "source/deploy/install"],
            env={"PATH": path, "VENV": f"{self.root}/venv", **variables},
            capture_output=True,
            text=True,
            check=False,
        )

    def upgrade(self, **variables: str) -> None:
        result = self.install(**variables)
        assert (result.returncode, result.stderr) == (0, "")

    def change_source(self) -> None:
        with (self.root / "source/docs").open("a") as file:
            file.write("more")

    def linked(self) -> str:
        return (self.opt / "cartnet").resolve().name

    def suffixes(self) -> set[str]:
        return {p.name.removeprefix("cartnet-") for p in self.opt.glob("cartnet-*")}


@pytest.fixture
def host(tmp_path: Path) -> Host:
    return Host(tmp_path)


def test_a_missing_python_is_reported(host: Host) -> None:
    result = host.install(NO_PYTHON="yes")
    assert result.returncode == 1
    assert "needs python3.15 with its module venv" in result.stderr
    assert (host.linked(), host.suffixes()) == ("cartnet-0.13.0", {"0.13.0"})


def test_old_installations_are_removed(host: Host) -> None:
    host.add("0.9.0", built_at=5000)
    (host.add("0.12.0") / "source.sha256").unlink()  # It was built by hand.
    host.add("0.13.0-2")
    host.upgrade()
    assert (host.linked(), host.suffixes()) == (NEW, {"0.13.0", "0.13.0-2", "0.14.0"})


def test_the_newest_of_the_previous_release_is_kept(host: Host) -> None:
    host.add("0.9.0", built_at=5000)
    host.add("0.13.0-2", built_at=3000)
    host.add("0.13.0-3", built_at=2000)
    for _ in range(3):
        host.change_source()
        host.upgrade()
    assert host.linked() == f"{NEW}-3"
    assert host.suffixes() == {"0.13.0-2", "0.14.0-2", "0.14.0-3"}


@pytest.mark.parametrize("step", ["check", "wait", "doctor"])
def test_nothing_is_removed_until_the_doctor_passes(host: Host, step: str) -> None:
    host.add("0.12.0")
    host.add("0.13.0-2", built_at=2000)
    assert host.install(FAILING=step).returncode == 1
    assert host.linked() == ("cartnet-0.13.0" if step == "check" else NEW)
    assert host.suffixes() == {"0.12.0", "0.13.0", "0.13.0-2", "0.14.0"}
    host.upgrade()
    assert host.suffixes() == {"0.13.0", "0.13.0-2", "0.14.0"}


def test_nothing_is_removed_if_the_shop_is_stopped(host: Host) -> None:
    host.add("0.12.0")
    host.upgrade(STATE="inactive")
    assert host.suffixes() == {"0.12.0", "0.13.0", "0.14.0"}


def test_nothing_is_removed_after_a_switch_by_hand(host: Host) -> None:
    host.add("0.12.0")
    host.install(FAILING="check")
    (host.opt / "cartnet").unlink()
    (host.opt / "cartnet").symlink_to(NEW)
    host.upgrade()
    assert host.suffixes() == {"0.12.0", "0.13.0", "0.14.0"}


def test_unfinished_builds_are_removed_before_the_build(host: Host) -> None:
    assert host.install(KILL_BUILD="yes").returncode == -9
    assert host.suffixes() == {"0.13.0", "0.14.0"}
    write_venv(host.opt / "cartnet-0.13.0-2", None)
    (host.add("0.12.0") / "source.sha256").unlink()
    host.upgrade(STATE="inactive")
    assert (host.linked(), host.suffixes()) == (NEW, {"0.12.0", "0.13.0", "0.14.0"})


def test_the_linked_folder_is_kept_even_if_it_looks_unfinished(host: Host) -> None:
    write(host.opt / "cartnet/source.sha256")
    host.upgrade()
    assert (host.opt / "cartnet-0.13.0/bin/twistd").exists()


def test_other_files_are_left_alone(host: Host) -> None:
    opt, elsewhere = host.opt, host.root / "elsewhere"
    write(opt / NEW / "setup.py")  # A source folder.
    write(host.add("0.1.0") / "data/it0.db")
    write(host.add("0.2.0") / ".env")
    write(host.add("0.3.0") / "bin\nlib")
    write(opt / "cartnet-0.4.0")
    write(opt / "cartnet-0.5.0/lib/notes")
    (opt / "cartnet-0.6.0").mkdir()
    write_venv(elsewhere, None)
    (opt / "cartnet-0.7.0").symlink_to(elsewhere)
    (opt / "cartnet-0.7.1").symlink_to("missing")
    (opt / "staging").symlink_to(host.add("0.8.0").name)
    (opt / "old-command").symlink_to(host.add("0.8.1") / "bin/cartnet")
    for name in ("cartnet-0.9.0.saved", "cartnet-0.9.0-old", "cartnet-tools", "other"):
        write_venv(opt / name, None)
    before = {*opt.rglob("*"), *elsewhere.rglob("*")}
    # Links in a removed installation are not followed.
    removed = host.add("0.10.0")
    (removed / "share").symlink_to(elsewhere)
    (removed / "source.sha256").unlink()
    (removed / "source.sha256").symlink_to(opt / "cartnet/source.sha256")

    host.upgrade()

    assert host.linked() == f"{NEW}-2"
    assert not removed.exists()
    assert before <= {*opt.rglob("*"), *elsewhere.rglob("*")}
    assert (opt / "cartnet-0.13.0/source.sha256").read_text() == "another source"


@pytest.mark.parametrize("use", ["script", "library", "working directory"])
def test_a_folder_that_a_process_uses_is_kept(host: Host, use: str) -> None:
    used = host.add("0.11.0-2")
    host.add("0.11.0")
    write_programs(used / "bin", {"twistd": "read line"})
    shutil.copy("/bin/cat", used / "lib/cat")
    (host.root / "cat").symlink_to(used / "lib/cat")
    command, folder = {
        "script": (used / "bin/twistd", host.root),
        "library": (host.root / "cat", host.root),
        "working directory": ("cat", used / "lib"),
    }[use]
    with subprocess.Popen([command], cwd=folder, stdin=subprocess.PIPE):
        host.upgrade()
        assert host.suffixes() == {"0.11.0-2", "0.13.0", "0.14.0"}
    host.upgrade()
    assert host.suffixes() == {"0.13.0", "0.14.0"}


def test_the_folder_of_installations_may_be_a_link(host: Host) -> None:
    host.add("0.12.0")
    host.add("0.13.0-2", built_at=2000)
    host.opt.symlink_to(host.opt.rename(host.root / "disk"))
    host.upgrade()
    host.upgrade()
    assert host.suffixes() == {"0.13.0", "0.13.0-2", "0.14.0"}
