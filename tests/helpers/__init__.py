"""The code that tests share. Importing this package also makes `tools` importable."""

import sys

from helpers.repository import ROOT

# The root comes last, so that `make test-compiled` finds the compiled packages before the source.
sys.path.append(str(ROOT))
