import { createApp, h, ref } from "vue";
import "zmqim/components/badge";
import "zmqim/components/conversation";

const token = () => fetch(`/token${location.search}`).then((answer) => answer.text());
const login = { address: "ADDRESS", token };
const channel = new URLSearchParams(location.search).get("with");
const [unread, isShown] = [ref(0), ref(false)];

createApp(() => [
  h("output", `${unread.value} unread`),
  h("button", { id: "toggle", onClick: () => (isShown.value = !isShown.value) }, "Chat"),
  h("zmqim-badge", { ...login, onZmqimUnread: ({ detail }) => (unread.value = detail.count) }),
  isShown.value && h("zmqim-conversation", { ...login, channel, type: 1 }),
]).mount("#app");
