"""Write the page of problems and alerts from their declarations and the rules for Prometheus."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Any, Final

import yaml

from tools.address import address
from tools.reference import markdown
from tools.reference.files import ROOT
from tools.reference.source_texts import attribute_texts, details_of
from zmqim.node.alerts import messages
from zmqim.node.status import kinds
from zmqim.node.status.problem import Kind
from zmqim.releases import RELEASES
from zmqim.topology.behaviours import Behaviours, behaviours_of

PAGE: Final = "docs/reference/alerts.md"
_KINDS: Final = "zmqim/node/status/kinds.py"
_RULES: Final = "deploy/prometheus/alerts.yml"
_TEMPLATE: Final = re.compile(r"\{\{ \$(?:labels\.)?(\w+)[^}]*\}\}")
_USUAL_AFTERMATH: Final = Kind("", "", "").aftermath_minutes
_TABLE_NAME: Final = re.compile(r"(?<!`)\[\w+\]")


def files() -> dict[str, str]:
    """Return the page."""
    runbooks = runbooks_by_name()
    overview = (
        [_link(one.name), severity_of(one), _quoted(one.what)] for one in kinds.KINDS.values()
    )
    page = markdown.page(
        "Problems and alerts",
        f"{_KINDS} and {_RULES}",
        markdown.prose(
            """Each problem has a stable name. The name stands in alerts, under `alerts` in
            `zmqim status --json`, and in the [metric](metrics.md) `zmqim_alert`. This page has a
            runbook for each [problem](#problems), the rules for [alert messages](#alert-messages),
            and the [rules for Prometheus](#prometheus-rules).

            One fault can cause several problems. Begin with the problem that names a process, a
            disk or a host. Text in *italics* is part of a line of `zmqim status`, with examples for
            names and numbers.

            Run each command on the host that the alert names. With systemd, add
            `--data /var/lib/zmqim`. With Compose, put `docker compose -p CLUSTER exec zmqim` before
            the command."""
        ),
        markdown.heading(2, "Problems"),
        markdown.prose(
            f"""The severity *problem* makes `zmqim status --check` fail, and a *note* does not.
            Both send an alert once they have lasted for their delay. A severity with `defaults`
            needs at least these defaults in the topology, and is a note otherwise.

            If one of its possible causes explains a problem, only the cause sends an alert. The
            problem gets its own alert if it outlasts the cause by {_minutes(_USUAL_AFTERMATH)}, or
            by the time in its runbook. A milder cause never hides a worse effect: its alert names
            the effect too, and a later effect gets its own alert."""
        ),
        markdown.table(["name", "severity", "meaning"], overview),
        *(block for one in kinds.KINDS.values() for block in _problem(one, runbooks[one.name])),
        markdown.heading(2, "Alert messages"),
        _linked(markdown.prose(details_of(messages))),
        markdown.heading(2, "Prometheus rules"),
        markdown.prose(
            f"""Add `{_RULES}` to `rule_files` of your Prometheus, and scrape the topology's
            `metrics` port of each host with the job name `zmqim`. Each rule has a `runbook_url`,
            which is a path in this repository. To get links, put the repository's address before
            the paths:"""
        ),
        markdown.code_block(
            f"sed -i 's|runbook_url: docs/|runbook_url: {address()}/blob/main/docs/|' alerts.yml",
            "sh",
        ),
        "In the texts below, Prometheus replaces each word in braces with a label or the value.",
        *(block for rule in rules() for block in _rule(rule)),
    )
    return {PAGE: page}


def runbooks_by_name() -> dict[str, str]:
    """Return the docstring of each kind of problem, or "" if it has none."""
    texts = attribute_texts(kinds)
    declared = vars(kinds).items()
    return {one.name: texts.get(key, "") for key, one in declared if isinstance(one, Kind)}


def rules() -> list[dict[str, Any]]:
    """Return the shipped rules for Prometheus."""
    groups = yaml.safe_load((ROOT / _RULES).read_text(encoding="utf-8"))["groups"]
    return [rule for group in groups for rule in group["rules"]]


def severity_of(kind: Kind) -> str:
    """Return how `zmqim status` shows a kind, with the first `defaults` that make it a problem."""
    if not kind.is_in_status:
        return "alert only"
    chosen: dict[str, bool] = {}
    for release in RELEASES:
        chosen |= dict.fromkeys(behaviours_of(release), True)
        if kind.fails_check(Behaviours(**chosen)):
            return f'problem with `defaults = "{release.name}"`' if chosen else "problem"
    return "note"


def _problem(kind: Kind, runbook: str) -> Iterator[str]:
    yield markdown.heading(3, markdown.code(kind.name))
    yield markdown.prose(_quoted(f"**{kind.what}** {kind.advice}"))
    yield _linked(markdown.prose(runbook))
    facts = [
        f"- Severity: {severity_of(kind)}.",
        f"- Alert: {f'after {_minutes(kind.minutes)}' if kind.minutes else 'at once'},"
        f" {_sender(kind)}.",
    ]
    if kind.is_in_status:
        facts.append(f'- Metric: `zmqim_alert{{name="{kind.name}"}}`.')
    if kind.causes:
        facts.append(f"- Possible causes: {_links(one.name for one in kind.causes)}.")
    if kind.aftermath_minutes != _USUAL_AFTERMATH:
        facts.append(f"- Time to outlast a cause: {_minutes(kind.aftermath_minutes)}.")
    yield markdown.prose("\n".join(facts))


def _sender(kind: Kind) -> str:
    if kind.is_of_cluster:
        return "once for the cluster"
    return "once for all affected hosts" if kind.is_common else "from each affected host"


def _rule(rule: dict[str, Any]) -> Iterator[str]:
    texts = {key: _TEMPLATE.sub(r"{\1}", text) for key, text in rule["annotations"].items()}
    yield markdown.heading(3, markdown.code(rule["alert"]))
    yield markdown.prose(f"**{texts['summary']}.** {texts['description']}")
    yield markdown.code_block(rule["expr"])
    runbook = texts["runbook_url"].partition("#")[2]
    fires = f"after `{rule['for']}`" if "for" in rule else "at once"
    facts = f"Severity: `{rule['labels']['severity']}`. Fires {fires}."
    if runbook in kinds.KINDS:
        facts += f" Runbook: {_link(runbook)}."
    yield facts


def _minutes(count: int) -> str:
    return "1 minute" if count == 1 else f"{count} minutes"


def _quoted(text: str) -> str:
    """Put the topology's tables into spans of code. The text of an alert has them plain."""
    return _TABLE_NAME.sub(lambda found: markdown.code(found[0]), text)


def _linked(text: str) -> str:
    """Turn the names of problems into links."""
    return re.sub(r"`(\w+)`", lambda one: _link(one[1]) if one[1] in kinds.KINDS else one[0], text)


def _links(names: Iterable[str]) -> str:
    return ", ".join(map(_link, dict.fromkeys(names)))


def _link(name: str) -> str:
    return f"[`{name}`](#{markdown.anchor(name)})"
