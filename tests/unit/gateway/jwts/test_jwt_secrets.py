"""The secret of JWTs changes without a logout, and `zmqim status` tells if a change went wrong."""

import json

import pytest
from helpers.signed_jwts import signed_jwt

from zmqim.chat.results import UserRow
from zmqim.cli import main
from zmqim.errors import UsageError
from zmqim.gateway.jwts.checker import JwtChecker
from zmqim.gateway.jwts.claims import Accepted
from zmqim.gateway.jwts.keys import keys_in_secret, read_local_keys
from zmqim.gateway.jwts.outage import REFUSALS_SHOWN_MS
from zmqim.node.folders import DataFolder
from zmqim.node.status.kinds import JWTS_REFUSED, kind_of_report
from zmqim.topology.user_settings import JwtSettings

OLD, NEW, OTHER = (
    f"the-{word}-secret-of-more-than-thirty-two-bytes" for word in ("old", "new", "x")
)
WRAPPED = "w" * 64 + "\n" + "r" * 22 + "=="
SETTINGS = JwtSettings(("HS256",), "app", ("chat",), secret_file="jwt.secret")
NOW = 100_000
TOPOLOGY = """
cluster = "a"
gateway = [{ name = "gateway-1", listeners = ["ws://127.0.0.1:5200"] }]
router = [{ name = "router-1" }]
storage = [{ name = "storage-1" }]
[jwt]
algorithms = ["HS256"]
issuer = "app"
audience = "chat"
"""
DEFAULTS = 'defaults = "0.8"\n'
IN_FILE = 'secret_file = "jwt.secret"'


