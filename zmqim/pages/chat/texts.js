// The texts of the chat, in English and Chinese.

import { language, textsOf } from "../words.js";
import { COMMUNITY_TEXTS } from "./community/texts.js";
import { THREAD_TEXTS } from "./threads/texts.js";

const TEXTS = {
  ...COMMUNITY_TEXTS,
  ...THREAD_TEXTS,
  title: ["Chat", "聊天"],
  conversations: ["Conversations", "会话"],
  changePerson: ["Chat as somebody else", "换一个人聊天"],
  newChat: ["New chat", "新建聊天"],
  secondPerson: ["Second person in a new tab", "在新标签页中打开第二个人"],
  popUp: ["Allow this page to open a tab.", "请允许此页面打开新标签页。"],
  back: ["Back to the conversations", "返回会话列表"],
  messages: ["Messages", "消息"],
  writeHere: ["Write a message", "输入消息"],
  everybody: ["Everybody", "所有人"],
  atAll: ["all", "所有人"],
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
  stopAnswer: ["Stop", "停止"],
  stoppedBySelf: ["You stopped this answer.", "您已停止此回答。"],
  stoppedBy: ["{name} stopped this answer.", "{name} 已停止此回答。"],
  sources: ["Sources", "来源"],
  interrupted: ["The answer was interrupted.", "回答被中断。"],
  lost: [
    "No connection. You can go on writing: your messages are sent as soon as it is back.",
    "连接已断开。您可以继续输入，连接恢复后会自动发送。",
  ],
  waitingForServer: ["No connection. The chat starts as soon as the server answers.", "没有连接。服务器响应后，聊天会自动启动。"],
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
  logOut: ["Log out", "退出登录"],
  logOutSure: ["Log out, and remove your messages from this browser?", "确定退出登录，并清除此浏览器中的消息？"],
  self: ["You", "你"],
  system: ["System", "系统"],
  assistant: ["Assistant", "助手"],
  assistantAbout: ["Its words arrive as a stream", "它的回答以流的形式到达"],
  assistantNeedsKey: ["The assistant answers only in a tab that has the API key.", "助手只在有 API 密钥的标签页中回答。"],
  online: ["online", "在线"],
  membersOnline: ["{count} online · {names}", "{count} 人在线 · {names}"],
  seenToday: ["last seen today at {time}", "最后在线：今天 {time}"],
  seen: ["last seen {time}", "最后在线：{time}"],
  hideLastSeen: ["Hide when I was last online", "隐藏我的最后在线时间"],
  // changes of a message
  actions: ["Reply, react and more", "回复、回应及更多"],
  reply: ["Reply", "回复"],
  copyText: ["Copy", "复制"],
  copiedText: ["Copied", "已复制"],
  notCopied: ["The browser does not let this page copy.", "浏览器不允许此页面复制内容。"],
  forward: ["Forward", "转发"],
  forwardTo: ["Send to", "发送给"],
  replyTo: ["Reply to {name}", "回复 {name}"],
  earlier: ["An earlier message", "较早的消息"],
  gone: ["This message is no longer in the history.", "此消息已不在历史记录中。"],
  edit: ["Edit", "编辑"],
  editing: ["Edit the message", "编辑消息"],
  edited: ["edited", "已编辑"],
  recall: ["Recall", "撤回"],
  recalled: ["{name} recalled a message", "{name} 撤回了一条消息"],
  pin: ["Pin", "置顶"],
  unpin: ["Unpin", "取消置顶"],
  pinned: ["Pinned", "已置顶"],
  pinOf: ["Pinned {number}/{count}", "置顶 {number}/{count}"],
  read: ["Read", "已读"],
  readBy: ["Read by {count}: {names}", "{count} 人已读：{names}"],
  notRead: ["Not read yet", "未读"],
  // names, settings and groups
  changeName: ["Your profile", "个人资料"],
  shownName: ["The name that others see", "其他人看到的名字"],
  details: ["Settings and members", "设置与成员"],
  notify: ["Notify me of", "消息提醒"],
  all: ["All messages", "所有消息"],
  mentions: ["Only @mentions", "仅 @ 我的消息"],
  none: ["Nothing", "不提醒"],
  muted: ["Muted", "免打扰"],
  mentioned: ["{count} unread, and you are mentioned", "{count} 条未读，有人 @ 你"],
  keepOnTop: ["Keep at the top of the list", "置顶聊天"],
  block: ["Block this person", "加入黑名单"],
  owner: ["Owner", "群主"],
  admin: ["Admin", "管理员"],
  member: ["Member", "成员"],
  roleOf: ["Role of {name}", "{name} 的角色"],
  remove: ["Remove {name}", "移除 {name}"],
  moreMembers: ["More members", "更多成员"],
  rename: ["Edit the group", "修改群资料"],
  leave: ["Leave", "退出群聊"],
  deleteChat: ["Delete chat", "删除聊天"],
  deleteChatSure: ["Delete this chat on all your devices? The others keep it.", "确定在你的所有设备上删除此聊天？其他人的记录不受影响。"],
  leaveSure: ["Leave this group?", "确定退出此群聊？"],
  disband: ["Disband", "解散群聊"],
  disbandSure: ["Disband this group for everybody?", "确定为所有人解散此群聊？"],
  disbanded: ["This group was disbanded", "此群聊已解散"],
  lastOwner: ["Make somebody else an owner first.", "请先将其他成员设为群主。"],
  left: ["You are no longer in {name}", "您已不在群聊“{name}”中"],
  // files
  addFile: ["Send a picture or file", "发送图片或文件"],
  dropHere: ["Drop files here to send them", "将文件拖放到此处即可发送"],
  filesToSend: ["Files to send", "待发送的文件"],
  tooManyFiles: ["You can send at most {count} files at once.", "一次最多发送 {count} 个文件。"],
  addCaption: ["Add a caption", "添加图片说明"],
  zoom: ["Enlarge the picture", "放大图片"],
  picture: ["Picture", "图片"],
  record: ["Record a voice note", "录制语音"],
  recording: ["Recording", "正在录音"],
  voiceNote: ["Voice note", "语音消息"],
  dropNote: ["Delete the recording", "删除录音"],
  emptyNote: ["The recording is too short.", "录音时间太短。"],
  microphoneDenied: ["Allow this site to use the microphone in your browser's settings.", "请在浏览器设置中允许此网站使用麦克风。"],
  microphoneNeedsHttps: ["A browser records only on a page with HTTPS.", "浏览器只能在 HTTPS 页面上录音。"],
  noMicrophone: ["The browser cannot record. Check your microphone.", "浏览器无法录音，请检查麦克风。"],
  audio: ["Audio", "音频"],
  video: ["Video", "视频"],
  file: ["File", "文件"],
  pictureOf: ["Picture from {name}", "{name} 发来的图片"],
  download: ["Download", "下载"],
  uploading: ["Uploading", "上传中"],
  cancelUpload: ["Cancel the upload", "取消上传"],
  fileGone: ["This file is not available", "此文件不可用"],
  onlyPictures: [
    "This server stores no files, so you can send only pictures. Add [files] to the topology.",
    "此服务器未开启文件存储，因此只能发送图片。请在拓扑文件中添加 [files]。",
  ],
  chooseAvatar: ["Choose a picture", "选择头像"],
  removeAvatar: ["Remove", "移除"],
  refused_file_lost: ["the page was closed before the upload", "页面在上传完成前已关闭"],
  avatarRefused: ["Not changed: {problem}", "未更改：{problem}"],
  // notifications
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
  // search
  search: ["Search chats and messages", "搜索会话和消息"],
  hits: ["{count} found", "找到 {count} 条"],
  noHits: ["No message has these words.", "没有找到相关消息。"],
  moreHits: ["Show more", "显示更多"],
  incomplete: ["Some messages may be missing.", "结果可能不完整。"],
  noSearch: ["Search is off for messages. Add [search] to the topology.", "消息搜索未开启。请在拓扑文件中添加 [search]。"],
  searchOffline: ["The search for messages needs a connection.", "搜索消息需要网络连接。"],
  // dialogs
  who: ["Who do you want to write to?", "您想和谁聊天？"],
  people: ["People", "成员"],
  peopleHint: [
    "One or more names, with commas between them. A new name is a demo user: Zoe becomes demo-zoe.",
    "一个或多个名字，用逗号分隔。新名字是演示用户：Zoe 会变成 demo-zoe。",
  ],
  groupName: ["Name of the group", "群聊名称"],
  start: ["Start", "开始"],
  add: ["Add", "添加"],
  cancel: ["Cancel", "取消"],
  yourName: ["User", "用户"],
  nameHint: [
    "Zoe becomes demo-zoe. A name cannot have @, # or &.",
    "Zoe 会变成 demo-zoe。名字中不可用 @、# 和 &。",
  ],
  change: ["Change", "更改"],
  knownPeople: ["People you know", "您认识的人"],
  unclearName: ["Several people are called {name}. Choose one from the list.", "有多人名叫 {name}，请从列表中选择。"],
  wrongName: ["{name} cannot be a name.", "{name} 不能用作名字。"],
  // calls
  calls: ["What this page sends", "此页面发送的内容"],
  callsAbout: [
    "Your backend makes the HTTP calls, and your app the rest over its WebSocket.",
    "HTTP 调用由您的后端发出，其余内容由您的应用通过 WebSocket 收发。",
  ],
  callsAboutMe: [
    "Your app uses the WebSocket and /me/. Your backend makes the other calls.",
    "您的应用使用 WebSocket 和 /me/，其余调用由您的后端发出。",
  ],
  close: ["Close", "关闭"],
  copy: ["Copy as curl", "复制为 curl"],
  copied: ["Copied. Set KEY to your API key.", "已复制。请将 KEY 设为您的 API 密钥。"],
  copiedForUser: ["Copied. /me/login returns the ACCESS_TOKEN.", "已复制。ACCESS_TOKEN 由 /me/login 返回。"],
  body: ["Request", "请求"],
  answer: ["Answer", "响应"],
  noAnswer: ["no answer", "无响应"],
  // why the server refuses a message, by reason code
  refused3: ["you are not a member", "您不是成员"],
  refused4: ["you are on the blacklist here", "您在此处被列入黑名单"],
  refused5: ["this group does not exist", "此群聊不存在"],
  refused11: ["you may not write this here, or must wait", "您不能在此发送此消息，或需稍后再试"],
  refused13: ["only admins or listed people may write here", "仅管理员或白名单成员可以发言"],
  refused19: ["this conversation is banned", "此会话已被封禁"],
  refused24: ["this group was disbanded", "此群聊已解散"],
  refused25: ["you may not write here now", "您目前不能在此发言"],
  // why a file fails, by the error's code
  refusedLimit: ["you have reached a limit. Try again {when}", "已达到使用上限，请于{when}重试"],
  refused_limit_reached: ["this is more than a user may do in a day", "超过了每位用户每天的上限"],
  refused_forbidden_word: ["the text has a word that is not allowed", "内容包含不允许的词语"],
  refusedSize: ["a file can have at most {size}", "文件不能超过 {size}"],
  refused_file_too_large: ["the file is too large", "文件过大"],
  refused_proxy_limit: ["a proxy refuses a file of this size", "文件超过了代理的大小限制"],
  refused_quota_exceeded: ["your space for files is used up", "您的文件空间已用完"],
  refused_store_full: ["the server's disk is full", "服务器磁盘已满"],
  refused_files_off: ["this server stores no files", "此服务器未开启文件存储"],
  refused_unavailable: ["the server cannot store files now", "服务器暂时无法存储文件"],
  refused_unreachable: ["the connection broke", "连接已中断"],
  refused_upload_too_slow: ["the connection is too slow", "网络速度过慢"],
  refused_cancelled: ["the upload was cancelled", "上传已取消"],
  refused_unreadable: ["the browser cannot read this file or folder", "浏览器无法读取此文件或文件夹"],
  refused_file_not_found: ["the file is gone", "文件已不存在"],
  refused_not_a_picture: ["choose a JPEG, PNG, GIF, WebP, AVIF, HEIC or BMP picture", "请选择 JPEG、PNG、GIF、WebP、AVIF、HEIC 或 BMP 图片"],
  refused_location_not_removed: [
    "the location cannot be removed from this picture. Save it again as JPEG",
    "无法移除此图片的位置信息，请另存为 JPEG 后重试",
  ],
  refused_channel_not_accessible: ["you may not write here", "您不能在此发言"],
};

