"""Run twistd with its wall clock set to another time.

``clock.py SECONDS PYTHON TWISTD ...`` runs ``TWISTD ...`` as if the Unix time were
``SECONDS``. Sessions and idempotency keys expire after days, so tests of stored files
need the date on which those files were written.
"""

import runpy
import sys
import time


def main() -> None:
    _, begins, _, *sys.argv = sys.argv
    real, ahead = time.time, time.time() - float(begins)
    time.time = lambda: real() - ahead
    runpy.run_path(sys.argv[0], run_name="__main__")


if __name__ == "__main__":
    main()
