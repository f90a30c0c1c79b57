# make up      start a cluster on this machine and chat: see README.md
# make test    run the tests, in 3 to 6 minutes on 2 cores
# `make help` lists the rest.

BIN := .venv/bin
TOPOLOGY ?=
# Stamps of tools/setup.sh: what `make up` needs, what tests and checks need as well, what only some tests need.
SERVER := .venv/.server
TESTS := .venv/.tests
ALL := .venv/.all
COMPILED ?=
JOBS ?= $(shell expr 2 \* $$(nproc))
PYTEST := -m pytest -n $(JOBS) --dist loadfile --no-loadscope-reorder
COVERAGE ?=
# With EXCEPT_COMPILED=1, `make test-all` leaves out the tests that `make test-compiled` runs.
EXCEPT_COMPILED ?=
SLOW := slow and not soak$(if $(EXCEPT_COMPILED), and (not compiled or plain_source))
# Folders of tests/unit whose modules are compiled (setup.py) or call compiled modules.
USING_COMPILED := backup bus chat gateway gossip http_api jsonrpc raft repair router segments storage store wkproto
COMPILED_FOLDERS := tests/clients tests/property tests/simulation $(addprefix tests/unit/,$(USING_COMPILED))
# The other files that have tests with the marker `compiled`.
COMPILED_FILES = $(filter-out $(addsuffix /%,$(COMPILED_FOLDERS)),$(shell grep -rlF --include='test_*.py' mark.compiled tests))
ifeq ($(COMPILED),1)
# What these targets start finds the compiled packages before the source.
up bench chaos soak: private export PYTHONPATH := $(CURDIR)/.compiled$(if $(PYTHONPATH),:$(PYTHONPATH))
NEEDED := .compiled/.installed
endif

.PHONY: help setup compiled wheel test-compiled up format lint test test-all sim processes check coverage bench compare side-by-side soak chaos clean

help:
	@sed -n 's/^\([a-z-]*\):.*## /\1\t/p' Makefile | expand -t 15

$(SERVER) $(TESTS): setup.cfg pyproject.toml tools/setup.sh
	@tools/setup.sh $(patsubst .venv/.%,%,$@)

.venv/.compiler: $(TESTS)
	@tools/setup.sh compiler

$(ALL): $(TESTS) tests/clients/package.json
	@tools/setup.sh all

setup: $(ALL)  ## install what any target needs; the targets below install what they need themselves