export const say = textsOf(TEXTS);

/** Return a sentence for a refused message. Rare reasons have only the words of the server. */
export function problemOf({ reason, code, message, retryAfter }, bytesMax = 0) {
  if (retryAfter) return say("refusedLimit", { when: timeFromNow(retryAfter) });
  if (code === "file_too_large" && bytesMax) return say("refusedSize", { size: sizeText(bytesMax) });
  const name = [`refused_${code}`, `refused${reason}`].find((one) => one in TEXTS);
  return name ? say(name) : message;
}

function timeFromNow(seconds) {
  const [size, unit] = seconds < 120 ? [1, "second"] : seconds < 7200 ? [60, "minute"] : [3600, "hour"];
  return new Intl.RelativeTimeFormat(language).format(Math.ceil(seconds / size), unit);
}

const UNITS = ["B", "KB", "MB", "GB"];

export function sizeText(bytes) {
  const power = Math.max(0, UNITS.findLastIndex((_, index) => bytes >= 1024 ** index));
  return `${(bytes / 1024 ** power).toLocaleString(language, { maximumFractionDigits: 1 })} ${UNITS[power]}`;
}

export const lengthText = (seconds) => `${Math.floor(seconds / 60)}:${String(Math.floor(seconds % 60)).padStart(2, "0")}`;

export const fileName = ({ name, kind }) => name || say(kind);
