"""Reading a topology file: values, ports, notes, and all faults at once with key and line."""

from __future__ import annotations

from pathlib import Path

import pytest
from helpers.machine.ordinary_user import ordinary_user
from hypothesis import given
from hypothesis import strategies as st

from zmqim import limits
from zmqim.base.formats.toml_tables import Document
from zmqim.chat.codes import ChannelType
from zmqim.errors import TopologyError, UsageError
from zmqim.topology import Topology, find, is_loopback, load, parse, shipped, shipped_names
from zmqim.topology.chat_settings import CHANNEL_TYPES
from zmqim.topology.webhook_settings import EVENTS, HookSettings, WebhookSettings, settings_of

BASE = """cluster = "test"
[[gateway]]
name = "gateway-1"
listeners = ["wkproto://127.0.0.1:5100"]
[[router]]
name = "router-1"
[[storage]]
name = "storage-1"
"""


def faults(text: str, **given: bool) -> list[tuple[int, str, str]]:
    with pytest.raises(TopologyError) as found:
        parse(text, "t.toml", **given)
    assert found.value.exit_code == 2
    return list(found.value.faults)


def only_fault(text: str) -> tuple[int, str, str]:
    found = faults(text)
    assert len(found) == 1, found
    return found[0]


def test_the_least_topology_gets_every_default() -> None:
    topology = parse(BASE, "t.toml")
    assert topology.partitions == limits.PARTITIONS_DEFAULT
    assert topology.replicas == 1
    assert topology.data_folder == "zmqim-data"
    assert topology.limits.sends_per_second == limits.SENDS_PER_SECOND_MAX
    assert topology.limits.disk_free_min_bytes == limits.DISK_FREE_MIN_BYTES
    assert topology.storages[0].zone == "localhost"
    assert topology.storages[0].weight == 1
    assert len(topology.cluster_id) == 16


def test_processes_start_storages_first_and_gateways_last() -> None:
    names = [process.name for process in parse(BASE, "t.toml").processes()]
    assert names == ["storage-1", "router-1", "gateway-1"]


def test_bus_ports_are_given_out_in_the_order_of_the_file_two_for_each() -> None:
    text = """cluster = "test"
bus_port = 7000
[[storage]]
name = "storage-1"
[[gateway]]
name = "gateway-1"
listeners = ["ws://127.0.0.1:5200"]
[[router]]
name = "router-1"
[[storage]]
name = "storage-2"
address = "tcp://127.0.0.1:9000"
[[router]]
name = "router-2"
"""
    topology = parse(text, "t.toml")
    assert {p.name: (p.address, p.pub_address) for p in topology.processes()} == {
        "storage-1": ("tcp://127.0.0.1:7000", "tcp://127.0.0.1:7001"),
        "gateway-1": ("tcp://127.0.0.1:7002", "tcp://127.0.0.1:7003"),
        "router-1": ("tcp://127.0.0.1:7004", "tcp://127.0.0.1:7005"),
        "storage-2": ("tcp://127.0.0.1:9000", "tcp://127.0.0.1:9001"),
        "router-2": ("tcp://127.0.0.1:7006", "tcp://127.0.0.1:7007"),
    }


def test_all_faults_are_reported_at_once_with_line_and_key() -> None:
    text = """cluster = "A b"
partitons = 3
partitions = 7
replicas = "three"

[[gateway]]
name = "one"
host = "x"
listeners = [
    "foo://127.0.0.1:2",   # no such plug-in
    "ws://127.0.0.1",
    5,
]

[[router]]
name = "one"

[[storage]]
name = "run"
address = "10.0.0.1:65535"
weight = 0

[limits]
sends_per_secnd = 4
"""
    found = {(line, key): description for line, key, description in faults(text)}
    assert set(found) == {
        (1, "cluster"),
        (2, "partitons"),
        (3, "partitions"),
        (4, "replicas"),
        (8, "gateway[0].host"),
        (10, "gateway[0].listeners[0]"),
        (11, "gateway[0].listeners[1]"),
        (9, "gateway[0].listeners[2]"),
        (16, "router[0].name"),
        (19, "storage[0].name"),
        (20, "storage[0].address"),
        (21, "storage[0].weight"),
        (24, "limits.sends_per_secnd"),
    }
    assert "did you mean 'partitions'" in found[2, "partitons"]
    assert "did you mean 'sends_per_second'" in found[24, "limits.sends_per_secnd"]
    assert "power of two" in found[3, "partitions"]
    assert "line 7" in found[16, "router[0].name"]
    assert "installed: http, webhook, wkproto, ws" in found[10, "gateway[0].listeners[0]"]


