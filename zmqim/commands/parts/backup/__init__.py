"""The parts of `zmqim backup`."""
