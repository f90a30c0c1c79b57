"""Manifests for Kubernetes: each host of the topology becomes a pod of one StatefulSet.

All pods start at the same time, because storages wait for each other. The script of
`zmqim.render.rollout` updates them one after the other.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from textwrap import indent

from zmqim.node.supervising.ports import PRIVILEGED_PORTS
from zmqim.render.needs import STOP_SECONDS, file_folders, needs_of, variables_of
from zmqim.render.pods import cluster_name, pod_topology
from zmqim.render.rollout import rollout_script
from zmqim.topology import Topology, is_loopback

DATA = "/srv/zmqim-data"
TOPOLOGY = "/etc/zmqim-topology"
USER = 10_001
"""The user of the image."""
REQUESTED_SHARE = 4
"""A pod requests this part of its maximum memory."""
HEAD = "# `zmqim render kubernetes` wrote this file. docs/operate/deploy.md says how to use it.\n"


def files_for_kubernetes(given: Topology, image: str) -> dict[str, str]:
    """Return the manifests, the script for updates, and the topology with pods as hosts."""
    topology = pod_topology(given)
    name = cluster_name(given)
    parts = [
        _config_map(name, topology.text),
        _bus_service(name),
        *_client_services(name, topology),
        _disruption_budget(name),
        _stateful_set(name, topology, image),
    ]
    return {
        "zmqim.yaml": HEAD + "---\n".join(parts),
        "rollout.sh": rollout_script(name),
        "topology.toml": topology.text,
    }


def secret_name(name: str, number: int = 0) -> str:
    """Return the name of the Secret with the variables, or of that with the files of a folder."""
    return f"{name}-files-{number}" if number else f"{name}-secrets"


def _config_map(name: str, text: str) -> str:
    return f"""\
apiVersion: v1
kind: ConfigMap
metadata:
  name: {name}-topology
data:
  topology.toml: |
{indent(text, "    ")}"""


def _bus_service(name: str) -> str:
    return f"""\
# Gives each pod a name on which the others reach it, also before it is ready.
apiVersion: v1
kind: Service
metadata:
  name: {name}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{app: {name}}}
"""


def _client_services(name: str, topology: Topology) -> list[str]:
    """Return one Service if all pods listen on the same ports, otherwise one for each pod."""
    ports = {host.name: _ports(topology, host.name) for host in topology.hosts}
    if len({tuple(one) for one in ports.values()}) == 1:
        return [_client_service(f"{name}-clients", {"app": name}, ports[topology.hosts[0].name])]
    return [
        _client_service(f"{pod}-clients", {"statefulset.kubernetes.io/pod-name": pod}, its_ports)
        for pod, its_ports in ports.items()
        if its_ports
    ]


def _ports(topology: Topology, host: str) -> list[tuple[str, int]]:
    """Return the name and number of each port of a host that other pods can reach."""
    return [
        (f"{re.sub('[^a-z0-9]', '', listener.scheme)[:9]}-{listener.port}", listener.port)
        for gateway in topology.gateways
        for listener in gateway.listeners
        if gateway.host == host and not listener.connects and not is_loopback(listener.host)
    ]


def _client_service(
    name: str, selector: Mapping[str, str], ports: Sequence[tuple[str, int]]
) -> str:
    chosen = ", ".join(f"{key}: {value}" for key, value in selector.items())
    lines = "".join(f"    - {{name: {title}, port: {port}}}\n" for title, port in ports)
    return f"""\
# Where clients and backends connect. An Ingress or `type: LoadBalancer` opens it to the internet.
apiVersion: v1
kind: Service
metadata:
  name: {name}
