// A part of faults.mjs: one user with two tabs on one store. The tabs close, crash and sleep, the
// network comes and goes, and the login expires. Each send must end as stored once, or as failed in
// a tab that shows it.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { offlineCopy } from "zmqim/offline";
import { asyncStore, backend, chatOf, eventually, jwtOf, newNetwork } from "./users.mjs";

export async function newTraveller(uid, pick, { hasKills }) {
  const [store, network, pal] = [asyncStore(), newNetwork(), `pal-of-${uid}`];
  const [accepted, failures, written] = [[], new Map(), new Set()];
  let hasExpired = false;

  function newTab() {
    const write = (name) => async (key, value) => {
      if (!tab.hasCrashed) await store[name](key, value);
      written.add(key.split(" ").at(-1));
    };
    const own = { ...store, setItem: write("setItem"), removeItem: write("removeItem") };
    const token = () => (hasExpired ? "" : jwtOf(uid));
    const tab = chatOf(uid, { uid, token, network, sleeps: true, offline: offlineCopy(own, { keepUnsent: true }) });
    tab.on("failed", ({ conversation, message }) => {
      if (conversation.messages.includes(message)) failures.set(message.number, message.problem);
    });
    tab.person(pal).open().catch(({ code }) => assert.match(code, /ended|no_token/));
    return tab;
  }

  function fileOf(text) {
    if (!globalThis.phone) return new Blob([text]);
    writeFileSync(`${uid} ${text}`, text);
    return { uri: pathToFileURL(`${uid} ${text}`).href };
  }

  async function send(tab, text, kind) {
    const place = kind === "refused" ? tab.group("of strangers") : tab.person(pal);
    const { number } = kind === "file" ? place.sendFile(fileOf(text)) : place.send(text);
    accepted.push({ number, text, kind });
    await eventually(() => assert.ok(written.has(number) && !tab.hasUnsavedFiles, text));
  }

  function replace(tab, hasCrashed) {
    Object.assign(tab, { hasCrashed }).close();
    tabs[tabs.indexOf(tab)] = newTab();
  }

  function comeBack() {
    hasExpired = false;
    network.set(true);
    for (const tab of tabs) tab.state === "ended" ? tab.connect().catch(() => {}) : tab.link.wake();
  }

  const tabs = [newTab()];
  await tabs[0].ready;
  tabs.push(newTab());
  const ACTIONS = [
    ...["text", "text", "text", "file", "file", "refused"].map((kind) => (tab, text) => send(tab, text, kind)),
    (tab) => replace(tab, false),
    (tab) => replace(tab, true),
    (tab) => tab.link.sleep(),
    () => network.set(false),
    function expire({ link, state }) {
      hasExpired = true;
      if (state === "online") link.socket.emit("message", JSON.stringify({ method: "disconnect", params: { reasonCode: 2 } }));
      link.wake();
    },
    ...Array(3).fill(comeBack),
  ];

  async function compare([tab]) {
    const body = { login_uid: uid, channel_id: pal, channel_type: 1, limit: accepted.length };
    const stored = (await backend("/channel/messagesync", body)).messages.map((row) => row.client_msg_no);
    for (const { number, text, kind } of accepted) {
      const [count, problem] = [stored.filter((one) => one === number).length, failures.get(number)];
      const mayFail = kind === "refused" || (kind === "file" && (!tab.files || (hasKills && problem?.isTemporary)));
      assert.ok(count === 1 || (count === 0 && problem && mayFail), `${kind} ${text}: stored ${count} times, ${problem}`);
    }
    const texts = accepted.filter(({ kind }) => kind === "text").map(({ number }) => number);
    assert.deepEqual(stored.filter((one) => texts.includes(one)), texts);
    assert.deepEqual([...store.items.keys()].filter((key) => key.includes("unsent")), []);
    const place = tab.person(pal);
    await place.open();
    await place.loadOlder();
    assert.deepEqual(place.messages.filter((one) => one.state !== "failed").map((one) => one.number), stored);
    for (const { number, file } of place.messages.filter((one) => one.id && one.file)) {
      assert.equal(await (await tab.download(file.url)).text(), accepted.find((one) => one.number === number).text);
    }
  }

  return {
    act: (step) => pick(ACTIONS)(pick(tabs), `step ${step}`),
    /** The last messages are those of a tab that never comes back. */
    async check() {
      network.set(false);
      for (const kind of ["text", "file"]) await send(tabs[1], `last ${kind}`, kind);
      tabs.pop().close();
      await eventually(() => (comeBack(), compare(tabs)), 90);
      tabs[0].close();
    },
  };
}