def test_the_message_names_the_file_and_counts_the_faults() -> None:
    with pytest.raises(TopologyError, match=r"x\.toml: 1 fault\n  line 1: partitions: 3 is not"):
        parse("partitions = 3\n" + BASE, "x.toml")


def test_a_text_that_is_no_toml_is_a_fault_with_its_line() -> None:
    line, key, description = only_fault('cluster = "a"\nreplicas = = 3\n')
    assert (line, key) == (2, "TOML")
    assert description == "invalid value: replicas = = 3"
    assert only_fault("a = [\n\n")[0] == 3


@pytest.mark.parametrize(
    ("typed", "line", "words"),
    [
        (BASE.replace('"test"', "“test”"), 1, "U+201C, left double quotation mark) has no"),
        (BASE.replace('"test"', '"test”'), 1, "U+201D"),
        (
            BASE.replace('5100"]', '5100"，]'),
            4,
            "fullwidth comma) has no meaning here: type ,",
        ),
        (
            BASE.replace("name = ", "name =\u00a0", 1),
            3,
            "(U+00A0, no-break space): type a",
        ),
        ("replicas：1\n" + BASE, 1, "fullwidth colon) has no meaning here: type ="),
        ("replicas （1）\n" + BASE, 1, "parenthesis) is allowed only in quotation marks"),
        (BASE.replace("name", "\u200bname", 1), 3, "invisible character (U+200B, zero width space"),
        (BASE.replace("name", "имя", 1), 3, "is allowed only in quotation marks"),
        (BASE.replace('"test"', '"test'), 1, "a quotation mark is missing"),
    ],
)
def test_a_sign_that_looks_right_is_named_with_its_line(typed: str, line: int, words: str) -> None:
    found, key, description = only_fault(typed)
    assert (found, key) == (line, "TOML")
    assert words in description


@pytest.mark.parametrize(
    "value", ["{ a = 1, }", "[{ a = 1,\nb = 2 }]", '"\\e"', '"""\\x41"""', "07:30", "{ # why\n}"]
)
def test_toml_that_only_a_later_python_reads_is_rejected(value: str) -> None:
    assert [one[:2] for one in Document(f"\nkey = {value}\n").faults] == [(2, "TOML")]


@pytest.mark.parametrize(
    "value",
    ["{ a = [\n1,\n] }", '{ a = """\n,}""" }', "'\\e'", '"\\\\x"', "1 # {", "07:30:00", "[1,\r\n]"],
)
def test_toml_that_only_looks_newer_is_read(value: str) -> None:
    assert not Document(f"key = {value}\nat = 2020-01-01T07:30:00+08:00\n").faults


@pytest.mark.parametrize("value", ['"""a""""  # "}', "['''a''''', ']]]']"])
def test_a_long_string_may_end_with_quotes(value: str) -> None:
    assert not Document(f"key = {value}\n").faults


def test_signs_beyond_ascii_may_stand_in_strings_and_comments() -> None:
    typed = BASE + '# “a comment”，\n[data]\nfolder = "数据＝"\n'
    assert parse(typed, "t.toml").data_folder == "数据＝"
    assert only_fault(typed + "replicas ＝ 1\n")[0] == 12


def test_a_repeated_key_is_reported_with_both_lines() -> None:
    twice = "is also on line 1: remove one of them"
    assert only_fault('cluster = "a"\n' + BASE) == (2, "cluster", twice)
    tables = BASE + "[limits]\n[data]\n[limits]\n"
    assert only_fault(tables) == (11, "limits", "is also on line 9: remove one of them")


