# make up      start a cluster on this machine and chat: see README.md
# make test    run the quick tests, in 3 to 5 minutes on 2 cores
# `make help` lists the rest.

BIN := .venv/bin
TOPOLOGY ?=
# Stamps of tools/setup.sh: what `make up` needs, what tests and checks need as well, what only some tests need.
SERVER := .venv/.server
TESTS := .venv/.tests
ALL := .venv/.all
COMPILED ?=
JOBS ?= $(shell expr $$(nproc) \* $(JOBS_ON_TWO_CORES) / 2)
JOBS_ON_TWO_CORES := 3
# Tests with real processes mostly wait, so it takes more workers to keep the cores busy.
test-all test-compiled test-plain test-released processes: JOBS_ON_TWO_CORES := 4
test-pure: JOBS_ON_TWO_CORES := 2
PYTEST = -m pytest -n $(JOBS) --dist loadfile --no-loadscope-reorder
# With COVERAGE=1, `make test` also runs the other tests of the cores, and checks their coverage.
COVERAGE ?=
# Runs a suite of tests/helpers/hooks/suites.py, and keeps the time of each test in build/tests.
suite = $(PYTEST) --suite=$1 --junitxml=build/tests/$1.xml
TESTED := build/for-tests
ifeq ($(COMPILED),1)
TESTED := .compiled
# What these targets start finds the compiled packages before the source.
up bench chaos soak: private export PYTHONPATH := $(CURDIR)/.compiled$(if $(PYTHONPATH),:$(PYTHONPATH))
NEEDED := .compiled/.installed
endif

.PHONY: help docs reference setup compiled wheel test-compiled test-plain test-pure test-released test-deploy generated test-generated up format lint lint-client test test-all sim processes check coverage bench apps rooms compare side-by-side scale growth endurance large-group large-site soak chaos pins clean

help:
	@sed -n 's/^\([a-z-]*\):.*## /\1\t/p' Makefile | expand -t 15

$(SERVER) $(TESTS): setup.cfg pyproject.toml deploy/constraints.txt tools/setup.sh
	@tools/setup.sh $(patsubst .venv/.%,%,$@)

# ZMQIM_NEWEST=1 replaces the pinned libraries by their newest versions, even in an existing .venv.
ifeq ($(ZMQIM_NEWEST),1)
$(SERVER) $(TESTS): .venv/.newest
.venv/.newest:
	@mkdir -p .venv && touch $@
endif

.venv/.compiler: $(TESTS)
	@tools/setup.sh compiler

.venv/.generated: $(TESTS) tests/clients/package.json
	@tools/setup.sh generated

.venv/.docs: $(TESTS)
	@tools/setup.sh docs

$(ALL): $(TESTS) tests/clients/package.json javascript/package.json
	@tools/setup.sh all

up: $(SERVER) $(NEEDED)  ## Start a cluster on this machine. TOPOLOGY=FILE picks another.
	@$(BIN)/zmqim up $(TOPOLOGY)

setup: $(ALL)  ## Install all tools now. Each target also installs its own.

