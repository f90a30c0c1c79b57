#!/usr/bin/env bash
# Installs what a make target needs; `make` calls this script with one of these words:
#   server    zmqim and its libraries in .venv: all that `make up` needs
#   tests     also the tools of `make test` and `make check`
#   compiler  a C compiler for `make compiled`
#   docs      Sphinx, for `make docs`
#   all       what only `make test-all` needs: three browsers, iptables, FUSE,
#             libfaketime, promtool, SeaweedFS, restic, coturn, receivers of notifications, the
#             schemas of files for deploying, twine, actionlint and Porcupine
#   generated what `make test-generated` needs
#   deploy    what `make test-deploy` needs: Podman, qemu, Kubernetes and Chromium
# `all` and `generated` expect Node.js, Go, Java and Maven on the PATH.
# As root the script installs the Debian packages that are missing. Another user gets the line that
# installs them.
# The libraries get the versions of deploy/constraints.txt, or with ZMQIM_NEWEST=1 the newest ones.
set -euo pipefail
cd "$(dirname "$0")/.."
wanted=$1
pins=.venv/constraints.txt

if [[ $OSTYPE != linux* ]]; then
    echo "zmqim runs only on Linux. Run it in Docker, in a virtual machine, or in WSL 2." >&2
    exit 1
fi

# Prints the Python of .venv, or else Python 3.15, or else an older one that runs zmqim, or nothing.
# Set PYTHON to choose another one for a new .venv.
#
# The Python of a distribution comes before that of the PATH, because it was optimized with a
# profile. pyenv compiles without one by default, and then zmqim needs a quarter more processor time.
suitable_python() {
    local candidate modules
    for candidate in "$(readlink -e .venv/bin/python)" "${PYTHON:-}" {/usr/bin/,}python3.15 \
        /usr/bin/python3.{11,12} python3 python3.{14,13,12,11}; do
        modules=sys
        case $candidate in /usr/bin/*) modules="sys, venv, ensurepip" ;; esac
        if "$candidate" -c "import $modules; sys.exit(sys.version_info < (3, 11))" 2>/dev/null; then
            echo "$candidate"
            return
        fi
    done
}

# need PACKAGE CONDITION...: notes the package as missing if the condition fails.
need() {
    local package=$1
    shift
    "$@" >/dev/null 2>&1 || missing+=("$package")
}

has_headers() {
    "$python" -c 'import os, sys, sysconfig
sys.exit(not os.path.exists(sysconfig.get_path("include") + "/Python.h"))'
}

# True where the virtual environment needs plyvel from elsewhere: PyPI has no wheel of plyvel for
# Python 3.13 and later. There pip would compile plyvel.
lacks_plyvel() {
    "$python" -c 'import sys; sys.exit(sys.version_info < (3, 13))' &&
        ! .venv/bin/python -c 'import plyvel' 2>/dev/null
}

# True where pip must compile lru-dict and pyahocorasick, which have no wheels for Python 3.15.
lacks_other_wheels() {
    "$python" -c 'import sys; sys.exit(sys.version_info < (3, 15))' &&
        ! .venv/bin/python -c 'import lru, ahocorasick' 2>/dev/null
}

# True if Debian's packages for Python, such as python3-plyvel, work with the chosen Python.
is_python_of_debian() {
    [ "$(command -v "$python")" -ef /usr/bin/python3 ]
}

# Writes the names of the missing Debian packages into `missing`.
look() {
    missing=()
    python=$(suitable_python)
    if [ -z "$python" ]; then
        missing=(python3 python3-venv python3-plyvel) # enough for any version
        return
    fi
    local name=${python##*/}
    case $wanted in
        server | tests)
            [ -x .venv/bin/python ] || need "$name-venv" "$python" -c 'import venv, ensurepip'
            # zmqim also runs without libheif, so only root waits for it.
            if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
                need libheif1 compgen -G '/usr/lib/*/libheif.so.1'
            fi
            if lacks_plyvel && is_python_of_debian; then
                need python3-plyvel "$python" -c 'import plyvel'
            elif lacks_plyvel; then
                need g++ command -v g++
                need libleveldb-dev test -e /usr/include/leveldb/db.h
            fi
            if lacks_other_wheels; then
                need gcc command -v cc
                need libc6-dev test -e /usr/include/stdlib.h
            fi
            if lacks_other_wheels || { lacks_plyvel && ! is_python_of_debian; }; then
                need "$name-dev" has_headers
            fi
            ;;
        compiler)
            need gcc command -v cc
            need libc6-dev test -e /usr/include/stdlib.h
            need "$name-dev" has_headers
            ;;
        all)
            need chromium command -v chromium
            need chromium-headless-shell command -v chromium-headless-shell
            need firefox-esr command -v firefox-esr
            need webkit2gtk-driver command -v WebKitWebDriver
            need xvfb command -v Xvfb
            need iproute2 command -v ip
            need iptables command -v iptables
            need fuse3 command -v fusermount3
            need prometheus command -v promtool
            need libfaketime compgen -G '/usr/lib/*/faketime/libfaketimeMT.so.1'
            need systemd command -v systemd-analyze
            need libheif1 compgen -G '/usr/lib/*/libheif.so.1'
            need restic command -v restic
            need nginx command -v nginx
            need caddy command -v caddy
            need coturn command -v turnserver
            need rsync command -v rsync
            need jq command -v jq
            need debootstrap command -v debootstrap
            need buildah command -v buildah
            ;;
        deploy)
            for program in buildah catatonit chromium chromium-headless-shell crun curl debootstrap \
                git iptables openssl podman; do
                need "$program" command -v "$program"
            done
            need iproute2 command -v ip
            need e2fsprogs command -v mkfs.ext4
            need qemu-system-x86 command -v qemu-system-x86_64
            need qemu-utils command -v qemu-img
            need libnss3-tools command -v certutil
            need netavark test -x /usr/lib/podman/netavark
            need aardvark-dns test -x /usr/lib/podman/aardvark-dns
            ;;
    esac
}