spec:
  selector: {{{chosen}}}
  ports:
{lines}"""


def _disruption_budget(name: str) -> str:
    return f"""\
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {name}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{app: {name}}}
"""


def _stateful_set(name: str, topology: Topology, image: str) -> str:
    needs = [needs_of(topology, host.name) for host in topology.hosts]
    memory_mb = max(one.memory_mb for one in needs)
    low_ports = any(one.has_low_ports for one in needs)
    return f"""\
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {name}
spec:
  serviceName: {name}
  replicas: {len(topology.hosts)}
  podManagementPolicy: Parallel
{_update_strategy(topology)}\
  selector:
    matchLabels: {{app: {name}}}
  template:
    metadata:
      labels: {{app: {name}}}
    spec:
      terminationGracePeriodSeconds: {STOP_SECONDS}
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: {USER}
        runAsGroup: {USER}
        fsGroup: {USER}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {{type: RuntimeDefault}}
{_sysctls(low_ports)}\
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{app: {name}}}
      containers:
        - name: zmqim
          image: {image}
          command: [zmqim, up, {TOPOLOGY}/topology.toml, --host, $(POD)]
          env:
            - name: POD
              valueFrom:
                fieldRef: {{fieldPath: metadata.name}}
          envFrom:
            - secretRef: {{name: {secret_name(name)}, optional: {_yes(not variables_of(topology))}}}
          startupProbe:
            exec: {{command: [zmqim, probe]}}
            periodSeconds: 5
            timeoutSeconds: 20
            failureThreshold: 60
          livenessProbe:
            exec: {{command: [zmqim, probe]}}
            periodSeconds: 30
            timeoutSeconds: 20
            failureThreshold: 4
{_readiness(topology)}\
          resources:
            requests: {{memory: {memory_mb // REQUESTED_SHARE}Mi}}
            limits: {{memory: {memory_mb}Mi}}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {{drop: [ALL]}}
          volumeMounts:
            - {{name: data, mountPath: {DATA}}}
            - {{name: topology, mountPath: {TOPOLOGY}}}
            # `zmqim segment` reads a stopped storage through temporary copies.
            - {{name: tmp, mountPath: /tmp}}
{_file_mounts(topology)}\
      volumes:
        - name: topology
          configMap: {{name: {name}-topology}}
        - name: tmp
          emptyDir: {{}}
{_file_volumes(name, topology)}\
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {{storage: 20Gi}}
"""


def _update_strategy(topology: Topology) -> str:
    if len(topology.hosts) == 1:
        return "  updateStrategy: {type: RollingUpdate}\n"
    return """\
  # rollout.sh replaces the pods. Kubernetes would stop a pod while another pod is down.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
"""


def _sysctls(low_ports: bool) -> str:
    if not low_ports:
        return ""
    return f"""\
        sysctls:
          - {{name: net.ipv4.ip_unprivileged_port_start, value: "0"}}  # below {PRIVILEGED_PORTS}
"""


def _readiness(topology: Topology) -> str:
    """Return the readiness probe.

    With several pods, a pod with a failed process gets no clients, and an update stops there. A
    single pod must get clients as long as its first gateway works.
    """
    ports = _ports(topology, topology.hosts[0].name)
    if len(topology.hosts) > 1 or not ports:
        check = "exec: {command: [zmqim, probe, --ready]}"
    else:
        check = f"tcpSocket: {{port: {ports[0][1]}}}"
    return f"""\
          readinessProbe:
            {check}
            periodSeconds: 10
            timeoutSeconds: 20
            failureThreshold: 2
"""


def _file_mounts(topology: Topology) -> str:
    # JSON is YAML too. Its quotation marks keep a path with `,` or `#` whole.
    paths = [json.dumps(folder, ensure_ascii=False) for folder in file_folders(topology)]
    return "".join(
        f"            - {{name: files-{number}, mountPath: {path}, readOnly: true}}\n"
        for number, path in enumerate(paths, 1)
    )


def _file_volumes(name: str, topology: Topology) -> str:
    return "".join(
        f"        - name: files-{number}\n"
        f"          secret: {{secretName: {secret_name(name, number)}, defaultMode: 0440}}\n"
        for number in range(1, len(file_folders(topology)) + 1)
    )


def _yes(value: bool) -> str:
    return "true" if value else "false"
