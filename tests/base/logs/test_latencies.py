from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.logs.latencies import LATENCY_WINDOW_SECONDS, Latencies, milliseconds


class LatenciesTests(SynchronousTestCase):
    def test_no_samples_give_no_quantile_and_zero_rate(self) -> None:
        latencies = Latencies()

        self.assertIsNone(latencies.quantile(100.0, 0.5))
        self.assertEqual(latencies.per_second(100.0), 0.0)

    def test_quantiles_are_accurate_to_a_few_per_cent(self) -> None:
        for unit in (1e-5, 1e-3, 1.0):
            latencies = Latencies()
            for each in range(1, 101):
                latencies.add(5.0, each * unit)

            for share in (0.01, 0.5, 0.99, 1.0):
                found = latencies.quantile(5.5, share)
                assert found is not None
                self.assertApproximates(found / (100 * share * unit), 1, 0.06)

    def test_extreme_durations_are_clamped(self) -> None:
        latencies = Latencies()
        latencies.add(1.0, 0.0)
        latencies.add(1.0, 1e9)

        self.assertLess(latencies.quantile(1.0, 0.5) or 1, 1e-4)
        self.assertEqual(latencies.quantile(1.0, 1.0), 1000.0)

    def test_samples_outside_the_window_are_dropped(self) -> None:
        latencies = Latencies()
        for second in range(100):
            latencies.add(second, 1.0 if second < 50 else 0.001)
        latest = latencies.quantile(99.9, 1.0)
        assert latest is not None
        self.assertApproximates(latest, 0.001, 0.0001)

        self.assertIsNone(latencies.quantile(99.0 + LATENCY_WINDOW_SECONDS, 0.5))

    def test_rate_covers_only_the_window(self) -> None:
        latencies = Latencies()
        for tenth in range(1000):
            latencies.add(tenth / 10, 0.001)

        self.assertApproximates(latencies.per_second(99.9), 10, 0.2)

    def test_milliseconds_rounds_and_passes_none_through(self) -> None:
        self.assertEqual(milliseconds(0.0123456), 12.35)
        self.assertIsNone(milliseconds(None))
