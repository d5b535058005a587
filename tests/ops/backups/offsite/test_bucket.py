"""A folder and real S3 servers behave alike."""

import time

import pytest

from cartnet.config.configuration import parse
from cartnet.ops.backups.offsite.bucket import BucketError, FolderBucket, open_bucket
from tests.system.garage import needs_garage, running_garage
from tests.system.minio import needs_minio, running_minio


@pytest.fixture(
    params=[
        "folder",
        pytest.param("minio", marks=[needs_minio, pytest.mark.full]),
        pytest.param("garage", marks=[needs_garage, pytest.mark.full]),
    ]
)
def bucket(request, tmp_path):
    if request.param == "folder":
        yield FolderBucket(tmp_path)
    elif request.param == "garage":
        with running_garage(tmp_path / "garage") as settings:
            yield open_bucket(parse(settings, "x.ini").offsite)
    else:
        with running_minio(tmp_path / "minio") as server:
            yield open_bucket(parse(server.settings(), "x.ini").offsite)


def test_objects_are_stored_listed_and_deleted(bucket):
    assert (bucket.get("a/1"), bucket.objects("a"), bucket.folders("")) == (
        None,
        [],
        [],
    )
    for name in "a/1", "a/b/2", "a/c/3", "ab/4":
        bucket.put(name, name.encode())
    bucket.put("a/1", b"a/1")  # The first reply may have been lost.

    assert bucket.get("a/b/2") == b"a/b/2"
    assert (bucket.folders(""), bucket.folders("a")) == (["a", "ab"], ["b", "c"])
    listed = sorted(bucket.objects("a"))
    assert [each[:2] for each in listed] == [("a/1", 3), ("a/b/2", 5), ("a/c/3", 5)]
    assert all(abs(each.stored_at - time.time()) < 300 for each in listed)

    bucket.delete(["a/b/2", "a/1", "a/never"])
    assert (bucket.get("a/1"), bucket.folders("a")) == (None, ["c"])


@pytest.mark.full
def test_more_objects_than_one_request_takes(bucket):
    names = [f"a/{number:08}" for number in range(1_100)]
    for name in names:
        bucket.put(name, b"")

    assert sorted(each.name for each in bucket.objects("a")) == names
    bucket.delete(names)
    assert bucket.objects("a") == []


def test_a_share_that_is_not_mounted_is_not_taken_for_an_empty_one(tmp_path):
    bucket = FolderBucket(tmp_path / "share")

    for request in (lambda: bucket.put("a/1", b""), lambda: bucket.get("a/1")):
        with pytest.raises(BucketError, match="There is no folder"):
            request()
    assert list(tmp_path.iterdir()) == []
