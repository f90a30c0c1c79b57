// node files.mjs NAME: one case with files. The server keeps them private, at 8 MB each and 12 MB a user.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { openAsBlob } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import WebSocket from "ws";
import { installProviders } from "zmqim/wukong";
import { address, backend, eventually, jwtOf, online } from "./users.mjs";

const [name] = process.argv.slice(2);
const [ann, ben, cy] = await Promise.all(["ann", "ben", "cy"].map((one) => online(`${one}-files-${name}`)));
const becomes = (read, wanted) => eventually(() => assert.deepEqual(read(), wanted));
const zeros = (megabytes) => new Blob([new Uint8Array(megabytes * 1e6)]);
const picture = await openAsBlob("hills.jpg");
const isPicture = async (answer) => assert.deepEqual(await answer.arrayBuffer(), await picture.arrayBuffer());
const [toBen, fromAnn] = [ann.person(ben.uid), ben.person(ann.uid)];

/** Let the next upload wait. Return the function that lets it go on. */
function holdUpload() {
  const real = fetch;
  let release;
  const released = new Promise((resolve) => (release = resolve));
  globalThis.fetch = async (url, options) => {
    if (url.includes("/file/upload")) await released;
    return real(url, options);
  };
  return release;
}

const CASES = {
  async sending() {
    const release = holdUpload();
    const sent = toBen.sendFile(picture, { name: "山 & 海+.jpg", fields: { album: 7 } });
    toBen.send("no text waits for a file");
    await becomes(() => [fromAnn.unread, ann.isUploading], [1, true]);
    const shares = new Set();
    ann.on("change", () => shares.add(sent.progress));
    release();
    await becomes(() => [fromAnn.unread, sent.state, sent.progress, shares.has(1)], [2, "sent", null, true]);
    const { url, ...rest } = fromAnn.last.payload;
    assert.deepEqual(rest, { type: 2, name: "山 & 海+.jpg", size: picture.size, width: 1200, height: 600, album: 7 });

    assert.equal(ben.fileAddress(url), "");
    await isPicture(await ben.download(url));
    assert.equal((await fetch(ben.fileAddress(url, { thumbnail: true }))).status, 200);
    await assert.rejects(cy.download(url), { code: "file_not_found" });
    await assert.rejects(cy.download(`${address}/health`), { code: "foreign_file" });
    for (const unsafe of [url, "javascript:alert(1)", "data:text/html,a", "//host/a"]) assert.equal(cy.fileAddress(unsafe), null);

    const copy = ben.person(cy.uid).forward(fromAnn.last);
    await becomes(() => copy.state, "sent");
    await toBen.recall(sent);
    await assert.rejects(ben.download(url), { code: "file_not_found" });
    await isPicture(await cy.download(copy.file.url));

    const group = await ann.createGroup({ name: "Team" });
    await Promise.all([ann.setAvatar(picture), group.setAvatar(picture)]);
    for (const { avatar } of [ann.profile(ann.uid), group]) assert.equal((await fetch(cy.avatarAddress(avatar))).status, 200);
  },

  async failing() {
    assert.throws(() => toBen.sendFile("hills.jpg"), /must be a File or a Blob/);
    await assert.rejects(ann.setAvatar(new Blob(["text"])), { code: "not_a_picture" });
    const release = holdUpload();
    const cancelled = [toBen.sendFile(picture), toBen.sendFile(picture)];
    await ann.readPresence();
    cancelled.forEach((one) => toBen.discard(one));
    release();
    const messages = [9, 7, 7, 0].map((size) => toBen.sendFile(zeros(size)));
    const states = () => toBen.messages.map((one) => one.problem?.code ?? one.state).sort();
    await becomes(states, ["file_too_large", "quota_exceeded", "sent", "sent"]);
    assert.equal(messages[3].sequence, 2);

    const team = ann.group(`team-${name}`);
    const refused = team.sendFile(picture);
    await becomes(() => refused.state, "failed");
    await backend("/channel", { channel_id: team.id, channel_type: 2, subscribers: [ann.uid] });
    team.retry(refused);
    await becomes(() => refused.sequence, 1);
    await isPicture(await ann.download(refused.file.url));

    // Two messages have waited in the storage for a long time. The file of the first is gone.
    const gone = messages[1].payload;
    await toBen.recall(messages[1]);
    const target = { channel_id: cy.uid, channel_type: 1, client_msg_no: "old-1" };
    const { url } = await ann.call("/file/copy", { ...target, file_id: refused.file.url.split("/").pop() });
    const rows = [gone, { type: 8, url }].map((payload, index) => ({
      channel: { type: 1, id: cy.uid },
      message: { number: `old-${index}`, sender: ann.uid, time: 1, payload },
    }));
    const later = await online(ann.uid, { storage: { getItem: () => JSON.stringify(rows), setItem() {} } });
    await becomes(() => later.person(cy.uid).messages.map((one) => one.problem?.code ?? one.sequence), ["file_not_found", 1]);
    later.close();
  },

  async resuming() {
    const content = randomBytes(5e6);
    const [real, offsets] = [fetch, []];
    /** Cut each request after 2 MB. The login expires, a proxy fails, and the last answer is lost. */
    globalThis.fetch = async (url, options) => {
      if (!options?.headers?.["upload-offset"]) return real(url, options);
      const offset = Number(options.headers["upload-offset"]);
      offsets.push(offset);
      const body = content.subarray(offset, offset + 2e6);
      await real(url, { method: "POST", headers: { ...options.headers, "content-length": String(body.length) }, body });
      if (offsets.length === 1) return Response.json({ code: "no_access_token" }, { status: 401 });
      if (offsets.length === 2) return new Response("<html>", { status: 502 });
      throw new Error("the connection broke");
    };
    const sent = toBen.sendFile(new File([content], "a.bin"));
    await becomes(() => [sent.state, offsets], ["sent", [0, 2e6, 4e6]]);
    assert.ok(content.equals(Buffer.from(await (await ben.download(sent.file.url)).arrayBuffer())));

    await assert.rejects(toBen.edit(sent, "a", { removedFileIds: ["x".repeat(65)] }), /removed_file_ids/);

    // An upload that the user discards gives its share of the quota back.
    const dropped = toBen.sendFile(zeros(6));
    await becomes(() => offsets.length > 3, true);
    toBen.discard(dropped);
    globalThis.fetch = real;

    // So does one that has failed, here because the network is gone for long.
    const [now, seen] = [performance.now.bind(performance), { ms: 0 }];
    performance.now = () => now() + seen.ms;
    globalThis.fetch = async (url, options) => {
      if (!options?.headers?.["upload-offset"]) return real(url, options);
      seen.ms += 31_000;
      throw new Error("the connection broke");
    };
    const failed = toBen.sendFile(zeros(6));
    await eventually(() => {
      if (failed.problem?.code === "quota_exceeded") toBen.retry(failed);
      assert.deepEqual([failed.state, seen.ms > 0], ["failed", true]);
    });
    globalThis.fetch = real;
    toBen.discard(failed);
    const last = toBen.sendFile(zeros(6));
    await eventually(() => (last.state === "failed" && toBen.retry(last), assert.equal(last.state, "sent")));

    // A logout frees an unfinished upload while the login still holds.
    let isHeld = false;
    globalThis.fetch = (url, options) => (options?.headers?.["upload-offset"] ? new Promise(() => (isHeld = true)) : real(url, options));
    cy.person(ben.uid).sendFile(zeros(7));
    await becomes(() => isHeld, true);
    globalThis.fetch = async (url, options) => (url.includes("/uploads/") && (await sleep(200)), real(url, options));
    await cy.logOut();
    globalThis.fetch = real;
    const again = await online(cy.uid, { deviceFlag: 2 });
    const next = again.person(ben.uid).sendFile(zeros(7));
    await eventually(() => (next.state === "failed" && again.person(ben.uid).retry(next), assert.equal(next.state, "sent")));
    again.close();
  },

  async wukong() {
    globalThis.WebSocket = WebSocket;
    const wk = await import("wukongimjssdk");
    const sdk = wk.WKSDK.shared();
    const me = await installProviders(wk, { address, token: () => jwtOf(ann.uid) });
    const tasks = new Set();
    sdk.taskManager.addListener((task) => tasks.add(task));
    const send = (content) => sdk.chatManager.send(content, new wk.Channel(ben.uid, 1));
    const release = holdUpload();
    for (const file of [zeros(9), picture, new File([picture], "hills.jpg")]) await send(new wk.MessageImage(file));
    const [refused, cancelled, good] = tasks;
    cancelled.cancel();
    sdk.connect(); // The SDK now sends its queue.
    await becomes(() => sdk.connectManager.connected(), true);
    await send(new wk.MessageText("first"));
    await becomes(() => fromAnn.messages.map((one) => one.text), ["first"]);
    release();
    await becomes(() => [fromAnn.last.sequence, fromAnn.last.file?.width], [2, 1200]);
    assert.deepEqual([refused.problem.code, cancelled.status, good.progress()], ["file_too_large", wk.TaskStatus.cancel, 1]);
    await isPicture(await ben.download(fromAnn.last.file.url));
    await isPicture(await fetch(await me.fileAddress(good.message.content.url)));
    cancelled.start();
    await becomes(() => fromAnn.last.sequence, 3);
    process.exit(0); // The SDK keeps its timers.
  },
};

await CASES[name]();
for (const chat of [ann, ben, cy]) chat.close();
