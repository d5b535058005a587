"""A restore from a bucket leaves no decrypted data behind, however it ends."""

import subprocess
import sys

from tests.system.clusters import temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.https import SINGLE

SIGNALLED = """
import signal, sys
from cartnet.tools.main import main
def hook(event, arguments):
    if event == "shutil.copyfile":
        signal.raise_signal(signal.Signals[sys.argv[1]])
sys.addaudithook(hook)
sys.exit(main(sys.argv[2:]))
"""
"""Runs a command, which gets a signal just before it writes the replicas' files."""


def test_interrupted_restore(tmp_path):
    bucket, data = tmp_path / "bucket", tmp_path / "restored"
    bucket.mkdir()
    extra = f"[backup]\nbucket = file://{bucket}\nencryption_key = {'5a' * 32}\n"
    with temporary_cluster(tmp_path / "shop", SINGLE, extra=extra) as cluster:
        cluster.start_all()
        eventually(lambda: [*bucket.glob("*/*/base/contents")], "a chain")
        cluster.stop()

    def restore(signal):
        arguments = [signal, "restore", "--data", data, f"file://{bucket}"]
        return subprocess.run(
            [sys.executable, "-c", SIGNALLED, *arguments],
            cwd=cluster.folder,
            timeout=CONDITION_SECONDS_MAX,
            check=False,
        ).returncode

    assert restore("SIGKILL") < 0
    assert [*data.rglob("*.backup")]

    assert restore("SIGTERM") == 130

    assert [path for path in data.rglob("*") if path.suffix != ".lock"] == []
