// Registers the device, opens the conversation of a tapped notification, and removes the
// notifications that are done. zmqim sends through APNs and FCM, not through Expo's service.

import * as Notifications from "expo-notifications";
import { defineTask } from "expo-task-manager";
import { useEffect } from "react";
import { Platform } from "react-native";
import type { Channel } from "zmqim";
import { registerDevice } from "zmqim/phone";
import { useChat } from "zmqim/react";

type Data = Record<string, unknown>;
type Done = { tag: string; message_seq: number };

// The system runs this task for a push also while the app is closed.
defineTask<Notifications.NotificationTaskPayload>("zmqim", async ({ data: push }) => {
  if ("data" in push) await dismissDone(push.data);
});
Notifications.registerTaskAsync("zmqim").catch(console.warn);

export function useNotifications(open: (channel: Channel) => void) {
  const { live: chat, state, unread } = useChat();

  useEffect(() => {
    if (!chat) return;
    const service = Platform.OS === "ios" ? "apns" : "fcm";
    const sandbox = service === "apns" && __DEV__;
    const register = ({ data: token }: Notifications.DevicePushToken) =>
      registerDevice(chat, { service, token, sandbox }).catch(console.warn);
    askForToken().then((token) => token && register(token), console.warn);
    const renewals = Notifications.addPushTokenListener(register);
    return () => renewals.remove();
  }, [chat]);

  // useLastNotificationResponse would miss a second tap: a conversation keeps its identifier.
  useEffect(() => {
    function takeTap(tap: Notifications.NotificationResponse | null) {
      const data = tap && dataOf(tap.notification);
      if (data?.channel_id) open({ type: Number(data.channel_type), id: String(data.channel_id) });
      Notifications.clearLastNotificationResponse();
    }
    takeTap(Notifications.getLastNotificationResponse()); // This tap has started the app.
    const taps = Notifications.addNotificationResponseReceivedListener(takeTap);
    return () => taps.remove();
  }, [open]);

  useEffect(() => {
    if (state === "online" && Platform.OS === "ios") Notifications.setBadgeCountAsync(unread);
  }, [state, unread]);
}

async function askForToken() {
  // Android asks the user only if the app has a channel. app.json names it as `defaultChannel`.
  const importance = Notifications.AndroidImportance.HIGH;
  await Notifications.setNotificationChannelAsync("default", { name: "Messages", importance });
  const { granted } = await Notifications.requestPermissionsAsync();
  return granted ? Notifications.getDevicePushTokenAsync() : null;
}

async function dismissDone({ done = [], badge }: Data) {
  if (String(badge) === "0") return Notifications.dismissAllNotificationsAsync();
  const entries: Done[] = typeof done === "string" ? JSON.parse(done) : done; // FCM has only strings.
  for (const shown of await Notifications.getPresentedNotificationsAsync()) {
    const { identifier } = shown.request;
    // Android hides the data of a notification that it has shown itself. The tag then decides.
    const sequence = Number(dataOf(shown).message_seq ?? 0);
    if (entries.some((one) => identifier.includes(one.tag) && sequence <= one.message_seq)) {
      await Notifications.dismissNotificationAsync(identifier);
    }
  }
}

/** On iOS, `content.data` has only the data of Expo's own service. */
function dataOf({ request: { trigger, content } }: Notifications.Notification): Data {
  return (trigger && "payload" in trigger ? trigger.payload : content.data) ?? {};
}
