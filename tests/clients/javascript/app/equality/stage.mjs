// The users and conversations of one story. Ann owns the team, whose members are Ben and Cat. She
// has a chat with each of them, and these two have none. The devices of Ann and Ben are compared.
import assert from "node:assert/strict";
import { threads } from "zmqim/threads";
import { address, API_KEY, backend, jwtOf } from "../users.mjs";
import { pass } from "./clock.mjs";
import { differences } from "./views.mjs";
import { soon, Watcher } from "./watcher.mjs";

/** The calls of the scenes that have passed. */
export const played = new Set();

export const text = (content, more) => btoa(JSON.stringify({ type: 1, content, ...more }));

/** Make a call that must succeed. With a `file`, the other fields go into the query. */
async function post(path, { file, ...fields }, headers) {
  const query = file ? `?${new URLSearchParams(fields)}` : "";
  const answer = await fetch(address + path + query, { method: "POST", headers, body: file ?? JSON.stringify(fields) });
  const body = await answer.text();
  assert.ok(answer.ok, `${path}: ${body}`);
  const found = JSON.parse(body.replace(/("message_id":)(\d+)/g, '$1"$2"'));
  assert.equal(found.status ?? 200, 200, body);
  return found;
}

/** Play a story. Its users themselves make the calls that `ownCalls` has under /me/. */
export async function play(name, story, { ownCalls = [], states }) {
  const [ann, ben, cat] = ["ann", "ben", "cat"].map((one) => `${name}-${one}`);
  const users = new Map([ann, ben, cat].map((uid) => [uid, new Watcher(uid, jwtOf(uid), name.endsWith("threads") ? threads : undefined)]));
  const watchers = [users.get(ann), users.get(ben)];
  const each = (work) => Promise.all(watchers.map(work));
  const mayReadAll = new Set();
  const logins = new Map();
  for (const [uid, { token }] of users) logins.set(uid, (await post("/me/login", { uid, token, device_flag: 1 })).access_token);

  const asBackend = (path, body) => post(path, body, { token: API_KEY });
  const message = (from_uid, channel, more) => ({ from_uid, ...channel, payload: text("hello"), header: { red_dot: 1 }, ...more });
  const person = (uid) => ({ channel_id: uid, channel_type: 1 });
  async function send(...parts) {
    const sent = await asBackend("/message/send", message(...parts));
    return { ...parts[1], message_id: (sent.data ?? sent).message_id };
  }
  async function group(login_uid, members) {
    const { channel_id } = await backend("/group/create", { login_uid, name: "Team", members, request_id: `${members.length}` });
    return { channel_id, channel_type: 2 };
  }

  /**
   * Do `work` while the resumed devices sleep, and then compare. The views of the users in `changed`
   * must change. While a new client shows no change, a user's devices sleep on, and a later
   * comparison covers this work too. `minutes` pass for the clients after the resume.
   */
  async function during(title, work, changed, { readsAll = false, minutes = 0, wakesAll = false } = {}) {
    try {
      const before = watchers.map((one) => one.wanted);
      const hasChanged = (one, index) => differences(one.wanted, before[index]).length > 0;
      await each((one) => one.sleep());
      const result = await work();
      await each(async (one, index) => {
        await soon(() => one.look()); // The list can be older than a removal.
        if (wakesAll || changed.includes(one.uid) || hasChanged(one, index)) await one.wake();
      });
      pass(minutes);
      await each(async (one, index) => {
        if (one.isAsleep) return;
        await one.compare(() => assert.ok(!changed.includes(one.uid) || hasChanged(one, index), `${one.uid} sees no change`));
        if (readsAll && changed.includes(one.uid)) mayReadAll.add(one);
        assert.ok(!one.hasReadAll || mayReadAll.has(one), `${one.uid} has read everything`);
      });
      return result;
    } catch (error) {
      throw new Error(`${title}: ${error.message}`);
    }
  }

  async function scene(path, body, changed, options) {
    const call = ownCalls.includes(`/me${path}`) ? `/me${path}` : path;
    const authorization = `Bearer ${logins.get(body.login_uid ?? body.uid ?? body.from_uid)}`;
    const work = () => (call.startsWith("/me/") ? post(call, body, { authorization }) : asBackend(call, body));
    const answer = await during(call, work, changed, options);
    played.add(call);
    return answer;
  }

  async function start() {
    await each(async (one) => {
      await soon(async () => assert.ok((await backend("/conversation/overview", { uid: one.uid })).conversations.length >= (one.uid === ann ? 3 : 2)));
      await one.start(one.uid === ann ? states.slice(0, 1) : states);
    });
    await each((one) => one.look().then(() => one.compare(() => {})));
  }

  const others = [];
  async function newClient(uid) {
    others.push(await users.get(uid).newClient());
    return others.at(-1);
  }

  try {
    const team = await group(ann, [ben, cat]);
    for (const [uid, peer] of [[ann, cat], [cat, ann], [ann, ben], [ben, ann]]) await send(uid, person(peer));
    for (const uid of [ben, ann, cat]) await send(uid, team);
    await story({ ann, ben, cat, both: [ann, ben], team, person, group, message, send, start, scene, during, newClient });
    if (watchers.some((one) => one.isAsleep)) await during("the end", () => {}, [], { wakesAll: true });
  } finally {
    for (const chat of [...others, ...watchers.flatMap(({ devices }) => devices.map((one) => one.chat))]) chat.close();
  }
}
