"""`one-server install` and `restore`, on a server without a real chat."""

import re

import pytest
from helpers.machine.pretend_server import DOMAIN, NEW, ORIGIN, WHOLE, PretendServer

from one_server.system import Failure
from one_server.toml_text import table_of

REPOSITORY = "--repository s3:https://s3.example.com/b"
SECRETS = {
    "ALERT_URL": "https://hooks.example.com/a?b=$c&d#e",
    "AWS_ACCESS_KEY_ID": "the-id",
    "AWS_SECRET_ACCESS_KEY": "the-key",
}
UPLOAD = {"file": "/backups/files/ab/cdef", "what": "cdef is missing"}
SEGMENT = {"file": "/backups/segments/1.seg", "what": "1.seg is damaged"}


def table(server, name):
    return table_of(server.places.topology.read_text(), name)


def test_the_options_reach_the_tables_and_the_secrets_but_no_command_line(server, capsys):
    server.install(f"{REPOSITORY} --alerts slack", **SECRETS, AWS_PROFILE="not for restic")
    password = server.repository[0]
    assert f"RESTIC_PASSWORD={password}\n" in capsys.readouterr().out
    restic = {"RESTIC_PASSWORD": password, "RESTIC_REPOSITORY": REPOSITORY.split()[1]}
    url, heartbeat = server.places.alert_files
    assert server.places.variables() | {"ALERT_URL": url.read_text().strip()} == SECRETS | restic
    assert "ALERT_URL" not in server.places.variables()  # It would win over the file.
    assert (url.stat().st_mode & 0o777, heartbeat.exists()) == (0o640, False)
    assert server.places.secrets.stat().st_mode & 0o777 == 0o640
    assert not [one for one in server.places.variables().values() if one in str(server.commands)]
    assert (table(server, "backup")["restic"], table(server, "backup")["send_minutes"]) == (True, 5)
    assert str(server.places.site) in table(server, "backup")["site_files"]
    assert table(server, "alerts") == {"format": "slack", "url_file": str(url)}
    assert server.ran("backup run")
    server.script("upgrade --alerts ntfy", HEARTBEAT_URL="https://monitor.example.com")
    assert url.read_text().strip() == SECRETS["ALERT_URL"]
    assert table(server, "alerts")["heartbeat_file"] == str(heartbeat)


@pytest.mark.parametrize(
    ("options", "password", "refusal"),
    [
        (REPOSITORY, "right", "has backups of a chat"),
        (REPOSITORY, "wrong", "has another password"),
        (REPOSITORY, "", "exists already"),
        ("--repository bucket", "", "needs an address"),
        ("--repository env", "", "needs an address"),
        ("--alerts slack", "", "needs an address in ALERT_URL"),
    ],
)
def test_a_refused_installation_leaves_no_settings(server, options, password, refusal):
    server.repository = ("right", 1)
    with pytest.raises(Failure, match=refusal):
        server.install(options, RESTIC_PASSWORD=password)
    assert (server.settings(), server.starts) == ({}, [])


def test_a_repository_that_does_not_answer_leaves_no_settings(server):
    server.failing = ["--no-cache"]
    with pytest.raises(Failure, match="Check the repository's address"):
        server.install(REPOSITORY)
    assert server.settings() == {}


def test_an_interrupted_installation_goes_on_with_its_password(server):
    server.failing = ["caddy adapt"]
    with pytest.raises(Failure, match="Caddy would not start"):
        server.install(REPOSITORY)
    server.failing = []
    server.install(REPOSITORY)
    assert server.places.variables()["RESTIC_PASSWORD"] == server.repository[0]
    with pytest.raises(Failure, match=r"lacks im\.example\.com"):
        server.script(f"install im.example.com {ORIGIN}")
    server.install()
    assert server.ran("backup create"), "a new source on a running chat is an upgrade"
    server.running = ""
    with pytest.raises(Failure, match="does not run"):
        server.install()


def test_no_chat_begins_beside_the_backups_of_a_lost_one(server):
    server.add_backup(server.places.backups, NEW)
    with pytest.raises(Failure, match="Run `one-server restore`"):
        server.install()


def test_caddys_own_sites_stop_the_installation(tmp_path, monkeypatch):
    server = PretendServer(tmp_path, "systemd", monkeypatch)
    server.places.main_caddyfile.parent.mkdir(parents=True)
    server.places.main_caddyfile.write_text("shop.example.com\n")
    with pytest.raises(Failure, match="has your own sites"):
        server.install()


def test_the_restore_gets_the_options_and_all_old_data(server, capsys):
    server.install()
    earlier = server.places.var_backups / "zmqim-data.old-1234"
    earlier.mkdir()
    server.script("restore --bring-back bob --name backup-0 --birth=3fa9")
    (line,) = server.ran("backup restore")
    assert "--bring-back=bob --name=backup-0 --birth=3fa9 --try-old-data" in line
    assert line.count(f"--try-old-data {server.places.var_backups}/zmqim-data.old-") == 2
    assert (f"={earlier}:{earlier} " in line) == (server.places.kind == "compose")
    printed = capsys.readouterr().out
    assert "is restored" in printed
    assert "zmqim up" not in printed
    assert len(server.programs()) == 1


