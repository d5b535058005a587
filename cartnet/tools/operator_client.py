"""The shop as a tool asks it: as its operator, over one connection after the other."""

from __future__ import annotations

import threading
from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, NoReturn, Protocol, TypeVar

import msgspec

from cartnet.base.errors import CODES, ApiError
from cartnet.base.escapes import one_line
from cartnet.ops.errors import ToolError
from cartnet.tools.line_client import Answer, Balancer

if TYPE_CHECKING:
    from cartnet.config.configuration import Configuration

IMPORT_STALL_SECONDS_MAX: Final = 30.0
"""An import fails after this long without progress, not counting waits that the server
asks for.
"""


T = TypeVar("T")

PAUSE_SECONDS: Final = 1.0

AGAIN: Final = frozenset(
    {
        "unavailable",
        "overloaded",
        "not_leader",
        "rate_limited",
        "timeout",
        "internal",
        "unauthenticated",
    }
)
"""What another sending may cure; the last one, by another login."""

UPGRADING: Final = "still being upgraded"
"""What a group says of a call that its older members do not know: that takes longer."""


class Shop(Protocol):
    """A connection to the shop; what it does raises OSError where that fails."""

    def call_all(self, requests: list[Mapping[str, Any]], /) -> list[Answer]:
        """Send requests together; give their answers in the same order."""


class AgainError(Exception):
    """This connection gets no further; another one may."""


@dataclass
class Asking:
    """One run of a tool.

    :ivar addresses: where the shop is to be had; the next is asked where one fails.
    :ivar connect: connects to one of them.
    :ivar pause: waits for so many seconds.
    :ivar uptime: tells how many seconds have passed, from any start.
    """

    addresses: Sequence[str]
    connect: Callable[[str], AbstractContextManager[Shop]]
    password: str
    pause: Callable[[float], object]
    uptime: Callable[[], float]
    _patient_until: float = 0.0

    def run(self, job: Callable[[Shop], T]) -> T:
        """Do a job, which is begun anew on the next connection where one fails.

        :raises OSError: it has got no further for too long.
        """
        attempts = 0
        self.note_progress()
        while True:
            address = self.addresses[attempts % len(self.addresses)]
            try:
                with self.connect(address) as shop:
                    self._log_in(shop)
                    return job(shop)
            except (OSError, AgainError) as error:
                attempts += 1
                if self.uptime() >= self._patient_until:
                    raise OSError(f"{address}: {error}") from None
                self.pause(PAUSE_SECONDS)

    def note_progress(self) -> None:
        """Be patient anew: the job has got further."""
        self._patient_until = self.uptime() + IMPORT_STALL_SECONDS_MAX

    def ask(
        self, shop: Shop, call: str, args: Mapping[str, Any], form: Callable[..., T]
    ) -> T:
        """Ask for something that may be asked for again.

        :param form: the type of its answer.
        :raises Refused: asking again is of no use.
        """
        (answer,) = self.ask_all(shop, [{"call": call, "args": args}])
        found: T = msgspec.json.decode(answer.ok, type=form)
        return found

    def ask_all(self, shop: Shop, requests: list[Mapping[str, Any]]) -> list[Answer]:
        """Ask for several such things together."""
        answers = shop.call_all(requests)
        for answer in answers:
            if not is_done(answer):
                self.wait(answer)
        self.note_progress()
        return answers

    def wait(self, answer: Answer) -> NoReturn:
        """Wait as long as a refusal says, then have another connection ask again."""
        assert answer.error is not None, "it was refused"
        seconds = answer.error.details.get("retry_after")
        if isinstance(seconds, int) and 0 < seconds <= 120:
            self.pause(float(seconds))
            self._patient_until += seconds
        raise AgainError(one_line(answer.error.message))

    def _log_in(self, shop: Shop) -> None:
        credentials = {"username": "operator", "password": self.password}
        (answer,) = shop.call_all([{"call": "login", "args": credentials}])
        if answer.error is not None and answer.error.code == "unauthenticated":
            message = one_line(answer.error.message)
            raise ToolError(f"the operator's password is refused: {message}")
        try:
            if not is_done(answer):
                self.wait(answer)
        except ApiError as refused:
            raise ToolError(f"the operator cannot log in: {refused.message}") from None


def is_done(answer: Answer) -> bool:
    """Whether a request was done; if not, it may be sent again.

    :raises Refused: that would be of no use.
    """
    if answer.error is None:
        return True
    message = one_line(answer.error.message)
    if answer.error.code in AGAIN and UPGRADING not in message:
        return False
    code: Any = answer.error.code if answer.error.code in CODES else "internal"
    raise ApiError(code, message)


def ask(
    configuration: Configuration,
    url: str | None,
    password_file: Path | None,
    job: Callable[[Asking], T],
) -> T:
    """Do a tool's job through the balancers, or through the console at ``url``."""
    # Twisted takes its while: no other tool should wait for it.
    from cartnet.server.system_environment import Uptime

    seconds_max = configuration.timing.request_timeout + 2
    asking = Asking(
        [each.address for each in configuration.topology.balancers.members],
        lambda address: Balancer(address, seconds_max, configuration),
        operator_password(password_file, configuration),
        threading.Event().wait,
        Uptime().seconds,
    )
    if url is None:
        return job(asking)

    from twisted.internet.threads import deferToThread

    from cartnet.server import command_reactor
    from cartnet.tools import http_client

    async def through_console(reactor: Any) -> T:
        asking.addresses = [url]
        asking.connect = lambda address: http_client.WebBalancer(
            reactor, address, seconds_max
        )
        done: T = await deferToThread(job, asking)
        return done

    return command_reactor.run_reactor(through_console)


def operator_password(given: Path | None, configuration: Configuration) -> str:
    """Return the password from ``given``, the configuration or the generated file."""
    if given is None and configuration.operator_password is not None:
        return configuration.operator_password
    path = given or configuration.operator_password_file
    try:
        return path.read_text("utf-8-sig").strip()
    except (OSError, UnicodeDecodeError) as error:
        reason = error.strerror if isinstance(error, OSError) else "expected UTF-8"
        hint = ""
        if given is None and isinstance(error, FileNotFoundError):
            hint = (
                " a new shop writes it at its first start, on one host, and no backup"
                " has it: cartnet ctl reset-operator-password makes a new one;"
            )
        raise ToolError(
            f"the operator's password: {path}: {reason};{hint}"
            " --password-file tells another file"
        ) from None
