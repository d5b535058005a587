"""A process stops its reactor once, however many signals it gets."""

import signal

import pytest

from cartnet.server import process


@pytest.mark.parametrize("second", [signal.SIGTERM, signal.SIGINT])
def test_a_signal_that_interrupts_the_handler(monkeypatch, second):
    handled, pending = [], [second]
    handlers = dict.fromkeys(
        (signal.SIGTERM, signal.SIGINT), lambda number, _: handled.append(number)
    )

    def interrupt_and_install(number, handler):
        if handler is signal.SIG_IGN and pending:
            handlers[pending.pop()](second, None)
        handlers[number] = handler

    with monkeypatch.context() as patch:
        patch.setattr(signal, "getsignal", handlers.get)
        patch.setattr(signal, "signal", interrupt_and_install)
        process._handle_first_stop_signal_only()
        handlers[signal.SIGTERM](signal.SIGTERM, None)

    assert (handled, pending) == ([signal.SIGTERM], [])
