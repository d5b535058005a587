"""Fixtures for the simulator's tests."""

import gc

import pytest


@pytest.fixture(autouse=True)
def _freeze_earlier_objects() -> None:
    """Keep the garbage collector away from the objects that earlier tests have left.

    Every simulation collects garbage at its start and end. Late in the full tier,
    scanning those objects would take longer than the simulation itself.
    """
    gc.collect()
    gc.freeze()
