"""The faults of a run: of processes, networks, disks and files."""
