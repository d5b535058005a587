"""Mutants of the off-site backup."""

from msgspec.structs import replace as replace_fields

from cartnet.ops.backups.offsite import chain, log_reader, replay, uploader
from cartnet.ops.backups.offsite.encryption import SALT_BYTES
from tests.simulator.mutants.mutant import Replace, mutant


@mutant("M340", "a replay skips the last entry of each round")
def _(replace: Replace) -> None:
    def apply(self, segment) -> None:
        original(
            self, replace_fields(segment, commands=segment.commands[:-1], digests={})
        )
        self.index = segment.end

    original = replace(replay.ReplayedGroup, "apply", apply)


@mutant("M341", "a round ends with the first part of a log that it reads")
def _(replace: Replace) -> None:
    async def read_log(*args):
        return replace_fields(await original(*args), end=0)

    original = replace(log_reader, "read_log", read_log)


@mutant("M342", "a round's pictures are not uploaded")
def _(replace: Replace) -> None:
    replace(chain, "mentioned_pictures", lambda _commands: set())


@mutant("M343", "pruning deletes the current chain's base")
def _(replace: Replace) -> None:
    def prune(reader, current, _days) -> None:
        bucket = reader.bucket
        bucket.delete([each.name for each in bucket.objects(f"{current}/base")])

    replace(uploader, "prune", prune)


@mutant("M344", "each attempt to store an object encrypts it again")
def _(replace: Replace) -> None:
    async def put(self, name, data, *, compress=True) -> None:
        def attempt() -> None:
            salt = self._environment.token_bytes(SALT_BYTES)
            self.bucket.put(
                name, self.cipher.encrypt(name, data, salt, compress=compress)
            )

        await self.request(attempt)

    replace(chain.RetryingBucket, "put", put)


@mutant("M345", "the lag counts from the end of a round's upload")
def _(replace: Replace) -> None:
    async def add_round(self, **options) -> None:
        await original(self, **options)
        self.uploaded_at = self._environment.wall()

    original = replace(chain.Chain, "add_round", add_round)
