"""The key `defaults` of the topology, and what the commands say about it."""

import json
import tomllib
from dataclasses import asdict, replace

import pytest
from helpers.repository import ROOT, TESTS

from zmqim import cli
from zmqim.base.formats.toml_text import toml_text
from zmqim.errors import TopologyError
from zmqim.node.changes.change_descriptions import plan_of
from zmqim.node.changes.process_changes import host_changes
from zmqim.node.machine_checks import Check
from zmqim.ops.sizing.machine import Machine
from zmqim.ops.sizing.topology_text import NewCluster, topology_text
from zmqim.releases import CURRENT, V0_7
from zmqim.replication.meta.next_layout import next_topology
from zmqim.topology import defaults, read_learned, shipped, shipped_names
from zmqim.topology.declarations import Advice
from zmqim.topology.defaults import newer_defaults
from zmqim.topology.released_topology import first_reader

KEY = 'defaults = "0.7"\n'
PLAIN = """\
cluster = "a"
[[gateway]]
name = "gateway-1"
listeners = ["ws://127.0.0.1:5200"]
[[router]]
name = "router-1"
[[storage]]
name = "storage-1"
"""
ALL_TABLES = f"""{PLAIN}\
[jwt]
algorithms = ["HS256"]
issuer = "app"
audience = "chat"
secret_env = "SECRET"
[notifications.webpush]
contact = "mailto:operator@example.com"
[files]
[public]
"""
# Sites rely on these two lists. Once 0.7 is released, they never change.
VALUES_OF_0_7 = {
    "chat.threads": True,
    "me.hide_blocked": True,
    "me.evidence_days": 30,
    "jwt.disconnect_at_expiry": True,
    "files.private": True,
    "files.remove_location": True,
    "files.strict_videos": True,
    "notifications.replace_recalled": True,
    "public.known_uids_only": True,
}
BEHAVIOURS_OF_0_7 = {
    "offline_skips_muted",
    "edits_free_files",
    "updated_tells_removals",
    "badges_lead_to_messages",
    "public_modules",
    "deaths_are_problems",
    "render_remembers_all",
}


def changed_by_the_key(text, key=KEY):
    """Return each value that the key changes, by its path."""
    before, after = (asdict(read_learned(one)) for one in (text, key + text))
    return {
        f"{table}.{name}": value
        for table, values in after.items()
        if isinstance(values, dict)
        for name, value in values.items()
        if value != (before[table] or {}).get(name)
    }


def test_the_defaults_of_0_7_are_these_for_ever():
    behaviours = {f"behaviours.{name}": True for name in BEHAVIOURS_OF_0_7}
    assert changed_by_the_key(ALL_TABLES) == VALUES_OF_0_7 | behaviours


def test_only_the_defaults_of_0_8_let_an_import_remove_members():
    keys = "", KEY, 'defaults = "0.8"\n'
    found = [read_learned(key + PLAIN).behaviours.imports_remove_leavers for key in keys]
    assert found == [False, False, True]


def test_the_defaults_of_0_9_add_only_the_rule_for_deleted_accounts():
    older, newer = (changed_by_the_key(ALL_TABLES, f'defaults = "{one}"\n') for one in (0.8, 0.9))
    assert newer == older | {"behaviours.deleted_accounts_refuse": True}


def test_the_defaults_switch_no_table_on_and_grant_no_feature():
    topology = read_learned(KEY + PLAIN)
    assert (topology.jwt, topology.files, topology.public, topology.notifications) == (None,) * 4
    assert topology.me.features == ()


@pytest.mark.parametrize("name", VALUES_OF_0_7)
def test_a_written_key_wins(name):
    table, key = name.split(".")
    values, off = tomllib.loads(KEY + ALL_TABLES), type(VALUES_OF_0_7[name])()
    values.setdefault(table, {})[key] = off
    assert getattr(getattr(read_learned(toml_text(values)), table), key) == off


