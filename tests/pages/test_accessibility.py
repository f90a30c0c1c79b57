"""axe-core finds no serious fault in the pages, in both themes."""

import pytest
from helpers.real.axe import serious_faults_of

from zmqim.client import BlockingBackend, text_payload

pytestmark = [pytest.mark.needs_chromium, pytest.mark.needs_node]


@pytest.fixture(scope="module", autouse=True)
def conversation(full_cluster):
    backend = BlockingBackend(full_cluster.http, full_cluster.api_key)
    backend.send("demo-ann", "demo-ben", text_payload("hello"))
    backend.send("demo-ben", "demo-ann", text_payload("see https://example.com"))
    for message in backend.history("demo-ann", "demo-ben"):
        backend.react("demo-ann", message, "👍")
        backend.pin("demo-ann", message)


@pytest.mark.parametrize(
    ("place", "text"),
    [
        ("/chat/#key={key}&as=demo-ann&with=demo-ben", "hello"),
        ("/console/#key={key}", "storage-1"),
        ("/#key={key}", "zmqim"),
    ],
)
def test_a_page_has_no_serious_fault(full_cluster, chromium, place, text):
    page = chromium.open(full_cluster.http + place.format(key=full_cluster.api_key))
    page.wait_text(text)
    faults = []
    for dark, width in ((False, 1280), (True, 1280), (False, 390)):
        page.show(dark=dark, width=width)
        faults += serious_faults_of(page)
    page.close()
    assert not faults, "\n".join(faults)
