"""A read that is full of tiny lines is handled over several turns of the reactor."""

from tests.replication.replica.listener_harness import ListenerHarness

COUNT = 1_500


def test_flood_is_answered_in_turns():
    harness = ListenerHarness()
    client = harness.connect()

    client.send_lines(*(b'{"id":%d,"call":"ping"}' % n for n in range(COUNT)))
    first = client.codes()
    assert 0 < len(first) < COUNT / 2
    assert client.transport.producerState == "paused"

    harness.clock.advance(0)
    assert first + client.codes() == [(n, "ok") for n in range(COUNT)]
    assert client.transport.producerState == "producing"
