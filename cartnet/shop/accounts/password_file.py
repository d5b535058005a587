"""The file that holds the operator's generated password, written crash-safely."""

import os
from contextlib import suppress
from pathlib import Path

from cartnet.replication.storage.folders import sync_folder


class PasswordFile:
    """Writes a generated operator password to a file, once it is known to be in effect.

    Before the password is proposed to the Raft group, it is written to a temporary
    "pending" file that belongs to this replica. The password therefore survives if the
    replica stops before learning whether the proposal won.
    """

    def __init__(self, path: Path, replica: str) -> None:
        """
        :param path: the file in which the operator finds the password.
        :param replica: this replica's name, which is the suffix of its pending file.
        """
        self._path = path
        self._pending_path = path.with_name(f"{path.name}.{replica}")

    def read_pending(self) -> str | None:
        """Return the pending password, or None if there is none.

        :raises OSError: if the file cannot be read.
        """
        try:
            text = self._pending_path.read_text("ascii", errors="replace")
        except FileNotFoundError:
            return None
        # A partly written password was never proposed.
        return text.removesuffix("\n") if text.endswith("\n") else None

    def write_pending(self, password: str) -> None:
        """Write the pending file, and sync it to disk.

        :raises OSError: if the file cannot be written.
        """
        flags = os.O_WRONLY | os.O_CREAT | os.O_TRUNC
        descriptor = os.open(self._pending_path, flags, 0o600)
        with open(descriptor, "w", encoding="ascii") as file:
            file.write(f"{password}\n")
            file.flush()
            os.fsync(file.fileno())
        sync_folder(self._path.parent)

    def publish(self) -> None:
        """Rename the pending file to the final password file. This is idempotent.

        :raises OSError: if the file cannot be renamed.
        """
        with suppress(FileNotFoundError):
            self._pending_path.replace(self._path)
        sync_folder(self._path.parent)

    def discard(self) -> None:
        """Delete the pending file, because the account has a different password.

        :raises OSError: if the file cannot be deleted.
        """
        self._pending_path.unlink(missing_ok=True)