def test_an_advised_value_yields_to_a_key_that_contradicts_it():
    text = f"{KEY}{PLAIN}[files]\nremove_location = false\n[chat]\nunread_needs_red_dot = false\n"
    topology = read_learned(text)
    assert not topology.files.strict_videos
    assert not topology.chat.threads
    with pytest.raises(TopologyError, match="needs unread_needs_red_dot = true"):
        read_learned(f"{text}threads = true\n")


def test_users_without_tokens_can_still_reach_each_other():
    text = f"check_tokens = false\n{PLAIN}[public]\n"
    assert not read_learned(KEY + text).public.known_uids_only
    assert "public.known_uids_only" not in [one.name for one in newer_defaults(read_learned(text))]
    assert read_learned(f"{KEY}{text}known_uids_only = true\n").public.known_uids_only


def test_a_written_key_can_rely_on_an_advised_value():
    assert read_learned(f"{KEY}{PLAIN}[files]\nstrict_videos = true\n").files.remove_location


def test_later_defaults_include_earlier_ones_and_replace_their_values(monkeypatch):
    later = replace(CURRENT, name="9.0")
    advised = [*defaults.ADVISED, ("me", "evidence_days", Advice(later, 60, "longer"))]
    monkeypatch.setattr(defaults, "ADVISED", advised)
    monkeypatch.setattr(defaults, "WITH_DEFAULTS", (V0_7, later))
    earlier, newest = read_learned(KEY + PLAIN), read_learned(f'defaults = "9.0"\n{PLAIN}')
    assert (earlier.me.evidence_days, newest.me.evidence_days) == (30, 60)
    assert (newest.chat, newest.behaviours) == (earlier.chat, earlier.behaviours)
    assert newer_defaults(earlier) == [("9.0", "me.evidence_days", 60, "longer")]


@pytest.mark.parametrize(
    ("value", "answer"),
    [
        ("0.7", "must be the name of a release in quotes"),
        ("true", "must be the name of a release in quotes"),
        ('["0.7"]', "must be the name of a release in quotes"),
        ('"0.7.0"', "'0.7.0' is not the name of a release: write defaults = \"0.7\""),
        ('"0.99"', "'0.99' is later than this zmqim"),
        ('"0.6"', "release 0.6 has no defaults: remove the key"),
        ('"latest"', "Name one, so that an upgrade changes nothing"),
        ('""', "'' is not a release"),
    ],
)
def test_a_bad_value_gets_one_clear_answer(value, answer):
    with pytest.raises(TopologyError) as error:
        read_learned(f"defaults = {value}\n{PLAIN}")
    [(line, key, description)] = error.value.faults
    assert (line, key) == (1, "defaults")
    assert answer in description


@pytest.mark.parametrize("table", ["", "[me]\n", "[chat]\n", "[public]\n", "[retention]\n"])
def test_the_key_inside_a_table_is_sent_to_the_top(table):
    with pytest.raises(TopologyError, match="move it to the top, before the first table"):
        read_learned(PLAIN + table + KEY)


def test_a_table_of_the_wrong_type_keeps_its_fault():
    with pytest.raises(TopologyError, match="must be a table"):
        read_learned(f"{KEY}chat = 1\n{PLAIN}")


@pytest.mark.parametrize("text", [PLAIN, ALL_TABLES, f"{ALL_TABLES}known_uids_only = false\n"])
def test_the_advice_names_just_what_the_key_would_change(text):
    named = {one.name: one.value for one in newer_defaults(read_learned(text))}
    changed = changed_by_the_key(text, f"{defaults.LINE}\n")
    assert named == {name.removeprefix("behaviours."): value for name, value in changed.items()}
    assert newer_defaults(read_learned(f"{defaults.LINE}\n{text}")) == []


