"""Three empty servers on one machine, for tests that type an operator's commands as root.

A server has its own network, host name and mounts. What it writes to /etc, /opt, /var and the like
is in memory, and ends with the site. Scripts stand in for `ssh`, `systemctl`, `apt-get` and
`python3 -m venv`. All other programs are real.
"""

from __future__ import annotations

import asyncio
import os
import select
import shutil
import socket
import ssl
import subprocess
import sys
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, suppress
from pathlib import Path
from threading import Thread
from urllib.parse import urlsplit

from helpers.machine.private_folders import script_that_shows_zmqim
from helpers.repository import ROOT

from tools.chaos.network_namespace import namespace

HOME = "/var/root"
OUTSIDE = "10.0.0.254"
"""The address at which the servers reach the test."""
STEP_SECONDS_MAX = 300
SITE = r"""
mount -t tmpfs -o mode=755 tmpfs /run
ip link set lo up
ip link add br0 type bridge
ip addr add @OUTSIDE@/16 dev br0
ip link set br0 up
for number in 1 2 3; do
    pid=$(unshare --mount --net --uts sh -e server.sh "host-$number" | { read -r pid; echo $pid; })
    ip link add "port$number" type veth peer name eth0 netns "$pid"
    ip link set "port$number" master br0 up
    nsenter -t "$pid" -n sh -ec "ip addr add $1.$number/16 dev eth0
        ip link set eth0 up; ip link set lo up"
    echo "$pid" > "/run/host-$number"
done
sh -e files/usr/local/bin/ssh host-1 exec bash -e -o pipefail
"""
"""The first process of the site. When the operator's shell ends, the kernel ends all others."""
SERVER = r"""
hostname "$1"
mount -t tmpfs tmpfs memory
for folder in /etc /opt /root /usr/local; do
    mkdir -p "memory/upper$folder" "memory/work$folder"
    layers=lowerdir=$folder,upperdir=memory/upper$folder,workdir=memory/work$folder
    mount -t overlay -o "$layers" overlay $folder
done
@SHOW_ZMQIM@
mount -t tmpfs -o size=20g,mode=755 tmpfs /var
mkdir -p /var/lib /var/log /var/backups
cp -r --remove-destination files/. /
sleep infinity > /dev/null &
echo $!
"""
SSH = r"""#!/bin/sh -e
server=$(cat "/run/$1")
shift
# Without SSL_CERT_FILE, a Python from conda-forge trusts its own list of authorities.
exec nsenter -t "$server" --mount --net --uts \
    env -i SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt \
    HOME=@HOME@ PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin sh -c "cd; $*"
"""
APT_GET = r"""#!/bin/sh -e
# Accepts a list of packages, and notes it.
[ "$1" = update ] || echo "$@" >> /var/log/packages
"""
PYTHON = r"""#!/bin/sh -e
# `python3 -m venv FOLDER`, whose pip installs the zmqim of the tests.
[ "$1 $2" = "-m venv" ]
mkdir -p "$3/bin"
cat > "$3/bin/pip" <<END
#!/bin/sh -e
[ "\$1 \$2 \$4" != "install --constraint lru-dict" ] || exec test -f "\${3#file://}"
[ "\$1" = install ] && [ -d "\${2%[*}" ]
ln -sf @ZMQIM@ "$3/bin/zmqim"
END
ln -sf /usr/bin/python3 "$3/bin/python3"
chmod +x "$3/bin/pip"
"""
SYSTEMCTL = r"""#!/bin/sh -e
# Runs a service with the user, variables and capabilities of its unit.
file_of() { ls "/etc/systemd/system/$1" "/lib/systemd/system/$1" 2> /dev/null | grep -m 1 .; }
value() { sed -n "s/^$1=//p" "$(file_of "$unit.service")"; }
runs() { grep -qs '^State:.[^Z]' "/proc/$1/status"; }
become() {
    set -a
    eval "$(value Environment)"
    for file in $(value EnvironmentFile); do
        case $file in -*) [ ! -e "${file#-}" ] || . "${file#-}" ;; *) . "$file" ;; esac
    done
    $(value ExecStartPre | sed 's/^-+//')
    for name in $(value StateDirectory); do
        install -d -m "$(value StateDirectoryMode | grep . || echo 755)" -o "$(value User)" \
            "/var/lib/$name"
    done
    user=$(value User) cap=$(value AmbientCapabilities | sed 's/CAP_/,+/' | tr A-Z a-z)
    HOME=$(getent passwd "$user" | cut -d: -f6)
    cd /
    exec setpriv --reuid "$user" --regid "$user" --clear-groups --no-new-privs \
        --inh-caps="-all$cap" --ambient-caps="-all$cap" $1
}
start() {
    if [ "$(value Type)" = oneshot ]; then
        value ExecStart | while read -r line; do (become "$line"); done
        return
    fi
    ! runs "$(cat "/var/lib/$unit.pid" 2> /dev/null || echo none)" || return 0
    if [ -n "$waits" ]; then
        export NOTIFY_SOCKET=/var/lib/$unit.notify
        rm -f "$NOTIFY_SOCKET"
        /usr/bin/python3 -c 'import os, socket
os.umask(0)
notes = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
notes.bind(os.environ["NOTIFY_SOCKET"])
notes.settimeout(120)
while b"READY=1" not in notes.recv(4096): pass' &
        ready=$!
        until [ -e "$NOTIFY_SOCKET" ]; do sleep 0.1; done
    fi
    become "$(value ExecStart)" < /dev/null >> /var/log/journal 2>&1 &
    echo $! > "/var/lib/$unit.pid"
    [ -n "$waits" ] || return 0
    while runs "$ready" && runs $!; do sleep 0.1; done
    runs $! || { kill "$ready"; rm "/var/lib/$unit.pid"; exit 1; }
    wait "$ready"
}
stop() {
    file_of "$unit.service" > /dev/null # systemd refuses a unit that it does not know.
    [ -e "/var/lib/$unit.pid" ] || return 0
    pid=$(cat "/var/lib/$unit.pid")
    rm "/var/lib/$unit.pid"
    kill "$pid"
    while runs "$pid"; do sleep 0.1; done
}
verb=$1 waits=yes
shift
for unit; do
    case $verb/$unit in
        enable/--now) verb=start ;;
        disable/--now) verb=stop ;;
        */--no-block) waits= ;;
        */*.timer) file_of "$unit"; file_of "${unit%.*}.service" ;;
        enable/*) file_of "$unit.service" ;;
        start/*) start ;;
        stop/*) stop ;;
        restart/* | reload-or-restart/*) stop; start ;;
        *) exit 1 ;;
    esac
done
"""


