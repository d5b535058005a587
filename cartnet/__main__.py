"""``python -m cartnet``: the same as the console script ``cartnet``."""

import sys

from cartnet.tools.main import main

if __name__ == "__main__":
    sys.exit(main())