def test_an_unknown_table_is_named_with_its_line() -> None:
    assert only_fault(BASE + '[[stroage]]\nname = "storage-2"\n') == (
        9,
        "stroage",
        "unknown key (did you mean 'storage'?)",
    )


@pytest.mark.parametrize("address", ["tcp://10.0.0.1", "10.0.0.1:5600", "10.0.0.1 "])
def test_the_address_of_a_machine_has_no_scheme_and_port(address: str) -> None:
    text = f'insecure_bus = true\n{BASE}[[host]]\nname = "a"\naddress = "{address}"\n'
    line, key, description = only_fault(text)
    assert (line, key) == (12, "host[0].address")
    assert "is not the address of a machine" in description


@pytest.mark.parametrize("address", ["0.0.0.0", "localhost:http", "127.0.0.1:99999"])
def test_the_address_of_the_metrics_needs_a_host_and_a_port(address: str) -> None:
    line, key, description = only_fault(f'metrics = "{address}"\n{BASE}')
    assert (line, key) == (1, "metrics")
    assert "write HOST:PORT" in description


def test_an_advertised_websocket_that_browsers_reject_is_a_note() -> None:
    text = BASE.replace(
        '"wkproto://127.0.0.1:5100"', '{ url = "ws://127.0.0.1:5200", advertise = "%s" }'
    )
    (note,) = parse(text % "chat.example.com", "t.toml").notes()
    assert "begins with ws:// or wss://" in note
    assert parse(text % "wss://chat.example.com", "t.toml").notes() == ()


@pytest.mark.parametrize(
    ("old", "new", "key", "words"),
    [
        ('cluster = "test"\n', "", "file", "cluster is missing"),
        ('name = "router-1"', "", "router[0]", "name is missing"),
        ('[[router]]\nname = "router-1"\n', "", "file", "there is no [[router]]"),
        ("[[router]]", "[router]", "router", "must be an array"),
        ('cluster = "test"', 'cluster = ""', "cluster", "must not be empty"),
        (":5100", ":0", "gateway[0].listeners[0]", "needs a port"),
        (":5100", ":99999", "gateway[0].listeners[0]", "needs a port"),
        (
            ":5100",
            ":5100/path",
            "gateway[0].listeners[0]",
            "has a path: write only wkproto://HOST:PORT",
        ),
        (":5100", ":5100?a=1", "gateway[0].listeners[0]", "has a query: write only wkproto"),
        ("wkproto://127", "127", "gateway[0].listeners[0]", "is not a URL"),
        ("5100", "5100 ", "gateway[0].listeners[0]", "begins or ends with a space"),
        ("1:5100", "1：5100", "gateway[0].listeners[0]", "U+FF1A, fullwidth colon"),
        ("wkproto://127.0.0.1:5100", "http://[::1", "gateway[0].listeners[0]", "is not a URL"),
        ("wkproto://127.0.0.1:5100", "http://:80", "gateway[0].listeners[0]", "needs a host"),
        ('"wkproto://127.0.0.1:5100"', "", "gateway[0]", "listeners is missing"),
        ('"wkproto://127.0.0.1:5100"', "{ ur = 1 }", "gateway[0].listeners[0]", "url is missing"),
        ('name = "storage-1"', 'name = "logs"', "storage[0].name", "of zmqim's own"),
        ('name = "storage-1"', 'name = "Storage"', "storage[0].name", "must be 1 to 32"),
        ("[[router]]", "[[router]]\naddress = 'nowhere'", "router[0].address", "not an address"),
    ],
)
def test_each_kind_of_fault_has_its_description(old: str, new: str, key: str, words: str) -> None:
    found = faults(BASE.replace(old, new, 1))
    assert any(at == key and words in description for _, at, description in found), found