# need_version NAME VERSION COMMAND...: notes a tool as missing if the command prints an older
# version, or none.
need_version() {
    local name=$1 oldest=$2 pattern='[0-9]+(\.[0-9]+)*'
    shift 2
    [[ $("$@" 2>/dev/null) =~ $pattern ]] && printf '%s\n' "$oldest" "${BASH_REMATCH[0]}" | sort -CV &&
        return
    echo "The tests need $name $oldest or later on the PATH." >&2
    missing+=("$name")
}

# Debian's packages of these tools are too old, so the script does not install them.
need_languages() {
    need_version Node.js 26 node --version
    need_version Go 1.27 go version
    need_version Java 25 javac --version
    need_version Maven 3.10 mvn --batch-mode --quiet --version
}

# Runs a command and shows its output only if the command fails.
quietly() {
    local output
    output=$("$@" 2>&1) || {
        echo "$output" >&2
        return 1
    }
}

install_as_root() {
    echo "Installing Debian packages: ${missing[*]}"
    # Debian starts the servers of new packages, unless this file forbids it. We only need programs,
    # such as promtool of Prometheus.
    local policy=/usr/sbin/policy-rc.d
    if [ ! -e "$policy" ]; then
        printf '#!/bin/sh\nexit 101\n' >"$policy"
        chmod +x "$policy"
        trap "rm -f $policy" EXIT
    fi
    apt-get update -qq || true # the lists that are there may do
    DEBIAN_FRONTEND=noninteractive quietly apt-get install -y --no-install-recommends \
        "${missing[@]}"
    # Otherwise the next boot starts a relay that asks for no login.
    [[ ${missing[*]} != *coturn* ]] || quietly /usr/sbin/update-rc.d coturn disable
    # Otherwise the next boot starts a web server on port 80.
    [[ ${missing[*]} != *caddy* ]] || rm -f /etc/systemd/system/multi-user.target.wants/caddy.service
}

# Installs the S3 server of the tests. Debian has no package of it, but conda-forge has.
install_seaweedfs() {
    if [ -x .venv/seaweedfs/bin/weed ] || command -v weed >/dev/null; then
        return
    fi
    local installer
    if installer=$(command -v micromamba || command -v conda); then
        echo "Installing SeaweedFS ..."
        quietly "$installer" create -y -p "$PWD/.venv/seaweedfs" --override-channels \
            -c conda-forge seaweedfs=4.18
    else
        echo "The tests of S3 need SeaweedFS: install micromamba, or put weed on the PATH." >&2
        missing+=(seaweedfs)
    fi
}

