"""Tests of terminal output."""

import io
import sys

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.logs.terminal import exit_with_error, print_error, print_line


class TerminalTests(SynchronousTestCase):
    def test_lines_go_to_the_original_streams(self) -> None:
        out, err = io.StringIO(), io.StringIO()
        self.patch(sys, "__stdout__", out)
        self.patch(sys, "__stderr__", err)

        print_line("serving")
        print_error("port in use")

        self.assertEqual(out.getvalue(), "serving\n")
        self.assertEqual(err.getvalue(), "port in use\n")

    def test_closed_or_missing_stream_is_ignored(self) -> None:
        gone = io.StringIO()
        gone.close()
        self.patch(sys, "__stdout__", gone)
        self.patch(sys, "__stderr__", None)

        print_line("serving")
        print_error("port in use")

    def test_exit_with_error_prints_one_line(self) -> None:
        err = io.StringIO()
        self.patch(sys, "__stderr__", err)

        with self.assertRaises(SystemExit) as caught:
            exit_with_error("port 1\n  is in use")

        self.assertEqual(caught.exception.code, 1)
        self.assertEqual(err.getvalue(), "cartnet: port 1 is in use\n")
