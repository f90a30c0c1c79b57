// The calls that need the API key. In a real app the backend makes them.

import { call, isAway } from "../calls.js";
import { encoded } from "../client/internal.js";

export const WEB = 1;
const TOO_MANY_CALLS = 429;
const AWAY_MS = 1_000;

/** Make a call again until the cluster has answered it. The call must be one that may be repeated. */
export async function untilServed(make) {
  for (;;) {
    try {
      return await make();
    } catch (error) {
      if (!isAway(error) && error.status !== TOO_MANY_CALLS) throw error;
      await new Promise((resolve) => setTimeout(resolve, AWAY_MS));
    }
  }
}

const repeat = (path, body) => untilServed(() => call(path, body));

export const routeOf = (uid) => `/route?uid=${encodeURIComponent(uid)}`;

/** Let a person log in with this token from now on. Several tabs can use the same token. */
export const register = ({ uid, token }) =>
  repeat("/user/token", { uid, token, device_flag: WEB, device_level: 0 });

/** True if the cluster has a token or a ban of this uid. */
export const isRegistered = async (uid) => (await repeat("/cluster/user", { uid })).exists === 1;

/** True if the cluster has a token, a ban or a conversation of this uid. */
export const isKnown = async (uid) =>
  (await isRegistered(uid)) || (await repeat("/conversation/sync", { uid })).length > 0;

/** Return those of `uids` who are connected now. */
export async function whoIsOnline(uids) {
  const devices = await repeat("/user/onlinestatus", uids);
  return new Set(devices.map((device) => device.uid));
}

/** Send a message in anybody's name. */
export const sendAs = (sender, { type, id }, payload, { number, setting = 0, redDot = 1 }) =>
  call("/message/send", {
    from_uid: sender, channel_id: id, channel_type: type, client_msg_no: number, setting,
    header: { red_dot: redDot }, payload: encoded(payload),
  });

/** Add an event to a streamed message. */
export const addEvent = (sender, { type, id }, number, event, kind, payload, lane = "main") =>
  call("/message/event", {
    from_uid: sender, channel_id: id, channel_type: type, client_msg_no: number,
    event_id: `${number}-${event}`, event_type: `stream.${kind}`, event_key: lane, payload,
  });
