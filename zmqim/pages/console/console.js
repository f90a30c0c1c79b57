// The console: shows one view at a time. The address after # names it: #/user/ada.

import { element, icon } from "../elements.js";
import "../frame.js";
import { translate } from "../words.js";
import { showAudit } from "./audit.js";
import { showChannel } from "./channel.js";
import { showConnections } from "./connections.js";
import { showHealth } from "./health.js";
import { hasScope } from "./key.js";
import { showLetters } from "./letters.js";
import { showMessage } from "./message.js";
import { showReports } from "./reports.js";
import { showSearch } from "./search.js";
import { tenant, tenantField } from "./tenant.js";
import { say } from "./texts.js";
import { showUsage } from "./usage.js";
import { showUser } from "./user.js";

/** For each view its icon, the function that fills the page, and perhaps another title. The function
 * gets the place, the words of the address after the name, and a signal that is aborted when the
 * view ends. */
const ALL_VIEWS = {
  health: ["pulse", showHealth],
  connections: ["people", showConnections],
  reports: ["mute", showReports],
  audit: ["book", showAudit],
  usage: ["disk", showUsage],
  user: ["person", showUser, "users"],
  channel: ["chat", showChannel, "channels"],
  search: ["search", showSearch],
  message: ["send", showMessage],
  letters: ["warning", showLetters],
};
const VIEWS = hasScope("read") ? ALL_VIEWS : { reports: ALL_VIEWS.reports, audit: ALL_VIEWS.audit };
/** The views that a chosen tenant does not limit. */
const OF_CLUSTER = ["health", "letters"];
const titleOf = (name) => say(VIEWS[name][2] ?? name);
const place = document.querySelector("#view");
const links = Object.entries(VIEWS).map(([name, [mark]]) =>
  element("a", { href: `#/${name}`, "data-view": name }, icon(mark), titleOf(name)),
);
let ending = new AbortController();

translate(say);
document.title = say("console");
document.querySelector(".views").append(...[tenantField(show), ...links].filter(Boolean));
addEventListener("hashchange", show);
show();

function show() {
  ending.abort();
  ending = new AbortController();
  document.querySelector("dialog[data-action]")?.close(); // Its button acts on the old view.
  const [, asked, ...words] = location.hash.split("/").map(wordOf);
  const name = Object.hasOwn(VIEWS, asked) ? asked : Object.keys(VIEWS)[0];
  for (const link of links) {
    if (link.dataset.view === name) {
      link.setAttribute("aria-current", "page");
      link.scrollIntoView({ block: "nearest", inline: "center" }); // On a phone the row is too wide.
    } else link.removeAttribute("aria-current");
  }
  place.replaceChildren(element("h1", {}, titleOf(name), tenant() && !OF_CLUSTER.includes(name) ? ` · ${tenant()}` : null));
  place.focus({ preventScroll: true });
  VIEWS[name][1](place, words, ending.signal);
}

/** Return a word of the address. A word that somebody wrote by hand may have a plain %. */
function wordOf(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