def test_the_restore_takes_the_option_that_it_advises(server, tmp_path):
    server.install()
    (old := tmp_path / "saved/storage-1").mkdir(parents=True)
    with pytest.raises(Failure, match="no data folder of zmqim"):
        server.script(f"restore --old-data {old.parent}")
    (old / "BIRTH").touch()
    server.script(f"restore --old-data {old.parent}")
    assert server.ran(f"backup restore .*--reapply .*--try-old-data {old.parent}")


def test_a_restore_goes_on_without_an_upload_but_not_without_messages(server, capsys):
    server.install()
    server.verified = WHOLE | {"damaged": [UPLOAD]}
    server.script("restore")
    assert server.ran("backup restore .*--force")
    assert "cdef is missing" in capsys.readouterr().out
    server.verified = WHOLE | {"damaged": [UPLOAD, SEGMENT]}
    with pytest.raises(Failure, match="add --force"):
        server.script("restore")
    server.script("restore --force")
    assert server.ran("backup restore .*--force")


def test_a_refused_restore_leaves_the_chat_running(server):
    server.install()
    server.repository, server.needs_choice = ("right", 1), True
    before = server.settings()
    for words, password, refusal in [
        ("", "", "began empty"),
        ("yesterday", "", "It has: backup-0"),
        (REPOSITORY, "wrong", "has another password"),
        (REPOSITORY, "", "Set RESTIC_PASSWORD"),
    ]:
        with pytest.raises(Failure, match=refusal):
            server.script(f"restore {words}", RESTIC_PASSWORD=password)
        assert (server.running, server.settings(), len(server.programs())) == (NEW, before, 1)


@pytest.mark.parametrize("lost_kind", ["compose", "systemd"])
def test_a_new_server_gets_the_settings_of_the_lost_one(server, lost_kind, monkeypatch, tmp_path):
    with monkeypatch.context() as patch:
        lost = PretendServer(tmp_path / "lost", lost_kind, patch)
        lost.install(
            f"{REPOSITORY} --alerts slack --backup-folder {tmp_path}/lost/mnt/b", **SECRETS
        )
    (lost.places.caddy / "site.caddy").write_text("# mine\n")
    lost.places.data_marker.with_name("had-data.alerts").write_text("{}")
    (lost.root / "etc/passwd").parent.mkdir(exist_ok=True)
    (lost.root / "etc/passwd").write_text("no setting of the site")
    for file in [*lost.places.site.rglob("*"), lost.root / "etc/passwd"]:
        if file.is_file():
            path = tmp_path / file.relative_to(lost.root)
            server.unpacked[f"site{path}"] = file.read_text()
    topology = lost.places.topology.read_text()
    server.unpacked["topology.toml"] = topology.replace(str(lost.root), str(tmp_path))
    server.repository = lost.repository
    given = {"RESTIC_PASSWORD": lost.repository[0], "AWS_SECRET_ACCESS_KEY": "a new key"}

    server.script(f"restore {REPOSITORY} --from chat", **given)

    assert server.places.variables() == lost.places.variables() | given
    assert (server.places.caddy / "site.caddy").read_text() == "# mine\n"
    assert not (tmp_path / "etc/passwd").exists()
    assert list(server.places.data_marker.parent.iterdir()) == [server.places.data_marker]
    own = (server.places.secrets, server.places.site, *server.places.own_paths())
    assert table(server, "backup")["site_files"] == [str(one) for one in own]
    assert server.ran("backup fetch .* --from=chat")
    url = server.places.alert_files[0]
    assert table(server, "alerts") == {"format": "slack", "url_file": str(url)}
    assert (url.read_text().strip(), url.stat().st_mode & 0o777) == (SECRETS["ALERT_URL"], 0o640)
    assert [one.name for one in (tmp_path / "mnt/b").iterdir()] == ["backup-0.backup.json"]
    assert (server.running, server.places.domain) == (NEW, DOMAIN)


def test_the_lost_chat_replaces_one_that_was_installed_by_mistake(server, capsys):
    server.install()
    server.repository = ("right", 1)
    server.script(f"upgrade {REPOSITORY}", RESTIC_PASSWORD="right")
    assert "the repository has backups already" in capsys.readouterr().out
    new = server.places.topology.read_text()
    site = server.places.caddy / "site.caddy"
    lost = re.sub(r"(?m)^id = .*", f'id = "{"a" * 16}"', new)
    server.unpacked = {"topology.toml": lost, f"site{site}": "# mine\n"}
    server.verified = WHOLE | {"name": "backup-2"}
    server.script(f"restore {REPOSITORY} backup-2")
    assert server.places.topology.read_text() == lost != new
    assert site.read_text() == "# mine\n"
    (copy,) = server.places.var_backups.glob(f"zmqim-settings.old-*{server.places.topology}")
    assert copy.read_text() == new