@pytest.mark.parametrize(
    ("text", "key"),
    [
        (BASE.replace("5100", "5600"), "gateway[0].listeners"),
        (BASE.replace("5100", "5605"), "gateway[0].listeners"),
        (
            BASE.replace('5100"]', '5100", "ws://0.0.0.0:5100"]'),
            "gateway[0].listeners",
        ),
        (BASE + 'address = "127.0.0.1:5603"\n', "storage[0].address"),
    ],
)
def test_two_sockets_of_a_machine_with_the_same_port_are_a_fault(text: str, key: str) -> None:
    assert only_fault(text)[1] == key
    assert "is taken by" in only_fault(text)[2]


def test_a_bus_beyond_loopback_needs_a_key_unless_the_topology_allows_none() -> None:
    outside = BASE + 'address = "10.0.0.5:7000"\n'
    encrypted = parse(outside, "t.toml")
    assert encrypted.needs_bus_key
    assert encrypted.notes() == ()
    allowed = parse("insecure_bus = true\n" + outside, "t.toml")
    assert not allowed.needs_bus_key
    assert any("not encrypted" in note for note in allowed.notes())
    assert allowed.notes(has_bus_key=True) == ()


def test_on_loopback_a_bus_key_is_a_choice() -> None:
    assert not parse(BASE, "t.toml").needs_bus_key
    assert parse("encrypt_bus = true\n" + BASE, "t.toml").needs_bus_key
    _, key, description = only_fault("encrypt_bus = true\ninsecure_bus = true\n" + BASE)
    assert (key, "contradicts" in description) == ("insecure_bus", True)


def test_several_hosts_need_a_host_for_each_process_and_a_given_api_key() -> None:
    text = "insecure_bus = true\n" + BASE
    for name, address in (("left", "10.0.0.1"), ("right", "10.0.0.2")):
        text += f'[[host]]\nname = "{name}"\naddress = "{address}"\n'
    found = faults(text)
    assert [key for _, key, _ in found] == [
        "api_key_file",
        "gateway[0]",
        "router[0]",
        "storage[0]",
    ]
    line, _, description = found[0]
    assert text.split("\n")[line - 1].startswith("cluster")
    assert "API key must be given" in description
    assert all(
        "API key" not in description for _, _, description in faults(text, api_key_given=True)
    )
    assert all("API key" not in s for _, _, s in faults('api_key_file = "k"\n' + text))


def test_limits_are_checked_against_each_other() -> None:
    line, key, description = only_fault(BASE + "[limits]\ndisk_free_warn_bytes = 1\n")
    assert (line, key) == (10, "limits.disk_free_warn_bytes")
    assert "below disk_free_min_bytes" in description


def test_the_auditor_can_be_switched_off_and_its_days_are_whole() -> None:
    assert parse(BASE, "t.toml").limits.audit_days == 7
    assert parse(BASE + "[limits]\naudit_days = 0\n", "t.toml").limits.audit_days == 0
    for wrong in ("-1", "0.5", '"weekly"'):
        _, key, _ = only_fault(BASE + f"[limits]\naudit_days = {wrong}\n")
        assert key == "limits.audit_days"


def test_the_cluster_id_follows_name_and_id_line() -> None:
    ids = {
        parse(text, "t.toml").cluster_id
        for text in (BASE, 'id = "x"\n' + BASE, BASE.replace('"test"', '"other"'))
    }
    assert len(ids) == 3


def test_clients_get_the_advertised_address() -> None:
    text = BASE.replace(
        '"wkproto://127.0.0.1:5100"',
        '{ url = "wkproto://127.0.0.1:5100", advertise = "chat.example.com:5100" }, '
        '"ws://127.0.0.1:5200"',
    )
    first, second = parse(text, "t.toml").gateways[0].listeners
    assert first.advertise == "chat.example.com:5100"
    assert first.url == "wkproto://127.0.0.1:5100"
    assert second.advertise == "ws://127.0.0.1:5200"


@pytest.mark.parametrize("listener", ['" ws://127.0.0.1:5200"', '{ url = " ws://127.0.0.1:5200" }'])
def test_a_space_may_stand_before_the_url_of_a_listener(listener: str) -> None:
    text = BASE.replace('"wkproto://127.0.0.1:5100"', listener)
    (found,) = parse(text, "t.toml").gateways[0].listeners
    assert found.url == found.advertise == "ws://127.0.0.1:5200"


