"""The load generator behind `zmqim bench`. docs/reference/performance.md has results."""
