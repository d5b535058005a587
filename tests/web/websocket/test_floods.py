"""A read that is full of tiny messages is handled over several turns of the reactor."""

from tests.web.websocket_harness import WebSocketHarness, frame

COUNT = 1_500


def test_flood_is_answered_in_turns():
    harness = WebSocketHarness()
    client = harness.open()

    client.send_bytes(
        b"".join(frame(b'{"id":%d,"call":"ping"}' % n) for n in range(COUNT))
    )
    first = client.codes()
    assert 0 < len(first) < COUNT / 2
    assert client.transport.producerState == "paused"

    harness.clock.advance(0)
    assert first + client.codes() == [(n, "ok") for n in range(COUNT)]
    assert client.transport.producerState == "producing"


def test_flood_is_not_parsed_while_the_client_does_not_read():
    harness = WebSocketHarness()
    client = harness.open()
    client.stop_reading()
    client.send_bytes(frame(b"x") * COUNT)
    harness.clock.advance(0)

    client.resume_reading()
    first = client.codes()
    assert 0 < len(first) < COUNT / 2

    harness.clock.advance(0)
    assert len(first + client.codes()) == COUNT