HOOK = '{ url = "webhook://127.0.0.1:9000/im", name = "im", secret_file = "s" }'


def with_hook(hook: str) -> str:
    return BASE.replace('"wkproto://127.0.0.1:5100"', f'"wkproto://127.0.0.1:5100", {hook}')


def test_a_http_listener_may_serve_the_load_driver_and_no_other_does() -> None:
    url = '"wkproto://127.0.0.1:5100"'
    for switch, settings in (("true", (("bench", "yes"),)), ("false", ())):
        text = BASE.replace(url, f'{{ url = "http://127.0.0.1:5001", bench = {switch} }}')
        [listener] = parse(text, "t.toml").gateways[0].listeners
        assert (listener.url, listener.settings) == ("http://127.0.0.1:5001", settings)
    _, key, description = only_fault(BASE.replace(url, f"{{ url = {url}, bench = true }}"))
    assert (key, description) == ("gateway[0].listeners[0].bench", "unknown key")
    text = BASE.replace(url, '{ url = "http://127.0.0.1:5001", bench = "on" }')
    assert only_fault(text)[2] == "must be true or false, not 'on'"


def test_an_http_listener_has_pages_unless_the_topology_says_no() -> None:
    url = '"wkproto://127.0.0.1:5100"'
    for switch, has_pages in (("true", True), ("false", False)):
        text = BASE.replace(url, f'{{ url = "http://127.0.0.1:5001", pages = {switch} }}')
        assert parse(text, "t.toml").gateways[0].listeners[0].has_pages is has_pages
    assert not parse(BASE, "t.toml").gateways[0].listeners[0].has_pages
    _, key, description = only_fault(BASE.replace(url, f"{{ url = {url}, pages = false }}"))
    assert (key, description) == ("gateway[0].listeners[0].pages", "unknown key")


def test_a_webhook_is_a_listener_with_a_path_and_settings() -> None:
    hook = HOOK.replace(" }", ', events = ["msg.offline"], timeout_ms = 900, tls = true }')
    listener = parse(with_hook(hook), "t.toml").gateways[0].listeners[1]
    assert (listener.url, listener.connects) == ("webhook://127.0.0.1:9000/im", True)
    settings = settings_of(dict(listener.settings))
    assert settings == WebhookSettings("im", "s", "", ("msg.offline",), 900, True)


def test_by_default_a_webhook_gets_all_events() -> None:
    listener = parse(with_hook(HOOK), "t.toml").gateways[0].listeners[1]
    assert settings_of(dict(listener.settings)).events == EVENTS


@pytest.mark.parametrize(
    ("hook", "words"),
    [
        ('"webhook://127.0.0.1:9000"', "a webhook needs more settings"),
        (HOOK.replace('name = "im", ', ""), "name is missing"),
        (HOOK.replace('"im"', '"I M"'), "must be 1 to 32 of"),
        (HOOK.replace(', secret_file = "s"', ""), "needs secret_file"),
        (HOOK.replace("secret_file", 'secret_env = "E", secret_file'), "and not both"),
        (HOOK.replace(" }", ', events = ["msg.notfy"] }'), "did you mean 'msg.notify'"),
        (HOOK.replace(" }", ", events = [] }"), "names no event"),
        (HOOK.replace(" }", ", timeout_ms = 99999999 }"), "is not between"),
        (HOOK.replace(" }", ", advertise = 1 }"), "unknown key"),
        (HOOK.replace("/im", "/im#1"), "has a fragment: write only webhook://HOST:PORT/PATH"),
        (f"{HOOK}, {HOOK}", "two webhooks named 'im'"),
    ],
)
def test_each_fault_of_a_webhook_has_its_description(hook: str, words: str) -> None:
    with pytest.raises(TopologyError) as caught:
        parse(with_hook(hook), "t.toml")
    assert words in str(caught.value)