# Installs the newest restic beside Debian's, because its exit codes and texts change with releases.
install_newest_restic() {
    local installer
    if [ -x .venv/restic/bin/restic ]; then
        return
    elif installer=$(command -v micromamba || command -v conda); then
        echo "Installing the newest restic ..."
        quietly "$installer" create -y -p "$PWD/.venv/restic" --override-channels \
            -c conda-forge restic
    else
        echo "The tests of the newest restic need micromamba." >&2
        missing+=(restic)
    fi
}

# Installs the checker of the workflows, and ShellCheck for their scripts. Debian lacks actionlint.
install_actionlint() {
    if [ -x .venv/actionlint/bin/actionlint ] || hash actionlint shellcheck 2>/dev/null; then
        return
    fi
    local installer
    if installer=$(command -v micromamba || command -v conda); then
        echo "Installing actionlint ..."
        quietly "$installer" create -y -p "$PWD/.venv/actionlint" --override-channels \
            -c conda-forge actionlint=1.7.12 shellcheck=0.11
    else
        echo "The test of the workflows needs actionlint: install micromamba," \
            "or put actionlint and shellcheck on the PATH." >&2
        missing+=(actionlint)
    fi
}

# Installs the receivers of tests/helpers/notifications/receivers.py. Google's package is needed
# only for its description of FCM.
install_receivers() {
    local folder=$PWD/.venv/receivers
    hash npm mvn 2>/dev/null || return 0
    echo "Installing the receivers of notifications ..."
    .venv/bin/python -m pip download --quiet --no-deps --dest "$folder" \
        google-api-python-client==2.204.1
    npm install --silent --no-audit --no-fund --prefix "$folder" web-push-testing@1.2.2
    MAVEN_OPTS="${MAVEN_OPTS:-} -XX:TieredStopAtLevel=1" quietly mvn --batch-mode \
        --file tests/helpers/notifications/pom.xml -DoutputDirectory="$folder" \
        org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies
}

# Installs the programs of tests/deployments that Debian lacks, beside the images of these tests.
install_deploy_programs() {
    local folder=${XDG_CACHE_HOME:-$HOME/.cache}/zmqim-test-deploy/programs
    [ ! -e "$folder/.installed" ] || return 0
    if ! command -v micromamba >/dev/null; then
        echo "\`make test-deploy\` takes Kubernetes from conda-forge." \
            "Install micromamba, and put it on the PATH." >&2
        exit 1
    fi
    echo "Installing Kubernetes into $folder ..."
    quietly micromamba create -y -p "$folder" --override-channels -c conda-forge \
        etcd kubernetes-client kubernetes-server
    touch "$folder/.installed"
}

# Python compiles a module when it is first imported. Most modules never are.
pip_install() {
    PYTHONWARNINGS=ignore .venv/bin/python -m pip install --quiet --no-compile \
        --disable-pip-version-check "$@"
}

# Prints the pins that should have a wheel. PyPI has no wheel of http-ece, few of plyvel, and none
# of lru-dict and pyahocorasick for Python 3.15.
pins_with_wheels() {
    grep -Ev '^(#|(http-ece|plyvel|lru-dict|pyahocorasick)==)' "$pins"
}

# Removes each pin that has no wheel for this Python, if another version of its library has one.
remove_unsuitable_pins() {
    local unchecked output pin
    local pattern='satisfies the requirement ([^ ]+) \(from versions: ([^)]*)\)'
    unchecked=$(pins_with_wheels)
    until output=$(pip_install --dry-run --no-deps --only-binary :all: \
        --requirement /dev/stdin <<<"$unchecked" 2>&1); do
        # A failure of the network says nothing about a pin.
        [[ $output != *Retrying* && $output =~ $pattern ]] || return 0
        pin=${BASH_REMATCH[1]}
        grep -qxF "$pin" <<<"$unchecked" || return 0
        unchecked=$(grep -vxF "$pin" <<<"$unchecked") || return 0
        if [ "${BASH_REMATCH[2]}" != none ]; then
            echo "$pin has no wheel for $(.venv/bin/python --version). pip picks another version."
            sed -i "/^$pin\$/d" "$pins"
        fi
    done
}

