// The buttons about the own account: reports, a copy of the data, the deletion, and the logout.

import { element } from "../../elements.js";
import { ask, askYes } from "../dialogs.js";
import { forgetAll } from "../login/logout.js";
import { become, freeName } from "../login/person.js";
import { problemOf, say } from "../texts.js";
import { chat, hasOwnAccount } from "../user_calls.js";
import { button } from "./panel.js";
import { showOwnReports } from "./reports.js";

const DOWNLOAD_MS = 60_000;

/** Return a row for the dialog of the profile. */
export function accountRow(logOut) {
  const problem = element("p", { class: "hint bad", role: "alert" });
  const guarded = (work) => () => work().catch((error) => (problem.textContent = problemOf(error)));
  const own = [button("exportData", guarded(download)), button("eraseAccount", guarded(erase), "danger")];
  const leave = button("logOut", async () => (await askYes(say("logOutSure"), say("logOut"))) && logOut());
  const row = element("div", { class: "row" }, leave, button("myReports", showOwnReports), hasOwnAccount() && own);
  return element("div", {}, row, problem);
}

async function download() {
  const href = URL.createObjectURL(await (await chat.exportData()).blob());
  element("a", { href, download: "export.zip" }).click();
  setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_MS);
}

async function erase() {
  if (!(await askYes(say("eraseSure"), say("eraseAccount")))) return;
  await chat.eraseAccount();
  await forgetAll();
  await ask({ title: say("erased"), button: say("changePerson"), fields: [], read: () => true });
  become(await freeName(chat.uid));
}
