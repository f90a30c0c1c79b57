"""The parts of `zmqim wukongim`."""