@pytest.mark.parametrize("command", ["check", "doctor"])
def test_a_command_gives_the_advice_and_keeps_its_exit_code(command, tmp_path, capsys, monkeypatch):
    monkeypatch.chdir(tmp_path)
    # The exit code must not depend on this machine's disk and clock.
    monkeypatch.setattr("zmqim.commands.doctor.check_machine", lambda *_: [Check("disk", "fast")])

    def output(text, *options):
        (tmp_path / "t.toml").write_text(text)
        assert cli.main([command, "t.toml", *options]) == 0
        return capsys.readouterr().out

    lines = [line for line in output(PLAIN).splitlines() if line.startswith("With defaults")]
    assert (
        'With defaults = "0.7", a block also hides the person\'s messages in groups'
        " ([me] hide_blocked = true)."
    ) in lines
    facts = json.loads(output(PLAIN, "--json"))
    assert facts["defaults"] == ""
    for line, one in zip(lines, facts["newer_defaults"], strict=True):
        assert one.keys() == {"release", "name", "value", "effect"}
        assert one["effect"] in line
    assert "With defaults" not in output(f"{defaults.LINE}\n{PLAIN}")


def restarted(before, after):
    return set(host_changes(read_learned(before), read_learned(after), "").restarted)


def test_apply_restarts_just_the_processes_that_the_key_concerns():
    assert restarted(PLAIN, KEY + PLAIN) == {"gateway-1", "storage-1"}
    switches = f"{PLAIN}[chat]\nthreads = true\n[me]\nhide_blocked = true\nevidence_days = 30\n"
    assert restarted(switches, KEY + switches) == {"gateway-1"}
    assert restarted(KEY + switches, switches) == {"gateway-1"}
    assert restarted(KEY + switches, KEY + PLAIN) == set()


def test_apply_says_what_the_key_changes():
    before = read_learned(f"{PLAIN}[files]\n")
    after = next_topology(before, f"{KEY}{before.text}remove_location = false\n")
    plan = plan_of(before, after, 0)
    assert plan[0] == 'defaults becomes "0.7"'
    assert "from now on, only the members of a channel can open its files" in plan
    assert "[me] hide_blocked becomes true" in plan
    assert not [one for one in plan if "location" in one]
    assert plan_of(after, next_topology(after, before.text), 0)[0].startswith("defaults is removed")


@pytest.mark.parametrize("release", defaults.releases_after(""), ids=lambda one: one.name)
def test_no_earlier_release_can_read_the_defaults_of_a_release(release):
    assert first_reader(tomllib.loads(f'defaults = "{release.name}"\n{PLAIN}')) is release


def our_topologies():
    yield from (shipped(name).read_text() for name in shipped_names())
    yield from (file.read_text() for file in (ROOT / "examples").glob("*/topology.toml"))
    for hosts in ([], ["a", "b", "c"]):
        yield topology_text(NewCluster(Machine(2, 4 << 30), hosts), "id")


def test_our_topologies_have_the_newest_defaults_and_no_single_switch():
    for text in our_topologies():
        assert read_learned(text).defaults == defaults.NEWEST.name
        assert newer_defaults(read_learned(text)) == []
        assert not [name for name in VALUES_OF_0_7 if f"{name.split('.')[1]} =" in text]


def test_a_written_topology_reads_back():
    odd = {"a b": {"text": 'é"\\\n\x7f😀', "none": [], "deep": {"x": [{"y": 1}]}}, "last": True}
    files = (TESTS / "data/surface").glob("*.toml")
    for values in (odd, *(tomllib.loads(file.read_text()) for file in files)):
        assert tomllib.loads(toml_text(values)) == values


def test_a_key_that_two_rules_read_has_its_error_once():
    with pytest.raises(TopologyError) as error:
        read_learned(f"{PLAIN}[files]\nstrict_videos = 1\n")
    assert error.value.faults == ((10, "files.strict_videos", "must be true or false, not 1"),)


def test_apply_shows_a_choice_as_the_file_has_it():
    text = f'{PLAIN}[files]\nbucket = "b"\nendpoint = "https://s3.test"\nsecret_env = "KEYS"\n'
    before = read_learned(text)
    plan = plan_of(before, next_topology(before, f'{text}credentials = "session"\n'), 0)
    assert plan[0] == "[files] credentials becomes 'session'"
