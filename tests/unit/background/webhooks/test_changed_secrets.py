"""A running gateway takes a changed secret file, or names it."""

import asyncio
from types import SimpleNamespace

import structlog
from helpers.real.webhook_application import SECRET, Application

from zmqim.gateway.application.http_post import Poster
from zmqim.gateway.secret_files import watch_of
from zmqim.node.folders import api_key_notes
from zmqim.topology.webhook_settings import WebhookSettings


def test_a_new_secret_is_taken_and_a_bad_file_is_named(tmp_path):
    path, shown = tmp_path / "secret", {}
    settings = WebhookSettings("im", str(path), "", ("msg.notify",), 30_000, False)

    async def scenario():
        poster = Poster(f"webhook://127.0.0.1:{application.port}/im", settings, b"the old secret")
        port = SimpleNamespace(report=shown.__setitem__)
        watch = watch_of(settings, poster, port, structlog.get_logger())
        found = []
        for text in (SECRET, SECRET, SECRET[:20], "", "", SECRET, SECRET):
            path.write_text(text)
            watch.look()
            verdict = await poster.post("msg.notify", b"[]")
            found.append((verdict.why, str(path) in str(shown)))
        await poster.close()
        return found

    application = Application().start()
    try:
        well, named = ("", False), ("", True)
        refused = "HTTP status 401", False
        assert asyncio.run(scenario()) == [refused, well, well, well, named, named, well]
    finally:
        application.stop()


def test_a_changed_api_key_is_named(tmp_path):
    path, old, new = tmp_path / "key", "o" * 32, "n" * 32
    path.write_text(f"{old}\n")
    assert api_key_notes(path, old, "gateway-1") == []
    path.write_text(new)
    [note] = api_key_notes(path, old, "gateway-1")
    assert str(path) in note
    assert "zmqim restart gateway-1" in note
    assert new not in note
