"""The credentials with which commands log in as the operator."""

import re
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final
from urllib.parse import urlsplit

from cartnet.base.errors import ApiError
from cartnet.config.configuration import Configuration
from cartnet.ops import ctl
from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.address import normalise_address
from cartnet.replication.cluster.endpoint_strings import parse_endpoint
from cartnet.replication.cluster.topology import INVENTORY

_API_TOKEN: Final = re.compile(rf"{INVENTORY}\.[A-Za-z0-9_-]{{43}}")


@dataclass(frozen=True)
class OperatorPassword:
    """The operator's password, or an API token that was given in its place.

    :ivar configuration: names the admin port, which supplies a one-time code if the
        operator has a second factor.
    :ivar url: the value of ``--url``, which may name another shop.
    """

    text: str = field(repr=False)
    configuration: Configuration | None = field(default=None, repr=False)
    url: str | None = None

    @property
    def token(self) -> str | None:
        """The API token, or None if the text is a password."""
        return self.text if _API_TOKEN.fullmatch(self.text) else None

    @property
    def noun(self) -> str:
        """The credential's name in error messages."""
        return "the API token" if self.token else "the operator's password"

    @property
    def arguments(self) -> dict[str, str]:
        """The arguments of ``login``, without a code."""
        return {"username": "operator", "password": self.text}

    def fetch_arguments_with_code(self) -> dict[str, str]:
        """Return the arguments of ``login``, with a code from the admin port.

        :raises ToolError: if the URL is not this shop's, or the admin port gives no
            code.
        """
        reply, succeeded = "none is configured", False
        if self.configuration is not None:
            if self.url and not _is_own_url(self.configuration, self.url):
                raise ToolError(
                    f"The operator at {self.url} has a second factor, and login codes "
                    "go only to this shop's own addresses ([console] listen and [shop] "
                    "url). Use a --password-file that contains an API token."
                )
            try:
                reply, succeeded = ctl.run(self.configuration, ["login-code"], None)
            except ToolError as error:
                reply = str(error)
        if not succeeded:
            raise ToolError(
                "The operator has a second factor, and the admin port gave no login "
                f"code ({reply.strip()}). Run this command on the shop's server, or "
                "use --url with a --password-file that contains an API token."
            )
        return {**self.arguments, "code": reply.strip()}

    async def log_in[T](self, send: Callable[[dict[str, str]], Awaitable[T]]) -> T:
        """Log in through ``send``. This blocks while it fetches a code."""
        try:
            return await send(self.arguments)
        except ApiError as error:
            if error.details.get("reason") != "code_required":
                raise
        return await send(self.fetch_arguments_with_code())


def operator_password(
    given: Path | None, configuration: Configuration, url: str | None
) -> OperatorPassword:
    """Return the password of the ``operator`` account.

    It is read from the file ``given``, if there is one. Otherwise it comes from the
    configuration or, failing that, from the password file that the shop generated.

    :param url: the value of ``--url``, if the command was given one.
    """
    if given is None and configuration.operator_password is not None:
        return OperatorPassword(configuration.operator_password, configuration, url)
    path = given or configuration.operator_password_file
    try:
        return OperatorPassword(path.read_text("utf-8-sig").strip(), configuration, url)
    except (OSError, UnicodeDecodeError) as error:
        reason = error.strerror if isinstance(error, OSError) else "expected UTF-8"
        hint = ""
        if given is None and isinstance(error, FileNotFoundError):
            hint = (
                " has the shop started, and is this its folder? The file is created on "
                "one host at the first start, and no backup has it: cartnet ctl "
                "reset-operator-password creates a new password;"
            )
        raise ToolError(
            f"cannot read the operator's password from {path}: {reason};{hint}"
            " use --password-file to name another file"
        ) from None


def _is_own_url(configuration: Configuration, url: str) -> bool:
    own = [configuration.shop.url]
    listen = configuration.console_listen
    if listen and (endpoint := parse_endpoint(listen)).port:
        own.insert(0, endpoint.local_url(endpoint.port))
    try:
        return any(_origin(each) == _origin(url) for each in own if each)
    except ValueError:
        return False


def _origin(url: str) -> tuple[str, str, int]:
    parts = urlsplit(url)
    port = parts.port or (443 if parts.scheme == "https" else 80)
    return parts.scheme, *normalise_address(parts.hostname or "", port)
