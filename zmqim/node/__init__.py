"""Run the processes of a cluster: start, watch and stop them, and answer `zmqim status`.

`supervising/` runs in `zmqim up`, and `main.py` in every process that the supervisor starts.

`main.py` and `handover.py` must keep their names. During an upgrade, the supervisor of the earlier
version asks the installed version for both modules.
"""