class Site:
    """The servers host-1 to host-3 at `subnet`.1 to .3, with one shell on host-1.

    Each server has zmqim's folder `deploy` below HOME, and the `files`. It uses two cores at most.
    """

    def __init__(self, folder: Path, subnet: str, files: Mapping[str, str]) -> None:
        self._folder = folder
        (folder / "memory").mkdir(parents=True)
        (folder / "server.sh").write_text(_filled(SERVER))
        shutil.copytree(ROOT / "deploy", folder / f"files{HOME}/zmqim/deploy")
        programs = {"ssh": SSH, "systemctl": SYSTEMCTL, "apt-get": APT_GET, "python3": PYTHON}
        programs["journalctl"] = "#!/bin/sh\ntail /var/log/journal\n"
        scripts = {f"/usr/local/bin/{name}": _filled(text) for name, text in programs.items()}
        for name, text in {**files, **scripts}.items():
            path = folder / f"files{name}"
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            path.chmod(0o755 if name in scripts else 0o644)
        cores = ",".join(map(str, sorted(os.sched_getaffinity(0))[:2]))
        apart = ["unshare", "--net", "--pid", "--kill-child", "--mount-proc"]
        self._process = subprocess.Popen(
            ["taskset", "-c", cores, *apart, "sh", "-ec", _filled(SITE), "sh", subnet],
            cwd=folder,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            umask=0o022,
        )

    def run(self, commands: str) -> str:
        """Type commands into the shell, and return their output. Fail if a command fails."""
        shell, output = self._process, self._folder / "output"
        assert shell.stdin
        assert shell.stdout
        # If the shell ends, the output gets the journal of the service too.
        journal = f"trap 'tail -n 40 /var/log/journal >> {output} 2>&1' EXIT"
        shell.stdin.write(f"{journal}\n{{\n{commands}\n}} < /dev/null > {output} 2>&1\necho\n")
        shell.stdin.flush()
        has_ended = select.select([shell.stdout], [], [], STEP_SECONDS_MAX)[0]
        has_worked = has_ended and shell.stdout.readline()
        assert has_worked, f"{commands}\n{output.read_text()}"
        return output.read_text()

    def network(self) -> AbstractContextManager[None]:
        """Let this thread open its sockets at OUTSIDE."""
        self.run(":")  # The network exists once the shell answers.
        return namespace([f"/proc/{self._process.pid}/ns/net"])

    @contextmanager
    def forwarding(self, port: int, url: str, tls: ssl.SSLContext | None = None) -> Iterator[None]:
        """Pass the connections to a port of OUTSIDE on to a server on the test's loopback."""
        with self.network():
            listener = socket.create_server((OUTSIDE, port))

        async def forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            try:
                back, ahead = await asyncio.open_connection("127.0.0.1", urlsplit(url).port)
                await asyncio.gather(_pump(reader, ahead), _pump(back, writer))
                await writer.wait_closed()
            except (OSError, asyncio.CancelledError):
                writer.transport.abort()  # A destroyed server does not end its TLS session.

        async def serve() -> None:
            server = await asyncio.start_server(forward, sock=listener, ssl=tls)
            await asyncio.get_running_loop().sock_recv(stop, 1)
            server.close()

        stop, stopper = socket.socketpair()
        stop.setblocking(False)
        thread = Thread(target=lambda: asyncio.run(serve()))
        thread.start()
        try:
            yield
        finally:
            stopper.close()
            thread.join()
            stop.close()

    def close(self) -> None:
        """Destroy the servers, with all their processes and files."""
        self._process.kill()
        self._process.communicate()


def _filled(script: str) -> str:
    words = {
        "HOME": HOME,
        "OUTSIDE": OUTSIDE,
        "SHOW_ZMQIM": script_that_shows_zmqim(),
        "ZMQIM": str(Path(sys.executable).with_name("zmqim")),
    }
    for name, word in words.items():
        script = script.replace(f"@{name}@", word)
    return script


async def _pump(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        with suppress(OSError):
            while chunk := await reader.read(1 << 16):
                writer.write(chunk)
                await writer.drain()
    finally:
        writer.close()
