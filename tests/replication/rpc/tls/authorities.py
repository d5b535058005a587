"""Certificate authorities that are run with the ``openssl`` command."""

import subprocess
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

_AUTHORITY = ("basicConstraints=critical,CA:TRUE", "keyUsage=critical,keyCertSign")
_KEYS = {"ec": ("ec", "-pkeyopt", "ec_paramgen_curve:P-256"), "rsa": ("rsa:2048",)}


def openssl(*arguments: str | Path, stdin: bytes = b"") -> bytes:
    """Run the command and return its output."""
    done = subprocess.run(
        ["openssl", *arguments], input=stdin, capture_output=True, check=False
    )
    assert done.returncode == 0, done.stderr.decode()
    return done.stdout


@dataclass(frozen=True)
class Issued:
    """A certificate and its key.

    :ivar certificate: the file with this certificate alone.
    :ivar issuer: None for a root.
    """

    certificate: Path
    key: Path
    issuer: Issued | None

    @property
    def chain(self) -> bytes:
        """The certificate and its intermediates, as in certbot's fullchain.pem."""
        if self.issuer is None:
            return b""
        return self.certificate.read_bytes() + self.issuer.chain

    def intermediate(self, name: str, days: int = 365) -> Issued:
        """Issue the certificate of a subordinate authority."""
        return _issue(self.certificate.parent, name, self, days, _AUTHORITY)

    def issue(
        self,
        name: str,
        *,
        days: int = 365,
        extensions: Sequence[str] | None = None,
        key_type: str = "ec",
    ) -> Issued:
        """Issue a certificate, by default with ``name`` as its DNS name.

        :param days: negative for a certificate that has expired.
        """
        if extensions is None:
            extensions = [f"subjectAltName=DNS:{name}"]
        return _issue(self.certificate.parent, name, self, days, extensions, key_type)

    def install(self, folder: Path, name: str) -> None:
        """Write the chain to ``NAME.pem`` and the key to ``NAME-key.pem``."""
        (folder / f"{name}.pem").write_bytes(self.chain)
        key = folder / f"{name}-key.pem"
        key.touch(0o600)
        key.write_bytes(self.key.read_bytes())


def root(folder: Path, name: str = "root", days: int = 365) -> Issued:
    """Make a root authority in a new folder, which also gets all that it issues."""
    folder.mkdir(parents=True)
    return _issue(folder.absolute(), name, None, days, _AUTHORITY)


def trust(file: Path, *authorities: Issued) -> None:
    """Write a file of trusted authorities."""
    file.write_bytes(b"".join(each.certificate.read_bytes() for each in authorities))


def _issue(
    folder: Path,
    name: str,
    issuer: Issued | None,
    days: int,
    extensions: Sequence[str],
    key_type: str = "ec",
) -> Issued:
    stem = folder / f"{name}-{len(list(folder.iterdir()))}"
    issued = Issued(stem.with_suffix(".crt"), stem.with_suffix(".key"), issuer)
    settings = stem.with_suffix(".ext")
    settings.write_text("\n".join(["subjectKeyIdentifier=hash", *extensions]))
    request = openssl(
        *("req", "-new", "-newkey", *_KEYS[key_type], "-nodes"),
        *("-keyout", issued.key, "-subj", f"/CN={name}"),
    )
    signer: tuple[str | Path, ...] = ("-signkey", issued.key)
    if issuer is not None:
        signer = ("-CA", issuer.certificate, "-CAkey", issuer.key, "-CAcreateserial")
    openssl(
        *("x509", "-req", *signer, "-days", str(days), "-extfile", settings),
        *("-out", issued.certificate),
        stdin=request,
    )
    return issued
