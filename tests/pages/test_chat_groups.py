"""Three tabs in Chromium play names, groups, settings and blocks."""

import json
import re

import pytest
from helpers.real.axe import faults_of
from helpers.real.running_cluster import topology_text

from zmqim.topology.user_settings import UserFeature

pytestmark = [pytest.mark.needs_chromium, pytest.mark.needs_node]

PATHS = "import('../calls.js').then(({ calls }) => calls.map(one => one.path))"


def enter(page, selector, text):
    page.write(selector, text)
    page.press("Enter")


def rename(page, button, name):
    page.click(button)
    page.call("Input.insertText", text=name)
    page.press("Enter")


def select(page, selector, value):
    control = f"deep.querySelector('{selector}')"
    page.wait(f"{control} !== null")
    page.run(f"{control}.value = '{value}'; {control}.dispatchEvent(new Event('change'))")


def confirm(page, button):
    page.click(button)
    page.click("dialog .primary")


def wait_count(page, selector, count):
    page.wait(f"deep.querySelectorAll('{selector}').length === {count}")


def tabs_of(new_cluster, chromium, features, names, top=""):
    text = top + re.sub('("http:[^"]*")', r"{ url = \1, me = true }", topology_text())
    cluster = new_cluster(f"{text}[me]\nfeatures = {json.dumps(list(features))}\n").up()
    for uid, name in names.items():
        other = "ben" if uid == "ann" else "ann"
        link = f"{cluster.http}/chat/#key={cluster.api_key}&as=demo-{uid}&with=demo-{other}"
        page = chromium.open(link)
        rename(page, "#change-name", name)
        page.wait_text(name, "#me")
        yield page


def create_group(page):
    page.click("#new-chat")
    page.write("#people", "Ben, Cy")
    enter(page, "#group-name", "Trip")
    page.wait_text("You created the group", "#messages")


def test_three_tabs_play_names_groups_settings_and_blocks(new_cluster, chromium, tmp_path):
    names = {"ann": "Ann Lee", "ben": "Ben", "cy": "<b>Cy</b>"}
    ann, ben, cy = tabs_of(new_cluster, chromium, UserFeature, names, 'defaults = "0.8"\n')
    create_group(ann)
    assert "/me/group/create" in ann.run(PATHS)
    for page in (ben, cy):
        page.click("text=Trip")
    enter(cy, "#text", "a rude word")
    ben.wait_text("<b>Cy</b>", ".sender")

    cy.click("#show-details")
    wait_count(cy, ".members li", 3)
    wait_count(cy, ".members button, #rename, #disband, #add-members:not([hidden])", 0)
    select(cy, "#notify", "mentions")
    wait_count(cy, "#conversations .is-muted", 1)
    cy.click("#keep-on-top")
    wait_count(cy, "#conversations .is-pinned", 1)
    cy.click("#close-details")
    cy.click("#new-chat")
    enter(cy, "#people", "Ann")
    cy.wait_text("Ann Lee", "#talk-name")
    enter(ann, "#text", "Who drives?")
    wait_count(cy, ".unread.quiet", 1)
    assert not cy.run("document.title").startswith("(")
    enter(ann, "#text", "@cy, do you?")
    cy.wait_text("@ 2", ".unread:not(.quiet)")
    cy.reload()
    cy.wait_text("@ 2", "#conversations li:first-child")
    cy.wait_text("Ann Lee: @cy", "#conversations")
    cy.screenshot(tmp_path / "mention.png")
    for text, badge in (("Ben, do you?", "2"), ("@cy, or you?", "@ 2"), ("@cy, and you?", "@ 2")):
        ann.press("ArrowUp")
        ann.run("deep.querySelector('#text').select()")
        ann.call("Input.insertText", text=text)
        ann.press("Enter")
        ann.wait("deep.querySelector('#text').value === ''")
        cy.wait_text(text, "#conversations")
        cy.wait_text(badge, ".unread:not(.quiet)" if "@" in badge else ".unread.quiet")

    ann.click("#show-details")
    select(ann, "#role-demo-ben", "admin")
    wait_count(ben, "#add-members:not([hidden])", 1)
    confirm(ann, "#leave")
    ann.wait_text("Make somebody else an owner first", ".details")
    ann.screenshot(tmp_path / "owner.png")
    assert faults_of(ann, ".details") == []
    ben.click('[data-sequence="2"] .more')
    ben.click("text=Recall")
    ann.wait_text("Ben recalled a message", "#messages")
    ben.click("#show-details")
    rename(ben, "#rename", "Road trip")
    cy.click("text=Road trip")
    ben.show(dark=True, width=390)
    ben.screenshot(tmp_path / "admin.png")
    ben.show()
    ben.click("#remove-demo-cy")
    cy.wait_text("You are no longer in Road trip")
    wait_count(ann, ".members li", 2)
    ann.click("#close-details")

    cy.click("#new-chat")
    enter(cy, "#people", "Ann")
    cy.wait_text("Ann Lee", "#talk-name")
    for is_blocked in (True, False):
        cy.click("#show-details")
        cy.click("#block")
        wait_count(cy, "#block[checked]", int(is_blocked))
        cy.click("#close-details")
        ann.click("#add-members")
        enter(ann, "#people", "Cy")
        ann.wait_text(*(("demo-cy", ".toast.bad") if is_blocked else ("You added", "#messages")))
    cy.click("text=Road trip")

    confirm(ben, "#leave")
    wait_count(ben, ".conversation, .details", 0)
    ann.click("#show-details")
    wait_count(ann, ".members li", 2)  # The buttons move when Ben's line goes.
    confirm(ann, "#disband")
    cy.wait_text("This group was disbanded", "#talk-about")
    cy.screenshot(tmp_path / "disbanded.png")
    assert cy.errors == []
    for page in (ann, ben, cy):
        page.close()


def test_the_page_plays_the_backend_if_the_features_are_off(new_cluster, chromium):
    (ann,) = tabs_of(new_cluster, chromium, [], {"ann": "Ann Lee"})
    create_group(ann)
    ann.wait_text("demo-cy", "#talk-about")
    assert {"/group/create", "/me/conversation/overview"} <= set(ann.run(PATHS))
    ann.close()
    assert ann.errors == []
