// Presses each button of the open conversation, for tests/pages/test_elements_parts.py.

let calls = 0;
const refusals = [];
const send = window.fetch;
window.fetch = async (...given) => {
  calls += 1;
  try {
    const response = await send(...given);
    if (!response.ok) refusals.push(`${response.url} ${await response.clone().text()}`);
    return response;
  } finally {
    calls -= 1;
  }
};

const nameOf = (button) => button.dataset.action || button.id || button.classList[1] || "react";
const shownIn = (part, selector) =>
  [...part.querySelectorAll(selector)].filter((one) => !one.disabled && one.checkVisibility());
const dialogs = () => all("dialog[open]");

/** Wait until no request, part or message is on its way. */
window.settled = async () => {
  for (let calm = 0; calm < 3; calm = calls || all(".sending").length ? 0 : calm + 1) {
    await new Promise((done) => setTimeout(done, 5));
  }
};

/** Press a button, and confirm the question that it asks. */
async function press(button) {
  button.click();
  await settled();
  const form = dialogs().at(-1)?.querySelector("form");
  if (form) {
    for (const field of form.querySelectorAll("[required]")) field.value = window.newcomer;
    form.requestSubmit();
    await settled();
  }
  if (!all("#subject")[0].hidden || one.view.talk.thread) await write();
}

async function write() {
  all("#text")[0].value = `written ${Math.random()}`;
  all("#send")[0].click();
  await settled();
}

function takeProblems(name) {
  const shown = all(".toast.bad, [role=alert], .failure").filter((one) => one.textContent);
  const problems = [...refusals.splice(0), ...shown.map((one) => one.textContent)];
  for (const toast of all(".toast")) toast.remove();
  for (const message of one.conversation?.messages ?? []) {
    if (message.state === "failed") one.conversation.discard(message);
  }
  return problems.map((problem) => `${name}: ${problem}`);
}

/**
 * Press the buttons that `opener` shows, one for each opening, or without it those of the pane.
 * Return their names, and the problems. `later` are only named, because they end the chat.
 */
window.pressEach = async (channel, opener, { only, later = [] } = {}) => {
  const pressed = [];
  const problems = [];
  for (;;) {
    for (const dialog of dialogs()) dialog.close();
    if (one.conversation?.id !== channel.id || one.view.talk.thread) {
      await one.open(channel);
      await settled();
    }
    if (opener && !all(opener).length) return { pressed, problems };
    if (opener) all(opener)[0].click();
    if (!dialogs().length) await settled();
    if (opener && !dialogs().length) return { pressed, problems };
    const buttons = opener
      ? shownIn(dialogs()[0], "button:not([id^=close], #more-emoji), [type=checkbox]")
      : shownIn(one.shadowRoot, "#send, #add-members, #unblock, .answers button");
    const named = buttons.map((button) => [
      button.matches(".answers *") ? "answer" : nameOf(button).replace(/-\w+-\d+$/, ""),
      button,
    ]);
    const [name, button] =
      named.find(([name]) => !pressed.includes(name) && (!only || name === only)) ?? [];
    if (!name) return { pressed, problems };
    pressed.push(name);
    if (later.includes(name)) continue;
    await (name === "send" ? write() : press(button));
    // A block would hide the person's messages in the next chats.
    if (/^(card-)?block$/.test(name)) await press(all(`#${name}`)[0]);
    problems.push(...takeProblems(name));
    if (only) return { pressed, problems };
  }
};