def test_gateways_that_share_a_webhook_need_equal_settings() -> None:
    def both(second: str) -> str:
        gateway = f'[[gateway]]\nname = "gateway-2"\nlisteners = [{second}]\n[[router]]'
        return with_hook(HOOK).replace("[[router]]", gateway, 1)

    assert len(parse(both(HOOK), "t.toml").gateways) == 2
    with pytest.raises(TopologyError, match="has other settings in another gateway"):
        parse(both(HOOK.replace("9000", "9001")), "t.toml")


ASK = '[before_send]\nurl = "webhook://127.0.0.1:9000/ask"\nfail = "open"\nsecret_env = "S"\n'


@pytest.mark.parametrize(
    ("written", "path"), [("/im ", "/im"), ("/a\uff081\uff09", "/a\uff081\uff09")]
)
def test_the_url_of_a_webhook_may_have_any_path_and_end_with_a_space(
    written: str, path: str
) -> None:
    text = with_hook(HOOK.replace("/im", written)) + ASK.replace("/ask", written)
    topology = parse(text, "t.toml")
    assert topology.before_send is not None
    urls = {topology.gateways[0].listeners[1].url, topology.before_send.url}
    assert urls == {f"webhook://127.0.0.1:9000{path}"}


def test_before_send_is_one_application_for_all_gateways() -> None:
    hook = parse(BASE + ASK + "timeout_ms = 300\n", "t.toml").before_send
    assert hook == HookSettings("webhook://127.0.0.1:9000/ask", "", "S", 300, True, False)
    assert parse(BASE, "t.toml").before_send is None
    assert parse(BASE + ASK, "t.toml").notes() == ()
    far = ASK.replace("127.0.0.1", "10.0.0.7")
    assert "not encrypted" in parse(BASE + far, "t.toml").notes()[0]
    assert parse(f"{BASE}{far}tls = true\n", "t.toml").notes() == ()


@pytest.mark.parametrize(
    ("old", "new", "key", "words"),
    [
        ('fail = "open"\n', "", "before_send", "fail is missing"),
        ('"open"', '"ajar"', "before_send.fail", "neither"),
        ('secret_env = "S"\n', "", "before_send", "needs secret_file"),
        ("webhook://", "http://", "before_send.url", "is not a webhook"),
        (":9000", "", "before_send.url", "needs a port"),
        (":9000", "\uff1a9000", "before_send.url", "fullwidth colon"),
        ('"S"\n', '"S"\ntimeout_ms = 99_999\n', "before_send.timeout_ms", "is not between"),
        ('"S"\n', '"S"\nfails = 1\n', "before_send.fails", "did you mean 'fail'"),
    ],
)
def test_each_fault_of_before_send_has_its_description(
    old: str, new: str, key: str, words: str
) -> None:
    _, found, description = only_fault(BASE + ASK.replace(old, new))
    assert found == key
    assert words in description


def test_an_unencrypted_webhook_on_another_machine_is_a_note() -> None:
    hook = HOOK.replace("127.0.0.1:9000", "10.0.0.7:9000")
    assert "not encrypted: messages go there" in parse(with_hook(hook), "t.toml").notes()[0]
    assert parse(with_hook(hook.replace(" }", ", tls = true }")), "t.toml").notes() == ()


@pytest.mark.promise("P10")
def test_an_http_listener_without_a_key_beyond_loopback_is_a_note() -> None:
    def with_key(value: str, host: str = "127.0.0.1", scheme: str = "http") -> str:
        url = f"{scheme}://{host}:5001"
        return BASE.replace('5100"]', f'5100", {{ url = "{url}", key = {value} }}]')

    for value, needs_key in (("true", True), ("false", False)):
        topology = parse(with_key(value), "t.toml")
        assert [one.needs_key for one in topology.gateways[0].listeners] == [True, needs_key]
        assert topology.notes() == ()
    for host in ("10.0.0.7", "0.0.0.0", "im.example"):
        assert parse(with_key("true", host), "t.toml").notes() == ()
        [note] = parse(with_key("false", host), "t.toml").notes()
        assert note.startswith(f"http://{host}:5001 of gateway-1 needs no API key (key = false)")
    assert only_fault(with_key("false", scheme="ws"))[1:] == (
        "gateway[0].listeners[1].key",
        "unknown key",
    )
    assert only_fault(with_key('"off"'))[1] == "gateway[0].listeners[1].key"


