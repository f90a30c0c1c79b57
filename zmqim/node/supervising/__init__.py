"""The work of `zmqim up`: check the ports, run the processes, and serve their metrics."""
