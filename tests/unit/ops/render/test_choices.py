"""A site's options, files and edits survive the next `zmqim render`."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml
from ruamel.yaml import YAML

from zmqim.cli import main
from zmqim.errors import EXIT_OK, EXIT_USAGE
from zmqim.topology import shipped

MANIFESTS = Path("kubernetes/zmqim.yaml")
RECORD = Path("kubernetes/render.toml")
TOPOLOGY = Path("t.toml")
PUBLIC = "name: shop-public\nspec:\n"


@pytest.fixture(autouse=True)
def site(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    TOPOLOGY.write_text(shipped("quickstart.toml").read_text())
    edit(TOPOLOGY, 'cluster = "quickstart"', 'cluster = "shop"')


@pytest.fixture
def render(capsys):
    def run(*options, target="kubernetes", code=EXIT_OK):
        assert main(["render", target, str(TOPOLOGY), *options]) == code
        return "".join(capsys.readouterr())

    return run


def edit(path, old, new):
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))


def manifest(kind, name="shop"):
    found = YAML(typ="safe").load_all(MANIFESTS.read_text())  # It refuses a repeated key.
    return next(one for one in found if (one["kind"], one["metadata"]["name"]) == (kind, name))


def service(side="public"):
    return manifest("Service", f"shop-{side}")["spec"]


def volume():
    claim = manifest("StatefulSet")["spec"]["volumeClaimTemplates"][0]["spec"]
    return claim["resources"]["requests"]["storage"], claim.get("storageClassName")


def test_a_first_run_with_a_load_balancer_mentions_no_edits(render):
    assert "your edits" not in render("--load-balancer")
    assert service()["type"] == "LoadBalancer"


def test_the_next_run_reuses_each_option(render):
    options = "--image im:1 --backup-gb 7 --volume-gb 100 --storage-class ssd --load-balancer"
    render(*options.split())
    first = MANIFESTS.read_text()
    assert (service()["type"], volume()) == ("LoadBalancer", ("100Gi", "ssd"))
    assert "type" not in service("backends") | service("clients")
    MANIFESTS.unlink()
    assert f"adds {options}." in render()
    assert MANIFESTS.read_text() == first
    assert "edits" not in render("--image", "im:2")
    assert MANIFESTS.read_text() == first.replace("im:1", "im:2")


def test_a_deleted_line_drops_its_option(render):
    render("--load-balancer")
    edit(RECORD, "load-balancer = true\n", "")
    render()
    assert "type" not in service()


def test_options_of_0_6_last_for_one_run_without_newer_defaults(render):
    edit(TOPOLOGY, 'defaults = "0.9"', "")
    render("--image", "im:1", "--load-balancer")
    assert "lacks --image im:1." in render()
    assert "image: zmqim:latest" in MANIFESTS.read_text()
    assert service()["type"] == "LoadBalancer"


def test_targets_in_one_folder_keep_their_own_options(render):
    render("--load-balancer")
    render("--out", "kubernetes", "--image", "im:1", target="compose")
    assert "adds --load-balancer." in render()


@pytest.mark.parametrize("name", ["Kustomization", "kustomization.yaml"])
def test_the_file_of_the_site_stays_the_only_one_of_its_kind(name, render):
    render()
    first = Path("kubernetes/Kustomization")
    assert yaml.safe_load(first.read_text())["resources"] == [MANIFESTS.name]
    first.rename(first.with_name(name)).write_text("namespace: chat\n")
    render()
    assert [one.read_text() for one in first.parent.glob("?ustomization*")] == ["namespace: chat\n"]


@pytest.mark.parametrize("is_from_0_6", [False, True])
def test_a_replaced_edit_is_saved_and_named(is_from_0_6, render):
    render(target="systemd")
    unit = Path("systemd/zmqim.service")
    edit(unit, "RestartSec=5", "RestartSec=9")
    if is_from_0_6:
        Path("systemd/render.toml").unlink()
    said = render(target="systemd")
    (copy,) = Path("systemd/replaced.old").iterdir()
    assert "RestartSec=9" in copy.read_text()
    assert f"diff {copy} {unit}" in said
    assert "diff" not in render(target="systemd")


@pytest.mark.parametrize("options", [[], ["--load-balancer", "--volume-gb", "100"]])
def test_edits_that_0_6_advised_survive_each_run(options, render):
    render()
    RECORD.unlink()
    edit(MANIFESTS, PUBLIC, "name: shop-public\n  annotations: {a: b}\nspec:\n  type: NodePort\n")
    edit(MANIFESTS, "name: shop-clients\nspec:\n", "name: shop-clients\nspec:\n  type: NodePort\n")
    edit(MANIFESTS, "{storage: 20Gi}", "{storage: 100Gi}\n        storageClassName: ssd")
    edit(TOPOLOGY, ":5200", ":5201")
    for _ in range(2):
        said = render(*options)
        assert (service()["type"], service("clients")["type"]) == ("NodePort", "NodePort")
        assert manifest("Service", "shop-public")["metadata"]["annotations"] == {"a": "b"}
        assert [one["port"] for one in service()["ports"]] == [5100, 5201]
        assert volume() == ("100Gi", "ssd")
        assert "shop-public keeps your edits." in said
        assert "volumes differ" not in said


def test_edited_ports_stay_with_a_note(render):
    render("--load-balancer")
    edit(MANIFESTS, "port: 5200}", "port: 80, targetPort: 5200}")
    assert "leads only to 5100, 5200." in render()
    assert (service()["type"], service()["ports"][1]["port"]) == ("LoadBalancer", 80)


@pytest.mark.parametrize(
    "lines", ['  "type": NodePort  # mine\n', "  type: NodePort  # mine\n  type: NodePort\n"]
)
def test_an_edited_key_is_written_once_with_its_comment(lines, render):
    render("--load-balancer")
    edit(MANIFESTS, PUBLIC, PUBLIC + lines)
    edit(MANIFESTS, "{storage: 20Gi}", "{storage: 20Gi}  # not storage: 9Gi, no storageClassName")
    render("--storage-class", "ssd", "--volume-gb", "30")
    assert (service()["type"], volume()) == ("NodePort", ("30Gi", "ssd"))
    text = MANIFESTS.read_text()
    assert all(text.count(one) == 1 for one in ("# mine", "# not storage: 9Gi", "# Where users"))
    render()
    assert MANIFESTS.read_text() == text


def test_edits_survive_a_formatter_and_the_option_can_still_be_dropped(render):
    render()
    found = list(yaml.safe_load_all(MANIFESTS.read_text()))
    found[2]["spec"]["externalTrafficPolicy"] = "Local"
    MANIFESTS.write_text(yaml.safe_dump_all(found, indent=4, default_flow_style=True))
    edit(TOPOLOGY, ":5200", ":5201")
    assert render("--load-balancer").count("keeps your edits") == 1
    assert (service()["type"], service()["ports"][1]["port"]) == ("LoadBalancer", 5201)
    edit(RECORD, "load-balancer = true\n", "")
    render()
    assert (service().get("type"), service()["externalTrafficPolicy"]) == (None, "Local")


def test_a_line_of_the_option_that_became_a_comment_leaves_the_next_line(render):
    render("--load-balancer")
    edit(MANIFESTS, "  type: LoadBalancer", "#  type: LoadBalancer")
    render()
    assert service()["selector"] == {"app": "shop"}


@pytest.mark.parametrize(("indent", "gap"), [("    ", "  "), ("  ", " ")])
def test_the_option_knows_its_line_after_a_formatter_that_keeps_comments(indent, gap, render):
    render("--load-balancer")
    head, _, tail = MANIFESTS.read_text().partition(PUBLIC)
    spec, end, tail = tail.replace("  # --load", f"{gap}# --load").partition("---\n")
    spec = "".join(indent + line[2:] for line in spec.splitlines(keepends=True))
    MANIFESTS.write_text(head + PUBLIC + spec + end + tail)
    edit(RECORD, "load-balancer = true\n", "")
    render()
    assert set(service()) == {"selector", "ports"}


def test_a_port_that_the_site_has_added_stays(render):
    render()
    last = "    - {name: ws-5200, port: 5200}\n"
    edit(MANIFESTS, last, f"{last}    - {{name: metrics, port: 5300}}\n")
    assert "also to its ports" in render()
    assert service("clients")["ports"][2] == {"name": "metrics", "port": 5300}


def close_port(line="    - {name: wkproto-5100, port: 5100}\n"):
    head, _, tail = MANIFESTS.read_text().partition(PUBLIC)
    MANIFESTS.write_text(head + PUBLIC + tail.replace(line, "", 1))


def numbers(side="public"):
    return [one["port"] for one in service(side)["ports"]]


@pytest.mark.parametrize("options", [[], ["--load-balancer"]])
def test_a_deleted_port_stays_closed_while_the_others_follow_the_topology(options, render):
    render(*options)
    close_port()
    assert "stay closed: wkproto-5100." in render()
    assert (numbers(), numbers("clients")[:2]) == ([5200], [5100, 5200])
    edit(TOPOLOGY, ":5200", ":5201")
    edit(TOPOLOGY, ":5100", ":5101")
    for _ in range(2):
        assert "stay closed: wkproto-5101." in render()
        assert (numbers(), "type" in service()) == ([5201], bool(options))
    edit(
        MANIFESTS,
        "ports:\n    - {name: ws-",
        "ports:\n    - {name: wkproto-5101, port: 5101}\n    - {name: ws-",
    )
    assert "closed" not in render()
    assert numbers() == [5101, 5201]


def test_a_deleted_port_stays_closed_without_the_last_topology(render):
    render()
    close_port()
    edit(MANIFESTS, 'cluster = "shop"', "cluster = [")
    render()
    assert numbers() == [5200]


def test_a_deleted_port_stays_closed_when_each_pod_gets_its_own_service(render):
    three_hosts()
    render()
    close_port()
    move_last_port()
    render()
    assert (numbers("0-public"), numbers("2-public")) == ([5200], [5203])


def three_hosts():
    TOPOLOGY.write_text(shipped("three-hosts.toml").read_text().replace('"three-hosts"', '"shop"'))


def move_last_port(old=5200, new=5203):
    edit(TOPOLOGY, f'0:{old}", advertise = "ws://chat3', f'0:{new}", advertise = "ws://chat3')


def test_a_deleted_service_stays_deleted_under_its_new_names(render):
    three_hosts()
    render("--load-balancer")
    parts = MANIFESTS.read_text().split("---\n")
    MANIFESTS.write_text("---\n".join(one for one in parts if PUBLIC not in one))
    render()
    for ports, name in [((5200, 5203), "shop-2-public"), ((5203, 5200), "shop-public")]:
        move_last_port(*ports)
        assert f"{name} stays deleted" in render()
        assert "-public" not in MANIFESTS.read_text()
        assert "-backends" in MANIFESTS.read_text()


def test_render_prints_the_edits_of_a_service_that_it_no_longer_writes(render):
    three_hosts()
    render()
    edit(MANIFESTS, PUBLIC, f"{PUBLIC}  loadBalancerSourceRanges: [10.1.0.0/16]\n")
    render()
    move_last_port()
    said = render()
    assert "shop-public had your edits" in said
    assert "loadBalancerSourceRanges: [10.1.0.0/16]" in said
    assert "shop-backends" not in said
    move_last_port(5203, 5200)
    assert "edits" not in render()


def test_a_deleted_service_stays_deleted_unless_an_old_release_wrote_the_file(render):
    render("--load-balancer")
    parts = MANIFESTS.read_text().split("---\n")
    MANIFESTS.write_text("---\n".join(one for one in parts if PUBLIC not in one))
    for _ in range(2):
        assert "shop-public stays deleted" in render()
        assert PUBLIC not in MANIFESTS.read_text()
    RECORD.unlink()
    render()
    assert numbers() == [5100, 5200]


def test_the_options_of_the_volume_leave_a_further_claim(render):
    render()
    logs = "    - {metadata: {name: logs}, spec: {resources: {requests: {storage: 1Gi}}}}\n"
    edit(MANIFESTS, "  volumeClaimTemplates:\n", f"  volumeClaimTemplates:\n{logs}")
    render("--volume-gb", "50")
    claims = manifest("StatefulSet")["spec"]["volumeClaimTemplates"]
    assert [one["spec"]["resources"]["requests"]["storage"] for one in claims] == ["1Gi", "50Gi"]


@pytest.mark.parametrize("target", ["kubernetes", "compose", "systemd"])
def test_a_password_in_a_url_gets_a_warning(target, render):
    assert "password" not in render(target=target)
    table = '[notifications]\nproxy = "http://me:hunter2@proxy.example.com:3128"\n'
    edit(TOPOLOGY, "[notifications.webpush]", f"{table}[notifications.webpush]")
    said = render(target=target)
    assert "the password of notifications.proxy" in said
    assert "hunter2" not in said
    assert "Use proxy_file or proxy_env" in said
    edit(TOPOLOGY, 'proxy = "http://me:hunter2@proxy.example.com:3128"', 'proxy_env = "PUSH_PROXY"')
    said = render(target=target)
    assert "password" not in said
    assert "PUSH_PROXY" in said.partition("needs these secrets")[2]


@pytest.mark.parametrize(
    "lines",
    [
        "  type: [\n",
        "  ports: 5\n",
        "  type: LoadBalancer\n  type: ClusterIP\n",
        "  selector: {app: other}\n",
    ],
)
def test_manifests_that_cannot_be_read_stay(lines, render):
    render()
    edit(MANIFESTS, PUBLIC, PUBLIC + lines)
    text = MANIFESTS.read_text()
    assert "Correct the file" in render(code=EXIT_USAGE)
    assert MANIFESTS.read_text() == text


def test_other_volumes_get_a_warning(render):
    render()
    for size, name in (("50", "ssd"), ("60", "ssd-2")):
        assert "volumes differ" in render("--volume-gb", size, "--storage-class", name)
        assert volume() == (f"{size}Gi", name)


@pytest.mark.parametrize(
    ("target", "options", "cause"),
    [
        ("compose", "--load-balancer", "works only with `zmqim render kubernetes`"),
        ("kubernetes", "--volume-gb 0", "'0' is no number"),
        ("compose", "--image=", "'' is no name of an image"),
        ("kubernetes", "--image zmqim:", "'zmqim:' is no name of an image"),
        ("kubernetes", "--storage-class a:b", "'a:b' is no name"),
    ],
)
def test_a_wrong_option_writes_nothing(target, options, cause, render):
    assert cause in render(*options.split(), target=target, code=EXIT_USAGE)
    assert not Path(target).exists()


@pytest.mark.parametrize(
    "text", ["[", "image = 1", "[kubernetes]\nsize = 1", "[kubernetes]\nload-balancer = 'no'"]
)
def test_a_damaged_record_is_named(text, render):
    RECORD.parent.mkdir()
    RECORD.write_text(text)
    assert f"'{RECORD}' is invalid" in render(code=EXIT_USAGE)
    assert not MANIFESTS.exists()
