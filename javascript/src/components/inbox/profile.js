// The dialog about the own account: name and avatar, last seen, reports, export, erasure and logout.

import { PERSON } from "../../client/message.js";
import { within } from "../../client/tasks.js";
import { element } from "../../elements.js";
import { communityDialogs } from "../community/on_demand.js";
import { askName, askYes } from "../dialogs/dialogs.js";
import { button, refusalOf, showPanel } from "../dialogs/panel.js";
import { avatarRow } from "../files/avatar_row.js";
import { forgetDrafts } from "../writing/drafts.js";
import { lastSeenRow } from "./last_seen.js";

/** @import { Context } from "../context.js" */

const DOWNLOAD_MS = 60_000;
const LEAVING_MS_MAX = 2_000;

/**
 * True if the dialog would offer anything.
 * @param {Context} ui
 */
export const hasProfile = (ui) =>
  Boolean(ui.host.logOut) || ["profiles", "last_seen", "reports", "account"].some(ui.allows);

/** @param {Context} ui */
export async function showProfile(ui) {
  const { chat } = ui;
  const rows = [lastSeenRow(ui), accountRow(ui)];
  if (!ui.allows("profiles")) return showPanel(ui, ui.say("changeName"), () => rows);
  const changes = {
    set: (/** @type {File} */ file) => chat.setAvatar(file),
    remove: () => chat.setProfile({ avatar: "" }),
  };
  const avatar = avatarRow(ui, { type: PERSON, id: chat.uid }, changes);
  const name = await askName(ui, "changeName", "shownName", chat.profile(chat.uid).name, [
    avatar,
    ...rows,
  ]);
  if (name !== null) await chat.setProfile({ name });
}

/** @param {Context} ui */
function accountRow(ui) {
  const problem = element("p", { class: "hint bad", role: "alert" });
  /**
   * @param {string} name
   * @param {(ui: Context, dialog: HTMLDialogElement | null) => Promise<void>} work
   * @param {string} [kind]
   */
  const action = (name, work, kind) => {
    const onclick = () =>
      work(ui, problem.closest("dialog")).catch((error) => {
        if (problem.isConnected) problem.textContent = refusalOf(ui, error);
        else ui.tell(error);
      });
    return button(ui, name, onclick, kind);
  };
  const row = element(
    "div",
    { class: "row" },
    Boolean(ui.host.logOut) && action("logOut", logOut),
    ui.allows("reports") &&
      button(
        ui,
        "myReports",
        ui.guarded(async () => (await communityDialogs(ui)).showOwnReports(ui)),
      ),
    ui.allows("account") && [
      action("exportData", download),
      action("eraseAccount", erase, "danger"),
    ],
  );
  return element("div", {}, row, problem);
}

/**
 * @param {Context} ui
 * @param {HTMLDialogElement | null} dialog
 */
async function logOut(ui, dialog) {
  if (!(await askYes(ui, ui.say("logOutSure"), ui.say("logOut")))) return;
  dialog?.close();
  forgetDrafts(ui.chat);
  await ui.guarded(async () => {
    // The app's function may leave the page.
    await ui.chat.forget();
    const leaving = (async () => ui.host.logOut?.())();
    // The function may still need the client, but it can fail or hang without a network.
    await within(LEAVING_MS_MAX, leaving).finally(() => ui.chat.close());
    await leaving;
  })();
}

/** @param {Context} ui */
async function download(ui) {
  const href = URL.createObjectURL(await (await ui.chat.exportData()).blob());
  element("a", { href, download: "export.zip" }).click();
  ui.later(() => URL.revokeObjectURL(href), DOWNLOAD_MS);
  ui.atEnd(() => URL.revokeObjectURL(href));
}

/**
 * @param {Context} ui
 * @param {HTMLDialogElement | null} dialog
 */
async function erase(ui, dialog) {
  if (!(await askYes(ui, ui.say("eraseSure"), ui.say("eraseAccount")))) return;
  await ui.chat.eraseAccount();
  dialog?.close();
  forgetDrafts(ui.chat);
  if (ui.emit("erased", {}, true)) ui.toast(ui.say("erased"));
}
