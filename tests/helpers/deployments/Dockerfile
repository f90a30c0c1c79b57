# What `make test-deploy` takes from Debian 13. cache.py builds these targets.

# Debian's Caddy stands for the official image, with the same folders and command.
FROM debian:13-slim AS caddy
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates caddy
ENV XDG_CONFIG_HOME=/config XDG_DATA_HOME=/data
RUN mkdir -p /config/caddy /data/caddy
CMD ["caddy", "run", "--config", "/etc/caddy/Caddyfile", "--adapter", "caddyfile"]

# These programs need only the C library, so they also run on Debian 12.
FROM debian:13-slim AS programs
RUN apt-get update -qq && cd /tmp \
 && apt-get download -qq docker-cli docker-compose restic restic-rest-server \
 && for package in *.deb; do dpkg-deb --extract $package /programs; done

# The disk of the virtual machine. An emulated processor would need most of an hour to install the
# compiler and the libraries, so they are there already, for each virtual environment. The machine
# has no internet: apt finds Caddy, restic and rsync in a folder, and pip finds wheels in another.
# That folder also has the versions that the last release pins.
FROM debian:13-slim AS guest
RUN apt-get update -qq \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
    ca-certificates curl dbus iproute2 kmod linux-image-cloud-amd64 procps systemd systemd-sysv \
    tiny-initramfs apt-utils g++ libheif1 libleveldb-dev python3-dev python3-venv
RUN mkdir -p /var/local/packages/partial && cd /var/local/packages \
 && apt-get install -y -qq --no-install-recommends --download-only -o Dir::Cache::archives=$PWD \
    caddy restic rsync \
 && for package in *.deb; do \
    dpkg-deb --raw-extract $package /tmp/files && dpkg-deb -Znone --build /tmp/files $package \
    && rm -r /tmp/files || exit; done \
 && apt-ftparchive packages . > Packages
COPY setup.cfg deploy/constraints.txt released-constraints.txt /tmp/
RUN python3 -c 'import configparser; c = configparser.ConfigParser(); c.read("/tmp/setup.cfg"); \
print(c["options"]["install_requires"], c["options.extras_require"]["notifications"])' > /tmp/needed \
 && python3 -m venv /tmp/venv \
 && for pins in constraints released-constraints; do \
    /tmp/venv/bin/pip wheel --quiet --wheel-dir /var/local/wheels \
    --constraint /tmp/$pins.txt --requirement /tmp/needed setuptools || exit; done \
 && /tmp/venv/bin/pip install --quiet --no-index --find-links /var/local/wheels \
    --target /usr/local/lib/libraries --constraint /tmp/constraints.txt --requirement /tmp/needed \
 && echo 'import sys; sys.path.append("/usr/local/lib/libraries")' > /etc/python3.13/sitecustomize.py \
 && rm -r /tmp/* /root/.cache
COPY guest /
RUN systemctl enable plug-in.service shell.socket \
 && systemctl mask getty.target apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer \
 && apt-get update -qq && python3 -m compileall -q /usr/lib/python3.13 \
 && systemd-sysusers && ldconfig && /usr/lib/systemd/systemd-update-done \
 && echo 0123456789abcdef0123456789abcdef > /etc/machine-id
