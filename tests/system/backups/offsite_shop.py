"""Sells in a shop with an off-site backup, waits for uploads, and restores them."""

import math
import re
import subprocess
import time
from pathlib import Path
from tempfile import TemporaryDirectory

from cartnet.ops.backups.offsite.bucket import FolderBucket
from cartnet.ops.backups.offsite.encryption import Cipher
from cartnet.ops.backups.offsite.listing import BucketReader
from cartnet.ops.backups.offsite.replay import Replay
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.minio import ENCRYPTION_KEY
from tests.system.picture_client import request

ONE_SERVER = {"lb": 1, "s1": 1, "it": 1}
PASSWORD = "of the operator"
OPERATOR = f"[operator]\npassword = {PASSWORD}\n"


def folder_settings(tmp_path):
    (tmp_path / "bucket").mkdir()
    address = f"file://{tmp_path}/bucket"
    keys = f"bucket = {address}\nencryption_key = {ENCRYPTION_KEY}\nseconds = 1\n"
    return address, f"{OPERATOR}[backup]\n{keys}"


def lag(cluster):
    try:
        metrics = request(cluster, "/metrics")[1].decode()
    except ConnectionError:
        return math.inf
    found = re.search(r"(?m)^cartnet_backup_lag_seconds (\S+)", metrics)
    return float(found[1]) if found else math.inf


def wait_until_uploaded(cluster):
    """Wait until the metric says that the bucket has every write so far."""
    began = time.time()
    # The metric is rounded down, and up to a second old.
    eventually(lambda: time.time() - lag(cluster) > began + 2, "an upload", pause=0.2)


def count_saved_orders(tmp_path):
    """Count the orders in the newest off-site backup, by replaying it.

    The metric of the backup's age cannot serve, as it stops while a shard is down.
    """
    cipher = Cipher(bytes.fromhex(ENCRYPTION_KEY))
    reader = BucketReader(FolderBucket(tmp_path / "bucket"), cipher)
    with (
        TemporaryDirectory(dir=tmp_path) as folder,
        Replay(reader, reader.choose(), Path(folder), lambda line: None) as replay,
    ):
        replay.load_base()
        replay.apply_rounds()
        return sum(each.count_orders() for each in replay.groups.values())


def operator(cluster):
    client = RetryingClient("operator", cluster.balancers, PASSWORD)
    client.log_in()
    return client


def buy(customer):
    customer.call("add_to_cart", {"item": "A", "quantity": 1})
    return customer.call("checkout")["id"]


def orders_of(cluster, name):
    with RetryingClient(name, cluster.balancers) as customer:
        customer.log_in()
        return {order["id"] for order in customer.orders()}


def restore(cluster, *arguments):
    done = cluster.tool("restore", *arguments)
    assert done.returncode == 0, done.stderr
    checked = cluster.tool("check")
    assert checked.returncode == 0, checked.stdout
    cluster.start_all()
    return done.stdout


def uploaders(cluster, name="all"):
    children = Path(f"/proc/{cluster.processes[name].pid}/task").glob("*/children")
    pids = [int(pid) for each in children for pid in each.read_text().split()]
    return [pid for pid in pids if is_uploader(pid)]


def is_uploader(pid):
    shown = subprocess.run(["ps", "-o", "args=", str(pid)], capture_output=True)
    return b"--upload" in shown.stdout


def wait_for_chains(cluster, number=1):
    def count_chains():
        return len(set(re.findall(r"\S+ can be restored", cluster.logs())))

    eventually(lambda: count_chains() >= number, "a complete chain", pause=0.2)