def with_listener(table: str) -> str:
    return BASE.replace('5100"]', f'5100", {table}]')


@pytest.mark.parametrize("scheme", ["wkproto+tls", "wss", "https"])
def test_a_listener_with_tls_needs_a_certificate(scheme: str) -> None:
    url = f"{scheme}://127.0.0.1:5443"
    text = with_listener(f'{{ url = "{url}", tls_cert = "a.pem", tls_key = "a.key" }}')
    listener = parse(text, "t.toml").gateways[0].listeners[1]
    assert (listener.url, listener.has_tls) == (url, True)
    assert listener.settings == (("tls_cert", "a.pem"), ("tls_key", "a.key"))
    assert only_fault(with_listener(f'{{ url = "{url}" }}'))[2] == "tls_cert is missing"
    assert "needs a certificate: { url = " in only_fault(with_listener(f'"{url}"'))[2]


def test_a_certificate_without_a_scheme_for_tls_is_a_fault() -> None:
    text = with_listener('{ url = "ws://127.0.0.1:5443", tls_cert = "a.pem" }')
    assert only_fault(text)[2] == "has no effect with ws://: write wss:// in the url"


def test_a_plugin_named_wss_does_tls_itself() -> None:
    text = with_listener('"wss://127.0.0.1:5443"')
    topology = parse(text, "t.toml", schemes={"wkproto", "ws", "wss"})
    assert not topology.gateways[0].listeners[1].has_tls


@pytest.mark.parametrize("host", ["0.0.0.0", "[::]"])
def test_a_listener_on_every_address_without_advertise_is_a_note(host: str) -> None:
    text = BASE.replace("127.0.0.1", host)
    (note,) = parse(text, "t.toml").notes()
    assert note.startswith(f"wkproto://{host}:5100 of gateway-1 has no advertise")
    named = text.replace(
        f'"wkproto://{host}:5100"', f'{{ url = "wkproto://{host}:5100", advertise = "a:5100" }}'
    )
    assert parse(named, "t.toml").notes() == ()


@pytest.mark.promise("P10")
def test_a_short_api_key_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ZMQIM_API_KEY", "k" * 15)
    with pytest.raises(UsageError, match="ZMQIM_API_KEY has 15 characters, fewer than 16"):
        load(shipped("quickstart.toml"))
    assert load(shipped("quickstart.toml"), key_needed=False)
    monkeypatch.setenv("ZMQIM_API_KEY", "k" * 16)
    assert load(shipped("quickstart.toml"))


