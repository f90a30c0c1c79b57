// node --import ./react_native.mjs logout.mjs: a phone logs out without a network.
import assert from "node:assert/strict";
import { finishLogouts } from "zmqim";
import { offlineCopy } from "zmqim/offline";
import { registerDevice } from "zmqim/phone";
import { phone } from "./react_native.mjs";
import { address, asyncStore, backend, chatOf, eventually, jwtOf, newNetwork, online, runCases } from "./users.mjs";

const becomes = (read, wanted) => eventually(async () => assert.deepEqual(await read(), wanted));
const devicesOf = async (uid) => (await backend("/notifications/devices", { uid })).devices.length;
const waits = (storage) => storage.items.get("zmqim logins").includes("endedAt");

async function logsIn(uid, token) {
  const body = JSON.stringify({ uid, token, device_flag: 1 });
  return (await fetch(`${address}/me/login`, { method: "POST", body })).ok;
}

/** Return a registered phone whose app has started again without a network, and has logged out. */
async function loggedOut(uid) {
  const [storage, network, token] = [asyncStore(), newNetwork(), jwtOf(uid)];
  const options = { uid, storage, network, token: () => token, offline: offlineCopy(storage) };
  const first = await online(uid, options);
  await registerDevice(first, { service: "webhook", token: uid });
  first.close();
  network.set(false);
  const chat = chatOf(uid, options);
  const outcome = chat.logOut().then(() => "confirmed", (error) => error.code);
  assert.equal(chat.state, "ended");
  await becomes(() => waits(storage), true);
  assert.ok(![...storage.items.values()].join().includes(token));
  return { storage, network, token, options, chat, outcome };
}

/** Log a client out after it has lost its network. */
async function cutOff(uid, token, storage) {
  const network = newNetwork();
  const options = { uid, storage, network, token: () => token };
  const chat = await online(uid, options);
  network.set(false);
  await becomes(() => chat.state, "lost");
  const outcome = chat.logOut().then(() => "confirmed", (error) => error.code);
  return { network, options, outcome };
}

await runCases({
  async network_returns(uid) {
    const { network, token, chat, outcome, storage } = await loggedOut(uid);
    network.set(true);
    assert.equal(await outcome, "confirmed");
    assert.deepEqual([await devicesOf(uid), await logsIn(uid, token), chat.state], [0, false, "ended"]);
    assert.equal(storage.items.get("zmqim logins"), "[]");
  },

  async app_restarts(uid) {
    const { storage, token, network, outcome } = await loggedOut(uid);
    phone.sleptMs += 30_000;
    assert.equal(await outcome, "unreachable");
    // The next start has the same store. Another address tells its work from that of this process.
    const kept = storage.items.get("zmqim logins").replace(network.address, address);
    await finishLogouts(asyncStore(new Map([["zmqim logins", kept]])));
    await becomes(async () => [await devicesOf(uid), await logsIn(uid, token)], [0, false]);
  },

  async same_phone_logs_in_again(uid) {
    const { storage, network, options, outcome } = await loggedOut(uid);
    const later = chatOf(uid, options);
    assert.equal(await outcome, "ended");
    network.set(true);
    await becomes(() => [later.state, waits(storage)], ["online", false]);
    later.close();
  },

  async same_phone_fails_to_log_in(uid) {
    const { network, token, options, outcome } = await loggedOut(uid);
    const later = chatOf(uid, { ...options, token: () => "expired" });
    assert.equal(await outcome, "ended");
    network.set(true);
    await becomes(async () => [later.state, await devicesOf(uid)], ["ended", 0]);
    await becomes(() => logsIn(uid, token), false);
  },

  async same_phone_is_banned(uid) {
    const { storage, network, options, outcome } = await loggedOut(uid);
    await backend("/channel/info", { channel_id: uid, channel_type: 1, ban: 1 });
    const later = chatOf(uid, options);
    assert.equal(await outcome, "ended");
    network.set(true);
    await becomes(() => [later.problem?.status, storage.items.get("zmqim logins")], [403, "[]"]);
  },

  async same_registered_token_without_a_network(name) {
    for (const storage of [asyncStore(), undefined]) {
      const uid = `${name}-${Boolean(storage)}`;
      await backend("/user/token", { uid, token: "registered", device_flag: 1 });
      const { network, options, outcome } = await cutOff(uid, "registered", storage);
      const later = chatOf(uid, options);
      assert.equal(await outcome, "ended");
      network.set(true);
      await becomes(() => later.state, "online");
      await finishLogouts(storage);
      assert.ok(await logsIn(uid, "registered"));
      later.close();
    }
  },

  async login_fails_without_a_store(uid) {
    const token = jwtOf(uid);
    const { network, options, outcome } = await cutOff(uid, token);
    chatOf(uid, { ...options, token: () => "expired" });
    assert.equal(await outcome, "ended");
    network.set(true);
    await becomes(() => logsIn(uid, token), false);
  },

  async second_logout_without_a_store(uid) {
    const token = jwtOf(uid);
    const { network, options, outcome } = await cutOff(uid, token);
    const later = chatOf(uid, options);
    assert.equal(await outcome, "ended");
    // The network returns only after the ordinary logout has failed.
    const { fetch } = globalThis;
    globalThis.fetch = (url, init) => (url.includes("/logout?") && network.set(true), fetch(url, init));
    await later.logOut();
    assert.equal(await logsIn(uid, token), false);
  },

  async other_phone_logs_in(uid) {
    const { network, outcome } = await loggedOut(uid);
    const later = await online(uid, { storage: asyncStore() });
    network.set(true);
    assert.equal(await outcome, "confirmed");
    await later.call("/conversation/sync");
    assert.deepEqual([await devicesOf(uid), later.state, later.link.sockets.length], [0, "online", 1]);
    later.close();
  },
});