@pytest.fixture(autouse=True)
def file(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return tmp_path / "jwt.secret"


def checker_of(text, by_line=True, checker=None):
    checker = checker or JwtChecker(SETTINGS, [])
    checker.take_local_keys(keys_in_secret(text, SETTINGS, by_line=by_line), NOW - 10_000)
    return checker


def logs_in(checker, secret, **changes):
    claims = {"sub": "ann", "iss": "app", "aud": "chat", "iat": 99, "exp": 200} | changes
    verdict = checker.check(
        signed_jwt(claims, secret), UserRow("ann", True), 0, NOW, has_waited=False
    )
    return isinstance(verdict, Accepted)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("between", ["\n", "\r\n", " \r\n\r\n\t", "\n\ufeff", "\n# since May\n"])
def test_each_line_is_a_secret_only_with_the_defaults(file, encoding, between):
    file.write_bytes(f"\n{OLD}{between}{NEW}\r\n".encode(encoding))
    for by_line in (True, False):
        found = read_local_keys(SETTINGS, by_line=by_line)
        checker = JwtChecker(SETTINGS, found.keys)
        assert [logs_in(checker, one) for one in (OLD, NEW, OTHER)] == [by_line, by_line, False]
        assert len(found.warnings) == (not by_line)


@pytest.mark.parametrize("text", [WRAPPED, "a" * 20 + "\n\n" + "b" * 20, "\n".join([OLD] * 16)])
def test_a_secret_of_several_lines_outlasts_the_defaults_and_a_new_secret(text):
    assert logs_in(checker_of(text, by_line=False), text)
    assert logs_in(checker_of(text), text)
    both = checker_of(f"{text}\n\n{NEW}")
    assert (logs_in(both, text), logs_in(both, NEW)) == (True, True)


@pytest.mark.parametrize(
    ("line", "warning"),
    [
        ("too short to be a secret", "line 2 of the JWT secret is too short"),
        ("# remove the old secret after the first of May", ""),
        ("---- BEGIN SSH2 ENCRYPTED PRIVATE KEY ----", "PEM or JSON"),
        ('"description": "the secret of the chat, for all hosts",', "PEM or JSON"),
    ],
)
def test_a_line_that_anybody_can_guess_is_no_secret(line, warning):
    text = f'{{\n{line}\n"k": "{OLD}"\n}}' if '"' in line else f"{OLD}\n{line}\n{NEW}"
    try:
        found = keys_in_secret(text, SETTINGS, by_line=True)
    except UsageError:  # PyJWT knows some of these forms, and refuses the whole text.
        assert warning == "PEM or JSON"
        return
    assert line.encode() not in [key.material for key in found.keys]
    assert [warning in one for one in found.warnings] == [True] * bool(warning)


def test_status_names_a_backend_that_signs_with_one_line_of_a_whole_secret():
    checker = checker_of(f"{OLD}\n{NEW}", by_line=False)
    assert not logs_in(checker, OLD)
    assert 'defaults = "0.8"' in checker.outage.problem(NOW)
    assert kind_of_report(checker.outage.problem(NOW)) is JWTS_REFUSED
    assert checker.outage.problem(NOW + REFUSALS_SHOWN_MS) == ""
    assert checker_of(OLD, by_line=False, checker=checker).outage.problem(NOW) == ""


def test_status_names_a_backend_that_still_signs_with_a_removed_secret():
    checker = checker_of(NEW, checker=checker_of(OLD))
    assert not logs_in(checker, OLD, iat=80)  # A user has kept this JWT.
    assert not logs_in(checker, OLD, aud="shop")
    assert checker.outage.problem(NOW) == ""
    assert not logs_in(checker, OLD)
    assert "still signs with the key that was removed" in checker.outage.problem(NOW)
    assert logs_in(checker, NEW)
    assert not logs_in(checker, OLD)  # Somebody has the leaked secret.
    assert checker.outage.problem(NOW) == ""


def test_a_stranger_causes_at_most_a_note():
    checker = checker_of(f"{OLD}\n{NEW}", by_line=False, checker=checker_of(OLD))
    for _ in range(20):
        assert not logs_in(checker, OTHER)
    assert checker.outage.problem(NOW) == ""
    [note] = checker.outage.notes(NOW)
    assert note.startswith("the last 20 JWTs were all refused, the latest for its signature")
    assert logs_in(checker, f"{OLD}\n{NEW}")
    assert checker.outage.notes(NOW) == []


def test_check_warns_of_several_lines_without_the_defaults(file, capsys):
    file.write_text(f"{OLD}\n{NEW}\n")
    for top, is_warned in (("", True), (DEFAULTS, False)):
        file.with_name("t.toml").write_text(top + TOPOLOGY + IN_FILE)
        assert main(["check", "t.toml"]) == main(["check", "t.toml", "--json"]) == 0
        *lines, facts = capsys.readouterr().out.partition("no faults\n")
        assert ("Warning: the JWT secret has several lines" in lines[0]) == is_warned
        assert ("several lines" in str(json.loads(facts)["notes"])) == is_warned


def data_with(text):
    data = DataFolder("zmqim-data")
    data.create()
    data.topology.write_text(text)
    return data


@pytest.mark.parametrize("old", [OLD, WRAPPED])
@pytest.mark.parametrize("place", [IN_FILE, "generate_secret = true"])
def test_two_steps_change_the_secret(file, capsys, old, place):
    data = data_with(DEFAULTS + TOPOLOGY + place)
    path = file if place == IN_FILE else data.secrets / "jwt_secret"
    path.write_text(f"{old}\n")
    path.chmod(0o640)
    assert main(["keys", "jwt", "forget"]) == 2
    assert main(["keys", "jwt", "new"]) == 0
    new = capsys.readouterr().out.strip()
    both = checker_of(path.read_text().strip())
    assert (logs_in(both, old), logs_in(both, new)) == (True, True)
    if place != IN_FILE:
        assert (main(["keys", "jwt"]), capsys.readouterr().out) == (0, f"{new}\n")
    assert main(["keys", "jwt", "forget"]) == 0
    assert (path.read_text(), path.stat().st_mode & 0o777) == (f"{new}\n", 0o640)


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (TOPOLOGY + IN_FILE, 'defaults = "0.8"'),
        (DEFAULTS + TOPOLOGY + 'secret_env = "SECRET"', "secret_file"),
        (DEFAULTS + TOPOLOGY.partition("[jwt]")[0], "no [jwt]"),
        (DEFAULTS + TOPOLOGY + IN_FILE, "10 lines or more"),
    ],
)
def test_a_step_that_would_log_users_out_changes_nothing(file, capsys, text, said):
    data_with(text)
    file.write_text(before := "".join(f"{OLD}{number}\n" for number in range(10)))
    assert main(["keys", "jwt", "new"]) == 2
    assert (said in capsys.readouterr().err, file.read_text()) == (True, before)
