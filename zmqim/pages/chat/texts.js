// The texts of the page around the chat, in English and Chinese.

import { INBOX_TEXTS, TEXTS } from "../components/internal.js";
import { language, textsOf } from "../words.js";

/** Developers use this page, so it tells them more than <zmqim-chat> tells the users of a product. */
const FOR_DEVELOPERS = {
  noListener: [
    "This gateway has no WebSocket listener. Add a ws:// listener to it in the topology.",
    "此网关没有 WebSocket 监听器。请在拓扑文件中为它添加 ws:// 监听器。",
  ],
  noSecureListener: [
    "A page with HTTPS needs a wss:// address. Add a wss:// listener, or let the ws:// listener advertise the wss:// address of your proxy.",
    "HTTPS 页面需要 wss:// 地址。请添加 wss:// 监听器，或将 ws:// 监听器的 advertise 设为代理的 wss:// 地址。",
  ],
  noSocket: [
    "The cluster is ready, but this browser cannot reach {address}. Check the listener's “advertise” and certificate, and that its port is open or forwarded.",
    "集群已就绪，但此浏览器无法连接 {address}。请检查监听器的 advertise 和证书，以及端口是否已开放或转发。",
  ],
  loginRefused: ["The server refused the login of {name}: {why}", "服务器拒绝了 {name} 的登录：{why}"],
  elsewhere: [
    "{name} was logged out, or has logged in elsewhere with another token.",
    "{name} 已被强制下线，或已在别处用另一个令牌登录。",
  ],
  banned: ["{name} is banned.", "{name} 已被封禁。"],
  onlyPictures: [
    "This server stores no files, so you can send only pictures. Add [files] to the topology.",
    "此服务器未开启文件存储，因此只能发送图片。请在拓扑文件中添加 [files]。",
  ],
  noSearch: ["Search is off for messages. Add [search] to the topology.", "消息搜索未开启。请在拓扑文件中添加 [search]。"],
  peopleHint: [
    "One or more names, with commas between them. A new name is a demo user: Zoe becomes demo-zoe.",
    "一个或多个名字，用逗号分隔。新名字是演示用户：Zoe 会变成 demo-zoe。",
  ],
  unavailable: ["The server refused the login of {name}: {why}", "服务器拒绝了 {name} 的登录：{why}"],
  unreachable: TEXTS.lost,
  reconnect: ["Log in here", "在此登录"],
};

/** The property `texts` of the element. */
export const elementTexts = Object.fromEntries(
  Object.entries(FOR_DEVELOPERS).map(([name, pair]) => [name, pair[language === "zh" ? 1 : 0]]),
);

export const say = textsOf({
  ...TEXTS,
  ...INBOX_TEXTS,
  title: ["Chat", "聊天"],
  changePerson: ["Chat as somebody else", "换一个人聊天"],
  secondPerson: ["Second person in a new tab", "在新标签页中打开第二个人"],
  popUp: ["Allow this page to open a tab.", "请允许此页面打开新标签页。"],
  waitingForServer: ["No connection. The chat starts as soon as the server answers.", "没有连接。服务器响应后，聊天会自动启动。"],
  cannotStart: ["The chat cannot start", "聊天无法启动"],
  otherKey: ["Log in again", "重新登录"],
  assistant: ["Assistant", "助手"],
  assistantAbout: ["Its words arrive as a stream", "它的回答以流的形式到达"],
  assistantNeedsKey: ["The assistant answers only in a tab that has the API key.", "助手只在有 API 密钥的标签页中回答。"],
  yourName: ["User", "用户"],
  nameHint: [
    "Zoe becomes demo-zoe. A name cannot have @, # or &.",
    "Zoe 会变成 demo-zoe。名字中不可用 @、# 和 &。",
  ],
  notifications: ["Notifications", "系统通知"],
  pushUnsupported: [
    "Notifications need HTTPS or localhost, and a browser with Web Push.",
    "系统通知需要 HTTPS 或 localhost，以及支持 Web Push 的浏览器。",
  ],
  homeScreen: [
    "On an iPhone or iPad, tap Share and then “Add to Home Screen”. Open the chat from there, log in once, and switch notifications on.",
    "在 iPhone 或 iPad 上，请点按“共享”，再选择“添加到主屏幕”。从主屏幕打开聊天，登录一次，然后开启通知。",
  ],
  pushOff: [
    "This server sends no notifications. Add [notifications.webpush] to the topology.",
    "此服务器未开启通知。请在拓扑文件中添加 [notifications.webpush]。",
  ],
  pushDenied: ["Allow notifications for this site in the browser's settings.", "请在浏览器设置中允许此网站发送通知。"],
  noPushService: ["The browser cannot reach its push service.", "浏览器无法连接其推送服务。"],
  calls: ["What this page sends", "此页面发送的内容"],
  callsAbout: [
    "Your backend makes the HTTP calls, and your app the rest over its WebSocket.",
    "HTTP 调用由您的后端发出，其余内容由您的应用通过 WebSocket 收发。",
  ],
  callsAboutMe: [
    "Your app uses the WebSocket and /me/. Your backend makes the other calls.",
    "您的应用使用 WebSocket 和 /me/，其余调用由您的后端发出。",
  ],
  copy: ["Copy as curl", "复制为 curl"],
  copied: ["Copied. Set KEY to your API key.", "已复制。请将 KEY 设为您的 API 密钥。"],
  copiedForUser: ["Copied. /me/login returns the ACCESS_TOKEN.", "已复制。ACCESS_TOKEN 由 /me/login 返回。"],
  body: ["Request", "请求"],
  answer: ["Answer", "响应"],
  noAnswer: ["no answer", "无响应"],
});
