"""Builds chains of off-site backups in a bucket."""

import os

import msgspec
import pytest

from cartnet.ops.backups.offsite import layout
from cartnet.ops.backups.offsite.bucket import FolderBucket
from cartnet.ops.backups.offsite.encryption import Cipher
from cartnet.ops.backups.offsite.layout import BaseContents, Origin, Round, Segment
from cartnet.ops.backups.offsite.listing import BucketReader
from cartnet.ops.errors import ToolError

SHOP, OTHER_SHOP = "a" * 16, f"{'a' * 16}_{'b' * 16}"
CIPHER = Cipher(bytes(32))
DAY = 86_400


class Chains:
    def __init__(self, folder):
        self.folder = folder
        self.bucket = FolderBucket(folder)
        self.reader = BucketReader(self.bucket, CIPHER)

    def put(self, name, value, time, cipher=CIPHER):
        data = msgspec.json.encode(value)
        self.bucket.put(name, cipher.encrypt(name, data, bytes(32), compress=True))
        os.utime(self.folder / name, (time, time))

    def begin(self, shop, time, predecessor=None, **options):
        """Write a shop's first chain. Any restore was 50 seconds before ``time``."""
        self.put(layout.origin_name(shop), Origin(predecessor, time - 50), time)
        return self.add((time, 1), shop=shop, **options)

    def add(self, *rounds, shop=SHOP, complete=True, cipher=CIPHER, shard="a"):
        """Write a chain. Each round is given as its time and its last log index."""
        path = f"{shop}/{layout.next_chain(self.bucket.folders(shop), os.urandom(4))}"

        for number, (time, index) in enumerate(rounds, 1):
            segments = {"s1": Segment(index, [], {})}
            new = Round(segments, time, follows_contents=complete and number > 1)
            self.put(layout.round_name(path, number), new, time, cipher)
        if complete:
            time = rounds[0][0]
            contents = BaseContents("x", 0, 1, (), time, {"s1": shard})
            self.put(layout.contents_name(path), contents, time, cipher)
        return path

    def refusal(self, *arguments):
        with pytest.raises(ToolError) as caught:
            self.reader.choose(*arguments)
        return str(caught.value)