def test_a_topology_that_runs_can_be_read_without_its_key(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("ZMQIM_API_KEY", raising=False)
    assert load(shipped("two-hosts.toml"), key_needed=False)


def test_a_process_that_is_not_there_is_a_usage_error() -> None:
    with pytest.raises(UsageError, match="did you mean 'router-1'"):
        parse(BASE, "t.toml").process("route-1")


def test_quickstart_listens_on_this_machine_only() -> None:
    topology = load(shipped("quickstart.toml"))
    assert topology.notes() == ()
    listeners = [listener.url for listener in topology.gateways[0].listeners]
    assert listeners == ["wkproto://127.0.0.1:5100", "ws://127.0.0.1:5200", "http://127.0.0.1:5001"]
    assert topology.gateways[0].address == "tcp://127.0.0.1:5600"


def test_three_storages_has_every_kind_of_process_more_than_once() -> None:
    topology = load(shipped("three-storages.toml"))
    assert (len(topology.gateways), len(topology.routers), len(topology.storages)) == (2, 2, 3)
    ports = [[listener.port for listener in one.listeners] for one in topology.gateways]
    assert ports == [[5100, 5200, 5001], [5101, 5201, 5002]]
    assert topology.replicas == 3


def test_two_hosts_needs_its_keys(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("ZMQIM_API_KEY", raising=False)
    with pytest.raises(TopologyError, match="API key must be given"):
        load(shipped("two-hosts.toml"))
    monkeypatch.setenv("ZMQIM_API_KEY", "k" * 32)
    topology = load(shipped("two-hosts.toml"))
    assert topology.needs_bus_key
    assert topology.notes() == ()
    assert {process.host for process in topology.processes("left")} == {"left"}


def test_every_shipped_topology_opens_with_why_it_exists() -> None:
    assert shipped_names() == (
        "quickstart.toml",
        "three-hosts.toml",
        "three-storages.toml",
        "two-hosts.toml",
    )
    for name in shipped_names():
        assert shipped(name).read_text().startswith("# Why this exists: ")


def test_a_name_means_a_shipped_topology_only_when_there_is_no_such_file(tmp_path: Path) -> None:
    assert find("quickstart") == find("quickstart.toml") == shipped("quickstart.toml")
    assert find(str(tmp_path)) == tmp_path
    with pytest.raises(UsageError, match="There is no topology file"):
        load(find("nowhere.toml"))
    with pytest.raises(UsageError, match="cannot be read: Is a directory"):
        load(tmp_path)
    (tmp_path / "latin").write_bytes("cluster = 'büro'".encode("latin-1"))
    with pytest.raises(UsageError, match="line 1 is not UTF-8"):
        load(tmp_path / "latin")
    (tmp_path / "notepad").write_bytes(BASE.replace("\n", "\r\n").encode("utf-8-sig"))
    assert load(tmp_path / "notepad") == parse(BASE, "notepad")


def test_a_topology_in_a_closed_folder_gets_an_explanation(tmp_path: Path) -> None:
    closed = tmp_path / "closed"
    closed.mkdir(mode=0)
    with ordinary_user(), pytest.raises(UsageError, match="Permission denied"):
        load(find(str(closed / "topology.toml")))
    closed.rmdir()


def test_only_loopback_addresses_count_as_loopback() -> None:
    assert all(is_loopback(host) for host in ("127.0.0.1", "127.9.9.9", "localhost", "::1"))
    assert not any(is_loopback(host) for host in ("0.0.0.0", "10.0.0.1", "example.com"))


@given(st.text(max_size=200))
def test_any_text_is_a_topology_or_faults(text: str) -> None:
    _parse_or_faults(text)


@given(st.lists(st.sampled_from([*BASE.split("\n"), "[limits]", "x = 1", 'id = "a"']), max_size=14))
def test_any_shuffled_lines_are_a_topology_or_faults(lines: list[str]) -> None:
    _parse_or_faults("\n".join(lines))


def _parse_or_faults(text: str) -> None:
    found: Topology | tuple[tuple[int, str, str], ...]
    try:
        found = parse(text, "t.toml")
    except TopologyError as error:
        found = error.faults
    assert isinstance(found, Topology) or all(line >= 1 for line, _, _ in found)
    assert found


def test_retention_has_days_for_all_channels_and_for_single_types() -> None:
    tables = BASE + "[retention]\ndays = 90\ngroup = 30\nlive = 0\n"
    assert parse(tables, "t.toml").retention_days == ((0, 90), (2, 30), (9, 0))
    for text in (BASE, BASE + "[retention]\ndays = 0\n"):
        assert parse(text, "t.toml").retention_days == ()
    assert [name.upper() for name in CHANNEL_TYPES] == [one.name for one in ChannelType]
    assert [one.value for one in ChannelType] == list(range(1, len(CHANNEL_TYPES) + 1))


@pytest.mark.parametrize(
    ("line", "text"),
    [
        ("groups = 30", "did you mean 'group'"),
        ("days = -1", "-1 is not between 0 and 36500"),
        ('days = "90"', "a whole number"),
    ],
)
def test_a_wrong_retention_is_explained(line: str, text: str) -> None:
    assert text in only_fault(BASE + f"[retention]\n{line}\n")[2]
