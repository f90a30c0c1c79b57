"""The parts of `zmqim import` and `zmqim export`."""
