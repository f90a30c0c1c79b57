// The rules of a group, and an admin's measures against one member.

import { element } from "../../elements.js";
import { ask } from "../dialogs/dialogs.js";
import {
  button,
  buttons,
  choice,
  DAY,
  durationText,
  HOUR,
  setting,
  showPanel,
  timeText,
} from "../dialogs/panel.js";

/** @import { Admin } from "../../client/community/admin.js" */
/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Context } from "../context.js" */

const SLOW_SECONDS = [0, 10, 30, 60, 300, HOUR];
const MUTE_SECONDS = [600, HOUR, DAY, 7 * DAY];

/**
 * @param {Context} ui
 * @param {Conversation} group
 */
export function showRules(ui, group) {
  showPanel(
    ui,
    ui.say("rules"),
    async (act) => {
      const { rights, hideHistory, slowSeconds } = await group.rules();
      /** @param {(control: HTMLInputElement) => Parameters<Admin["setRules"]>[0]} rulesOf */
      const set = (rulesOf) => act((control) => group.admin.setRules(rulesOf(control)));
      /** @param {string} role */
      const holders = (role) => ui.say(role === "admin" ? "onlyAdmins" : "everybody");
      /** @param {[string, string]} right */
      const rightOf = ([name, role]) => {
        const onchange = set(({ value }) => ({ rights: { [name]: value } }));
        return setting(
          ui,
          `right_${name}`,
          choice(`right-${name}`, ["member", "admin"], role, holders, onchange),
        );
      };
      const pauses = [...new Set([...SLOW_SECONDS, slowSeconds])];
      /** @param {number} seconds */
      const pauseText = (seconds) => (seconds ? durationText(ui, seconds) : ui.say("off"));
      const slow = set(({ value }) => ({ slowSeconds: Number(value) }));
      const hide = set(({ checked }) => ({ hideHistory: checked }));
      return [
        ui.allows("joining") && Object.entries(rights).map(rightOf),
        ui.allows("reports") &&
          setting(ui, "slowMode", choice("slow-mode", pauses, slowSeconds, pauseText, slow)),
        ui.allows("joining") &&
          setting(
            ui,
            "hideHistory",
            element("input", {
              id: "hide-history",
              type: "checkbox",
              checked: hideHistory,
              onchange: hide,
            }),
          ),
      ];
    },
    group.id,
  );
}

/**
 * @param {Context} ui
 * @param {Conversation} group
 * @param {string} uid
 */
export function showMeasures(ui, group, uid) {
  const name = ui.personName(uid);
  /** @param {number} value */
  const textOf = (value) => durationText(ui, value);
  const seconds = choice("mute-seconds", MUTE_SECONDS, HOUR, textOf);

  /**
   * @param {HTMLElement} _
   * @param {HTMLDialogElement} dialog
   */
  async function expel(_, dialog) {
    const recall = element("input", { id: "recall-all", type: "checkbox" });
    const question = {
      title: ui.say("expelSure", { name }),
      button: ui.say("expel"),
      fields: [setting(ui, "recallAll", recall)],
    };
    if (!(await ask(ui, { ...question, read: () => true }))) return;
    await group.remove([uid], { forGood: true, recall: recall.checked });
    dialog.close();
  }

  showPanel(ui, ui.say("measuresOf", { name }), async (act) => {
    const mute = (await group.rules()).muted.find((one) => one.uid === uid);
    return [
      mute
        ? element("p", {}, ui.say("mutedUntil", { time: timeText(ui, mute.until) }))
        : setting(ui, "muteSeconds", seconds),
      buttons(
        button(ui, "expel", act(expel), "danger"),
        button(
          ui,
          mute ? "unmute" : "mute",
          act(() => group.admin.mute([uid], mute ? 0 : Number(seconds.value))),
        ),
      ),
    ];
  });
}
