#!/usr/bin/env bash
# The schedule of `make soak`, which takes hours and needs root. Each ${NAME:-default} below is a
# size that you can change, as in `make soak SEEDS=500 KILLS=10`.
set -eu
cd "$(dirname "$0")/.."

python() {
    echo "python $*"
    .venv/bin/python "$@"
}

tests() {
    python -m pytest -n "${JOBS:-$((2 * $(nproc)))}" --dist loadfile --no-loadscope-reorder "$@"
}

# simulate FIRST COUNT [OPTION]: runs seeds. The next soak leaves out the seeds that have passed.
simulate() {
    python -m zmqim.sim --first "$1" --seeds "$2" --jobs "$(nproc)" --held "${HELD:-.held}" "${@:3}"
}

chaos() {
    python -m tools.chaos --netns --rate "${RATE:-2000}" --buffers $((64 << 20)) "$@"
}

# More tests, and more examples for each property.
tests -m soak
ZMQIM_EXPLORER_STATES=2000000 tests tests/simulation/raft/test_raft_explorer.py
ZMQIM_EXAMPLES=${EXAMPLES:-20} tests --timeout 2400 tests/property

# The simulated cluster. `python -m zmqim.sim --help` explains the options.
simulate 1000 "${SEEDS:-10000}"
simulate 20000 "${SEEDS:-10000}" --changing
simulate 1000 "${DELETES:-2000}" --deletes
simulate 1000 "${STREAMS:-1000}" --streams
simulate 1000 "${CALM:-200}" --calm
simulate 1000 "${PURGES:-500}" --purges
simulate 1000 "${SEALS:-1000}" --seals
simulate 1000 "${WEBHOOKS:-1000}" --webhooks
simulate 1000 "${LISTS:-1000}" --lists
simulate 1000 "${BACKUPS:-1000}" --backups
simulate 1000 "${REPLACING:-500}" --replacing
simulate 1000 "${FORGETTING:-1000}" --forgetting
simulate 1000 "${EDITS:-1000}" --edits
simulate 1000 "${SPLITS:-1000}" --splits
simulate 1000 "${ZONES:-500}" --zones
simulate 1000 "${TEAMS:-200}" --teams
simulate 1000 "${FILES:-500}" --files
simulate 1000 "${PHONES:-500}" --phones

# The states of the log core. The next soak continues at the checkpoint.
python -m zmqim.sim.explorer --states "${STATES:-100000000}" --checkpoint "${EXPLORED:-.explored}"

# Random input, damaged files and power cuts.
ZMQIM_HTTP_REQUESTS=${HTTP:-10000} python -m pytest tests/clients/http_api/test_http_document.py
ZMQIM_FUZZ_FRAMES=${FUZZ:-50000} python -m pytest tests/clients/wkproto/test_fuzz.py
ZMQIM_DAMAGES=${DAMAGES:-1000} tests tests/unit/storage/audit/test_damages_everywhere.py
ZMQIM_POWER_CUTS=${CUTS:-50} python -m pytest tests/processes/damage/test_power_cut.py

# Faults on real processes.
python -m tools.chaos.healing
chaos --nemeses kill-leader --count "${KILLS:-100}" --calm 12 --seconds 3600
chaos --runs 6 --seconds 600