# Runs `pip install` with the pins that suit this Python, or with ZMQIM_NEWEST=1 without pins.
install_libraries() {
    if [ "${ZMQIM_NEWEST:-}" = 1 ]; then
        pip_install --upgrade --upgrade-strategy eager --prefer-binary "$@"
        return
    fi
    rm -f .venv/.newest
    cp deploy/constraints.txt "$pins"
    # pip must not replace the link to Debian's plyvel, whatever its version is.
    [ ! -L "$(echo .venv/lib/python3.*/site-packages)/plyvel" ] || sed -i '/^plyvel==/d' "$pins"
    local names options=(--constraint "$pins" --build-constraint "$pins")
    names=$(pins_with_wheels | cut -d= -f1 | paste -sd,)
    # Usually all pins suit, so only a failure is worth the seconds that their check takes.
    if ! pip_install "${options[@]}" --only-binary "$names" "$@" >/dev/null 2>&1; then
        remove_unsuitable_pins
        pip_install "${options[@]}" --prefer-binary "$@"
    fi
}

# Installs the packages of an extra of setup.cfg. `pip install -e` would also replace zmqim, which
# other targets may be using.
install_extra() {
    local listed requirements
    listed=$(.venv/bin/python -c 'import configparser, sys
setup = configparser.ConfigParser()
setup.read("setup.cfg", encoding="utf-8")
print(setup["options.extras_require"][sys.argv[1]].strip())' "$1")
    mapfile -t requirements <<<"$listed"
    install_libraries "${requirements[@]}"
}

# Makes Debian's plyvel visible in the virtual environment.
link_plyvel() {
    local folder
    folder=$("$python" -c 'import os, plyvel; print(os.path.dirname(plyvel.__path__[0]))')
    ln -sf "$folder"/plyvel* "$(echo .venv/lib/python3.*/site-packages)"
}

look
if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
    while [ ${#missing[@]} -gt 0 ]; do
        before=${missing[*]}
        install_as_root
        look
        [ "${missing[*]}" != "$before" ] || break
    done
fi
if [ ${#missing[@]} -gt 0 ]; then
    root="su - -c"
    ! command -v sudo >/dev/null || root="sudo sh -c"
    echo "These Debian packages are missing: ${missing[*]}. Install them with this line:" >&2
    echo "    $root 'apt-get update && apt-get install -y ${missing[*]}'" >&2
    [[ ${missing[*]} != *coturn* ]] || echo "    $root 'systemctl disable --now coturn'" >&2
    [ "$wanted" = all ] || exit 1
    echo "Until then \`make test-all\` leaves out the tests that need them." >&2
fi

case $wanted in
    server | tests)
        [ -x .venv/bin/python ] || "$python" -m venv .venv
        if lacks_plyvel && is_python_of_debian; then
            link_plyvel
        fi
        echo "Installing Python packages into .venv ..."
        extra='[notifications]'
        [ "$wanted" = server ] || extra='[test]'
        # Older versions of pip lack --build-constraint, and are slower.
        pip_install --compile 'pip>=25.3'
        # The build of lru-dict demands another setuptools than our pin, so it comes first.
        pip_install --constraint deploy/constraints.txt lru-dict
        install_libraries -e ".$extra"
        touch .venv/.server
        ;;
    deploy)
        install_deploy_programs
        ;;
    generated)
        need_languages
        [ ${#missing[@]} -eq 0 ] || exit 1
        (cd tests/clients && npm install --silent --no-audit --no-fund)
        ;;
    docs)
        echo "Installing Sphinx into .venv ..."
        install_extra docs
        ;;
    all)
        need_languages
        echo "Installing the schemas of Docker Compose and Kubernetes ..."
        install_extra schemas
        echo "Installing the tools that build and check the packages ..."
        install_extra release
        if command -v npm >/dev/null; then
            echo "Installing the JavaScript SDKs and tools of the tests ..."
            (cd tests/clients && npm install --silent --no-audit --no-fund)
            (cd javascript && npm install --silent --no-audit --no-fund)
        fi
        install_seaweedfs
        install_newest_restic
        install_actionlint
        install_receivers
        if [[ " ${missing[*]} " != *" Go "* ]]; then
            echo "Building the checker Porcupine ..."
            quietly .venv/bin/python -m tools.chaos.porcupine.checker
        fi
        [ ${#missing[@]} -eq 0 ] || exit 0 # without the stamp, make calls this script again
        ;;
esac
touch ".venv/.$wanted"
