"""The parts of `zmqim user`."""
