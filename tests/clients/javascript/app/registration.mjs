// node --import ./react_native.mjs registration.mjs: a phone registers for notifications.
import assert from "node:assert/strict";
import { registerDevice } from "zmqim/phone";
import { asyncStore, backend, chatOf, eventually, jwtOf, noNetwork } from "./users.mjs";

const uid = "registers";
const becomes = (read, wanted) => eventually(async () => assert.deepEqual(await read(), wanted));
const deviceIds = async () => (await backend("/notifications/devices", { uid })).devices.map((one) => one.device_id);

let hasNetwork = false;
const chat = chatOf(uid, { uid, storage: asyncStore(), token: () => (hasNetwork ? jwtOf(uid) : noNetwork()) });
const [replaced, registered] = ["old", "new"].map((token) => registerDevice(chat, { service: "webhook", token, app: "vendor" }));
await replaced;
await becomes(() => chat.state, "lost");
hasNetwork = true;
chat.link.wake();
const device = await registered;
const id = await chat.deviceId();
assert.deepEqual(await deviceIds(), [id]);

await backend("/user/device_quit", { uid, device_flag: 1 });
await becomes(async () => [chat.state, await deviceIds()], ["ended", []]);
await chat.connect();
await becomes(deviceIds, [id]);
await device.unregister();
assert.deepEqual(await deviceIds(), []);
await assert.rejects(registerDevice(chat, { service: "webhook", token: "with spaces" }), { code: "bad_request" });
chat.close();
