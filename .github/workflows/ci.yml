name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      newest:
        description: Install the newest libraries instead of those in deploy/constraints.txt
        type: boolean
        default: false

permissions:
  contents: read

env:
  ZMQIM_NEWEST: ${{ inputs.newest && '1' || '0' }}

jobs:
  test:
    name: ${{ matrix.part }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        part: [checks, quick, compiled, plain]
    container:
      image: debian:12
      # The tests make network namespaces and mounts, kill parents, and keep stores in /dev/shm.
      options: --privileged --init --shm-size 4g
    steps:
      - name: Install git, so that the checkout is a clone
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates curl git procps
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The tests of upgrades take earlier releases from git.
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3 # tools/setup.sh installs SeaweedFS and actionlint.
        with:
          init-shell: none
      - uses: actions/setup-go@v6
        with:
          go-version-file: tools/chaos/porcupine/go.mod
          cache: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - name: Install Python and Maven, in which Debian is behind
        env:
          MAVEN: https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven
        run: |
          micromamba create --yes --prefix /opt/python --override-channels -c conda-forge python=3.15
          curl -fsS "$MAVEN/3.10.3/apache-maven-3.10.3-bin.tar.gz" | tar -xz -C /opt
          ln -s /opt/python/bin/python3.15 /opt/apache-maven-3.10.3/bin/mvn /usr/local/bin
      - run: bash .ci/run ${{ matrix.part }}
      - name: Keep the time of each test
        if: ${{ !cancelled() && matrix.part != 'checks' }}
        uses: actions/upload-artifact@v6
        with:
          name: tests-${{ matrix.part }}
          path: build/tests

  # A rolling upgrade keeps the Python of the running release.
  python-of-debian:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      matrix:
        debian: [12, 13] # Python 3.11 and 3.13
    container:
      image: debian:${{ matrix.debian }}
      options: --init --shm-size 4g
    steps:
      - run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git make procps
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: make test
        env:
          ZMQIM_NOTHING_LEFT_OUT: 1
