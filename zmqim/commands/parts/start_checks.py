"""Checks of a host before its processes start. A host that fails one of them is left as it was."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from zmqim.base.system.sqlite_support import SQLITE_ADVICE, sqlite_fault
from zmqim.bus.messages import Role
from zmqim.commands.parts.notification_checks import check_service_key, services_of
from zmqim.errors import DamagedData, DiskError, UsageError, ZmqimError
from zmqim.gateway.jwts.keys import local_keys, read_local_keys
from zmqim.gateway.listeners.certificate import check_certificates
from zmqim.gateway.secret_files import SecretPlace, secret_of
from zmqim.gateway.words.word_file import WordFile, read_words
from zmqim.ids import ClusterId, gateway_of
from zmqim.node.bus_keys import read_bus_keys
from zmqim.node.changes.rollout_shell import HostChange
from zmqim.node.folders import DataFolder, api_key_path, read_api_key
from zmqim.node.host_secrets import read_secret
from zmqim.node.supervising.ports import check_ports
from zmqim.ops.backup.files.original_place import check_own_place
from zmqim.storage.bootstrap_check import check_bootstrap_record
from zmqim.storage.disk.folder.identity import cluster_of, read_bootstrap_record
from zmqim.storage.disk.release_checks import check_start
from zmqim.topology import Gateway, Process, Topology, load
from zmqim.topology.chat_settings import TENANT_SEPARATORS, check_same_tenants
from zmqim.topology.http_settings import wukongim_key_of
from zmqim.topology.notification_settings import ServiceSettings
from zmqim.topology.ring.document import ring_of
from zmqim.topology.secrets import JWT_SECRET, secrets_in
from zmqim.topology.user_settings import JwtSettings
from zmqim.topology.webhook_settings import (
    AuthorizationFile,
    HookSettings,
    WebhookSettings,
    authorization_of,
    settings_of,
)


def check_stored_data(topology: Topology, data: DataFolder, processes: Sequence[Process]) -> None:
    """Raise UsageError if the storages here cannot go on with their data in this topology.

    The data must suit this release, belong to this cluster, and match the placement in its
    bootstrap record. A restored cluster must not use its original's file store. A record's `former`
    lists the bootstraps that `zmqim recover` has replaced, and no storage may still have such data.
    """
    # A damaged folder is left to its storage, which may repair it.
    folders = [data.path / one.name for one in processes if one.role is Role.STORAGE]
    folders = [folder for folder in folders if folder.exists()]
    if not folders:
        return
    bootstrap_records = {}
    for folder in folders:
        with suppress(DamagedData, DiskError, OSError):
            check_start(folder)
            cluster = cluster_of(folder)
            if cluster not in (None, topology.cluster_id):
                _check_tenants(topology, data, cluster)
                owner = _last_cluster(data, cluster)
                raise UsageError(
                    f"The data folder {str(data.path)!r} belongs to {owner}, "
                    f"not to {_named(topology)}.",
                    hint="Use another --data. If you changed `cluster` or `id` in the topology, "
                    "restore the old values.",
                )
            bootstrap_record = read_bootstrap_record(folder)
            if bootstrap_record is not None:
                check_bootstrap_record(folder, bootstrap_record, topology, ring_of(topology))
                bootstrap_records[folder] = bootstrap_record
    check_own_place(topology, data.path)
    former = {
        one for bootstrap_record in bootstrap_records.values() for one in bootstrap_record.former
    }
    for folder, bootstrap_record in bootstrap_records.items():
        if bootstrap_record.digest in former:
            raise UsageError(
                f"{folder.name} has data from before `zmqim recover`, and the cluster went on "
                "without it.",
                hint=f"Move {folder} away. Put back the folder that `zmqim recover` made, or let "
                "the storage start with nothing: the others give it their data.",
            )


def check_settings(topology: Topology, processes: Sequence[Process]) -> list[str]:
    """Raise UsageError if these processes could not use a file, secret or library that the topology
    names. Return lines for the operator."""
    check_search(topology, processes)
    words = check_words(topology, processes)
    check_hook_secrets(hooks_of(topology, processes))
    check_certificates(processes)
    return words.lines if words else []


def check_change(change: HostChange) -> None:
    """Raise a ZmqimError if this host could not follow a change. Check the settings, keys and ports
    of the processes that would start, and any new secrets or file store.

    The supervisor runs this check, because it has the user, the variables and the working folder of
    the processes.
    """
    present, wanted, host, data, starting, running = change
    processes = [one for one in wanted.processes(host) if one.name in starting]
    has_gateway = any(one.role is Role.GATEWAY for one in processes)
    check_settings(wanted, processes)
    if has_gateway or wanted.api_key_file != present.api_key_file:
        read_api_key(api_key_path(wanted, data))
    if processes or wanted.needs_bus_key != present.needs_bus_key:
        read_bus_keys(wanted, data)
    for secret in secrets_in(wanted, host) if has_gateway else ():
        is_new = secret not in secrets_in(present, host)
        if is_new and (fault := read_secret(secret, data.path).fault):
            raise UsageError(fault)
    if processes:  # The processes that go on keep their ports.
        kept = {one.name for one in wanted.processes(host)}.difference(starting)
        processes += [one for one in running if one.name in kept]
    check_ports(processes, running, new_metrics_address(present, wanted))
    if wanted.files and not (present.files and present.files.store == wanted.files.store):
        check_own_place(wanted, data.path)
        if has_gateway:
            _check_store(wanted, data)


def _check_store(topology: Topology, data: DataFolder) -> None:
    """Raise UsageError if the store for uploaded files does not work."""
    # The libraries for files are large, and `zmqim up` needs them only here.
    from zmqim.commands.parts.file_checks import check_file_store  # noqa: PLC0415

    if fault := check_file_store(topology, data.path)[0].change:
        raise UsageError(fault)


def new_metrics_address(present: Topology, wanted: Topology) -> str:
    """Return the address of the metrics if a change gives them another port, or else ""."""
    has_new_port = wanted.metrics.rpartition(":")[2] != present.metrics.rpartition(":")[2]
    return wanted.metrics if has_new_port else ""


def check_search(topology: Topology, processes: Sequence[Process]) -> None:
    """Raise UsageError if the topology has [search], but this machine's SQLite cannot keep the
    index. No erasure of a user could finish then."""
    has_index = topology.search_fields and any(one.role is Role.STORAGE for one in processes)
    if has_index and (fault := sqlite_fault()):
        raise UsageError(f"[search] cannot work: {fault}.", hint=SQLITE_ADVICE)


def check_words(topology: Topology, processes: Sequence[Process]) -> WordFile | None:
    """Read and return the word list of `[public]` if a gateway here needs it, or else None. Raise
    UsageError if the file cannot be used."""
    if topology.words_file and any(one.role is Role.GATEWAY for one in processes):
        return read_words(topology.words_file)
    return None


def jwt_warnings(topology: Topology, processes: Sequence[Process], data: Path) -> list[str]:
    """Return the warnings about the lines of the JWT secret, without full stops. Only hosts with a
    gateway read that secret."""
    settings = topology.jwt
    if settings is None or not any(one.role is Role.GATEWAY for one in processes):
        return []
    if settings.generate_secret:
        settings = replace(settings, secret_file=str(data / JWT_SECRET.data_file))
    with suppress(UsageError):  # `check_hook_secrets` names a secret that cannot be used.
        by_line = topology.behaviours.jwt_secret_per_line
        return list(read_local_keys(settings, by_line=by_line).warnings)
    return []


def _check_tenants(topology: Topology, data: DataFolder, cluster: ClusterId | None) -> None:
    """Raise UsageError if only another `tenant_separator` keeps the topology from being that of
    this cluster."""
    for separator in ("", *TENANT_SEPARATORS):
        chat = replace(topology.chat, tenant_separator=separator)
        if replace(topology, chat=chat).cluster_id == cluster:
            check_same_tenants(separator, topology.chat, f"The data folder {str(data.path)!r}")


def _last_cluster(data: DataFolder, cluster: ClusterId | None) -> str:
    """Return the name of the cluster with this id for an error message, if the topology of the last
    start has this id."""
    with suppress(ZmqimError):
        last = load(data.topology, key_needed=False)
        if last.cluster_id == cluster:
            return _named(last)
    return "another cluster"


def _named(topology: Topology) -> str:
    its_id = f" with the id {topology.id_line!r}" if topology.id_line else ""
    return f"the cluster {topology.cluster!r}{its_id}"


def hooks_of(topology: Topology, processes: Sequence[Process]) -> list[SecretPlace]:
    """Return all settings that can name a secret which these processes read. These are the webhooks
    (each a listener that `connects`), `[before_send]`, their authorization files, `[jwt]`, the S3
    bucket, the keys for WuKongIM's endpoints, and the push services with their proxy."""
    gateways = [process for process in processes if isinstance(process, Gateway)]
    hooks: list[SecretPlace] = [
        settings_of(dict(listener.settings))
        for gateway in gateways
        for listener in gateway.listeners
        if listener.connects
    ]
    if gateways and topology.before_send is not None:
        hooks.append(topology.before_send)
    http_hooks = [one for one in hooks if isinstance(one, WebhookSettings | HookSettings)]
    hooks += [authorization_of(one) for one in http_hooks if one.authorization_file]
    if gateways and topology.datasource_authorization_file:
        hooks.append(AuthorizationFile(topology.datasource_authorization_file, "[datasource]"))
    if gateways and topology.jwt is not None:
        hooks.append(topology.jwt)
    if gateways and topology.files is not None and topology.files.bucket:
        hooks.append(topology.files)
    for listener in (one for gateway in gateways for one in gateway.listeners):
        if key := wukongim_key_of(dict(listener.settings)):
            hooks.append(key)
    hooks += [one for one in services_of(topology, gateways) if one.names_key]
    sending = topology.notifications
    if sending and any(gateway_of(one.name) in topology.notifiers for one in gateways):
        if sending.proxy_file or sending.proxy_env:
            hooks.append(sending.proxy_place)
        if sending.webhook and sending.webhook.authorization_file:
            hooks.append(sending.webhook.authorization)
    return hooks


def check_hook_secrets(hooks: Sequence[SecretPlace]) -> None:
    """Raise a UsageError that names every secret that is missing or too short."""
    if not hooks:
        return
    faults: dict[str, str] = {}
    for one in hooks:
        try:
            secret_of(one)
            if isinstance(one, JwtSettings):
                local_keys(one)
            elif isinstance(one, ServiceSettings):
                check_service_key(one)
        except UsageError as error:
            faults[error.what] = error.hint
    if faults:
        raise UsageError("\n".join(faults), hint=next(iter(faults.values())))
