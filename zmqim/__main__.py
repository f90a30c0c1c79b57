"""Makes `python -m zmqim` the same as the command `zmqim`."""

import sys

from zmqim.cli import main

if __name__ == "__main__":
    sys.exit(main())
