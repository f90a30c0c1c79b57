"""Links between hosts, which have a rate: their window, their lanes, and frames in pieces."""
