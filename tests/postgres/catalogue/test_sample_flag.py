"""``twistd cartnet --sample`` on PostgreSQL."""

from pathlib import Path

from tests.system.sample_shop import (
    LOADED,
    assert_is_sample_shop,
    small_cluster,
    start_with_sample,
)


def test_only_the_first_process_fills_the_shop(tmp_path: Path, engine: str) -> None:
    with (
        small_cluster(tmp_path / "first", engine) as first,
        small_cluster(tmp_path / "second", engine) as second,
    ):
        assert LOADED in start_with_sample(first)
        assert "this shop has saved settings" in start_with_sample(second)
        assert_is_sample_shop(first)
