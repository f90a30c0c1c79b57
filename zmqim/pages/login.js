// Asks for the API key when a call needs one. A page only has to import this module.

import { callOnce, keepKey, onMissingKey } from "./calls.js";
import { element, prose } from "./elements.js";
import { textsOf } from "./words.js";

const say = textsOf({
  title: ["Log in", "登录"],
  need: ["This page needs the API key of the cluster.", "此页面需要集群的 API 密钥。"],
  ended: [
    "The key of this page is no longer valid. Links of `zmqim up` work for one hour.",
    "此页面的密钥已失效。`zmqim up` 给出的链接有效期为一小时。",
  ],
  key: ["API key", "API 密钥"],
  hint: [
    "`zmqim keys link` prints a link that logs you in, `zmqim keys show` prints the key.",
    "`zmqim keys link` 会给出免登录链接，`zmqim keys show` 会显示密钥。",
  ],
  enter: ["Log in", "登录"],
  wrong: ["This key is wrong.", "密钥不正确。"],
});
let asked = null;

onMissingKey((hadKey) => {
  asked ??= ask(hadKey).finally(() => (asked = null));
  return asked;
});

function ask(hadKey) {
  const input = element("input", {
    id: "api-key", type: "password", required: true, autocomplete: "off", "aria-describedby": "key-hint",
  });
  const hint = element("p", { class: "hint", id: "key-hint", role: "status" }, prose(say("hint")));
  const form = element(
    "form",
    {},
    element("h2", { id: "login-title" }, say("title")),
    element("p", {}, prose(say(hadKey ? "ended" : "need"))),
    element("div", { class: "field" }, element("label", { for: "api-key" }, say("key")), input, hint),
    element("div", { class: "row end" }, element("button", { class: "button primary" }, say("enter"))),
  );
  const dialog = element("dialog", { class: "dialog", "aria-labelledby": "login-title" }, form);
  dialog.addEventListener("cancel", (event) => event.preventDefault());
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    form.addEventListener("submit", async (event) => {
      event.preventDefault();
      const key = input.value.trim();
      try {
        await callOnce("/key", null, key);
      } catch (refusal) {
        hint.textContent = refusal.code === "no_key" ? say("wrong") : refusal.message;
        hint.classList.add("bad");
        input.select();
        return;
      }
      keepKey(key);
      dialog.remove();
      resolve();
    });
  });
}
