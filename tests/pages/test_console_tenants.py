"""An operator limits the console to one tenant."""

from contextlib import closing

import pytest
from helpers.clients.http_calls import Api
from helpers.real.axe import serious_faults_of
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for

pytestmark = [pytest.mark.needs_chromium, pytest.mark.needs_node]

SETTINGS = 'partitions = 4\nchat.tenant_separator = ":"\nchat.shared_uids = ["bot"]'


@pytest.fixture
def site(tmp_path):
    """Two tenants with the same names. The ids of one contain the prefix of the other."""
    with closing(RunningCluster(tmp_path, topology_text(extra=SETTINGS) + "[search]\n")) as site:
        api = Api(site.up().http, site.api_key)
        for tenant in ("acme", "notacme"):
            eve, team = f"{tenant}:eve", {"channel_id": f"{tenant}:team", "channel_type": 2}
            api.done("/user/token", uid=eve, token="secret")
            api.done("/user/profile_set", uid=eve, name="Eve Troll")
            api.done("/channel", **team, subscribers=[eve])
            api.done("/group/update", **team, name="Sales")
            api.sent(eve, "bot", "hello", channel_type=1)
            api.done("/report/create", target_uid=eve, reason="spam")
            api.done("/user/send_ban", uid=eve, send_ban=1)
        search = "/plugins/wk.plugin.search/search"
        wait_for(lambda: api.done(search, payload={"content": "hello"})["total"] == 2, 60, "hits")
        yield site


def test_each_view_shows_only_the_chosen_tenant(site, chromium):
    page = chromium.open(f"{site.http}/console/#key={site.api_key}")
    page.wait("document.querySelector('.overview a')?.textContent === '2'")
    page.write("#tenant", "acme")
    page.press("Enter")
    page.wait("document.querySelector('.overview a')?.textContent === '1'")
    shown = "[...document.querySelectorAll('#view .label bdi')].map(one => one.textContent)"
    for view, ids in {
        "user": {"acme:eve"},
        "user//troll": {"acme:eve"},
        "user/notacme:eve": set(),
        "channel": {"acme:team", "acme:eve", "bot"},
        "channel/2/notacme:team": set(),
        "channel/2//sales": {"acme:team"},
        "reports": {"acme:eve"},
        "audit": {"acme:eve"},
        "usage": {"acme:eve"},
        "search/hello": {"acme:eve", "bot"},
    }.items():
        page.run(f"document.querySelector('#view').replaceChildren(); location.hash = '#/{view}'")
        page.wait_text("Eve Troll" if "acme:eve" in ids else "Sales" if ids else "not in", "#view")
        assert set(page.run(shown)) == ids, view
    # The server filters, or the hits of other tenants would fill all pages of the search.
    page.wait_text("Messages found: 1.", "#view")
    assert (serious_faults_of(page), page.errors) == ([], [])
    page.close()