.compiled/.installed: .venv/.compiler setup.py setup.cfg $(wildcard topology/*.toml) $(shell find zmqim -name '*.py' -o -name '*.c' -o -path 'zmqim/pages/*' -type f)
	@echo "Compiling what runs for each message into .compiled; this takes two or three minutes ..."
	@rm -rf .compiled.new build/lib* build/bdist*
	@PYTHONPATH= ZMQIM_COMPILE=1 $(BIN)/python -m pip install --quiet --disable-pip-version-check \
	    --no-build-isolation --no-deps --target .compiled.new .
	@PYTHONPATH=.compiled.new $(BIN)/python -P -m zmqim.cli --version | grep compiled
	@rm -rf .compiled && mv .compiled.new .compiled
	@touch $@

compiled: .compiled/.installed  ## the same code compiled (a C compiler): then COMPILED=1 with up, bench, chaos

wheel: .venv/.compiler  ## packages for pip in dist/: compiled for this platform, and plain for all others
	@echo "Compiling what runs for each message; this takes some minutes ..."
	@rm -rf build/lib* build/bdist* dist/*.whl
	@for compile in 0 1; do \
	    PYTHONPATH= ZMQIM_COMPILE=$$compile $(BIN)/python -m pip wheel --quiet \
	        --disable-pip-version-check --no-build-isolation --no-deps --wheel-dir dist . || exit; \
	done
	@ls dist/*.whl

up: $(SERVER) $(NEEDED)  ## start topology/quickstart.toml (or TOPOLOGY=…); Ctrl-C stops it
	@$(BIN)/zmqim up $(TOPOLOGY)

format: $(TESTS)  ## format the source
	@$(BIN)/ruff format .
	@$(BIN)/ruff check --fix .

lint: $(TESTS)  ## style, types and layers
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	$(BIN)/mypy
	$(BIN)/lint-imports

# The first collection compiles the tests and all that they import. Otherwise each worker of the
# first run does that work. The run itself reports the errors.
.venv/.collected: $(TESTS)
	@PYTHONDONTWRITEBYTECODE= $(BIN)/python -m pytest --collect-only >/dev/null || true
	@touch $@

test: .venv/.collected  ## each kind of behaviour once, JOBS (two a core) tests at a time
ifneq ($(COVERAGE),1)
	$(BIN)/python $(PYTEST) -m "not slow and not soak"
else
	$(BIN)/python -m coverage erase
	$(BIN)/python -m coverage run $(PYTEST) -m "not slow and not soak"
	$(BIN)/python -m coverage combine --quiet
	$(BIN)/python -m coverage report
endif
	@echo "make test-all runs the other tests: slow ones, and those that need root, Node.js, Chromium, iptables, FUSE or libfaketime."

test-all: $(ALL)  ## the tests that `make test` leaves out; as root, or some are skipped
	$(BIN)/python $(PYTEST) -m "$(SLOW)"

test-compiled: .compiled/.installed  ## the tests of compiled modules once more, on the compiled packages
	PYTHONPATH=$(CURDIR)/.compiled ZMQIM_COMPILED=1 $(BIN)/python -P $(PYTEST) \
	    -m "not soak and (not slow or compiled)" $(COMPILED_FILES) $(COMPILED_FOLDERS) \
	    tests/unit/test_compiled.py --ignore tests/property/cluster/test_ring_laws.py

sim: $(TESTS)  ## the simulated cluster only: SEEDS (100) seeds, then the tests of the simulation
	$(BIN)/python -m zmqim.sim --seeds $(or $(SEEDS),100) --jobs $$(nproc)
	$(BIN)/python $(PYTEST) tests/simulation

processes: $(ALL)  ## real processes and real clients only
	$(BIN)/python $(PYTEST) tests/processes tests/clients

check: lint  ## lint, and whether every promise has its test
	$(BIN)/python tools/promises.py --check

coverage:  ## make test, and the branch coverage of the pure packages by their own tests
	@$(MAKE) --no-print-directory test COVERAGE=1

bench: $(SERVER) $(NEEDED)  ## load on a fresh quickstart; BENCH="idle --connections 10000" for another shape
	tools/bench/run.sh $(BENCH)

compare: .compiled/.installed  ## zmqim, compiled, beside WuKongIM and a bare skeleton: COMPARE="--wukongim PATH --skeleton FOLDER"
	@PYTHONPATH=$(CURDIR)/.compiled:$(CURDIR) $(BIN)/python -P -m tools.bench.compare $(COMPARE)

side-by-side: .compiled/.installed  ## this build and another one, under load at the same time: SIDE="FOLDER --rounds 8"
	@PYTHONPATH=$(CURDIR)/.compiled:$(CURDIR) $(BIN)/python -P -m tools.bench.side_by_side $(SIDE)

soak: $(ALL) $(NEEDED)  ## hours: the tests marked soak, EXAMPLES (20) times as many examples, SEEDS (10000) seeds (resumed), DELETES (2000) seeds with deletions, STREAMS (1000) with deleted streams, SEALS (1000) with `segment seal`, WEBHOOKS (1000) with a webhook, LISTS (1000) with blacklists and whitelists, BACKUPS (1000) with backups, REPLACING (500) with `replace_after`, FORGETTING (1000) with complete erasures, SPLITS (1000) with splits and ZONES (500) with failing zones (resumed), STATES (100000000) of the log core (resumed), DAMAGES (1000), CUTS (50), KILLS (100), HTTP (10000) requests, FUZZ (50000) random frames, chaos
	$(BIN)/python $(PYTEST) -m soak
	ZMQIM_EXPLORER_STATES=2000000 $(BIN)/python $(PYTEST) tests/simulation/raft/test_raft_explorer.py
	ZMQIM_EXAMPLES=$(or $(EXAMPLES),20) $(BIN)/python $(PYTEST) --timeout 2400 tests/property
	$(BIN)/python -m zmqim.sim --seeds $(or $(SEEDS),10000) --first 1000 --jobs $$(nproc) --held $(or $(HELD),.held)
	$(BIN)/python -m zmqim.sim --changing --seeds $(or $(SEEDS),10000) --first 20000 --jobs $$(nproc) --held $(or $(HELD),.held)
	$(BIN)/python -m zmqim.sim --deletes --seeds $(or $(DELETES),2000) --first 1000 --jobs $$(nproc) --held $(or $(HELD),.held)
	$(BIN)/python -m zmqim.sim --streams --seeds $(or $(STREAMS),1000) --first 1000 --jobs $$(nproc) --held $(or $(HELD),.held)
	$(BIN)/python -m zmqim.sim --seals --seeds $(or $(SEALS),1000) --first 1000 --jobs $$(nproc) --held $(or $(HELD),.held)
	$(BIN)/python -m zmqim.sim --webhooks --seeds $(or $(WEBHOOKS),1000) --first 1000 --jobs $$(nproc) --held $(or $(HELD),.held)
	$(BIN)/python -m zmqim.sim --lists --seeds $(or $(LISTS),1000) --first 1000 --jobs $$(nproc) --held $(or $(HELD),.held)
	$(BIN)/python -m zmqim.sim --backups --seeds $(or $(BACKUPS),1000) --first 1000 --jobs $$(nproc) --held $(or $(HELD),.held)
	$(BIN)/python -m zmqim.sim --replacing --seeds $(or $(REPLACING),500) --first 1000 --jobs $$(nproc) --held $(or $(HELD),.held)
	$(BIN)/python -m zmqim.sim --forgetting --seeds $(or $(FORGETTING),1000) --first 1000 --jobs $$(nproc) --held $(or $(HELD),.held)
	$(BIN)/python -m zmqim.sim --splits --seeds $(or $(SPLITS),1000) --first 1000 --jobs $$(nproc) --held $(or $(HELD),.held)
	$(BIN)/python -m zmqim.sim --zones --seeds $(or $(ZONES),500) --first 1000 --jobs $$(nproc) --held $(or $(HELD),.held)
	$(BIN)/python -m zmqim.sim.explorer --states $(or $(STATES),100000000) --checkpoint $(or $(EXPLORED),.explored)
	ZMQIM_HTTP_REQUESTS=$(or $(HTTP),10000) $(BIN)/python -m pytest tests/clients/http_api/test_http_document.py
	ZMQIM_FUZZ_FRAMES=$(or $(FUZZ),50000) $(BIN)/python -m pytest tests/clients/wkproto/test_fuzz.py
	ZMQIM_DAMAGES=$(or $(DAMAGES),1000) $(BIN)/python $(PYTEST) tests/unit/storage/audit/test_damages_everywhere.py
	ZMQIM_POWER_CUTS=$(or $(CUTS),50) $(BIN)/python -m pytest tests/processes/damage/test_power_cut.py
	$(BIN)/python -m tools.chaos.healing
	$(BIN)/python -m tools.chaos --netns --nemeses kill-leader --count $(or $(KILLS),100) --calm 12 --rate $(or $(RATE),2000) --buffers $$((64<<20)) --seconds 3600
	$(BIN)/python -m tools.chaos --netns --runs 6 --seconds 600 --rate $(or $(RATE),2000) --buffers $$((64<<20))

chaos: $(ALL) $(NEEDED)  ## trouble on real processes (root): CHAOS="--seed 7 --seconds 300"
	$(BIN)/python -m tools.chaos --netns $(CHAOS)

clean:  ## remove what can be made again; never zmqim-data
	rm -rf .venv .compiled .compiled.new build dist *.egg-info .mypy_cache .ruff_cache .pytest_cache .hypothesis .import_linter_cache .coverage .explored .held
	find . -name __pycache__ -type d -prune -exec rm -rf {} +