# The build for the tests compiles in half the time. It has its own folder, so no benchmark uses it.
.compiled/.installed: OPTIMIZATION := 1
build/for-tests/.installed: OPTIMIZATION := g
.compiled/.installed build/for-tests/.installed: .venv/.compiler setup.py setup.cfg $(wildcard topology/*.toml) $(shell find zmqim -name '*.py' -o -name '*.c' -o -path 'zmqim/pages/*' -type f)
	@echo "Compiling what runs for each message into $(@D); this takes some minutes ..."
	@rm -rf $(@D).new
	@PYTHONPATH= ZMQIM_COMPILE=1 ZMQIM_OPTIMIZATION=$(OPTIMIZATION) $(BIN)/python -m pip install \
	    --quiet --disable-pip-version-check --no-build-isolation --no-deps --target $(@D).new .
	@PYTHONPATH=$(@D).new $(BIN)/python -P -m zmqim.cli --version | grep compiled
	@rm -rf $(@D) && mv $(@D).new $(@D)
	@touch $@

compiled: .compiled/.installed  ## Compile zmqim to C. `make up COMPILED=1` then runs faster.

wheel: .venv/.compiler  ## Build a compiled and a plain package for pip in dist/.
	@echo "Compiling what runs for each message; this takes some minutes ..."
	@rm -rf dist/*.whl
	@for compile in 0 1; do \
	    PYTHONPATH= ZMQIM_COMPILE=$$compile $(BIN)/python -m pip wheel --quiet \
	        --disable-pip-version-check --no-build-isolation --no-deps --wheel-dir dist . || exit; \
	done
	@ls dist/*.whl

format: $(TESTS)  ## Format the source.
	@$(BIN)/ruff format .
	@$(BIN)/ruff check --fix .

lint: $(TESTS)  ## Check style, types and layers.
	@failed=0; for check in "ruff check ." "ruff format --check ." mypy lint-imports; do \
	    echo $$check; $(BIN)/$$check || failed=1; \
	done; exit $$failed

lint-client: $(ALL)  ## Check the types and style of the JavaScript client.
	npm --prefix javascript run --silent check

# The first collection compiles the tests and all that they import. Otherwise each worker of the
# first run does that work. The run itself reports the errors.
.venv/.collected: SUITE := quick
.venv/.collected-all: SUITE := slow
.venv/.collected .venv/.collected-all: $(TESTS)
	@PYTHONDONTWRITEBYTECODE= $(BIN)/python -m pytest --suite=$(SUITE) --collect-only >/dev/null || true
	@touch $@

test: .venv/.collected  ## Run the quick tests. JOBS=2 runs two at a time.
ifneq ($(COVERAGE),1)
	$(BIN)/python $(call suite,quick)
else
	$(BIN)/python -m coverage erase
	$(BIN)/python -m coverage run $(call suite,coverage); tests=$$?; \
	    $(BIN)/python -m coverage combine --quiet && $(BIN)/python -m coverage report && exit $$tests
endif
	@echo "make test-all runs the other tests: slow ones, and those that need more than Python."

test-all: $(ALL) .venv/.compiler lint-client  ## Run the other tests. Some of them need root.
	$(BIN)/python $(call suite,slow)

test-compiled: $(ALL) $(TESTED)/.installed  ## Test compiled packages. COMPILED=1 tests .compiled.
	PYTHONPATH=$(CURDIR)/$(TESTED) ZMQIM_COMPILED=1 $(BIN)/python -P $(call suite,compiled)

test-plain: $(ALL) .venv/.compiler  ## Run what coverage, test-compiled and test-pure leave out.
	$(BIN)/python $(call suite,plain)

test-pure: $(ALL)  ## Run the simulations and properties that need the plain source.
	$(BIN)/python $(call suite,pure)

test-released: $(ALL)  ## Run the last release's tests against this source: RELEASED=--help.
	$(BIN)/python -m tools.released_tests --jobs $(JOBS) $(RELEASED)

test-deploy: $(TESTS)  ## Follow the manual with real containers and Kubernetes, as root.
	@[ "$$(id -u)" = 0 ] || { echo "make test-deploy needs root, for namespaces." >&2; exit 1; }
	@tools/setup.sh deploy
	@PYTHONPATH=tests $(BIN)/python -m helpers.deployments.cache
	unshare --net $(BIN)/python $(PYTEST) tests/deployments $(DEPLOY)

build/generated/.built: .venv/.generated $(wildcard examples/kotlin/pom.xml examples/kotlin/src/*) $(addprefix tests/generated/,building.py Caller.java pom.xml) $(shell find zmqim -name '*.py')
	@echo "Generating and compiling clients in $(@D); this takes some minutes ..."
	@PYTHONPATH=tests:. $(BIN)/python tests/generated/building.py
	@touch $@

generated: build/generated/.built  ## Generate and compile clients from the OpenAPI files.

# No suite collects these files, because their names do not begin with test_.
test-generated: generated  ## Test the generated clients and examples/kotlin.
	$(BIN)/python $(PYTEST) $(wildcard tests/generated/check_*.py)

sim: $(TESTS)  ## Test the simulated cluster with 100 new seeds, or with SEEDS=1000.
	$(BIN)/python -m tools.simulator --seeds $(or $(SEEDS),100) --jobs $$(nproc)
	$(BIN)/python $(PYTEST) tests/simulation

processes: $(ALL)  ## Run only the tests with real processes and clients.
	$(BIN)/python $(PYTEST) tests/processes tests/clients

check: lint $(ALL)  ## Run lint, and check the generated reference and the guarantees' tests.
	$(BIN)/python -m tools.reference --check
	$(BIN)/python tools/promises.py --check

reference: $(ALL)  ## Write the generated pages of the manual from the source.
	@$(BIN)/python -m tools.reference

docs: .venv/.docs  ## Build the manual as a site in build/site. A broken link is an error.
	@rm -rf build/site build/doctrees
	$(BIN)/python -m sphinx --quiet --fail-on-warning --conf-dir tools/site --doctree-dir build/doctrees . build/site
	@echo "Open file://$(CURDIR)/build/site/index.html"

coverage:  ## Run the quick tests and all tests of the cores, and check the coverage.
	@$(MAKE) --no-print-directory test COVERAGE=1

bench: $(SERVER) $(NEEDED)  ## Measure a fresh cluster. BENCH=idle picks one load.
	@PYTHONPATH=$${PYTHONPATH:+$$PYTHONPATH:}$(CURDIR) $(BIN)/python -P -m tools.bench.loads $(BENCH)

apps: .compiled/.installed  ## Find the users of apps that a cluster holds: APPS=--help.
	@PYTHONPATH=$(CURDIR)/.compiled:$(CURDIR) $(BIN)/python -P -m tools.bench.apps $(APPS)

rooms: .compiled/.installed  ## Measure a live room beside its peers: ROOMS=--help.
	@PYTHONPATH=$(CURDIR)/.compiled:$(CURDIR) $(BIN)/python -P -m tools.bench.rooms $(ROOMS)

compare: .compiled/.installed  ## Measure a day: COMPARE="--wukongim PATH --before FOLDER".
	@PYTHONPATH=$(CURDIR)/.compiled:$(CURDIR) $(BIN)/python -P -m tools.bench.compare $(COMPARE)

side-by-side: .compiled/.installed  ## Measure this build beside another one: SIDE=FOLDER.
	@PYTHONPATH=$(CURDIR)/.compiled:$(CURDIR) $(BIN)/python -P -m tools.bench.side_by_side $(SIDE)

scale: .compiled/.installed  ## Measure how much more work more hosts do, as root: SCALE=--help.
	@PYTHONPATH=$(CURDIR)/.compiled:$(CURDIR) $(BIN)/python -P -m tools.bench.scale $(SCALE)

growth: .compiled/.installed  ## Measure whether costs grow with the past: GROWTH=--help.
	@PYTHONPATH=$(CURDIR)/.compiled:$(CURDIR) $(BIN)/python -P -m tools.bench.growth $(GROWTH)

endurance: .compiled/.installed  ## Load three replicas for an hour, and kill leaders: ENDURANCE=--help.
	@PYTHONPATH=$(CURDIR)/.compiled:$(CURDIR) $(BIN)/python -P -m tools.bench.endurance $(ENDURANCE)

large-group: .compiled/.installed  ## Measure a group of 100,000 members: LARGE_GROUP=--help.
	@PYTHONPATH=$(CURDIR)/.compiled:$(CURDIR) $(BIN)/python -P -m tools.bench.large_group $(LARGE_GROUP)

large-site: .compiled/.installed  ## Measure a site with years of data: SITE=--help.
	@PYTHONPATH=$(CURDIR)/.compiled:$(CURDIR) $(BIN)/python -P -m tools.bench.large_site $(SITE)

soak: $(ALL) $(NEEDED)  ## Test for hours, as root. tools/soak.sh has the schedule.
	tools/soak.sh

chaos: $(ALL) $(NEEDED)  ## Cause faults in a real cluster, as root: CHAOS="--seed 7".
	$(BIN)/python -m tools.chaos --netns $(CHAOS)

pins: $(TESTS)  ## Renew the pinned versions of the libraries.
	@$(BIN)/python tools/pins.py

clean:  ## Remove all that make has built. zmqim-data stays.
	rm -rf .venv .compiled .compiled.new build dist *.egg-info .mypy_cache .ruff_cache .pytest_cache .hypothesis .import_linter_cache .coverage .explored .held
	find . -name __pycache__ -type d -prune -exec rm -rf {} +
