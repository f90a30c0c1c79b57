"""`zmqim check` says what it understood, and warns of what `zmqim up` will refuse."""

import json
from pathlib import Path

import pytest
from helpers.every_secret import EVERY_SECRET

from zmqim import cli
from zmqim.topology import shipped

JWT = '[jwt]\nalgorithms = ["HS256"]\nissuer = "app"\naudience = "chat"\nsecret_file = "jwt"\n'


@pytest.fixture(autouse=True)
def in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def check(capsys):
    def output_for(text, *options):
        Path("t.toml").write_text(text)
        assert cli.main(["check", "t.toml", *options]) == 0
        output = capsys.readouterr().out
        return json.loads(output) if "--json" in options else output

    return output_for


def test_the_tables_are_shown_with_their_defaults(check):
    tables = check(EVERY_SECRET, "--json")["tables"]
    assert (tables["files"]["bucket"], tables["files"]["region"]) == ("chat", "us-east-1")
    assert (tables["jwt"]["audience"], tables["jwt"]["uid_claim"]) == (["chat"], "sub")
    assert tables["notifications"]["gateways"] == ["gateway-1"]
    assert tables["notifications.apns"]["team_id"] == "TEAM012345"
    assert (tables["before_send"]["fail"], tables["retention"]) == ("open", None)
    text = check(EVERY_SECRET)
    assert '[jwt] algorithms = ["HS256"], issuer = "app"' in text
    assert all(f"\n[{name}] " in text for name in tables)


def test_the_quickstart_has_no_warning_and_shows_what_is_off(check):
    text = check(shipped("quickstart.toml").read_text())
    assert "[jwt] off\n" in text
    assert text.endswith("t.toml: no faults\n")
    assert [one.name for one in Path().iterdir()] == ["t.toml"]


def test_alerts_need_their_address_but_no_heartbeat(check):
    text = shipped("quickstart.toml").read_text()
    text += '[alerts]\nformat = "wecom"\nurl_file = "url"\nheartbeat_file = "beat"\n'
    assert "Warning: nobody would hear of a problem" in check(text)
    Path("url").write_text("https://chat.example.com/hook")
    assert check(text).endswith("t.toml: no faults\n")


def test_each_missing_secret_of_the_list_gets_a_warning(check):
    Path("keys").mkdir()
    facts = check(EVERY_SECRET, "--json")
    required = [one for one in facts["secrets"] if one["required"]]
    assert len(required) > 10
    warnings = " ".join(facts["warnings"])
    for secret in required:
        assert not secret["found"]
        # A listener names its key only once it has its certificate.
        assert secret["place"] in warnings or secret["name"] == "tls_key:keys/key"


def test_a_host_is_warned_only_of_its_own_secrets(check):
    facts = check(EVERY_SECRET, "--json", "--host", "host-3", "--data", "other")
    api_key, bus_key = facts["warnings"]
    assert "keys/api" in api_key
    assert "other/secrets/bus_key" in bus_key
    assert cli.main(["check", "t.toml", "--host", "host-4"]) == 2


@pytest.mark.parametrize("secret", [None, "", "too short", "x" * 20])
def test_the_warning_is_the_refusal_of_up(check, capsys, secret):
    if secret is not None:
        Path("jwt").write_text(secret)
    text = shipped("quickstart.toml").read_text() + JWT
    (warning,) = check(text, "--json")["warnings"]
    assert f"Warning: {warning}\nt.toml: no faults, but `zmqim up` would refuse" in check(text)
    assert cli.main(["up", "t.toml"]) == 2
    assert warning in capsys.readouterr().err


def test_no_secret_is_printed(check):
    secret = "a-secret-of-more-than-32-characters"
    Path("jwt").write_text(secret)
    source = f'[datasource]\nurl = "http://127.0.0.1:9000/uids?token={secret}"\n'
    text = shipped("quickstart.toml").read_text() + JWT + source
    assert check(text, "--json")["warnings"] == []
    assert "/jwt (found)" in check(text)
    assert secret not in check(text) + str(check(text, "--json"))
