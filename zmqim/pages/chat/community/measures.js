// The rules of a group, and an admin's measures against one member.

import { element } from "../../elements.js";
import { ask } from "../dialogs.js";
import { personName } from "../faces.js";
import { say } from "../texts.js";
import { button, buttons, choice, DAY, durationText, HOUR, setting, showPanel, timeText } from "./panel.js";

const SLOW_SECONDS = [0, 10, 30, 60, 300, HOUR];
const MUTE_SECONDS = [600, HOUR, DAY, 7 * DAY];

export function showRules(group) {
  showPanel(say("rules"), async (act) => {
    const { rights, hideHistory, slowSeconds } = await group.rules();
    const set = (rulesOf) => act((control) => group.admin.setRules(rulesOf(control)));
    const holders = (role) => say(role === "admin" ? "onlyAdmins" : "everybody");
    const rightOf = ([name, role]) => {
      const onchange = set(({ value }) => ({ rights: { [name]: value } }));
      return setting(`right_${name}`, choice(`right-${name}`, ["member", "admin"], role, holders, onchange));
    };
    const pauses = [...new Set([...SLOW_SECONDS, slowSeconds])];
    const pauseText = (seconds) => (seconds ? durationText(seconds) : say("off"));
    const slow = set(({ value }) => ({ slowSeconds: Number(value) }));
    const hide = set(({ checked }) => ({ hideHistory: checked }));
    return [
      Object.entries(rights).map(rightOf),
      setting("slowMode", choice("slow-mode", pauses, slowSeconds, pauseText, slow)),
      setting("hideHistory", element("input", { id: "hide-history", type: "checkbox", checked: hideHistory, onchange: hide })),
    ];
  }, group.id);
}

export function showMeasures(group, uid) {
  const name = personName(uid);
  const seconds = choice("mute-seconds", MUTE_SECONDS, HOUR, durationText);

  async function expel(_, dialog) {
    const recall = element("input", { id: "recall-all", type: "checkbox" });
    const question = { title: say("expelSure", { name }), button: say("expel"), fields: [setting("recallAll", recall)] };
    if (!(await ask({ ...question, read: () => true }))) return;
    await group.remove([uid], { forGood: true, recall: recall.checked });
    dialog.close();
  }

  showPanel(say("measuresOf", { name }), async (act) => {
    const mute = (await group.rules()).muted.find((one) => one.uid === uid);
    return [
      mute ? element("p", {}, say("mutedUntil", { time: timeText(mute.until) })) : setting("muteSeconds", seconds),
      buttons(
        button("expel", act(expel), "danger"),
        button(mute ? "unmute" : "mute", act(() => group.admin.mute([uid], mute ? 0 : Number(seconds.value)))),
      ),
    ];
  });
}
