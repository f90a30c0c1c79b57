// Starts the client of this tab. An app gives the client only an address and a token. This page
// also passes the HTTP calls through itself, so that the side panel can show them.
//
// If the topology denies users a call, the page plays the backend and makes it with the API key.

import { API, call, callOnce, currentKey, record, Refusal } from "../calls.js";
import { Chat, ChatError } from "../client/index.js";
import { jsonOf, postFile } from "../client/internal.js";
import { offlineCopy } from "../client/offline.js";
import { pageLifecycle } from "../client/phone.js";
import { threads } from "../client/threads.js";
import { keepLogin, storeOf, tokenOf } from "./login/kept.js";
import { routeOf, untilServed, WEB } from "./server.js";

/** The paths of each of the topology's `[me] features`. */
const FEATURES = {
  profiles: /^\/user\/(profile|avatar)/,
  joining: /^\/group\/(link|preview|join|withdraw|requests|decide)/,
  reports: /^\/(report\/|group\/mute)/,
  groups: /^\/group\//,
  members: /^\/channel\/members/,
  settings: /^\/conversations\/settings/,
  stop: /^\/message\/stop/,
  blocks: /^\/user\/block/,
};

/** The client of this tab, after `startChat`. */
export let chat = null;
let isServed = false;
let allowed = [];
let files = null;
let wasAccepted = false;

export const servesMe = () => isServed;
export const hasLoggedIn = () => wasAccepted;

/** A kept login is one of /me/, so it needs no call with the key. */
export async function startChat({ uid, isKept }) {
  const route = isKept ? { me: true } : await untilServed(() => call(routeOf(uid)));
  isServed = route.me === true;
  files = route.files;
  const request = (...given) => makeCall(uid, ...given).catch(throwForClient);
  const upload = (...given) => makeUpload(uid, ...given);
  // Without /me/ each call needs the key, so nothing may outlive the tab.
  const keeping = isServed ? { offline: offlineCopy(storeOf(uid), { keepUnsent: true, membersMax: 200 }) } : { storage: sessionStorage };
  const token = () => tokenOf(uid);
  chat = new Chat({ address: API.href, uid, token, ...keeping, threads, lifecycle: pageLifecycle(), request, upload });
  chat.on("frame", ({ method, sent, received }) => {
    if (method === "ping") return;
    record({ method: "WS", path: method, body: sent, answer: received, status: sent ? "↑" : "↓" });
  });
}

function throwForClient(error) {
  throw error instanceof Refusal ? new ChatError(error.code, error.message, error) : error;
}

async function makeCall(uid, path, body, accessToken, takeHeaders) {
  if (path === "/login") {
    const login = await logIn(body, takeHeaders);
    return { ...login, features: [...new Set([...Object.keys(FEATURES), ...allowed])] };
  }
  if (isAllowed(path, body)) return callOnce(`/me${path}`, body, "", accessToken, takeHeaders);
  return callAsBackend(uid, path, body, takeHeaders);
}

async function makeUpload(uid, target, transfer, accessToken) {
  const [path, headers] = isAllowed(target)
    ? [`/me${target}`, { authorization: `Bearer ${accessToken}` }]
    : [`${target}&${userField(target)}=${encodeURIComponent(uid)}`, { token: currentKey() }];
  const made = { method: "POST", path, isUpload: true, status: 0, answer: "" };
  try {
    const answer = await postFile(new URL(path.slice(1), API).href, headers, transfer);
    Object.assign(made, { status: answer.status, answer: await answer.clone().text() });
    return await jsonOf(answer, path);
  } finally {
    record(made);
  }
}

function isAllowed(path, body = null) {
  if (body?.hide_history !== undefined || body?.rights) return isAllowed("/group/join");
  if (body?.slow_seconds !== undefined || body?.for_good) return isAllowed("/group/mute");
  const feature = Object.keys(FEATURES).find((name) => FEATURES[name].test(path));
  return isServed && (!feature || allowed.includes(feature));
}

/** Return the field in which a backend names the user. */
function userField(path) {
  if (/^\/file\/(upload|copy)/.test(path)) return "from_uid";
  return /^\/(conversation|user|plugins|notifications)/.test(path) ? "uid" : "login_uid";
}

async function logIn(body, takeHeaders) {
  if (!isServed) return { access_token: "", edit_seconds: Infinity, recall_seconds: Infinity, files };
  const found = await callOnce("/me/login", body, "", "", takeHeaders);
  allowed = found.features ?? [];
  wasAccepted = true;
  keepLogin(body.uid);
  return found;
}

/** `callOnce` never asks for another key. The chat can go on without those answers. */
async function callAsBackend(uid, path, body, takeHeaders) {
  if (path === "/route") return callOnce(routeOf(uid), null, currentKey());
  if (path === "/user/profiles" || path === "/notifications/services") return callOnce(path, body, currentKey());
  if (path === "/logout") return callOnce("/user/device_quit", { uid, device_flag: WEB }, currentKey());
  if (path === "/notifications/register") return call(path, { ...body, uid, device_flag: WEB });
  if (path !== "/online") return call(path, { [userField(path)]: uid, ...body }, takeHeaders);
  const uids = body.channels.map((one) => one.channel_id);
  const devices = await callOnce("/user/onlinestatus", uids, currentKey());
  return [{ uids: devices.map((device) => device.uid) }];
}
