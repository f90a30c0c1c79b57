// The texts of the chat, in English and Chinese.

import { textsOf } from "../words.js";

const TEXTS = {
  title: ["Chat", "聊天"],
  conversations: ["Conversations", "会话"],
  changePerson: ["Chat as somebody else", "换一个人聊天"],
  newChat: ["New chat", "新建聊天"],
  secondPerson: ["Second person in a new tab", "在新标签页中打开第二个人"],
  popUp: ["Allow this page to open a tab.", "请允许此页面打开新标签页。"],
  back: ["Back to the conversations", "返回会话列表"],
  messages: ["Messages", "消息"],
  writeHere: ["Write a message", "输入消息"],
  addPicture: ["Send a picture", "发送图片"],
  send: ["Send", "发送"],
  addMembers: ["Add people", "添加成员"],
  noMessages: ["No messages yet. Say hello!", "还没有消息，打个招呼吧！"],
  today: ["Today", "今天"],
  yesterday: ["Yesterday", "昨天"],
  newMessages: ["{count} new", "{count} 条新消息"],
  toNewest: ["Newest", "最新消息"],
  unread: ["{count} unread", "{count} 条未读"],
  you: ["You: {text}", "你：{text}"],
  says: ["{name}: {text}", "{name}：{text}"],
  typing: ["{names} is typing", "{names} 正在输入"],
  picture: ["Picture", "图片"],
  pictureOf: ["Picture from {name}", "{name} 发来的图片"],
  noPicture: ["This file is not a picture that the browser can read.", "浏览器无法读取此图片。"],
  otherType: ["Message of type {type}", "类型为 {type} 的消息"],
  deleted: ["This message was deleted", "此消息已删除"],
  created: ["{name} created the group with {people}", "{name} 创建了群聊，成员：{people}"],
  added: ["{name} added {people}", "{name} 邀请 {people} 加入群聊"],
  sending: ["Sending", "发送中"],
  sent: ["Sent", "已发送"],
  failed: ["Not sent: {problem}", "未发送：{problem}"],
  retry: ["Try again", "重试"],
  discard: ["Delete", "删除"],
  writing: ["Still writing", "正在书写"],
  interrupted: ["The answer was interrupted.", "回答被中断。"],
  lost: [
    "No connection. You can go on writing: your messages are sent as soon as it is back.",
    "连接已断开。您可以继续输入，连接恢复后会自动发送。",
  ],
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
  cannotStart: ["The chat cannot start", "聊天无法启动"],
  otherKey: ["Log in again", "重新登录"],
  again: ["Connected again", "已重新连接"],
  elsewhere: [
    "{name} was logged out, or has logged in elsewhere with another token.",
    "{name} 已被强制下线，或已在别处用另一个令牌登录。",
  ],
  banned: ["{name} is banned.", "{name} 已被封禁。"],
  logInHere: ["Log in here", "在此登录"],
  self: ["You", "你"],
  system: ["System", "系统"],
  assistant: ["Assistant", "助手"],
  assistantAbout: ["Its words arrive as a stream", "它的回答以流的形式到达"],
  // dialogs
  who: ["Who do you want to write to?", "您想和谁聊天？"],
  people: ["People", "成员"],
  peopleHint: [
    "One or more names, with commas between them. Zoe becomes demo-zoe, so no real user gets a message.",
    "一个或多个名字，用逗号分隔。Zoe 会变成 demo-zoe，因此真实用户不会收到消息。",
  ],
  groupName: ["Name of the group", "群聊名称"],
  start: ["Start", "开始"],
  add: ["Add", "添加"],
  cancel: ["Cancel", "取消"],
  yourName: ["Your name", "您的名字"],
  nameHint: [
    "Zoe becomes demo-zoe. A name cannot have @, # or &.",
    "Zoe 会变成 demo-zoe。名字中不可用 @、# 和 &。",
  ],
  change: ["Change", "更改"],
  wrongName: ["{name} cannot be a name.", "{name} 不能用作名字。"],
  // calls
  calls: ["What this page sends", "此页面发送的内容"],
  callsAbout: [
    "Your backend makes the HTTP calls, and your app the rest over its WebSocket.",
    "HTTP 调用由您的后端发出，其余内容由您的应用通过 WebSocket 收发。",
  ],
  close: ["Close", "关闭"],
  copy: ["Copy as curl", "复制为 curl"],
  copied: ["Copied. Set KEY to your API key.", "已复制。请将 KEY 设为您的 API 密钥。"],
  body: ["Request", "请求"],
  answer: ["Answer", "响应"],
  noAnswer: ["no answer", "无响应"],
  // why the server refuses a message, by reason code
  refused3: ["you are not a member", "您不是成员"],
  refused4: ["you are on the blacklist here", "您在此处被列入黑名单"],
  refused5: ["this group does not exist", "此群聊不存在"],
  refused11: ["you may not write here", "您不能在此发言"],
  refused13: ["you are not on the whitelist here", "您不在此处的白名单中"],
  refused19: ["this conversation is banned", "此会话已被封禁"],
  refused24: ["this group was disbanded", "此群聊已解散"],
  refused25: ["nobody may write here now", "此处已禁言"],
};

export const say = textsOf(TEXTS);

/** Return a sentence for a refused message. Rare reasons have only the words of the server. */
export const problemOf = ({ code, message }) =>
  `refused${code}` in TEXTS ? say(`refused${code}`) : message;
