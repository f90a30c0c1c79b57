// The parts of the pane that shows a conversation. The views find them by their ids.

import { element, icon } from "../../elements.js";
import { iconButton } from "../drawing.js";

/** @import { Context } from "../context.js" */

/** @param {Context} ui */
export function talkLayout(ui) {
  /** @param {string} name */
  const labelled = (name) => ({ "aria-label": ui.say(name) });
  const properties = {
    class: "talk",
    part: "conversation",
    role: "group",
    "aria-labelledby": "talk-name",
    hidden: true,
  };
  return element(
    "div",
    { id: "talk", ...properties },
    element(
      "div",
      { class: "talk-head", part: "header" },
      iconButton(ui, "back", "back", "back"),
      iconButton(ui, "close-thread", "back", "closeThread"),
      element("span", { id: "talk-face" }),
      element(
        "div",
        { class: "talk-title" },
        element("h2", { id: "talk-name", class: "truncate", tabindex: -1 }),
        element("p", { id: "talk-about", class: "muted small truncate" }),
      ),
      element("button", { id: "follow", class: "button small" }),
      iconButton(ui, "add-members", "people", "addMembers"),
      iconButton(ui, "show-details", "more", "details"),
      element("slot", { name: "header" }),
    ),
    element("button", { id: "pins", class: "pins", hidden: true }),
    element("button", { id: "threads", class: "pins", "aria-haspopup": "dialog", hidden: true }),
    element(
      "div",
      { id: "scroll", class: "scroll-area", tabindex: 0, role: "log", ...labelled("messages") },
      element("ol", { id: "messages", part: "messages" }),
    ),
    element(
      "div",
      { class: "below-messages" },
      element("p", { id: "typing", class: "typing small muted", role: "status" }),
      element("button", { id: "newest", class: "newest button small", dir: "auto", hidden: true }),
    ),
    element(
      "div",
      { id: "subject", class: "subject", hidden: true },
      element(
        "p",
        { class: "quote" },
        element("strong", { id: "subject-title", class: "truncate" }),
        element("span", { id: "subject-text", class: "truncate", dir: "auto" }),
      ),
      iconButton(ui, "end-subject", "close", "cancel"),
    ),
    element("ul", { id: "tray", class: "tray", hidden: true, ...labelled("filesToSend") }),
    composerLayout(ui),
    element("p", { id: "drop", class: "drop", hidden: true }, ui.say("dropHere")),
  );
}

/** @param {Context} ui */
function composerLayout(ui) {
  const field = {
    id: "text",
    rows: 1,
    dir: "auto",
    "aria-autocomplete": "list",
    "aria-controls": "offers",
  };
  const emoji = iconButton(ui, "add-emoji", "smile", "emoji");
  emoji.setAttribute("part", "emoji-button");
  emoji.setAttribute("aria-haspopup", "dialog");
  return element(
    "form",
    { id: "composer", class: "composer", part: "composer" },
    element("ul", {
      id: "offers",
      class: "offers",
      role: "listbox",
      "aria-label": ui.say("people"),
      hidden: true,
    }),
    element("input", { id: "file", type: "file", multiple: true, hidden: true }),
    iconButton(ui, "add-file", "clip", "addFile"),
    iconButton(ui, "add-picture", "picture", "addPicture"),
    emoji,
    element("slot", { name: "tools" }),
    element("textarea", { ...field, "aria-label": ui.say("writeHere") }),
    iconButton(ui, "record", "microphone", "record"),
    iconButton(ui, "drop-note", "close", "dropNote"),
    element(
      "p",
      { id: "note", class: "voice-note", hidden: true },
      element("span", { id: "note-state", class: "truncate" }),
      element("span", { id: "note-length", role: "timer" }),
    ),
    element(
      "button",
      { id: "send", class: "send", "aria-label": ui.say("send"), title: ui.say("send") },
      icon("send"),
    ),
  );
}
