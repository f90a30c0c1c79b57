// Built from javascript/src. Do not edit.
import{B as et,G as Me,K as Oe,N as st,O as Jt,P as Ae,a as Vt,b as N,g as x,h as P,i as ft,n as Te,r as tt,y as Ee}from"./chunk-75VWJLHZ.js";var Ne={mark:"M4 7a3 3 0 0 1 3-3h10a3 3 0 0 1 3 3v7a3 3 0 0 1-3 3h-5l-4.5 4v-4H7a3 3 0 0 1-3-3z M8.5 8.5h7l-7 4.5h7",chat:"M4 6.5A2.5 2.5 0 0 1 6.5 4h11A2.5 2.5 0 0 1 20 6.5v7a2.5 2.5 0 0 1-2.5 2.5H12l-4.5 4v-4h-1A2.5 2.5 0 0 1 4 13.5z",pulse:"M3 12h4l2.5-7 5 14 2.5-7h4",book:"M5 4.5h9a3 3 0 0 1 3 3V20a2.5 2.5 0 0 0-2.5-2H5z M17 7.5V20 M17 18h2.5V6H17",sun:"M12 8a4 4 0 1 0 0 8 4 4 0 0 0 0-8z M12 2.5v2 M12 19.5v2 M2.5 12h2 M19.5 12h2 M5.3 5.3l1.400 1.400 M17.3 17.3l1.400 1.400 M18.700 5.3l-1.400 \
1.400 M6.700 17.3l-1.400 1.400",moon:"M20 14.5A8.5 8.5 0 0 1 9.5 4a8.5 8.5 0 1 0 10.5 10.5z",close:"M6 6l12 12 M18 6L6 18",plus:"M12 5v14 M5 12h14",back:"M15 5l-7 7 7 7",people:"M9 11.5a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7z M3 19.5a6 6 0 0 1 12 0 M18 8v6 M15 11h6",code:"M8 7l-5 5 5 5 M16 7l5 5-5 5",clip:"M19 11.5l-7 7a4.6 4.6 0 0 1-6.5-6.5l7.300-7.300a3.1 3.1 0 0 1 4.4 4.4L10 16.3a1.600 1.600 0 0 1-2.300-2.300l6.500-6.500",picture:"M4 5h16v14H4z M4 16l5-5 4 4 2.5-2.5L20 17 M15.5 9h.01",microphone:"\
M9 6.5a3 3 0 0 1 6 0v5a3 3 0 0 1-6 0z M5.5 11.5a6.5 6.5 0 0 0 13 0 M12 18v3",file:"M6 3.5h8L18.5 8v12.5H6z M13.5 3.5v5h5",download:"M12 4v11 M7.5 10.5L12 15l4.5-4.5 M5 19.5h14",link:"M10 5.5H5.5v13h13V14 M14 4.5h5.5V10 M19.5 4.5L11 13",copy:"M9 9h10.5v10.5H9z M15 5.5v-1H4.5V15h1",forward:"M14.5 6L20 11l-5.5 5 M20 11h-9a7 7 0 0 0-7 7",send:"M12 19V5 M6 11l6-6 6 6",clock:"M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16z M12 8v4.5l3 1.5",person:"M12 11.5a4 4 0 1 0 0-8 4 4 0 0 0 0 8z M4.5 20a7.5 7.5 0 0 1 15 0",
search:"M10.5 4a6.500 6.500 0 1 0 0 13 6.500 6.500 0 0 0 0-13z M15.5 15.5L20 20",disk:"M5 7c0-3.300 14-3.300 14 0v10c0 3.300-14 3.300-14 0z M5 7c0 3.300 14 3.300 14 0 M5 12c0 3.300 14 3.300 14 0",tick:"M5 12.5l4.5 4.5L19 7.5",ticks:"M1.5 12.5L6 17l9.5-9.5 M12 16l1 1 9.5-9.5",more:"M5 11.3a.7.7 0 1 0 .01 0z M12 11.3a.7.7 0 1 0 .01 0z M19 11.3a.7.7 0 1 0 .01 0z",reply:"M9.5 6L4 11l5.5 5 M4 11h9a7 7 0 0 1 7 7",pin:"M8 4h8 M9.5 4v6L6.5 14.5h11L14.5 10V4 M12 14.5V21",edit:"M4.5 19.5l1-4.5L16 4.5 19.5\
 8 9 18.5z M13.5 7l3.5 3.5",recall:"M4.5 7h15 M9.5 7V4.5h5V7 M6.5 7l1 12.5h9l1-12.5",mute:"M6.5 10v4L5 17h9 M9 5.3a5.5 5.5 0 0 1 8.5 4.7v3 M10.5 20h3 M4 4l16 16",warning:"M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16z M12 8v4.5 M12 16h.01"};function a(s,t={},...e){let n=document.createElement(s);for(let[r,i]of Object.entries(t))typeof i=="function"?n.addEventListener(r.slice(2),i):i===!0?n.setAttribute(r,""):i!=null&&i!==!1&&n.setAttribute(r,String(i));let o=e.flat().filter(r=>r!=null&&r!==!1);return n.append(...o.map(r=>typeof r=="number"?String(r):r)),n}function b(s){let t="http://www.w3.org/2000/svg",e=document.createElementNS(t,"svg"),n={viewBox:"0 0 24 24",fill:"none",stroke:"currentColor","stroke-width":"1.8","stroke-linecap":"round","stroke-linejoin":"round","aria-hidden":"true"};for(let[r,i]of Object.entries(n))e.setAttribute(r,i);let o=document.createElementNS(t,"path");return o.setAttribute("d",Ne[s]),e.append(o),e}var mt=`
:host {
  --_accent: var(--zmqim-accent, light-dark(#0b6e5f, #4fd1b8));
  --_on-accent: var(--zmqim-on-accent, light-dark(#ffffff, #04211b));
  --_own: var(--zmqim-own-bubble, var(--zmqim-accent, light-dark(#0b6e5f, #14584c)));
  --_on-own: var(--zmqim-on-own-bubble, var(--zmqim-on-accent, #ffffff));
  --_page: var(--zmqim-background, light-dark(#f4f6f5, #0e1312));
  --_surface: var(--zmqim-surface, light-dark(#ffffff, #161d1b));
  --_bubble: var(--zmqim-bubble, var(--_surface));
  --_text: var(--zmqim-text, light-dark(#14201c, #e7eeeb));
  --_muted: var(--zmqim-muted, color-mix(in srgb, var(--_text) 72%, var(--_surface)));
  --_line: var(--zmqim-line, color-mix(in srgb, var(--_text) 12%, var(--_surface)));
  --_radius: var(--zmqim-radius, 12px);
  --_bubble-radius: var(--zmqim-bubble-radius, calc(var(--_radius) * 4 / 3));
  --_font: var(--zmqim-font, system-ui, -apple-system, "Segoe UI", Roboto, "Noto Sans", "PingFang SC", "Microsoft YaHei", "Noto Sans CJK SC", sans-serif);
  /* Some pages set their rem to 10px. */
  --_size: var(--zmqim-font-size, max(1rem, 16px));

  --_radius-small: calc(var(--_radius) * 2 / 3);
  --_accent-hover: color-mix(in srgb, var(--_accent) 85%, var(--_text));
  --_accent-soft: color-mix(in srgb, var(--_accent) 12%, var(--_surface));
  --_raised: light-dark(var(--_surface), color-mix(in srgb, var(--_text) 4%, var(--_surface)));
  --_sunken: color-mix(in srgb, var(--_text) 5%, var(--_page));
  --_hover: color-mix(in srgb, var(--_text) 6%, var(--_surface));
  --_line-strong: color-mix(in srgb, var(--_text) 50%, var(--_surface));
  --_good: light-dark(#15723b, #5bd38a);
  --_good-soft: light-dark(#dcf4e4, #14331f);
  --_warn: light-dark(#8a5200, #f3b95b);
  --_warn-soft: light-dark(#fdf0d5, #3a2a0e);
  --_bad: light-dark(#b3261e, #ff8f85);
  --_bad-soft: light-dark(#fde5e3, #421a17);
  --_chart-1: light-dark(#0a6c60, #4fd1b8);
  --_chart-2: light-dark(#2a56bd, #86a8ff);
  --_chart-3: light-dark(#9c470b, #f7a35c);
  --_chart-4: light-dark(#7d3bb1, #cb9bf5);
  --_chart-5: light-dark(#a82859, #f786ad);
  --_chart-6: light-dark(#755a00, #e6c34a);
  --_shadow: 0 1px 2px light-dark(#14201c14, #0006), 0 8px 24px light-dark(#14201c12, #0005);
}
:host([theme="light"]) { color-scheme: light; }
:host([theme="dark"]) { color-scheme: dark; }
:host([theme="auto"]) { color-scheme: light dark; }
`;var on=["logged_out","login_failed","no_token"],Qt=new WeakSet,gt=class{#t;#e;#s=new AbortController;#n=new Set;#r=new Map;#i=a("div",{class:"frame",part:"frame"});#o=a("div",{class:"toasts",role:"status"});#a=a("div",{class:"dialogs"});constructor(t,e,{locale:n,texts:o,redraw:r}){this.#t=e,this.#e=o,this.host=t,this.root=t.shadowRoot,this.chat=e.chat,this.locale=n,this.redraw=()=>this.signal.aborted||r(),this.signal=this.#s.signal}get isReady(){return!this.isLoggedOut&&this.#t.isReady}get isLoggedOut(){
let{chat:t}=this;return t.state==="online"&&Qt.delete(t),t.state==="ended"&&(!t.problem||on.includes(t.problem.code))&&Qt.add(t),Qt.has(t)}get unread(){return this.isLoggedOut?0:this.chat.unread}allows=t=>this.chat.features.includes(t);say=(t,e)=>this.#e.say(t,e);hasText=t=>this.#e.has(t);listed=t=>new Intl.ListFormat(this.locale,{type:"conjunction"}).format(t);formatTime(t,e){return this.#r.has(t)||this.#r.set(t,new Intl.DateTimeFormat(this.locale,t)),this.#r.get(t).format(e)}personName=t=>!t||
t===ft?this.say("system"):this.host.people?.nameOf?.(t)||this.chat.nameOf(t);handleOf=t=>this.host.people?.handleOf?.(t)||t;mount(...t){this.#i.append(...t,this.#o,this.#a),this.root.replaceChildren(this.#i)}drawDirection(){let t=this.#e.isRightToLeft&&!this.host.dir?"rtl":"";this.#i.dir!==t&&(this.#i.dir=t)}part=t=>this.root.getElementById(t);showDialog(t){this.signal.aborted||(this.#a.append(t),t.showModal())}closeDialogs(){for(let t of this.root.querySelectorAll("dialog"))t.close()}toast=(t,e="")=>{
let n=this.#o.appendChild(a("div",{class:`toast ${e}`},t));this.later(()=>n.remove(),3e3+60*t.length)};emit(t,e,n=!1){return this.signal.aborted||bt(this.host,t,e,n)}tell=t=>{t?.code==="ended"||this.signal.aborted||(t instanceof tt||console.error(t),this.toast(t?.message??String(t),"bad"),this.emit("error",{error:t,code:t?.code??"",hint:t?.hint??""}))};guarded=t=>async(...e)=>{try{await t(...e)}catch(n){this.tell(n)}};on(t,e){if(this.signal.aborted)return()=>{};let n=this.chat.on(t,o=>this.signal.
aborted||e(o));return this.atEnd(n),()=>{n(),this.signal.removeEventListener("abort",n)}}listen(t,e,n){t.addEventListener(e,n,{signal:this.signal})}later(t,e){if(this.signal.aborted)return()=>{};let n=()=>{clearTimeout(o),this.#n.delete(n)},o=setTimeout(()=>{n(),t()},e);return this.#n.add(n),n}atEnd(t){this.signal.addEventListener("abort",t)}end(){this.#s.abort();for(let t of this.#n)t();this.closeDialogs(),this.root.replaceChildren()}},bt=(s,t,e,n=!1)=>s.dispatchEvent(new CustomEvent(`zmqim-${t}`,
{detail:e,cancelable:n,bubbles:!0,composed:!0}));var rn=':host::before { content: ""; position: absolute; color: CanvasText; transition: color 1ms; }',an=":host { --_light: initial; --_dark: ; }",ln=":host { --_light: ; --_dark: initial; }",Ce=String.raw`((?:[^(),]|\((?:[^()]|\([^()]*\))*\))+)`,cn=new RegExp(String.raw`light-dark\(${Ce},${Ce}\)`,"g"),Le=new Map,ze=()=>CSS.supports("color","light-dark(red, red)"),dn=s=>s.replace(cn,"var(--_light,$1) var(--_dark,$2)");function Re(s){let t=Le.get(s);return t||(Le.set(s,t=new CSSStyleSheet),t.replaceSync(
ze()?s:dn(s))),t}function Pe(s,t){if(s.adoptedStyleSheets=t.map(Re),ze())return()=>{};let e=new CSSStyleSheet;s.adoptedStyleSheets=[...s.adoptedStyleSheets,Re(rn),e];function n(){let o=getComputedStyle(s.host,"::before").color.match(/\d+/);e.replaceSync(Number(o)>127?ln:an)}return s.host.addEventListener("transitionend",n),new ResizeObserver(n).observe(s.host),n}var De={requests:["Waiting to join","入群申请"],asked:["You have asked to join. An admin will answer.","已提交申请，请等待管理员处理。"],declined:["An admin has declined your request.","管理员拒绝了您的申请。"],somebodyAsks:["Somebody asks to join {name}.","有人申请加入“{name}”。"],refused_link_not_found:["This link does not work any more.","此链接已失效。"],refused_cannot_join:["You cannot join this group.","您无法加入此群聊。"],refused_group_full:[
"This group is full.","群成员已满。"],refused_role_too_low:["Only admins may do this.","仅管理员可以执行此操作。"],everybody:["All members","所有成员"],off:["Off","关闭"],mute:["Mute","禁言"],youAreMuted:["You cannot write in {name} until {time}.","您在“{name}”中被禁言至 {time}。"],report:["Report","举报"],report_message:["Report this message","举报此消息"],report_user:["Report {name}","举报 {name}"],report_group:["Report this group","举报此群聊"],
reason:["Reason","原因"],reason_spam:["Spam","垃圾信息"],reason_harassment:["Harassment","骚扰"],reason_inappropriate:["Inappropriate content","不当内容"],reason_illegal:["Illegal content","违法内容"],reason_other:["Something else","其他"],reason_words:["A listed word","敏感词"],comment:["What happened? (optional)","补充说明（可选）"],reported:["Thank you. A moderator will look at it.","感谢举报，我们会尽快处理。"],reports:["Reports","举报记录"],outcome_:[
"Open","处理中"],outcome_action_taken:["Handled","已处理"],outcome_dismissed:["Dismissed","已驳回"],outcome_user_erased:["The account is deleted","账号已注销"],reportResolved:["Your report has an answer: {outcome}","您的举报有了结果：{outcome}"],refused_too_many_requests:["Too many requests. Try again later.","请求过多，请稍后再试。"]};var Ie={thread:["Thread","话题"],replyInThread:["Reply in thread","在话题中回复"],inThread:["In a thread","来自话题"],closeThread:["Back to the conversation","返回会话"],oneReply:["1 reply","1 条回复"],replies:["{count} replies","{count} 条回复"],repliesTitle:["Replies","回复"],noReplies:["No replies yet","还没有回复"],newReplies:["New","新回复"],unsentReply:["Not sent","未发送"],noRoot:["The first message is not available.","无法查看原消息。"],follow:[
"Follow","关注"],unfollow:["Unfollow","取消关注"],followedThreads:["Your threads","关注的话题"],unreadThreads:["Unread threads: {count}","{count} 个话题有新回复"],noThreads:["None of your threads has a reply.","您关注的话题还没有回复。"],readThreads:["Mark all as read","全部标为已读"],closeThreads:["Close","关闭"],refused64:["the first message of this thread is not available","此话题的原消息已不可用"]};var $e={...De,...Ie,back:["Back to the conversations","返回会话列表"],messages:["Messages","消息"],writeHere:["Write a message","输入消息"],everybody:["Everybody","所有人"],atAll:["all","所有人"],send:["Send","发送"],addMembers:["Add people","添加成员"],noMessages:["No messages yet. Say hello!","还没有消息，打个招呼吧！"],today:["Today","今天"],yesterday:["Yesterday","昨天"],newMessages:["{count} new","{count} 条新消息"],toNewest:["Newest","最新消息"],
firstUnread:["Unread messages","以下为未读消息"],whoReacted:["Who reacted","查看回应者"],noReactions:["Nobody has reacted.","还没有人回应。"],moreReactions:["Show more","显示更多"],previousPicture:["Previous picture","上一张图片"],nextPicture:["Next picture","下一张图片"],answers:["Answers to choose from","可选的回答"],unread:["{count} unread","{count} 条未读"],typing:["{names} is typing","{names} 正在输入"],otherType:["Message of type {type}","类型为 {t\
ype} 的消息"],deleted:["This message was deleted","此消息已删除"],created:["{name} created the group with {people}","{name} 创建了群聊，成员：{people}"],added:["{name} added {people}","{name} 邀请 {people} 加入群聊"],sending:["Sending","发送中"],sent:["Sent","已发送"],failed:["Not sent: {problem}","未发送：{problem}"],retry:["Try again","重试"],discard:["Delete","删除"],writing:["Still writing","正在书写"],stopAnswer:["Stop","停止"],stoppedBySelf:["You\
 stopped this answer.","您已停止此回答。"],stoppedBy:["{name} stopped this answer.","{name} 已停止此回答。"],sources:["Sources","来源"],interrupted:["The answer was interrupted.","回答被中断。"],lost:["No connection. You can go on writing: your messages are sent as soon as it is back.","连接已断开。您可以继续输入，连接恢复后会自动发送。"],noListener:["The chat has no connection. It tries again by itself.","聊天没有连接，会自动重试。"],
noSecureListener:["The chat has no connection. It tries again by itself.","聊天没有连接，会自动重试。"],noSocket:["The chat has no connection. It tries again by itself.","聊天没有连接，会自动重试。"],loginRefused:["Your login is not valid. Log in again.","您的登录已失效，请重新登录。"],connecting:["Connecting…","正在连接…"],unreachable:["The chat cannot be reached right now. It tries again by itself.","暂时无法连接聊天，会自动重试。"],
unavailable:["The chat is not available.","聊天不可用。"],reconnect:["Try again","重试"],notMember:["You have no access to this conversation.","您无法访问此会话。"],again:["Connected again","已重新连接"],elsewhere:["You were logged out.","您已退出登录。"],banned:["Your account is banned.","您的账号已被封禁。"],self:["You","你"],system:["System","系统"],online:["online","在线"],membersOnline:["{count} online · {names}","{count} 人在线 · {names}"],seenToday:[
"last seen today at {time}","最后在线：今天 {time}"],seen:["last seen {time}","最后在线：{time}"],actions:["Reply, react and more","回复、回应及更多"],reply:["Reply","回复"],copyText:["Copy","复制"],copiedText:["Copied","已复制"],notCopied:["The browser does not let this page copy.","浏览器不允许此页面复制内容。"],forward:["Forward","转发"],forwarded:["Forwarded to {name}","已转发给 {name}"],forwardTo:["Send to","发送给"],replyTo:["Reply to {name\
}","回复 {name}"],earlier:["An earlier message","较早的消息"],gone:["This message is no longer in the history.","此消息已不在历史记录中。"],edit:["Edit","编辑"],editing:["Edit the message","编辑消息"],edited:["edited","已编辑"],recall:["Recall","撤回"],recalled:["{name} recalled a message","{name} 撤回了一条消息"],pin:["Pin","置顶"],unpin:["Unpin","取消置顶"],pinned:["Pinned","已置顶"],pinOf:["Pinned {number}/{count}","置顶 {number}/{count}"],read:[
"Read","已读"],readBy:["Read by {count}: {names}","{count} 人已读：{names}"],notRead:["Not read yet","未读"],details:["Settings and members","设置与成员"],notify:["Notify me of","消息提醒"],all:["All messages","所有消息"],mentions:["Only @mentions","仅 @ 我的消息"],none:["Nothing","不提醒"],muted:["Muted","免打扰"],mentioned:["{count} unread, and you are mentioned","{count} 条未读，有人 @ 你"],keepOnTop:["Keep at the top of the list","置顶聊天"],block:[
"Block this person","加入黑名单"],owner:["Owner","群主"],admin:["Admin","管理员"],member:["Member","成员"],remove:["Remove {name}","移除 {name}"],moreMembers:["More members","更多成员"],deleteChat:["Delete chat","删除聊天"],deleteChatSure:["Delete this chat on all your devices? The others keep it.","确定在你的所有设备上删除此聊天？其他人的记录不受影响。"],disbanded:["This group was disbanded","此群聊已解散"],lastOwner:["Make somebody else an\
 owner first.","请先将其他成员设为群主。"],addPicture:["Send a picture","发送图片"],addFile:["Send a picture or file","发送图片或文件"],dropHere:["Drop files here to send them","将文件拖放到此处即可发送"],filesToSend:["Files to send","待发送的文件"],tooManyFiles:["You can send at most {count} files at once.","一次最多发送 {count} 个文件。"],addCaption:["Add a caption","添加图片说明"],zoom:["Enlarge the picture","放大图片"],picture:["Pi\
cture","图片"],record:["Record a voice note","录制语音"],recording:["Recording","正在录音"],voiceNote:["Voice note","语音消息"],dropNote:["Delete the recording","删除录音"],emptyNote:["The recording is too short.","录音时间太短。"],microphoneDenied:["Allow this site to use the microphone in your browser's settings.","请在浏览器设置中允许此网站使用麦克风。"],microphoneNeedsHttps:["A browser records only on a page with HTTPS.","浏览器只能在 HTTPS 页面上录音。"],
noMicrophone:["The browser cannot record. Check your microphone.","浏览器无法录音，请检查麦克风。"],audio:["Audio","音频"],video:["Video","视频"],file:["File","文件"],pictureOf:["Picture from {name}","{name} 发来的图片"],download:["Download","下载"],uploading:["Uploading","上传中"],cancelUpload:["Cancel the upload","取消上传"],fileGone:["This file is not available","此文件不可用"],onlyPictures:["You can send only pictures here.","此处只能发送图片。"],
refused_file_lost:["the page was closed before the upload","页面在上传完成前已关闭"],notLoaded:["This part did not load. Check your connection, and reload the page.","此部分未能加载。请检查网络连接，然后刷新页面。"],emoji:["Emoji","表情"],moreEmoji:["More emoji","更多表情"],emoji_faces:["Smileys","笑脸"],emoji_people:["People","人物"],emoji_nature:["Animals and nature","动物与自然"],emoji_food:["Food and drink","食物与饮料"],emoji_leisure:["A\
ctivities","活动"],emoji_travel:["Travel","旅行"],emoji_objects:["Objects","物品"],emoji_symbols:["Symbols","符号"],skinTone:["Skin tone","肤色"],people:["People","成员"],cancel:["Cancel","取消"],change:["Change","更改"],close:["Close","关闭"],refused3:["you are not a member","您不是成员"],refused4:["you are on the blacklist here","您在此处被列入黑名单"],refused5:["this group does not exist","此群聊不存在"],refused11:["you may not write this here, or must w\
ait","您不能在此发送此消息，或需稍后再试"],refused13:["only admins or listed people may write here","仅管理员或白名单成员可以发言"],refused19:["this conversation is banned","此会话已被封禁"],refused24:["this group was disbanded","此群聊已解散"],refused25:["you may not write here now","您目前不能在此发言"],refusedLimit:["you have reached a limit. Try again {when}","已达到使用上限，请于{when}重试"],refused_limit_reached:["this is mor\
e than a user may do in a day","超过了每位用户每天的上限"],refused_forbidden_word:["the text has a word that is not allowed","内容包含不允许的词语"],refusedSize:["a file can have at most {size}","文件不能超过 {size}"],refused_file_too_large:["the file is too large","文件过大"],refused_proxy_limit:["a proxy refuses a file of this size","文件超过了代理的大小限制"],refused_quota_exceeded:["your space for files is used up","您的文件空间已用完"],refused_store_full:[
"the server's disk is full","服务器磁盘已满"],refused_files_off:["this server stores no files","此服务器未开启文件存储"],refused_unavailable:["the server cannot store files now","服务器暂时无法存储文件"],refused_unreachable:["the connection broke","连接已中断"],refused_upload_too_slow:["the connection is too slow","网络速度过慢"],refused_cancelled:["the upload was cancelled","上传已取消"],refused_unreadable:["the browser cannot read this file or folde\
r","浏览器无法读取此文件或文件夹"],refused_file_not_found:["the file is gone","文件已不存在"],refused_not_a_picture:["choose a JPEG, PNG, GIF, WebP, AVIF, HEIC or BMP picture","请选择 JPEG、PNG、GIF、WebP、AVIF、HEIC 或 BMP 图片"],refused_location_not_removed:["the location cannot be removed from this picture. Save it again as JPEG","无法移除此图片的位置信息，请另存为 JPEG 后重试"],refused_channel_not_accessible:["you may not write here","您不能在此发\
言"]};var hn=new Map([["ar",()=>import("./ar-K37VXNSB.js")],["de",()=>import("./de-KGAUPWSO.js")],["es",()=>import("./es-XH3CY463.js")],["fr",()=>import("./fr-IXOCNXHO.js")],["ja",()=>import("./ja-L5SKRDRT.js")],["pt",()=>import("./pt-GW5NVL3M.js")],["ru",()=>import("./ru-C6HKWP5E.js")]]),Zt=new Map,te=s=>s.split("-")[0],ee=s=>Zt.get(te(s));function Fe(s){let t=te(s);if(!Zt.has(t))return hn.get(t)?.().then(e=>void Zt.set(t,e.default),console.
warn)}function se(s){let t=s.closest("[lang]")?.getAttribute("lang"),{host:e}=s.getRootNode();if(!t&&e)return se(e);try{return Intl.getCanonicalLocales((t||navigator.language).replaceAll("_","-"))[0]}catch{return"en"}}function Be(s,t,e={}){let n=/^zh\b/.test(t)?1:0,o=new Intl.PluralRules(t),r=ee(t);return{isRightToLeft:!!r&&te(t)==="ar",has:i=>i in e||i in s,say(i,l={}){let c=e[i]??r?.[i];return((typeof c=="string"?c:c?.[o.select(Number(l.count))]??c?.other)??s[i]?.[n]??i).replace(/\{(\w+)\}/g,(u,f)=>String(
l[f]??u))}}}function nt(){try{return sessionStorage}catch{return}}var pn=15e3,un=/<(!doctype|html|head|body|h1)\b/i,wt=s=>s.token??s.tokenUrl;async function fn(s){let t=AbortSignal.timeout(pn),e=await fetch(s,{cache:"no-store",signal:t});if(e.status===401||e.status===403)return null;if(!e.ok)throw new Error(`${s} answers ${e.status}`);return(await e.text()).trim()}async function ne(s,t){let e;try{if(e=await(typeof s=="string"?fn(s):s()),typeof e=="string"&&(!e||un.test(e)))throw new Error("the answer is empty or an error page")}catch(n){let o="Check the call t\
o your backend that gets the token.";throw new tt("token_failed",`there is no token: ${n}`,{status:0,hint:o})}if(typeof e!="string")return null;if(t&&!et(e))throw new tt("no_uid","the token is no JWT with sub",{status:0});return e}var He=2e3,Ue=new WeakMap,ot=new Set;function re(s,t){let{address:e,uid:n,deviceFlag:o}=s;return t??(wt(s)?JSON.stringify([e,n,o]):null)}function qe(s,t,e){if(t){let h=Ue.get(t),u=h?.chat?h:new Jt({chat:t});return u.start(),{holder:u,renew:()=>!0,end:st(u)}}let n=je(s);if(!n)throw new TypeError("token must be a function that returns the user's token");let o=re(s),i=[...ot].find(h=>h.login===o&&wt(h.host)===n&&h.host.isConnected&&h.own.source===n&&!h.own.isOutdated)?.own??new oe(s,n),l=st(i.holder),
c={host:s,login:o,own:i,update:e},d=n;return ot.add(c),{holder:i.holder,renew(){let h=je(s);return h&&h!==d&&i.takeSource(d=h),!!h&&!i.isOutdated},end(){ot.delete(c),[...ot].some(h=>h.own===i)||i.endChecks(),l()}}}var je=s=>s.token===void 0||typeof s.token=="function"?wt(s):void 0,oe=class{isOutdated=!1;#t;#e="";#s=!1;#n=0;constructor({address:t="",uid:e,deviceFlag:n,options:o},r){this.source=r,this.#t=!!e;let i=o?.offline?void 0:nt(),l={address:t,uid:e,deviceFlag:n,token:()=>this.#r()},c=Oe();this.
holder=new Jt({threads:Ae,lifecycle:c,storage:i,...o,...l}),Ue.set(this.holder.start(),this.holder)}takeSource(t){t!==this.source&&(this.source=t,this.#s=!this.#t,this.#n||this.#i())}endChecks(){clearTimeout(this.#n),this.#s=!1,this.#n=-1}async#r(){let t=await ne(this.source,!this.#t||!!this.#e);if(!t)return"";let e=et(t);return this.#e||=e,this.#t||e===this.#e?t:(this.#o(),"")}async#i(){if(this.#n=0,!this.#s)return;this.#s=!1,this.#n=setTimeout(()=>this.#i(),He);let{source:t}=this;try{let e=et(
await ne(t,!0)??"");this.holder.chat?.state!=="ended"&&(this.#e||=e),e!==this.#e&&this.#o()}catch{if(this.#n===-1)return;this.#s=!0,this.#n||=setTimeout(()=>this.#i(),He)}}#o(){this.isOutdated=!0,this.holder.chat?.close();for(let t of[...ot])t.own===this&&t.update()}};var mn={login_failed:"Check the token, and uid and deviceFlag. A JWT must fit the table [jwt] of the topology.",no_token:"The token function returns no string, or token-url answers 401 or 403.",no_uid:"Check what the token function returns. For a token that is no JWT, set the attribute uid.",not_zmqim:"Set the attribute address to the gateway's HTTP listener that has me or me_only.",no_listener:"Add a ws:// or wss:// listener to the gateway.",no_secure_listener:"Add a wss:// listener, or let the\
 ws:// listener advertise the wss:// address of your proxy.",no_socket:"Check the listener's advertise and certificate, and connect-src of the page's content policy."};function Ge(s,t){let{chat:e}=s,n=!1,o=!1,r=null;function i(d){s.signal.aborted||d?.code===r?.code||(r=d,t(d))}async function l(){let d=e.state==="lost"&&await bn(e,n,s.signal);o=!1,d&&e.state==="lost"&&i(d)}function c(){n||=e.state==="online",e.state==="online"?i(null):e.state==="ended"?i(e.problem?ie(e.problem):gn):e.state==="los\
t"&&!o&&(o=!0,s.later(l,1e3))}s.on("state",c),c()}var gn={error:null,code:"closed",hint:""};function ie(s){let t=s.status===404?"not_zmqim":s.code||"refused";return{error:s,code:t,hint:mn[t]??s.hint}}async function bn({problem:s,meAddress:t},e,n){if(!s)return null;let o={error:s,code:"lost",hint:"The client connects again by itself."};if(e&&(s.code==="unreachable"||!navigator.onLine))return o;if(s.code!=="unreachable"&&s.code!=="no_socket")return ie(s);let r=(c,d)=>wn(new URL(c,`${t}/`),d,n),i=!!await r(
"client/index.js",{mode:"no-cors"});if(s.code==="no_socket")return i&&(await r("../readyz"))?.status!==503?ie(s):o;if(!i){let c="Check the attribute address, that the gateway runs, and connect-src of the page's content policy.";return{error:s,code:"unreachable",hint:navigator.onLine?c:`The browser says that it is offline. ${c}`}}if(await r("route"))return o;let l=`Add "${location.origin}" to cors_origins of the gateway's listener. If it is there, check the attribute address.`;return{error:s,code:"\
no_cors",hint:l}}function wn(s,t,e){let n=new AbortController;for(let o of[e,AbortSignal.timeout(5e3)])o.addEventListener("abort",()=>n.abort(),{signal:n.signal});return e.aborted&&n.abort(),fetch(s,{...t,cache:"no-store",signal:n.signal}).catch(()=>null)}var xn=globalThis.HTMLElement??class{},yn=5e3,vn=5e3,We=["back-button","title-count","sound"];function Wr(s,t){globalThis.customElements&&!customElements.get(s)&&customElements.define(s,t)}var S=class extends xn{static observedAttributes=["address","uid","device-flag","token-url","lang","dir",...We];static builtInTexts=$e;static styles=[];#t={};#e=!1;#s=null;#n=null;#r=[];#i=null;#o=null;#a={locale:"",wait:null};#c=null;#d=0;#p=0;#l;#u=new MutationObserver(()=>this.#h());static addProperties(t,e){
for(let n of e)Object.defineProperty(t.prototype,n,{get(){return this.#t[n]},set(o){this.#t[n]=o??void 0,this.#h()}})}static addAttributes(t,e){for(let[n,o]of Object.entries(e)){let r=n.replace(/[A-Z]/g,i=>`-${i.toLowerCase()}`);Object.defineProperty(t.prototype,n,{get(){let i=this.getAttribute(r);return o===Boolean?i!==null:i?o(i):void 0},set(i){o===Boolean?this.toggleAttribute(r,i===""||!!i):i==null?this.removeAttribute(r):this.setAttribute(r,i)}})}}constructor(){super(),this.#l=Pe(this.attachShadow(
{mode:"open"}),this.#f.styles),this.address,this.uid,this.deviceFlag,this.token,this.tokenUrl,this.options,this.theme,this.texts,this.titleCount,this.sound}get#f(){return this.constructor}get chat(){return this.#m(),this.#n?.holder.chat??null}set chat(t){this.#t.chat=t??void 0,this.#h()}get view(){return this.#m(),this.#o}get languageWait(){return this.#m(),this.#a.wait}connectedCallback(){for(let t of Object.keys(this).filter(e=>e in Object.getPrototypeOf(this))){let e=Reflect.get(this,t);Reflect.
deleteProperty(this,t),Reflect.set(this,t,e)}this.#u.observe(document.documentElement,{attributeFilter:["lang"]}),this.#l(),this.#o?.takeMove?.(),this.#h()}disconnectedCallback(){this.#u.disconnect(),this.#h()}attributeChangedCallback(){this.#h()}createView(t,e){return{draw(){}}}showWithoutClient(t,e){}#h(){this.#e=!0,queueMicrotask(()=>this.#m())}#m(){if(!this.#e)return;this.#e=!1;let t=this.isConnected?re(this,this.#t.chat):null,e=t===this.#s&&this.#n?.renew()?null:this.#b(t);clearTimeout(this.#p);
let n=se(this),o=this.#n?.holder,r=[o,n,ee(n),JSON.stringify(this.texts)],i=this.isConnected&&this.#g(n),l=r.every((u,f)=>u===this.#r[f]),c=o===this.#r[0];if(this.#o&&(l||i&&c))return this.#y();let d=c?this.#o?.place:null;if(this.#r=r,this.#i?.end(),this.#i=this.#o=null,!this.isConnected)return;if(i)return this.setAttribute("state","connecting");let h=Be(this.#f.builtInTexts,n,this.texts);o?this.#x(o,n,h,d):this.#w(h,e)}#g(t){if(t===this.#a.locale)return this.#a.wait!==null;let e=this.#a={locale:t,
wait:null},n=Fe(t);return n?(e.wait=new Promise(o=>{let r=()=>{clearTimeout(i),e.wait=null,this.#h(),o()},i=setTimeout(r,vn);n.then(r)}),!0):!1}#b(t){this.#n?.end(),this.#n=null,this.#s=t;try{return t&&(this.#n=qe(this,this.#t.chat,()=>this.#h())),null}catch(e){return{error:e,code:"wrong_options",hint:"Check the attribute address and the property token."}}}#w(t,e){if(this.setAttribute("state",e?"ended":"connecting"),this.showWithoutClient(t,e),this.#v(0),e)return this.#k(e);let n=()=>console.warn(
`zmqim: <${this.localName}> waits for its attribute token-url, or its property token or chat.`);this.#p=setTimeout(n,yn)}#x(t,e,n,o){let r=this.#i=new gt(this,t,{locale:e,texts:n,redraw:()=>this.#y()}),i=this.#o=this.createView(r,o);r.atEnd(t.subscribe(r.redraw)),Ge(r,l=>{i.showProblem?.(l),l&&this.#k(l)}),r.redraw()}#y(){let[t,e]=[this.#i,this.#o];if(!t||!e)return;let{state:n}=t.chat;this.getAttribute("state")!==n&&this.setAttribute("state",n),t.drawDirection(),e.draw(),this.#v(t.unread),!(this.#c===
t||!We.some(o=>this.hasAttribute(o)))&&(this.#c=t,import("./page-7TMXKLXF.js").then(({followPage:o})=>o(t,e),console.warn))}#v(t){t!==this.#d&&(this.#d=t,bt(this,"unread",{count:t}))}#k(t){let{error:e,code:n,hint:o}=t;e&&(console[n==="lost"?"warn":"error"](`zmqim: ${n}: ${e.message}. ${o}`),bt(this,"error",t))}};S.addAttributes(S,{address:String,uid:String,deviceFlag:Number,tokenUrl:String,theme:String,titleCount:Boolean,sound:Boolean});S.addProperties(S,["token","options","texts"]);var kn=`
:host { display: inline-block; vertical-align: middle; }
:host([hidden]) { display: none; }
.unread {
  display: block; box-sizing: border-box; min-width: 20px; padding: 0 6px; border-radius: 10px;
  background: var(--_accent); color: var(--_on-accent); font: 700 12px/20px var(--_font); text-align: center;
}
.unread:empty { display: none; }
`,Ye=class extends S{static styles=[mt,kn];createView(t){let e=a("span",{class:"unread",part:"badge",role:"img"});return t.root.replaceChildren(e),{draw(){let n=t.unread;e.textContent=n>99?"99+":String(n||""),e.setAttribute("aria-label",t.say("unread",{count:n}))}}}};var Xe=`
:host { display: block; box-sizing: border-box; height: 600px; min-width: 0; min-height: 240px; overflow: hidden; }
:host([hidden]) { display: none; }
.frame {
  position: relative; isolation: isolate; display: flex; flex-direction: column; height: 100%; min-height: inherit;
  container: frame / inline-size; contain-intrinsic-inline-size: 800px; background: var(--_page); color: var(--_text);
  font: var(--_size)/1.5 var(--_font); letter-spacing: normal; text-align: start; text-indent: 0; text-transform: none; white-space: normal;
}
.panes { display: flex; flex: 1; min-height: 0; }
.idle { display: grid; flex: 1; place-items: center; padding: 24px; color: var(--_muted); text-align: center; }

*, ::before, ::after { box-sizing: border-box; }
h2, h3, p, ul, ol { margin: 0; }
h2 { font-size: calc(1.125 * var(--_size)); line-height: 1.35; letter-spacing: -0.01em; }
h3 { font-size: var(--_size); line-height: 1.4; }
a { color: var(--_accent); text-underline-offset: 0.2em; }
a:hover { color: var(--_accent-hover); }
button, input, select, textarea { font: inherit; color: inherit; }
button { cursor: pointer; }
img, svg { display: block; max-width: 100%; }
[hidden] { display: none !important; }
:focus-visible { outline: 2px solid var(--_accent); outline-offset: 2px; }
:is(input, select, textarea):focus-visible { outline-offset: -1px; }

/* These icons point along the direction of reading. */
:is(#back, #close-thread, .menu-item.reply, .menu-item.forward) svg { scale: var(--_mirror, 1) 1; }
.frame:dir(rtl) { --_mirror: -1; }
/* Chrome before 120 has no :dir(). */
:host-context([dir="rtl"]) .frame { --_mirror: -1; }
.frame:dir(ltr) { --_mirror: 1 !important; }
.frame[dir="rtl"] { --_mirror: -1; }

/* form */
.field { display: grid; gap: 6px; }
.field label { font-weight: 600; font-size: calc(0.9375 * var(--_size)); }
.hint { color: var(--_muted); font-size: calc(0.875 * var(--_size)); }
.hint.bad { color: var(--_bad); }
input:not([type="checkbox"], [type="radio"], [type="file"]), select, textarea {
  width: 100%; min-height: 42px; padding: 8px 12px; background: var(--_surface);
  border: 1px solid var(--_line-strong); border-radius: var(--_radius-small);
}
textarea { resize: vertical; }
/* An empty field with dir="auto" would run from left to right. */
textarea:placeholder-shown { direction: inherit; unicode-bidi: normal; }
input::placeholder, textarea::placeholder { color: var(--_muted); opacity: 1; }
input[type="checkbox"], input[type="radio"] { width: 18px; height: 18px; accent-color: var(--_accent); }
.row { display: flex; flex-wrap: wrap; align-items: center; gap: 8px; }
.row.end { justify-content: flex-end; }

/* button */
.button {
  display: inline-flex; align-items: center; justify-content: center; gap: 8px;
  min-height: 42px; padding: 8px 16px; border: 1px solid var(--_line-strong);
  border-radius: var(--_radius-small); background: var(--_surface); color: var(--_text);
  font-weight: 600; text-decoration: none; white-space: nowrap;
}
.button:hover { background: var(--_hover); color: var(--_text); }
.button.primary { background: var(--_accent); border-color: var(--_accent); color: var(--_on-accent); }
.button.primary:hover { background: var(--_accent-hover); border-color: var(--_accent-hover); }
.button.danger { background: var(--_surface); border-color: var(--_bad); color: var(--_bad); }
.button.danger:hover { background: var(--_bad-soft); }
.button.quiet { background: none; border-color: transparent; color: var(--_accent); }
.button.quiet:hover { background: var(--_hover); }
.button.small { min-height: 32px; padding: 4px 10px; font-size: calc(0.875 * var(--_size)); }
.button:disabled, .icon-button:disabled { opacity: 0.5; cursor: default; }
.button svg { width: 18px; height: 18px; }
.icon-button {
  display: inline-grid; place-items: center; flex: none; width: 40px; height: 40px; padding: 0;
  border: 0; border-radius: var(--_radius-small); background: none; color: var(--_muted);
}
.icon-button:hover { background: var(--_hover); color: var(--_text); }
.icon-button svg { width: 20px; height: 20px; }

/* dialog */
.dialog {
  width: min(440px, calc(100vw - 32px)); max-height: calc(100dvh - 32px); padding: 24px;
  background: var(--_raised); color: var(--_text); border: 1px solid var(--_line);
  border-radius: calc(var(--_radius) * 4 / 3); box-shadow: var(--_shadow);
}
.dialog::backdrop { background: #0b1412a6; }
.dialog form, .stack { display: grid; gap: 16px; }

/* badge */
.badge {
  display: inline-flex; align-items: center; gap: 6px; padding: 2px 10px; border-radius: 999px;
  background: var(--_sunken); color: var(--_muted); font-size: calc(0.8125 * var(--_size)); font-weight: 600;
  white-space: nowrap;
}
.badge.good { background: var(--_good-soft); color: var(--_good); }

/* toast */
.toasts {
  position: absolute; z-index: 9; inset: 72px 16px auto;
  display: grid; justify-items: center; gap: 8px; pointer-events: none;
}
.toast {
  max-width: 480px; padding: 10px 16px; border-radius: var(--_radius-small);
  background: var(--_text); color: var(--_surface);
  box-shadow: var(--_shadow); overflow-wrap: anywhere; animation: appear 0.2s ease-out;
}
.toast.bad { background: light-dark(#b3261e, #ffb4ad); color: light-dark(#ffffff, #410e0b); }
@keyframes appear { from { opacity: 0; transform: translateY(-8px); } }

/* text */
.muted { color: var(--_muted); }
.small { font-size: calc(0.875 * var(--_size)); }
.truncate { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
.empty { padding: 32px 16px; text-align: center; color: var(--_muted); }
.visually-hidden {
  position: absolute; width: 1px; height: 1px; margin: -1px; overflow: hidden; clip-path: inset(50%);
  white-space: nowrap;
}

@media (prefers-reduced-motion: reduce) {
  *, ::before, ::after { animation-duration: 0.01ms !important; transition-duration: 0.01ms !important; }
}

/* the settings and members of a conversation */
.details .stack, .members { grid-template-columns: minmax(0, 1fr); }
.details .line { display: flex; align-items: center; gap: 12px; }
.details .grows { flex: 1; }
.details .line select { width: auto; }
.details .hint:not(:empty) { margin-top: 12px; }
.members { display: grid; gap: 8px; padding: 16px 0 0; border-top: 1px solid var(--_line); list-style: none; }
.members :disabled { visibility: hidden; }
.dialog label.line { display: flex; align-items: center; gap: 12px; }
.dialog .grows { flex: 1; }
.panel > .stack { margin-top: 16px; }
.entry { display: grid; grid-template-columns: minmax(0, 1fr); gap: 8px; padding: 12px; border: 1px solid var(--_line); border-radius: var(--_radius-small); overflow-wrap: anywhere; }
.entry blockquote { margin: 0; padding-inline-start: 10px; border-inline-start: 3px solid var(--_line-strong); }

/* faces */
.face {
  position: relative; display: grid; place-items: center; flex: none; width: 40px; height: 40px; border-radius: 50%;
  background: color-mix(in srgb, var(--_face) 18%, var(--_surface)); color: var(--_face); font-weight: 700;
}
.online {
  position: absolute; inset-inline-end: -1px; bottom: -1px; width: 13px; height: 13px; border: 2px solid var(--_surface);
  border-radius: 50%; background: light-dark(#1fa855, #5bd38a);
}
.face img { position: absolute; inset: 0; width: 100%; height: 100%; border-radius: inherit; object-fit: cover; background: var(--_sunken); }
.avatar-row .face { width: 64px; height: 64px; margin-inline-end: 8px; font-size: calc(1.5 * var(--_size)); }
.avatar-row .hint:not(:empty) { flex-basis: 100%; }
.face.group { border-radius: 12px; }
.face.none { visibility: hidden; }
.colour-1 { --_face: var(--_chart-1); }
.colour-2 { --_face: var(--_chart-2); }
.colour-3 { --_face: var(--_chart-3); }
.colour-4 { --_face: var(--_chart-4); }
.colour-5 { --_face: var(--_chart-5); }
.colour-6 { --_face: var(--_chart-6); }
`;var Ke=`
.markdown {
  --md-line: color-mix(in srgb, currentColor 22%, transparent);
  --md-shade: color-mix(in srgb, currentColor 7%, transparent);
  min-inline-size: 0; white-space: normal; overflow-wrap: anywhere;
}
.markdown :is(p, ul, ol, blockquote, hr, .md-code, .md-table) { margin: 0.6em 0 0; }
.markdown > p { unicode-bidi: plaintext; }
.markdown li, .markdown li > :is(ul, ol) { margin-block-start: 0.2em; }
.markdown > :first-child:not(li), .markdown :is(li, blockquote) > :first-child { margin-block-start: 0; }
.markdown :is(ul, ol) { padding-inline-start: 1.6em; }
.markdown ul { list-style-type: disc; }
.markdown li ul { list-style-type: circle; }
.markdown blockquote { padding-inline-start: 0.8em; border-inline-start: 3px solid var(--md-line); }
.markdown hr { border: 0; border-block-start: 1px solid var(--md-line); }
.markdown a { color: inherit; text-decoration: underline; unicode-bidi: isolate; }
.markdown code {
  padding: 0.1em 0.3em; border: 0; border-radius: 4px; background: var(--md-shade); color: inherit;
  font: 0.9em/1.5 ui-monospace, Menlo, Consolas, monospace;
}
.markdown pre { margin: 0; padding: 0.6em 0.8em; border: 0; background: none; color: inherit; overflow-x: auto; white-space: pre; }
.markdown pre code { padding: 0; background: none; }
.markdown table { border-collapse: collapse; overflow-wrap: normal; }
.markdown tr { border-block-end: 1px solid var(--md-line); }
.markdown :is(th, td) { padding: 0.3em 0.6em; text-align: start; vertical-align: top; }
.markdown .md-left { text-align: left; }
.markdown .md-center { text-align: center; }
.markdown .md-right { text-align: right; }
.md-heading { font-weight: 700; }
.md-h1 { font-size: 1.25em; }
.md-h2 { font-size: 1.12em; }
.md-host { font-size: 0.85em; }
.md-table { overflow-x: auto; }
.md-code { border-radius: 8px; background: var(--md-shade); }
.md-bar {
  display: flex; align-items: center; justify-content: space-between; gap: 1em; padding-inline-start: 0.95em;
  border-block-end: 1px solid var(--md-line); font-size: 0.85em; -webkit-user-select: none; user-select: none;
}
.markdown .md-copy {
  flex: none; min-block-size: 28px; padding: 0 0.95em; border: 0; background: none; color: inherit; font: inherit; cursor: pointer;
}
.markdown .md-copy:hover { text-decoration: underline; }
`;var Ve=`
.day { align-self: center; margin: 16px 0 12px; color: var(--_muted); font-size: calc(0.8125 * var(--_size)); font-weight: 600; }
.notice { align-self: center; max-width: 90%; margin: 8px 0; color: var(--_muted); font-size: calc(0.875 * var(--_size)); text-align: center; overflow-wrap: anywhere; }
.message { display: flex; flex-wrap: wrap; align-items: flex-end; gap: 0 8px; margin-top: 2px; }
.message.first { margin-top: 12px; }
.message .face { width: 32px; height: 32px; font-size: calc(0.875 * var(--_size)); }
.message.own { justify-content: flex-end; }
.bubble {
  --_joint: min(6px, var(--_bubble-radius));
  max-width: min(560px, 100% - 80px); padding: 8px 12px; border-radius: var(--_bubble-radius); background: var(--_bubble);
  box-shadow: 0 1px 1px light-dark(#14201c14, #0004); overflow-wrap: anywhere;
}
.message:not(.own) .bubble { border-start-start-radius: var(--_joint); border-end-start-radius: var(--_joint); }
.message:not(.own).first .bubble { border-start-start-radius: var(--_bubble-radius); }
.message.own .bubble { background: var(--_own); color: var(--_on-own); border-start-end-radius: var(--_joint); border-end-end-radius: var(--_joint); }
.message.own.first .bubble { border-start-end-radius: var(--_bubble-radius); }
.message.failed .bubble { background: var(--_bad-soft); color: var(--_text); }
.sender { display: block; margin-bottom: 2px; color: var(--_accent); font-size: calc(0.8125 * var(--_size)); font-weight: 600; }
.text { display: inline; white-space: pre-wrap; }
.emoji { display: block; font-size: calc(2.25 * var(--_size)); line-height: 1.2; }
.when {
  float: right; float: inline-end; display: inline-flex; align-items: center; gap: 4px; margin-block: 6px -2px; margin-inline: 12px 0;
  font-size: calc(0.75 * var(--_size)); color: var(--_muted); font-variant-numeric: tabular-nums;
}
.own:not(.failed) .when { color: inherit; }
.state svg { width: 14px; height: 14px; }
.caret, .rich:has(> .caret) > .markdown > p:last-child::after {
  content: ""; display: inline-block; width: 8px; height: 1em; margin-inline-start: 2px; vertical-align: -0.15em;
  border-radius: 2px; background: var(--_accent); animation: blink 1s steps(2, jump-none) infinite;
}
@keyframes blink { to { opacity: 0; } }
.answer-status { margin: 0 0 2px; }
.answer-end { margin: 6px 0 0; }
.sources { margin: 8px 0 0; padding-block: 6px 0; padding-inline: 1.75em 0; border-top: 1px solid var(--_line); }
.sources li { padding: 2px 0; }
.own :is(.answer-status, .answer-end, .sources *) { color: inherit; }
.stop-answer { order: 2; flex-basis: 100%; margin-top: 6px; }
.message:has(.face) .stop-answer { padding-inline-start: 40px; }
.own .stop-answer { text-align: end; }
.stop-answer .button { min-height: 36px; border-radius: 18px; }
.stop-answer .button::before { content: ""; width: 10px; height: 10px; border-radius: 2px; background: currentcolor; }
.failure { display: flex; flex-wrap: wrap; align-items: center; justify-content: flex-end; flex-basis: 100%; color: var(--_bad); }
.text.rich, .own-content { display: block; white-space: normal; }
.bubble:has(.rich) { min-width: 0; }
.bubble:has(.rich, .own-content) .when { margin-top: 2px; }
/* While a paragraph grows, its last line shows the caret. */
.rich:has(> .markdown > p:last-child) > .caret { position: absolute; visibility: hidden; }

/* files */
.bubble:has(.attachment) { padding: 4px 4px 8px; }
.bubble:has(.attachment) .when { margin: 4px 8px -2px; }
.bubble:has(.attachment) .reactions + .when { margin-top: 10px; }
.bubble:has(.attachment) .reaction { margin-block: 6px 0; margin-inline: 4px 0; }
.bubble:has(.attachment) .sender { padding: 4px 8px 2px; }
.bubble:has(.attachment) .quote { width: 0; min-width: 100%; }
.attachment :is(img, video, audio) { display: block; max-width: 100%; border-radius: var(--_radius); }
.attachment img { object-fit: cover; background: var(--_sunken); color: var(--_muted); }
.attachment video { background: #000; }
.attachment audio { height: 44px; margin-top: 2px; }
.attachment a, .attachment .icon-button { color: inherit; text-decoration: none; }
.picture { display: block; max-width: 100%; padding: 0; border: 0; border-radius: var(--_radius); background: none; cursor: zoom-in; }
.caption { display: block; width: 0; min-width: max(100%, 180px); padding: 6px 8px 0; }
.attachment a:hover :is(strong, .truncate) { text-decoration: underline; }
.attachment .icon-button:hover { background: #8884; color: inherit; }
.own .bubble :focus-visible { outline-color: currentcolor; }
.media-name { display: flex; align-items: center; gap: 6px; width: 0; min-width: 100%; padding: 6px 8px 0; }
.media-length { flex: none; }
.media-name svg { flex: none; width: 16px; height: 16px; }
.file-card { display: flex; align-items: center; gap: 12px; width: 300px; max-width: 100%; padding: 8px 8px 0; }
.file-icon { display: grid; place-items: center; flex: none; width: 44px; height: 44px; border-radius: var(--_radius); background: var(--_accent-soft); color: var(--_accent); }
.own .file-icon { background: #ffffff2b; color: inherit; }
.failed .file-icon { background: var(--_surface); color: var(--_bad); }
.file-icon svg { width: 22px; height: 22px; }
.file-about { display: grid; flex: 1; min-width: 0; line-height: 1.35; font-variant-numeric: tabular-nums; }
.file-about strong { font-size: calc(0.9375 * var(--_size)); font-weight: 600; }
.file-about progress { appearance: none; display: block; width: 100%; height: 4px; margin: 6px 0; overflow: hidden; border: 0; border-radius: 2px; background: #ffffff40; }
.file-about ::-webkit-progress-bar { background: none; }
.file-about ::-webkit-progress-value { background: var(--_on-own); }
.file-about ::-moz-progress-bar { background: var(--_on-own); }
.drop {
  position: absolute; inset: 12px; display: grid; place-items: center; border: 2px dashed var(--_accent); border-radius: 16px;
  background: color-mix(in srgb, var(--_accent-soft) 94%, transparent); color: var(--_accent); font-size: calc(1.125 * var(--_size)); font-weight: 600;
  pointer-events: none;
}

/* replies, reactions, pins and the menu of a message */
.message.own .text a { color: inherit; }
.is-read svg { stroke-width: 2.6; }
.more { order: 1; align-self: center; width: 30px; height: 30px; border-radius: 50%; opacity: 0; }
.more:disabled { visibility: hidden; }
.own .more { order: 0; }
.message:hover .more, .more:focus-visible { opacity: 1; }
@media (hover: none) { .more { opacity: 0.6; } }
.quote {
  display: grid; width: 100%; margin: 2px 0 6px; padding: 4px 10px; border: 0; border-inline-start: 3px solid var(--_accent);
  border-radius: 6px; background: var(--_accent-soft); font-size: calc(0.8125 * var(--_size)); text-align: start;
}
.quote strong { color: var(--_accent); }
.own .quote { border-color: currentcolor; background: #ffffff24; }
.own .quote strong { color: inherit; }
.reactions::before { content: ""; display: block; }
.reactions + .when { margin-top: 12px; }
.reaction {
  max-width: 100%; margin-block: 4px 0; margin-inline: 0 4px; padding: 1px 8px; border: 1px solid transparent; border-radius: 13px;
  background: var(--_sunken); font-size: calc(0.875 * var(--_size));
}
.reaction[aria-pressed="true"] { border-color: var(--_accent); background: var(--_accent-soft); }
.own .reaction { background: light-dark(#00000026, #ffffff2b); }
.own .reaction[aria-pressed="true"] { border-color: currentcolor; }
#messages > [aria-current] { border-radius: 16px; animation: found 3s ease-in; }
@keyframes found { from { background: light-dark(#ffe9a3, #5c4a12); } }

/* threads */
.thread-row { order: 2; flex-basis: 100%; }
.message:has(.face) .thread-row { padding-inline-start: 40px; }
.own .thread-row { text-align: end; }
.thread-link {
  display: inline-flex; align-items: center; gap: 6px; min-height: 36px; padding: 0 10px; border: 0; border-radius: 18px;
  background: none; color: var(--_accent); font-size: calc(0.875 * var(--_size)); font-weight: 600;
}
.thread-link:hover { background: var(--_accent-soft); }
.thread-link > * { pointer-events: none; }
.thread-link svg { width: 18px; height: 18px; }
.replies-line { display: flex; align-items: center; gap: 12px; margin-top: 16px; color: var(--_muted); font-size: calc(0.8125 * var(--_size)); font-weight: 600; }
.replies-line::after { content: ""; flex: 1; border-top: 1px solid var(--_line); }

@container talk (max-width: 559px) {
  .message:not(:has(.face)) .bubble { max-width: 85%; }
}
${Ke}
`;var Je=`
/* the open conversation */
.talk { position: relative; container: talk / inline-size; flex: 1; display: flex; flex-direction: column; min-width: 0; min-height: 0; }
.talk-head {
  display: flex; align-items: center; gap: 8px; min-height: 64px; padding-block: 8px 8px; padding-inline: 20px 12px;
  background: var(--_surface); border-bottom: 1px solid var(--_line);
}
#talk-name { font-size: calc(1.0625 * var(--_size)); outline: none; }
.talk-title { flex: 1; min-width: 0; }
#back { display: none; }
.connection {
  display: flex; flex-wrap: wrap; align-items: center; gap: 12px; padding: 8px 20px;
  background: var(--_warn-soft); color: var(--_warn); font-size: calc(0.9375 * var(--_size));
}
/* The messages never decide the height. Otherwise the view would have no edge, and load them all. */
.scroll-area {
  position: relative; contain: size; flex: 1; min-height: 0; display: flex; flex-direction: column; padding: 16px 20px 4px;
  overflow-y: auto; overflow-anchor: none; outline-offset: -2px;
}
#messages { display: flex; flex-direction: column; width: 100%; max-width: 820px; margin: auto auto 0; padding: 0; list-style: none; }
.below-messages { position: relative; }
.typing { min-height: 24px; padding: 0 20px; }
.newest { position: absolute; bottom: 28px; left: 50%; translate: -50%; border-radius: 999px; box-shadow: var(--_shadow); }
.composer {
  position: relative; display: flex; align-items: flex-end; gap: 8px; padding: 8px 20px max(16px, env(safe-area-inset-bottom));
  width: 100%; max-width: 860px; margin: 0 auto;
}
.composer textarea { field-sizing: content; min-height: 44px; min-width: 0; max-height: 180px; padding: 10px 16px; border-radius: min(22px, var(--_radius) * 2); resize: none; }
.composer .icon-button { height: 44px; }
.send {
  display: grid; place-items: center; flex: none; width: 44px; height: 44px; padding: 0; border: 0;
  border-radius: min(22px, var(--_radius) * 2); background: var(--_accent); color: var(--_on-accent);
}
.send:hover { background: var(--_accent-hover); }
.send svg { width: 20px; height: 20px; }

/* a voice note that is not sent yet */
.voice-note {
  display: flex; align-items: center; gap: 10px; flex: 1; min-width: 0; height: 44px; padding: 0 16px;
  border: 1px solid var(--_line-strong); border-radius: min(22px, var(--_radius) * 2); background: var(--_surface);
}
.voice-note.live::before { content: ""; flex: none; width: 10px; height: 10px; border-radius: 50%; background: var(--_bad); }
#note-length { flex: none; margin-inline-start: auto; font-variant-numeric: tabular-nums; }

/* the people that a dialog offers */
.people-offers { max-height: min(198px, 30dvh); overflow-y: auto; contain: inline-size; }
.people-offers button {
  display: flex; align-items: center; gap: 10px; width: 100%; min-height: 44px; padding: 0 8px; border: 0;
  border-radius: var(--_radius-small); background: none; outline-offset: -2px;
}

/* the members that an @ offers */
.offers {
  position: absolute; z-index: 1; inset-block: auto 100%; inset-inline: 68px 20px; max-width: 420px; max-height: min(276px, 35dvh); padding: 6px; overflow-y: auto;
  border: 1px solid var(--_line); border-radius: var(--_radius); background: var(--_raised); box-shadow: var(--_shadow); list-style: none;
}
.offers li { display: flex; align-items: center; gap: 10px; min-height: 44px; padding: 0 8px; border-radius: var(--_radius-small); cursor: pointer; }
.offers li:hover, .people-offers button:hover { background: var(--_hover); }
.offers li[aria-selected="true"] { background: var(--_accent-soft); }
:is(.offers, .people-offers) .face { width: 32px; height: 32px; font-size: calc(0.875 * var(--_size)); }
:is(.offers, .people-offers) .muted { flex: 1; text-align: end; }
@media (forced-colors: active) { .offers li[aria-selected="true"] { outline: 2px solid; } }

/* the files that wait for a caption */
.tray { display: flex; flex: none; gap: 8px; width: 100%; max-width: 860px; margin: 0 auto; padding-block: 6px 0; padding-inline: 68px 20px; overflow-x: auto; list-style: none; }
.tray li { position: relative; flex: none; }
.tray img, .tray-file { width: 88px; height: 88px; border: 1px solid var(--_line); border-radius: var(--_radius); background: var(--_surface); object-fit: cover; }
.tray-file { display: grid; grid-template-columns: minmax(0, 1fr); align-content: end; gap: 4px; padding: 8px; }
.tray-file svg { width: 24px; height: 24px; color: var(--_accent); }
.tray .icon-button { position: absolute; top: 4px; inset-inline-end: 4px; width: 28px; height: 28px; border-radius: 50%; background: #0b1412c0; color: #fff; }
.tray .icon-button svg { width: 16px; height: 16px; }

/* a picture on the whole screen */
.viewer { width: 100%; max-width: none; height: 100%; max-height: none; padding: 0; border: 0; background: #0a0e0d; color-scheme: dark; color: var(--_text); }
.viewer[open] { display: flex; flex-direction: column; }
.viewer-head { display: flex; align-items: center; gap: 4px; padding-block: 8px 8px; padding-inline: 16px 8px; }
.viewer-head strong { flex: 1; }
.viewer .icon-button { width: 44px; height: 44px; color: inherit; }
.viewer-picture { display: flex; flex: 1; min-height: 0; padding: 0; overflow: auto; border: 0; background: none; outline-offset: -2px; cursor: zoom-in; }
.viewer-picture > * { flex: none; width: 100%; height: 100%; margin: auto; object-fit: scale-down; }
.viewer-picture[aria-pressed="true"] { cursor: zoom-out; }
.viewer-picture[aria-pressed="true"] > * { width: auto; max-width: 200%; height: auto; }
.viewer-caption { flex: none; max-height: 25%; padding: 12px 16px 20px; overflow-y: auto; text-align: center; white-space: pre-wrap; overflow-wrap: anywhere; }

/* a row that leads to a conversation or a thread */
.conversation {
  display: grid; grid-template-columns: auto minmax(0, 1fr) auto; align-items: center; gap: 0 12px;
  width: 100%; min-height: 64px; padding: 8px; border: 0; border-radius: var(--_radius-small); background: none;
  text-align: start; font-size: calc(0.9375 * var(--_size));
}
/* A new message replaces the parts of a row. A browser drops a click on a part that is gone. */
.conversation > * { pointer-events: none; }
.conversation:hover { background: var(--_hover); }
.conversation[aria-current] { background: var(--_accent-soft); }
.conversation .face { grid-row: span 2; }
.conversation-name { font-weight: 600; }
#conversations .conversation-name { display: flex; align-items: center; gap: 4px; }
.conversation-name .state { flex: none; color: var(--_muted); }
.conversation time { font-size: calc(0.8125 * var(--_size)); }
.conversation .muted { font-size: calc(0.875 * var(--_size)); }
.is-typing { color: var(--_accent); }
.unread {
  justify-self: end; min-width: 20px; padding: 0 6px; border-radius: 10px; background: var(--_accent); color: var(--_on-accent);
  font-size: calc(0.75 * var(--_size)); font-weight: 700; line-height: 20px; text-align: center;
}
.unread.quiet { background: var(--_line); color: var(--_text); }

.pins {
  display: flex; align-items: center; gap: 8px; padding: 8px 20px; border: 0; border-bottom: 1px solid var(--_line);
  background: var(--_surface); font-size: calc(0.875 * var(--_size)); text-align: start;
}
.pins:hover { background: var(--_hover); }
.pins > * { pointer-events: none; }
.pins svg, .pins strong { flex: none; color: var(--_accent); }
.pins svg, .menu svg { width: 18px; height: 18px; }
.subject { display: flex; align-items: center; gap: 10px; width: 100%; max-width: 860px; margin: 0 auto; padding-block: 0 0; padding-inline: 68px 22px; }
.subject .quote { margin: 0; }
.menu {
  inset: var(--top, 0) auto auto var(--left, 0); width: 256px; margin: 0; padding: 6px; border: 1px solid var(--_line);
  border-radius: var(--_radius); background: var(--_raised); color: var(--_text); box-shadow: var(--_shadow);
}
.menu::backdrop { background: none; }
.menu button { min-height: 38px; border: 0; border-radius: var(--_radius-small); background: none; }
.menu button:hover { background: var(--_hover); }
.menu button[aria-pressed="true"] { background: var(--_accent-soft); }
.menu-emojis { display: flex; margin-bottom: 4px; padding-bottom: 4px; border-bottom: 1px solid var(--_line); font-size: calc(1.25 * var(--_size)); }
.menu-emojis button { flex: 1; padding: 0; font-family: "Apple Color Emoji", "Segoe UI Emoji", "Noto Color Emoji", sans-serif; }
.menu-item { display: flex; align-items: center; gap: 12px; width: 100%; padding: 0 10px; }
.menu-item.recall { color: var(--_bad); }
.menu-readers { margin-top: 4px; padding: 8px 10px 4px; border-top: 1px solid var(--_line); }

/* threads */
.talk[data-thread] :is(#back, #talk-face, #add-members, #show-details, #pins) { display: none; }
.talk[data-thread] .talk-head { padding-inline-start: 8px; }
.talk[data-thread] #messages { margin-top: 0; }
#threads:has(strong) { background: var(--_accent-soft); }
.thread-list { max-height: 55dvh; margin: 12px 0 16px; overflow-y: auto; }
.thread-list .conversation { grid-template-columns: minmax(0, 1fr) auto; outline-offset: -2px; }

@container talk (max-width: 559px) {
  .talk-head { padding-inline-start: 12px; }
  .scroll-area, .below-messages { position: relative; }
.typing { padding-inline: 12px; }
  .composer { padding-inline: 8px 12px; padding-bottom: max(12px, env(safe-area-inset-bottom)); gap: 4px; }
  .offers { inset-inline: 8px; max-width: none; }
  .tray { padding-inline: 52px 12px; }
  .subject { gap: 6px; padding-inline: 52px 14px; }
}
/* A menu lies above the whole page, so the window's width counts. */
@media (max-width: 719px) {
  .menu { inset: auto 0 0; width: 100%; max-width: none; padding: 12px; border-radius: 16px 16px 0 0; }
  .menu::backdrop { background: #0b141266; }
  .menu button { min-height: 48px; }
}
`;var rt={hour:"numeric",minute:"2-digit"},_n={weekday:"short"},Sn={day:"numeric",month:"short"};function W(s,{reason:t,code:e,message:n,retryAfter:o},r=0){if(o)return s.say("refusedLimit",{when:Tn(s,o)});if(e==="file_too_large"&&r)return s.say("refusedSize",{size:it(s,r)});let i=[`refused_${e}`,`refused${t}`].find(l=>s.hasText(l));return i?s.say(i):n}function Tn(s,t){let[e,n]=t<120?[1,"second"]:t<7200?[60,"minute"]:[3600,"hour"];return new Intl.RelativeTimeFormat(s.locale).format(Math.ceil(t/e),n)}
var Qe=["B","KB","MB","GB"];function it(s,t){let e=Math.max(0,Qe.findLastIndex((n,o)=>t>=1024**o));return`${(t/1024**e).toLocaleString(s.locale,{maximumFractionDigits:1})} ${Qe[e]}`}var xt=s=>`${Math.floor(s/60)}:${String(Math.floor(s%60)).padStart(2,"0")}`,Y=(s,{name:t,kind:e})=>t||s.say(e);function Ze(s,t){let e=(new Date().setHours(0,0,0,0)-new Date(t).setHours(0,0,0,0))/864e5;return e<1?s.formatTime(rt,t):s.formatTime(e<7?_n:Sn,t)}var X=3600,yt=24*X,En=50,Mn={dateStyle:"medium",timeStyle:"short"},D=(s,t)=>s.formatTime(Mn,t);function ae(s,t){let e=[[yt,"day"],[X,"hour"],[60,"minute"],[1,"second"]],[n,o]=e.find(([r])=>t%r===0)??[1,"second"];return new Intl.NumberFormat(s.locale,{style:"unit",unit:o,unitDisplay:"long"}).format(t/n)}function le(s){let t=0;return function e(n){if(clearTimeout(t),s.querySelector(":is(button, label):active")){t=setTimeout(e,En,n);return}let o=s.getRootNode(),r=o.activeElement?.id;s.replaceChildren(
...n.filter(i=>i instanceof Node)),r&&o.getElementById(r)?.focus()}}function K(s,t,e,n=""){let o=a("div",{class:"stack"}),r=a("p",{class:"hint bad",role:"alert"}),i={class:"icon-button close-panel","aria-label":s.say("close"),onclick:()=>d.close()},l=a("h2",{class:"truncate grows"},t),c=a("div",{class:"line"},l,a("button",i,b("close"))),d=a("dialog",{class:"dialog details panel","aria-label":t},c,o,r),h=w=>r.textContent=W(s,w),u=le(o),f=0;async function m(){let w=++f,y=await e(p);w===f&&u(y.flat())}
let p=w=>async({target:y})=>{r.textContent="";try{await w(y,d)}catch(k){h(k)}d.open&&await m().catch(h)},g=s.on("event",({type:w,data:y})=>{w.endsWith(".updated")&&y.channel_id===n&&m().catch(h)});d.addEventListener("close",()=>{g(),d.remove()}),s.showDialog(d),m().catch(h)}var R=(s,t,e,n="")=>a("button",{type:"button",class:`button small ${n}`,"data-action":t,onclick:e},s.say(t)),U=(...s)=>a("div",{class:"row end"},s),C=(s,t,e)=>a("label",{class:"line"},a("span",{class:"grows"},s.say(t)),e),I=(s,t,e,n,o)=>a(
"select",{id:s,onchange:o},t.map(r=>a("option",{value:r,selected:r===e},n(r))));function ts(s,t){s.on("event",({type:e,data:n})=>{let o=e==="report.resolved"?s.say("reportResolved",{outcome:s.say(`outcome_${n.outcome}`)}):On(s,n);o&&t(n)&&s.toast(o)})}function On(s,{kind:t,channel_id:e,uids:n,until:o}){return t==="declined"?s.say("declined"):t==="requests"&&!s.root.querySelector(".panel")?s.say("somebodyAsks",{name:s.chat.group(e).title}):t==="mute"&&n.includes(s.chat.uid)&&o>Date.now()?s.say("youAreMuted",{name:s.chat.group(e).title,time:D(s,o)}):""}var V=s=>s.isComposing||s.keyCode===229;function es(s){let t=!1,e=0,n=performance.now();async function o(){t||document.hidden||!s.isReady||(t=!0,e=performance.now(),await s.chat.readPresence({all:!1}).catch(s.tell),t=!1)}function r(){let l=performance.now();(l-n<6e4||l-e>=6e4)&&o(),s.later(r,5e3)}s.later(r,5e3);let i=()=>n=performance.now();for(let l of["keydown","pointerdown","pointermove","visibilitychange"])s.listen(l==="keydown"?s.root:document,l,i);s.on("message",i),s.listen(document,"visibilitychange",o),s.on("state",o),s.chat.ready.
then(o,()=>{})}var An={banned:"banned",logged_out:"elsewhere",closed:"elsewhere",login_failed:"loginRefused",no_token:"loginRefused",no_uid:"loginRefused",no_listener:"noListener",no_secure_listener:"noSecureListener",no_socket:"noSocket"},Nn=["talk-face","talk-name","talk-about","typing"],vt=class{#t;#e=a("p",{id:"connection",class:"connection",part:"connection",role:"status",hidden:!0});#s=a("p",{class:"idle"});constructor(t,...e){this.#t=t,t.mount(this.#e,a("div",{id:"panes",class:"panes"},e,this.#s)),Cn(t),
t.listen(t.root,"click",n=>{let o=n.target.closest?.("a[target=_blank]")?.href;o&&!t.emit("link",{href:o},!0)&&n.preventDefault()}),t.on("error",n=>(!("status"in n&&n.status===0)||t.chat.state==="online")&&t.tell(n)),t.listen(window,"beforeunload",n=>t.chat.hasUnsavedFiles&&n.preventDefault()),es(t)}drawIdle(t){let{isReady:e,say:n}=this.#t;if(this.#t.isLoggedOut)for(let r of Nn)this.#t.part(r).replaceChildren();this.#s.hidden=t===null;let o=e?t:this.#e.hidden&&"connecting";this.#s.textContent=o?
n(o):""}showProblem(t){let e=this.#t;if(!t&&!this.#e.hidden&&e.toast(e.say("again")),this.#e.hidden=!t,e.isLoggedOut&&e.closeDialogs(),t){let n=e.chat.state==="ended",{message:o="",hint:r=""}=t.error??{},i=n?"unavailable":e.isReady?"lost":"unreachable",l=e.say(An[t.code]??i,{name:e.chat.uid,why:o,address:r}),c=()=>this.#n();this.#e.replaceChildren(l,n?a("button",{class:"button small",onclick:c},e.say("reconnect")):"")}e.redraw()}#n(){this.#t.emit("reconnect",{},!0)&&this.#t.chat.connect().catch(
()=>{})}};function Cn(s){for(let t of["keydown","keypress","keyup"])s.listen(s.root,t,e=>{let{target:n,key:o,ctrlKey:r,metaKey:i}=e;if(n.getRootNode()!==s.root||o==="Tab")return;let l=(r||i)&&!e.getModifierState("AltGraph");(n.matches("input, textarea, select")&&!l&&o!=="Escape"||e.defaultPrevented||V(e)||n.closest("dialog"))&&e.stopPropagation()})}var Ln=6,Rn=6e4,kt=new Map,v=(s,t)=>t.type===x?s.personName(t.id):t.title??t.id,zn={ø:"o",ł:"l",đ:"d",ı:"i",æ:"ae",œ:"oe",ħ:"h",ð:"d",ß:"ss",ς:"σ"},q=s=>s.normalize("NFKD").replace(new RegExp("\\p{M}","gu"),"").toLowerCase().replace(/[^ -~]/g,t=>zn[t]??t),J=(s,t)=>q(s).includes(q(t));function at(s,t){let{avatar:e=""}=t.type===x?s.chat.profile(t.id):t;return N(e)?s.chat.avatarAddress(e):null}function O(s,t,e=t.isOnline,n=v(s,t)){let o=s.handleOf(n),r=[...t.id].reduce((u,f)=>(31*u+(f.codePointAt(
0)??0))%9973,0),i=`face ${t.type===P?"group":""} colour-${r%Ln+1}`,l=e&&a("span",{class:"online"}),c=at(s,t);function d({target:u}){kt.set(c,performance.now()),u.remove()}performance.now()-kt.get(c)>Rn&&kt.delete(c);let h=c&&!kt.has(c)&&a("img",{src:c,alt:"",onerror:d});return a("span",{class:i,part:"face","aria-hidden":"true"},[...o][0]?.toUpperCase(),h,l)}var Pn=20,Dn=1500,ss=20,In=200,ns=/[,，、،;\n]/,os=(s,t)=>t!==s.chat.uid&&t!==ft&&(s.host.people?.isOffered?.(t)??!0);async function rs(s,t){let{conversations:e}=s.chat,n=new Map;function o(l){for(let{uid:c,name:d}of l)os(s,c)&&n.set(c,d||c);t()}o(e.flatMap(l=>l.type===x?[{uid:l.id,name:s.personName(l.id)}]:l.members));let r=e.filter(l=>l.type!==x&&!l.isDisbanded&&s.allows("members")),i=async l=>o((await s.chat.call("/channel/members",Te(l))).members);return await Ee(Dn,Promise.allSettled(r.slice(
0,Pn).map(i))),n}var _t=s=>s.split(ns).map(t=>t.trim()).filter(Boolean);function is(s,t,e){let[n,o]=ce(s,t,e);if(o)throw new Error(s.say("unclearName",{name:t}));if(!n&&q(t)===q(s.personName(s.chat.uid)))return s.chat.uid;if(n)return n;if(s.host.findPeople)throw new Error(s.say("unknownName",{name:t}));let r=s.host.people?.uidFor?.(t)??t;if(!Me.test(r))throw new Error(s.say("wrongName",{name:r}));return r}function ce(s,t,e){return e.has(t)?[t]:[...e.keys()].filter(n=>[e.get(n)??n,s.handleOf(n)].
map(q).includes(q(t)))}function as(s,t,e,n){let o=a("div",{class:"people-offers",role:"group","aria-label":s.say("knownPeople")}),r=()=>t.value.split(ns).at(-1)??"",i=()=>_t(t.value.slice(0,t.value.length-r().length)),l={words:null,uids:[]},c=()=>{};async function d(){let p=r().trim();if(!t.isConnected||p===l.words)return;let g=(await s.host.findPeople?.(p)??[]).filter(({uid:w})=>os(s,w)).slice(0,ss);if(p===r().trim()){for(let{uid:w,name:y}of g)e.set(w,y||w);l={words:p,uids:g.map(({uid:w})=>w)},
m()}}function h(){c(),s.host.findPeople&&(c=s.later(s.guarded(d),In))}function u(p){let g=e.get(p)??p,w=_t(g)[0]===g&&String(ce(s,g,e))===p;t.value=[...i(),w?g:p,""].join(", "),t.dispatchEvent(new Event("input")),t.focus()}let f=([p,g])=>a("button",{type:"button",onclick:()=>u(p)},O(s,{type:x,id:p},!1,g),a("span",{class:"truncate"},g),g!==p&&a("span",{class:"truncate muted small"},p));function m(){let p=r().trim(),g=new Set([...n,...i().flatMap(k=>ce(s,k,e))]),w=(k,j)=>l.words===p&&l.uids.includes(
k)||J(j,p)||J(s.handleOf(k),s.handleOf(p)),y=[...e].filter(([k,j])=>!g.has(k)&&w(k,j));o.replaceChildren(...y.slice(0,ss).map(f)),o.hidden=y.length===0}return t.addEventListener("input",m),t.addEventListener("input",h),m(),h(),o}async function Ai(s,{title:t,button:e,members:n}){let o=a("input",{id:"people",required:!0,autocomplete:"off"}),r=await rs(s,()=>o.dispatchEvent(new Event("input")));if(s.root.querySelector("dialog[open]"))return null;let i=a("input",{id:"group-name",autocomplete:"off",maxlength:60}),l=s.allows("groups"),c=()=>[...new Set(_t(o.value))],d=G(s,"group-name","groupName",i);d.hidden=!0,o.addEventListener("input",()=>{d.hidden=!!n||!l||c().length<2,i.placeholder=[...s.listed(c())].slice(0,50).join("")});
let h=as(s,o,r,n?.map(({uid:u})=>u)??[]);return $(s,{title:t,button:e,fields:[G(s,"people","people",o,l?"peopleHint":"personHint"),h,d],read(){let u=[...new Set(c().map(f=>is(s,f,r)))];if(u.length>1&&!l)throw new Error(s.say("onlyOnePerson"));return u.length?{people:u,name:i.value.trim()||i.placeholder}:null}})}function Ni(s,t,e,n,o=null){let r=a("input",{id:"new-name",value:n,autocomplete:"off",maxlength:128}),i=[...[o].flat(),G(s,"new-name",e,r)],l=$(s,{title:s.say(t),button:s.say("change"),fields:i,
read:()=>r.value.trim()});return r.focus(),r.select(),l}function ls(s,t){let e=a("select",{id:"target"},t.map(o=>a("option",{},v(s,o)))),n=[G(s,"target","forwardTo",e)];return $(s,{title:s.say("forward"),button:s.say("send"),fields:n,read:()=>t[e.selectedIndex]})}var cs=(s,t,e)=>$(s,{title:t,button:e,fields:[],read:()=>!0});function G(s,t,e,n,o){return o&&n.setAttribute("aria-describedby",`${t}-hint`),a("div",{class:"field"},a("label",{for:t},s.say(e)),n,o&&a("p",{class:"hint",id:`${t}-hint`},s.
say(o)))}function $(s,{title:t,button:e,fields:n,read:o}){let r=a("p",{class:"hint bad",role:"alert",hidden:!0}),i=a("form",{},a("h2",{id:"dialog-title"},t),n,r,a("div",{class:"row end"},a("button",{type:"button",class:"button",onclick:()=>l.close()},s.say("cancel")),a("button",{class:"button primary"},e))),l=a("dialog",{class:"dialog","aria-labelledby":"dialog-title"},i);return s.showDialog(l),new Promise(c=>{function d(h){l.close(),l.remove(),c(h)}i.addEventListener("submit",h=>{h.preventDefault();
try{d(o())}catch(u){r.textContent=u.message,r.hidden=!1}}),l.addEventListener("close",()=>d(null))})}var $n=200,Fn=400,ds=(s,{typers:t})=>t.length?s.say("typing",{names:s.listed(t.map(s.personName))}):"",St=({payload:s})=>typeof s.type=="number"?s.type:"?",A=s=>St(s)>=1e3||s.isDeleted;function Bn({payload:s}){return(Array.isArray(s.extra)?s.extra.slice(0,$n):[]).map(e=>e?.uid).filter(e=>e&&typeof e=="string")}function zi(s,{type:t,last:e},n){if(!e)return"";let o=_(s,e,n).slice(0,200);return A(e)?o:e.sender===n?s.say("you",{text:o}):t===P?s.say("says",{name:T(s,e.sender,n),text:o}):o}var E=({text:s,
file:t})=>t?t.caption:s,Hn=s=>s.slice(0,Fn).replace(/\*\*|~~|`+|^(?:#+|>|[-*]) /gm,"").replace(/!?\[([^[\]]*)\]\([^\s()]*\)/g,"$1").replace(/\B\*([^\s*][^\n*]*)\*\B/g,"$1"),de=({host:s},t)=>!!(t.stream||t.text)&&!!(s.usesMarkdown?.(t)??t.stream);function _(s,t,e){let{payload:n,stream:o,sender:r,text:i,file:l}=t;if(o||i)return(de(s,t)?Hn(i):i)||"…";if(t.revoker)return s.say("recalled",{name:T(s,t.revoker,e)});if(t.isDeleted)return s.say("deleted");if(s.hasText(`type${St(t)}`))return s.say(`type${St(
t)}`);if(l)return[l.kind==="file"?Y(s,l):s.say(l.kind),E(t)].filter(Boolean).join(" · ");if(n.type===1001||n.type===1002){let c=Bn(t).map(h=>T(s,h,e)),d=T(s,r,e);return s.say(n.type===1001?"created":"added",{name:d,people:s.listed(c)})}return n.type===1?"":s.say("otherType",{type:St(t)})}var T=(s,t,e)=>t===e?s.say("self"):s.personName(t);var jn=[0,10,30,60,300,X],Un=[600,X,yt,7*yt];function Fi(s,t){K(s,s.say("rules"),async e=>{let{rights:n,hideHistory:o,slowSeconds:r}=await t.rules(),i=m=>e(p=>t.admin.setRules(m(p))),l=m=>s.say(m==="admin"?"onlyAdmins":"everybody"),c=([m,p])=>{let g=i(({value:w})=>({rights:{[m]:w}}));return C(s,`right_${m}`,I(`right-${m}`,["member","admin"],p,l,g))},d=[...new Set([...jn,r])],h=m=>m?ae(s,m):s.say("off"),u=i(({value:m})=>({slowSeconds:Number(m)})),f=i(({checked:m})=>({hideHistory:m}));return[s.allows(
"joining")&&Object.entries(n).map(c),s.allows("reports")&&C(s,"slowMode",I("slow-mode",d,r,h,u)),s.allows("joining")&&C(s,"hideHistory",a("input",{id:"hide-history",type:"checkbox",checked:o,onchange:f}))]},t.id)}function hs(s,t,e){let n=s.personName(e),o=I("mute-seconds",Un,X,i=>ae(s,i));async function r(i,l){let c=a("input",{id:"recall-all",type:"checkbox"}),d={title:s.say("expelSure",{name:n}),button:s.say("expel"),fields:[C(s,"recallAll",c)]};await $(s,{...d,read:()=>!0})&&(await t.remove([e],
{forGood:!0,recall:c.checked}),l.close())}K(s,s.say("measuresOf",{name:n}),async i=>{let l=(await t.rules()).muted.find(c=>c.uid===e);return[l?a("p",{},s.say("mutedUntil",{time:D(s,l.until)})):C(s,"muteSeconds",o),U(R(s,"expel",i(r),"danger"),R(s,l?"unmute":"mute",i(()=>t.admin.mute([e],l?0:Number(o.value)))))]})}var qn=["spam","harassment","inappropriate","illegal","other"];async function Tt(s,t,e){let n=e?"message":t.type===x?"user":"group",o=I("reason",qn,"spam",l=>s.say(`reason_${l}`)),r=a("input",{id:"comment",maxlength:1e3,autocomplete:"off"});await $(s,{title:s.say(`report_${n}`,{name:s.personName(t.id)}),button:s.say("report"),fields:[G(s,"reason","reason",o),G(s,"comment","comment",r)],read:()=>!0})&&(await t.report(o.value,{message:e,comment:r.value}),s.toast(s.say("reported")))}function Yi(s){
let t=({outcome:e,note:n,groupOutcome:o})=>[a("p",{},a("span",{class:`badge ${e?"good":""}`},s.say(`outcome_${e}`))),o?a("p",{class:"muted small"},s.say("answerOfGroup")):null,n?a("p",{},n):null];K(s,s.say("myReports"),async()=>ps(s,await s.chat.reports(),t))}function Xi(s,t){K(s,s.say("reports"),async e=>{let n=(r,i)=>R(s,i,e(()=>t.admin.resolve(r,i))),o=({id:r,uid:i})=>{let l={class:"button small","data-action":"measures",onclick:()=>hs(s,t,i)},c=s.personName(i);return U(a("button",l,s.say("me\
asuresOf",{name:c})),n(r,"dismissed"),n(r,"action_taken"))};return ps(s,await t.admin.reports(),o)})}function ps(s,t,e){return t.length?t.map(n=>{let{uid:o,reason:r,time:i,message:l,comment:c}=n;return a("div",{class:"entry"},a("strong",{class:"truncate"},`${o?s.personName(o):s.say("aGroup")} · ${s.say(`reason_${r}`)}`),a("p",{class:"muted small"},D(s,i)),l&&a("blockquote",{},_(s,l,s.chat.uid)),c?a("q",{},c):null,e(n))}):[a("p",{class:"muted"},s.say("noReports"))]}var us=(s,{type:t})=>(t===x?["settings","blocks","reports"]:["settings","members","reports"]).some(s.allows);function fs(s,t,e){let n=a("div",{class:"stack"}),o=a("p",{class:"hint bad",role:"alert"}),r=a("dialog",{class:"dialog details","aria-labelledby":"details-title"},n,o),i=le(n),l="",c=f=>async({target:m})=>{o.textContent="";try{await f(m,r)}catch(p){let g=p;o.textContent=g.code==="last_owner"?s.say("lastOwner"):g.message,l="",h()}};async function d(){await cs(s,s.say("deleteChatSure"),s.say(
"deleteChat"))&&(r.close(),await e?.deleteOpen())}function h(){let{title:f,notify:m,isPinned:p,role:g,members:w,isDisbanded:y,isGone:k,type:j}=t;k&&r.close();let en=j===x?s.chat.blocked:w.map(({uid:ut})=>[s.personName(ut),s.chat.profile(ut).avatar]),{onlineUids:ke}=t,sn=j===x?ke:w.map(({uid:ut})=>ke.includes(ut)),_e=JSON.stringify([f,at(s,t),m,p,g,w,y,en,sn]);if(_e===l)return;l=_e;let Se=e&&R(s,"deleteChat",s.guarded(d),"danger"),nn=[Gn(s,t,()=>r.close()),...Wn(s,t,c),...j===x?[Yn(s,t,c),U(gs(s,
t,c),Se)]:Xn(s,t,c,e,Se)];i(nn)}let u=s.on("change",h);r.addEventListener("close",()=>{u(),r.remove()}),h(),s.showDialog(r)}var Gn=(s,t,e)=>a("div",{class:"line"},O(s,t),a("h2",{id:"details-title",class:"truncate grows"},v(s,t)),a("button",{id:"close-details",class:"icon-button","aria-label":s.say("close"),onclick:e},b("close"))),ms=(s,t,e)=>a("input",{id:s,type:"checkbox",checked:t,onchange:e});function Wn(s,t,e){if(!s.allows("settings"))return[];let n=e(({value:r})=>t.configure({notify:r})),o=e(
({checked:r})=>t.configure({pinned:r}));return[C(s,"notify",I("notify",["all","mentions","none"],t.notify,s.say,n)),C(s,"keepOnTop",ms("keep-on-top",t.isPinned,o))]}function Yn(s,{id:t},e){if(!s.allows("blocks"))return null;let n=e(({checked:o})=>s.chat.block([t],o));return C(s,"block",ms("block",s.chat.blocked.includes(t),n))}var gs=(s,t,e)=>s.allows("reports")&&R(s,"report",e(()=>Tt(s,t)));function Xn(s,t,e,n,o){let r=t.members.map(d=>Kn(s,t,d,n?.memberControls(t,d,e))),[i,l]=n?.groupButtons(t,
e)??[[],[]],c=t.hasMoreMembers&&R(s,"moreMembers",e(()=>t.loadMoreMembers()));return[r.length>0&&a("ul",{class:"members","aria-label":s.say("people")},r),U(c&&Object.assign(c,{id:"moreMembers"}),...i.length?i:[t.type===P&&gs(s,t,e)],o,...l)]}function Kn(s,t,{uid:e,role:n},o){return a("li",{class:"line"},O(s,{type:x,id:e,isOnline:t.onlineUids.includes(e)}),a("span",{class:"truncate grows",title:e},s.personName(e)),o?.role||n!=="member"&&a("span",{class:"badge"},s.say(n)),o?.buttons)}function lt(s,t,e){let n=s.say(e);return a("span",{class:`state is-${e}`,role:"img","aria-label":n,title:n},b(t))}function F(s,...t){t.some((e,n)=>!e.isEqualNode(s.children[n]))&&s.replaceChildren(...t)}function M(s,t){let e=s.getRootNode(),n=e.activeElement,o=new Set(t);for(let r of[...s.children])o.has(r)||r.remove();t.forEach((r,i)=>{s.children[i]!==r&&s.insertBefore(r,s.children[i]??null)}),n!==e.activeElement&&n?.isConnected&&n.focus({preventScroll:!0})}function L(s,t,e,n){let o=s.say(n);return a(
"button",{id:t,type:"button",class:"icon-button","aria-label":o,title:o},b(e))}function bs(s,t){return t?new Date(t).toDateString()===new Date().toDateString()?s.say("seenToday",{time:s.formatTime(rt,t)}):s.say("seen",{time:D(s,t)}):""}function la(s){if(!s.allows("last_seen"))return null;let t=a("p",{class:"hint bad",role:"alert"}),e=a("input",{id:"hide-last-seen",type:"checkbox",onchange:()=>n(e.checked)});async function n(r){e.disabled=!0;try{r!==void 0&&await s.chat.hideLastSeen(r),e.checked=r??(await s.chat.call("/user/last_seen")).hidden,t.textContent=""}catch(i){e.checked=
r===!1,t.textContent=i.message}e.disabled=!1}n();let o=a("label",{class:"line"},a("span",{class:"grows"},s.say("hideLastSeen")),e);return a("div",{},o,t)}async function Et(s,t){(navigator.clipboard?await navigator.clipboard.writeText(t).then(()=>!0,()=>!1):Vn(s,t))?s.toast(s.say("copiedText")):s.toast(s.say("notCopied"),"bad")}function Vn(s,t){let e=s.root.activeElement,n=a("textarea",{class:"visually-hidden",readonly:!0},t);s.root.append(n),n.select();let o=document.execCommand("copy");return n.remove(),e?.focus(),o}var Jn=["👍","❤️","😂","😮","🎉","🙏"],Qn=10,Mt=8,ws=({time:s},t)=>Date.now()-s<1e3*t,he=({uid:s,timeLimits:t},e)=>e.sender===s&&!e.stream&&!!(e.id&&(e.text||e.file))&&ws(e,t.edit);function xs(s,t,e,n,o){let r=n.sender===s.chat.uid,i=e.role!=="member"&&s.allows("groups")||r&&ws(n,s.chat.timeLimits.recall),l=(u,...f)=>()=>{h.close(),u(n,...f)},c=(u,f=u,m=u)=>a("button",{class:`menu-item ${u}`,onclick:l(o[u])},b(m),s.say(f)),d=Jn.map(u=>{let f=!!n.reactions?.some(p=>p.emoji===u&&p.mine),
m=l(o.react,u,!f);return a("button",{"aria-pressed":String(f),onclick:m},u)}),h=a("dialog",{class:"menu","aria-label":s.say("actions")},a("div",{class:"menu-emojis"},d),c("reply"),s.chat.hasThreads&&!!(e.threads&&o.thread)&&c("thread","replyInThread","chat"),!!E(n)&&c("copy","copyText"),c("forward"),c("pin",n.isPinned?"unpin":"pin"),he(s.chat,n)&&c("edit"),i&&c("recall"),!r&&s.allows("reports")&&c("report","report","warning"),r&&Zn(s,e,n));h.addEventListener("click",u=>u.target===h&&h.close()),h.
addEventListener("close",()=>h.remove()),s.showDialog(h),to(h,t.getBoundingClientRect())}function Zn(s,t,e){let n=a("p",{class:"menu-readers muted small truncate"},"…");return t.readers(e,Qn).then(({count:o,uids:r})=>{n.textContent=o?s.say("readBy",{count:o,names:s.listed(r.map(s.personName))}):s.say("notRead"),n.title=n.textContent},()=>n.remove()),n}function to(s,{left:t,top:e,bottom:n}){let{offsetWidth:o,offsetHeight:r}=s,i=Math.max(Mt,Math.min(t,innerWidth-o-Mt)),l=n+r+Mt<innerHeight?n:e-r;
s.style.setProperty("--left",`${i}px`),s.style.setProperty("--top",`${Math.max(Mt,l)}px`)}function ys(s,t,e){async function n(i){let{open:l}=t,c=s.chat.conversations.filter(h=>h!==l&&!h.isDisbanded),d=await ls(s,[...c,l]);d&&(d.forward(i),t.hasInbox?await t.choose(d):s.toast(s.say("forwarded",{name:v(s,d)})))}let r=Object.fromEntries(Object.entries({jump:i=>t.jump(i),retry:i=>t.open.retry(i),discard:i=>t.open.discard(i),menu:(i,l)=>xs(s,i,t.open,l,t.thread?{...r,thread:null}:r),thread:i=>t.chooseThread(t.open.thread(i)),reply:i=>e.reply(i),copy:i=>Et(s,E(i)),forward:n,edit:i=>e.edit(
i),recall:i=>t.open.recall(i),stop:i=>t.open.stop(i),report:i=>Tt(s,t.open,i),react:(i,l,c)=>t.open.react(i,l,c),pin:i=>t.open.pin(i,!i.isPinned)}).map(([i,l])=>[i,s.guarded(l)]));return r}var ct=(s,t)=>s.say(["noReplies","oneReply"][t]??"replies",{count:t}),pe=(s,{isUnread:t,isMentioned:e})=>t?`${e?"@ ":""}${s.say("newReplies")}`:"";function vs(s,t,e,n){let o=n.some(({sequence:i})=>i===t.sequence);return!t.thread&&!t.threadRoot&&!o?null:{text:t.thread?ct(s,t.thread.count):s.say(t.threadRoot?"inThread":"thread"),hasUnsent:o,news:pe(s,e.thread(t))}}function ks(s,t,{text:e,news:n,hasUnsent:o},r){return t??=a("div",{class:"thread-row"},a("button",{class:"thread-link",onclick:r})),t.firstChild.
replaceChildren(b("chat"),a("span",{},e),n&&a("span",{class:"unread"},n),o?a("span",{class:"unread quiet"},s.say("unsentReply")):""),t}var eo=10,so=200,_s=s=>Vt(s).slice(0,so),Ss=({stream:s,sender:t,payload:e},{type:n,role:o},r)=>!!s?.isOpen&&(n===x||[t,e.asker].includes(r)||["owner","admin"].includes(o));function Ts(s,t,e,{stop:n}){let o=()=>a("button",{class:"button small",onclick:()=>n(e)},s.say("stopAnswer"));return t.stop??=a("div",{class:"stop-answer"},o())}function Es({stream:s}){let t=s?.isOpen?s.lanes.status:null,e=t?.status==="open"&&_s(t.snapshot?.text);return e?a("p",{class:"answer-status small muted",dir:"auto"},e):
null}function Ms(s,{stream:t}){let e=t?.lanes.sources?.snapshot?.items,n=Array.isArray(e)?e.slice(0,eo).map(oo).filter(Boolean):[];return n.length?a("ol",{class:"sources small","aria-label":s.say("sources")},n):null}var no=/^https?:\/\//i;function oo(s){let[t,e]=[Vt(s?.url),_s(s?.title)];if(!no.test(t)||!URL.canParse(t))return e&&a("li",{},e);let{host:n}=new URL(t),o=a("a",{href:t,target:"_blank",rel:"noopener noreferrer",dir:"auto"},e||n);return a("li",{},o,e&&a("span",{class:"muted"},` ${n}`))}
function Os(s,{stream:t,sender:e},n){if(!t||["open","closed"].includes(t.status))return null;let o=t.stoppedBy,i=!["","____system",e].includes(o)?s.say(o===n?"stoppedBySelf":"stoppedBy",{name:s.personName(o)}):s.say("interrupted");return a("p",{class:"answer-end small muted"},i)}function As(s,t,e){let{url:n}=t.file,o=s.personName(t.sender),r=s.say("pictureOf",{name:o}),i=ro(e,r),l=a("button",{class:"viewer-picture","aria-label":s.say("zoom"),"aria-pressed":"false"},i),c=a("p",{class:"viewer-caption",dir:"auto",tabindex:0}),d=a("a",{class:"icon-button","aria-label":s.say("download"),download:!0},b("download")),h={class:"icon-button","aria-label":s.say("close"),autofocus:!0,onclick:()=>u.close()},u=a("dialog",{class:"viewer","aria-label":r},a("div",{class:"viewer-head"},a(
"strong",{class:"truncate"},o),d,a("button",h,b("close"))),l,c),f=a("img",{alt:r,onload:()=>i.replaceWith(f)});function m(){if(t.file?.url!==n){u.close();return}c.textContent=E(t),c.hidden=!c.textContent;let g=s.chat.fileAddress(n,{download:!0});d.hidden=!g,g&&(d.href=g,!f.src&&N(n)&&(f.src=s.chat.fileAddress(n)))}l.addEventListener("click",()=>l.ariaPressed=String(l.ariaPressed==="false"));let p=s.on("change",m);u.addEventListener("close",()=>{p(),u.remove()}),s.showDialog(u),m()}function ro(s,t){
let{naturalWidth:e,naturalHeight:n,src:o}=s;if(!e)return a("img",{alt:t,src:o});let r=a("canvas",{width:e,height:n,role:"img","aria-label":t});return r.getContext("2d").drawImage(s,0,0),r}var io=420,ao=320,lo=48,co=5e3,Ot=class{#t;#e;#s;#n=a("div",{class:"attachment"});#r="";#i=null;#o=null;#a=null;#c=null;#d=0;constructor(t,e,n){this.#t=t,this.#e=e,this.#s=n}draw(){let{file:t}=this.#e,e=this.#p(t),n=`${e} ${e==="audio"||e==="video"?t.url:this.#e.version}`;if(n!==this.#r){let{content:o,renew:r}=this.#l(e,t);this.#r=n,this.#i=r,this.#n.replaceChildren(o)}return this.#i?.(),this.#n}#p({kind:t,url:e}){if(this.#e.progress!==null)return"upload";let n=/^data:/i.test(e);return!n&&this.#e.
state!=="sent"?"unsent":e===this.#a||this.#t.chat.fileAddress(e)===null?"gone":n?t==="picture"&&e!==this.#o?t:"gone":N(e)?e===this.#o?"file":t:URL.canParse(e)?"foreign":"gone"}#l(t,e){let n=this.#e,o=()=>this.#u(e.url);if(t==="upload")return ho(this.#t,n,()=>this.#s.discard(n));if(t==="picture")return uo(this.#t,n,o);if(t==="audio"||t==="video")return mo(this.#t,e,o);if(t==="file")return po(this.#t,e);if(t==="unsent")return{content:dt(this.#t,"div","file",e,it(this.#t,e.size))};if(t==="gone")return{
content:dt(this.#t,"div","warning",e,this.#t.say("fileGone"))};let{href:r,host:i}=new URL(e.url);return{content:Object.assign(dt(this.#t,"a","link",e,i),{href:r,target:"_blank",rel:"noopener noreferrer"})}}async#u(t){let e=N(t)&&this.#t.chat.fileAddress(t),n=e&&await fetch(e,{method:"HEAD"}).catch(()=>null);if(n?.status===404)this.#a=t;else if(e&&(!n?.ok||this.#c&&!this.#d++))return this.#f();this.#o=t,this.#e.file&&this.draw()}#f(){this.#c?.(),this.#c=this.#t.later(()=>{this.#r="",this.#n.isConnected&&
this.#e.file&&this.#t.chat.state==="online"&&this.draw()},co)}},dt=(s,t,e,n,...o)=>a(t,{class:"file-card"},a("span",{class:"file-icon"},b(e)),a("span",{class:"file-about"},a("strong",{},Y(s,n)),a("span",{class:"small"},o)));function At(s,t,e){e&&s.getAttribute(t)!==e&&s.setAttribute(t,e)}function ho(s,t,e){let{file:n}=t,o=a("progress",{"aria-label":s.say("uploading")}),r=a("span",{"aria-hidden":"true"}),i=dt(s,"div","file",n,o,r),l=s.say("cancelUpload");i.append(a("button",{class:"icon-button","\
aria-label":l,title:l,onclick:e},b("close")));function c(){o.value=t.progress,r.textContent=`${Math.floor(100*t.progress)}% · ${it(s,n.size)}`}return{content:i,renew:c}}function po(s,t){let e=dt(s,"a","download",t,t.size?it(s,t.size):s.say("download"));return e.download="",{content:e,renew:()=>At(e,"href",s.chat.fileAddress(t.url,{download:!0}))}}function uo(s,t,e){let{file:n}=t,o=s.say("pictureOf",{name:s.personName(t.sender)}),r=!!N(n.url)&&!/\.gif$/i.test(n.name),i=()=>As(s,t,l),l=Ns(a("img",
{alt:o,loading:"lazy"}),{...n,...fo(n)}),c=a("button",{class:"picture","aria-haspopup":"dialog",onclick:i},l);function d(){l.naturalWidth||At(l,"src",s.chat.fileAddress(n.url,{thumbnail:r}))}return l.addEventListener("error",()=>{r||e(),r=!1,d()}),{content:c,renew:d}}function fo({width:s,height:t}){return t>4*s?{width:s,height:2*s}:{width:s>8*t?2*t:s,height:t}}function mo(s,t,e){let n=a(t.kind,{controls:!0,playsinline:!0,"aria-label":Y(s,t)});n.preload=N(t.cover)?"none":"metadata",t.kind==="vide\
o"&&Ns(n,t);let o=a("a",{class:"media-name small",download:!0},b("download"),a("span",{class:"truncate"},Y(s,t))),r=o.appendChild(a("span",{class:"media-length",hidden:!t.seconds},`· ${xt(t.seconds)}`));n.addEventListener("durationchange",()=>Number.isFinite(n.duration)&&r.remove());let i=!1;function l(){let c=s.chat.fileAddress(t.url);if(At(o,"href",s.chat.fileAddress(t.url,{download:!0})),!n.poster&&N(t.cover)&&At(n,"poster",s.chat.fileAddress(t.cover)),!c||c===n.src||n.src&&!n.error)return;let{
currentTime:d}=n;Object.assign(n,{src:c,currentTime:d}),i&&n.play().catch(()=>{})}for(let c of["play","pause"])n.addEventListener(c,()=>i=n.error?i:!n.paused);return n.addEventListener("error",()=>s.chat.fileAddress(t.url)===n.src?e():l()),{content:a("div",{},n,o),renew:l}}function Ns(s,t){let[e,n]=t.width&&t.height?[t.width,t.height]:[320,180],o=Math.min(t.kind==="video"?4:1,io/e,ao/n),r=[e,n].map(i=>Math.max(lo,Math.round(o*i)));return s.width=r[0],s.style.aspectRatio=r.join("/"),s}var Cs=/\s/,Ct=/[\p{P}\p{S}]/u,go=/[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}]/u;function zs(s,t,e){let n=[...s.slice(Math.max(0,t-2),t)].at(-1)??" ",[o=" "]=s.slice(e,e+2),[r,i]=[Ls(o,n),Ls(n,o)],l=s[t],c=r&&(l!=="_"||!i||Ct.test(n)),d=i&&(l!=="_"||!r||Ct.test(o));return{text:s.slice(t,e),mark:l,length:e-t,canOpen:c,canClose:d,opens:[],closeCount:0}}function ue(s,t){let e=[],n=new Map;for(let o of s){let r=`${o.mark}${o.canOpen}${o.length%3}`;for(;o.canClose&&Nt(o);){let i=n.get(r)??
0,l=e.length-1;for(;l>=i&&!bo(e[l],o);)l-=1;if(l<i){n.set(r,e.length);break}let c=e[l];o.text=o.text.slice(Rs(c,o.text.length)),o.closeCount+=1,e.length=Nt(c)?l+1:l;for(let[d,h]of n)n.set(d,Math.min(h,e.length))}o.canOpen&&Nt(o)&&e.push(o)}for(let o of t?e:[])for(;!o.canClose&&Nt(o);)Rs(o,2)}function Ls(s,t){return Cs.test(s)?!1:!Ct.test(s)||Cs.test(t)||Ct.test(t)||go.test(t)}var Nt=({text:s,mark:t})=>s.length>=(t==="~"?2:1);function bo(s,t){return s.mark!==t.mark?!1:!(s.mark!=="~"&&(s.canClose||
t.canOpen))||(s.length+t.length)%3!==0||t.length%3===0}function Rs(s,t){let e=Math.min(2,t,s.text.length);return s.opens.push(s.mark==="~"?"s":e===2?"strong":"em"),s.text=s.text.slice(e),e}var wo=12,Ps=/^https?:\/\//i,xo=/\\[!-/:-@[-`{-~\n]|\n|<br ?\/?>|`+|\*+|_+|~{2,}|!?\[|\]|<https?:\/\/[^\s<>]+>|\bhttps?:\/\/|&#?\w{1,8};/gi,yo=/\(\s*(?:<([^<>\n]*)>|((?:[^\s()]|\([^\s()]*\))+))(?:\s+(?:"[^"]*"|'[^']*'))?\s*\)/y,vo=/(?:\((?:[^\s()]|\([^\s()]*(?:\)|$))*(?: "[^"]*"?)?)?$/y,ko=/[^\s<>"“”`\]\p{C}\u3000-\u303f\uff00-\uff65]*/uy,_o=new Map(Object.entries({amp:"&",lt:"<",gt:">",quot:'"',apos:"'",nbsp:" ",copy:"©",reg:"®",deg:"°",times:"×",ndash:"–",mdash:"—",hellip:"…",larr:"\
←",rarr:"→"}));function Lt(s,t){let e=s.length;for(;t&&e&&"*_~`\\[ \n".includes(s[e-1]);)e-=1;return So(new me(s.slice(0,e),t).pieces)}var me=class{pieces=[];#t;#e;#s=0;#n=[];#r=[];#i=new Map;constructor(t,e){this.#t=t,this.#e=e;for(let{0:{length:n},index:o}of[...t.matchAll(/`+/g)].reverse())this.#i.has(n)||this.#i.set(n,[]),this.#i.get(n).push(o);for(let n;n=this.#o(xo);)this.pieces.push({text:t.slice(this.#s,n.index)}),this.#s=n.index+n[0].length,this.pieces.push(this.#a(n[0]));this.pieces.
push({text:t.slice(this.#s)}),ue(this.#n,e)}#o(t){return t.lastIndex=this.#s,t.exec(this.#t)}#a(t){if(t.endsWith(`
`)||/^<b/i.test(t))return{node:a("br")};switch(t[0]){case"\\":return{text:t[1]};case"&":return{text:Ds(t)};case"`":return this.#c(t);case"<":return{text:t.slice(1,-1),address:fe(t.slice(1,-1))};case"]":return this.#d();case"!":case"[":return this.#r.push({piece:{text:t},runCount:this.#n.length}),this.#r.at(-1).piece;case"*":case"_":case"~":return this.#n.push(zs(this.#t,this.#s-t.length,this.#s)),this.#n.at(-1);default:return this.#p(t)}}#c(t){let e=this.#i.get(t.length)??[];for(;e.at(-1)<this.#s;)
e.pop();if(!e.length&&!this.#e)return{text:t};let n=e.pop()??this.#t.length,o=this.#t.slice(this.#s,n).replaceAll(`
`," ");this.#s=n+t.length;let r=o.startsWith(" ")&&o.endsWith(" ")&&o.trim();return{node:a("code",{},r?o.slice(1,-1):o)}}#d(){let{piece:t,runCount:e}=this.#r.pop()??{},n=t&&this.#o(yo),o=n&&fe(Eo(n[1]??n[2]));return o?(this.#s+=n[0].length,Object.assign(t,{text:"",opensLink:o}),ue(this.#n.splice(e),!1),{closesLink:!0}):!t||!this.#e||!this.#o(vo)?{text:"]"}:(this.#s=this.#t.length,t.text="",{text:""})}#p(t){let e=t+this.#o(ko)[0],n=this.#s-t.length,o=this.#e&&n+e.length===this.#t.length,r=e.length,
i=e.split(")").length-e.split("(").length;for(;".,;:!?'*_~".includes(e[r-1])||e[r-1]===")"&&i-- >0;)r-=1;this.#s=n+r;let l=e.slice(0,r);return{text:l,address:o?null:fe(l)}}};function So(s){let t=document.createDocumentFragment(),e=[t],n=null,o=l=>{let c=e.at(-1);e.push(l&&e.length<=wo?c.appendChild(l):c)},r=l=>{let c=n?null:a("a",{href:l.href,target:"_blank",rel:"noopener noreferrer"});o(c),c?.parentNode&&(n={node:c,address:l})},i=()=>{e.pop()!==n?.node||e.at(-1)===n.node||(To(n.node,n.address),
n=null)};for(let{text:l,node:c,address:d,opensLink:h,closesLink:u,opens:f=[],closeCount:m=0}of s){for(let p=0;p<m;p+=1)i();(d||h)&&r(d??h),(c||l)&&e.at(-1).append(c??l),(d||u)&&i();for(let p of f.reverse())o(a(p))}return t}function To(s,{host:t,href:e}){s.textContent.trim()||s.replaceChildren(e);let[n]=s.textContent.replace(Ps,"").split(/[/?#]/,1);n.toLowerCase()!==t&&s.after(a("span",{class:"md-host",dir:"ltr"},` (${t})`))}var fe=s=>Ps.test(s)&&URL.canParse(s)?new URL(s):null,Eo=s=>s.replace(/\\([!-/:-@[-`{-~])|&#?\w{1,8};/g,
(t,e)=>e??Ds(t));function Ds(s){let t=s.slice(1,-1);if(!/^#(?:\d+|x[\da-f]+)$/i.test(t))return _o.get(t)??s;let e=+`0${t.slice(1)}`;return e>=32&&e<=1114111?String.fromCodePoint(e):s}var Mo=12,B=4,Oo=/^(?:(`{3,})(?!`)([^`]*)|(~{3,})(?!~)(.*))$/s,Ao=/^(#{1,6})(?:[ \t]|$)/,Is=/^(?:[-+*]|(\d{1,9})[.)])(?=[ \t]|$)/,No=/^(?:-{3,}|\*{3,}|_{3,})$/,Co=/^(?:=+|-+)$/,Lo=/^(:?)-+(:?)$/,Ro={":-":"md-left","-:":"md-right",":-:":"md-center"},ht=class{#t;#e;#s=[];#n=null;#r=null;#i=new WeakMap;#o=!1;constructor(t,e){this.#t=t,this.#e=e}preview(t,e){let[n,o]=[[...this.#s],this.#n];this.#r=[()=>[this.#s,this.#n]=[n,o]],this.#o=e,t&&this.read(t),e&&this.#n?.line?.startsWith("|")&&this.#b(Rt(this.#n.
line).map(()=>null)),this.#u(e),this.#o=!1}undoPreview(){for(;this.#r?.length;)this.#r.pop()();this.#r=null}read(t){let e=t.endsWith("\r")?t.slice(0,-1):t,n=0;for(let o of this.#s){let r=zo(o,e);if(r===null)break;e=r,n+=1}if(!(n===this.#s.length&&this.#a(e))){for(let o;(o=this.#c(e,n))!==null;n+=1)e=o;this.#d(e,n)}}#a(t){let e=this.#n,n=t.trim(),o=Q(t)>=B;if(e?.kind==="fenced")return!o&&n.startsWith(e.fence)&&n===e.fence[0].repeat(n.length)?this.#n=null:this.#g(z(t,e.indent)),!0;if(e?.kind==="in\
dented")return n?o&&this.#g(z(t,B)):this.#n={...e,gap:`${e.gap}
`},!n||o;if(e?.kind!=="paragraph"||o)return!1;if(Co.test(n))return this.#f(),this.#h(n[0]==="="?1:2,e.before+e.line),!0;let r=Rt(n).map(l=>Lo.exec(l));return!(r.length&&r.every(Boolean)&&e.line.includes("|")&&!Is.test(n))||r.length!==Rt(e.line).length?!1:(this.#b(r.map(([,l,c])=>Ro[`${l}-${c}`])),!0)}#c(t,e){let n=Q(t),o=z(t,n);if(e>=Mo||n>=B||ge(o))return null;if(o[0]===">")return this.#p(e),this.#s.push({node:this.#l(a("blockquote"))}),z(o.slice(1),1);let[r,i]=Is.exec(o)??[];if(!r)return null;
let l=o.slice(r.length),c=!l.trim();if(this.#n?.kind==="paragraph"&&e===this.#s.length&&(c||Number(i??1)!==1))return null;let h=r.at(-1),u=this.#s[e];this.#p(e);let f=Number(i??1)===1?null:Number(i),m=u?.mark===h?u.node.parentNode:this.#l(a(i?"ol":"ul",{start:f})),p=c||Q(l)>B?1:Q(l);return this.#s.push({node:this.#l(a("li"),m),mark:h,indent:n+r.length+p}),z(l,p)}#d(t,e){let n=this.#n,o=t.trim(),r=Q(t),i=r>=B,[l,c]=[Oo.exec(o),Ao.exec(o)],d=o&&(i||!(l||c||ge(o)));if(d&&n?.kind==="paragraph"){this.#n=
{...n,before:`${n.before}${n.line}
`,line:o};return}if(d&&!i&&n?.kind==="table"&&e===this.#s.length){this.#w(n.node,"td",o,n.alignments);return}if(this.#p(e),!!o)if(i)this.#m({kind:"indented"},""),this.#g(z(t,B));else if(l){let[h]=(l[2]??l[4]).trim().split(/\s/,1);this.#m({kind:"fenced",fence:l[1]??l[3],indent:r},h)}else c?this.#h(c[1].length,o.slice(c[0].length).replace(/(?:^|\s)#+$/,"")):ge(o)?this.#l(a("hr")):this.#n={kind:"paragraph",node:this.#l(a("p")),before:"",line:o}}#p(t){this.#u(!1),this.#n=null,this.#s.length=t}#l(t,e=this.#s.
at(-1)?.node??this.#t){return e.append(t),this.#r?.push(()=>t.remove()),t}#u(t){if(this.#n?.kind!=="paragraph")return;let{node:e,before:n,line:o}=this.#n,r=n+o,i=this.#i.get(e);i?.text===r&&i.isStreaming===t||(this.#i.set(e,{text:r,isStreaming:t}),e.replaceChildren(Lt(r,t)))}#f(){let{node:t}=this.#n,e=t.parentNode;t.remove(),this.#r?.push(()=>e.append(t)),this.#n=null}#h(t,e){this.#l(a("p",{class:`md-heading md-h${t}`},Lt(e.trim(),this.#o)))}#m(t,e){let{copyLabel:n,copy:o}=this.#e,r=a("code"),i=a(
"button",{type:"button",class:"md-copy",onclick:()=>o(r.textContent)},n),l=a("div",{class:"md-bar"},a("span",{},e),i);this.#l(a("div",{class:"md-code"},l,a("pre",{dir:"ltr",tabindex:0},r))),this.#n={...t,node:r,gap:""}}#g(t){this.#l(document.createTextNode(this.#n.gap+t),this.#n.node),this.#n={...this.#n,gap:`
`}}#b(t){let{before:e,line:n}=this.#n;e?(this.#n={...this.#n,before:e.slice(0,-1),line:""},this.#u(!1)):this.#f();let[o,r]=[a("thead"),a("tbody")];this.#l(a("div",{class:"md-table",tabindex:0},a("table",{},o,r))),this.#w(o,"th",n,t),this.#n={kind:"table",node:r,alignments:t}}#w(t,e,n,o){let r=a("tr"),i=Rt(n).slice(0,o.length);for(let[l,c]of i.entries()){let d=Lt(c,this.#o&&l===i.length-1);r.append(a(c?e:"td",{class:o[l]},d))}this.#l(r,t)}};function zo({indent:s},t){let e=Q(t);if(s)return e>=s||!t.
trim()?z(t,s):null;let n=z(t,e);return e<B&&n[0]===">"?z(n.slice(1),1):null}var ge=s=>No.test(s.replace(/[ \t]/g,"")),zt=s=>s===" "?1:s==="	"?B:0;function Q(s){let t=0;for(let e=0;zt(s[e]);e+=1)t+=zt(s[e]);return t}function z(s,t){let e=0;for(;t>0&&zt(s[e]);e+=1)t-=zt(s[e]);return s.slice(e)}function Rt(s){let t=[""];for(let[e]of s.matchAll(/\\\|?|\||[^\\|]+/g))e==="|"?t.push(""):t[t.length-1]+=e==="\\|"?"|":e;return t.slice(t[0]?0:1,t.at(-1)?t.length:-1).map(e=>e.trim())}var Po=/^[\s\d#*+\-.:=>_`|~)]*$/,Do=new RegExp("^\\P{L}*[\\p{sc=Arabic}\\p{sc=Hebrew}\\p{sc=Syriac}\\p{sc=Thaana}]","u"),Io=32,Pt=class{node=a("div",{class:"markdown"});#t;#e;#s="";constructor({copyLabel:t,copy:e}){this.#t={copyLabel:t,copy:e},this.#e=new ht(this.node,this.#t)}show(t,{isStreaming:e=!1}={}){this.node.dir=Do.test(t.slice(0,Io))?"rtl":"ltr",this.#e.undoPreview(),t.startsWith(this.#s)||(this.node.replaceChildren(),this.#e=new ht(this.node,this.#t),this.#s="");let n=t.slice(this.#s.length).
split(`
`),o=n.pop();for(let r of n)this.#e.read(r);return this.#s=t.slice(0,t.length-o.length),this.#e.preview(e&&Po.test(o)?"":o,e),this.node}};var $o=/(https?:\/\/[^\s<>"“”\p{C}\u3000-\u303f\uff00-\uff65]{1,2000})/iu,Dt=s=>s.split($o).flatMap((t,e)=>e%2?Fo(t):t);function Fo(s){let t=s.includes("(")?".,;:!?'":".,;:!?')",e=s.length;for(;t.includes(s[e-1]);)e-=1;let n=s.slice(0,e);return URL.canParse(n)?[a("a",{href:n,target:"_blank",rel:"noopener noreferrer"},n),s.slice(e)]:[s]}var Bo=new RegExp("^(?:\\p{Extended_Pictographic}[\\u{FE0F}\\u{1F3FB}-\\u{1F3FF}]?(?:\\u{200D}\\p{Extended_Pictographic}\\u{FE0F}?)*){1,3}$","u"),Ho=0,It=class{#t;#e;#s;#n="";#r=null;#i=null;#o=null;#a=null;constructor(t,e,n){this.#t=t,this.#e=e,this.#s=n}draw(t){let{host:e,chat:n}=this.#t,o=this.#e,{payload:r,stream:i,version:l,isDeleted:c}=o,d=Number.isInteger(r.type)&&e.renderers?.[r.type],h=de(this.#t,o),u=o.text||(i||o.file?"":_(this.#t,o,n.uid)),f=[!!d,h,!!e.markdown],m=JSON.stringify([u,l,
i?.isOpen,c,o.id,f]);if(m!==this.#n){this.#n=m;let p=d&&this.#c(()=>d(o,{chat:n,conversation:t}))||h&&e.markdown&&this.#c(()=>e.markdown(u,o));p||this.end(),this.#r=p?this.#d(p):o.file?null:h?this.#p(u):this.#l(u)}return this.#r??(this.#i??=new Ot(this.#t,o,this.#s)).draw()}end(){this.#a?.holder.remove(),this.#a=null}#c(t){try{return t()}catch(e){return console.error(e),this.#t.emit("error",{error:e,code:"renderer_failed",hint:"Any member can send any payload."}),null}}#d(t){if(!this.#a){let o=`\
zmqim-content-${++Ho}`,r=this.#t.host.appendChild(a("div",{slot:o}));this.#a={holder:r,slot:a("slot",{name:o,class:"own-content"})}}let{holder:e,slot:n}=this.#a;return e.firstChild!==t&&e.replaceChildren(t),n}#p(t){let e=this.#t,n=!!this.#e.stream?.isOpen;this.#o??=new Pt({copyLabel:e.say("copyText"),copy:i=>Et(e,i)});let o=this.#o.show(t,{isStreaming:n}),r=o.parentNode??a("div",{class:"text rich"});return M(r,[o,this.#u()].filter(Boolean)),r}#l(t){if(A(this.#e))return a("span",{},t);let e=`text\
 ${Bo.test(t)?"emoji":""}`;return a("div",{class:e,dir:"auto"},Dt(t),this.#u())}#u(){return this.#e.stream?.isOpen&&a("span",{class:"caret",role:"img","aria-label":this.#t.say("writing")})}};function $s(s,t,e,n){let{item:o,more:r,bubble:i}=t,{payload:l,state:c,problem:d,stream:h}=e,u={type:x,id:e.sender},f=t.content.draw(n.conversation),m=JSON.stringify([n.isFirst,n.isLast,n.mayStop,c,d,h,l.type,e.isDeleted,n.quote,n.link,n.isRead,e.id,e.version,e.reactions,e.isPinned,s.personName(e.sender),at(s,u)]);if(t.shows===m&&f.parentNode===(A(e)?o:i))return;if(t.shows=m,r.disabled=!e.id,t.link=n.link&&ks(s,t.link,n.link,()=>n.actions.thread(e)),o.dataset.sequence=e.sequence,A(e)){o.className=
"notice",o.removeAttribute("aria-busy"),M(o,[f,t.link].filter(Boolean));return}let p=e.sender===n.me,g=[p&&"own",n.isFirst&&"first",n.isLast&&"last",c];o.className=`message ${g.filter(Boolean).join(" ")}`,o.setAttribute("aria-busy",String(!!h?.isOpen)),i.setAttribute("part",p?"bubble own-bubble":"bubble");let y=[n.isFirst&&!p&&n.inGroup?a("span",{class:"sender"},v(s,u)):a("span",{class:"visually-hidden"},p?s.say("self"):v(s,u)),n.quote&&jo(n.quote,n.actions),Es(e),f,f.matches(".attachment")&&qo(
e),Ms(s,e),Os(s,e,n.me),Uo(e,n.actions),a("span",{class:"when"},e.isPinned&&lt(s,"pin","pinned"),e.version>0&&a("span",{class:"edited"},s.say("edited")),a("bdi",{},s.formatTime(rt,e.time)),p&&Go(s,e,n.isRead))];M(i,y.filter(Boolean));let k=[r,!p&&n.inGroup&&(n.isLast?O(s,u):a("span",{class:"face none"})),i,t.link,n.mayStop&&Ts(s,t,e,n.actions),c==="failed"&&Wo(s,e,n.actions)];M(o,k.filter(Boolean))}function Fs(s,t,{menu:e}){let n=r=>e(r.currentTarget,t),o={class:"icon-button more","aria-label":s.
say("actions"),"aria-haspopup":"dialog"};return a("button",{...o,onclick:n},b("more"))}var jo=({sequence:s,name:t,text:e},{jump:n})=>a("button",{class:"quote",onclick:()=>n(s)},a("strong",{class:"truncate"},t),a("span",{class:"truncate"},e));function Uo(s,{react:t}){if(!s.reactions?.length)return null;let e=s.reactions.map(({emoji:n,count:o,mine:r=!1})=>{let i=()=>t(s,n,!r);return a("button",{class:"reaction","aria-pressed":String(r),onclick:i},`${n} ${o}`)});return a("span",{class:"reactions"},
e)}function qo(s){let t=E(s);return t?a("div",{class:"text caption",dir:"auto"},Dt(t)):null}function Go(s,{state:t},e){return t==="failed"?a("span",{class:"state"},b("warning")):t==="sending"?lt(s,"clock","sending"):e?lt(s,"ticks","read"):lt(s,"tick","sent")}function Wo(s,t,{retry:e,discard:n}){let o=r=>i=>i.detail<2&&r(t);return a("div",{class:"failure small"},a("span",{},s.say("failed",{problem:W(s,t.problem,s.chat.files?.bytesMax)})),!["file_too_large","file_lost"].includes(t.problem.code)&&a(
"button",{class:"button quiet small",onclick:o(e)},s.say("retry")),a("button",{class:"button quiet small",onclick:o(n)},s.say("discard")))}var Yo=200,Xo=5*6e4,Ko=864e5,Vo={weekday:"long",day:"numeric",month:"long"},Jo={dateStyle:"long"};function be(s,t){return t?t.root&&!t.hasOlder?[t.root,...t.messages]:t.messages:s.messages}var $t=class{#t;#e;#s;#n=new Map;#r=a("li",{class:"replies-line"});#i;#o;constructor(t,e,n){this.#t=t,this.#e=e,this.#s=n,this.#i=a("li",{class:"notice"},t.say("noRoot")),this.#o=a("li",{class:"empty"},a("slot",{name:"empty"},t.say("noMessages"))),t.atEnd(()=>this.clear())}draw(t,e,n,o,r){let i=this.#t,l=i.chat.
uid,c=e&&!e.hasOlder&&o===0,d=c?e.root:null,h=t.threads?.unsent,u=c&&!d&&e.isLoaded?[this.#i]:[];this.#a(new Set(n.slice(o,r)));for(let f=o;f<r;f++){let[m,p,g]=[n[f-1],n[f],n[f+1]];(!m||pt(m)!==pt(p))&&u.push(this.#d(p));let w=this.#c(p);if($s(i,w,p,{me:l,conversation:t,actions:this.#s,quote:Zo(i,p,t,l),link:e||!h?null:vs(i,p,t,h),isRead:p.sender===l&&!p.threadRoot&&p.sequence<=t.readSequence,mayStop:i.allows("stop")&&Ss(p,t,l),inGroup:t.type!==x,isFirst:m===d||!Bs(m,p),isLast:p===d||!Bs(p,g)}),
u.push(w.item),p!==d)continue;let y=d.thread?.count??0;F(this.#r,a("span",{},g&&!y?i.say("repliesTitle"):ct(i,y))),u.push(this.#r)}!u.length&&!e&&t.isLoaded&&u.push(this.#o),M(this.#e,u)}highlight(t){this.#e.querySelector("[aria-current]")?.removeAttribute("aria-current"),this.#n.get(t)?.item.setAttribute("aria-current","true")}clear(){this.#a(new Set),this.#e.replaceChildren()}#a(t){for(let[e,{content:n}]of this.#n)t.has(e)||(n.end(),this.#n.delete(e))}#c(t){return this.#n.has(t)||this.#n.set(t,
{item:Object.assign(a("li"),{message:t}),more:Fs(this.#t,t,this.#s),bubble:a("div",{class:"bubble"}),content:new It(this.#t,t,this.#s)}),this.#n.get(t)}#d(t){let e=this.#c(t);return e.dayLine??=a("li",{class:"day"}),F(e.dayLine,a("span",{},Qo(this.#t,pt(t)))),e.dayLine}},pt=({time:s})=>new Date(s).setHours(0,0,0,0);function Bs(s,t){if(!s||!t||A(s)||A(t))return!1;let e=t.time-s.time<Xo;return s.sender===t.sender&&e&&pt(s)===pt(t)}function Qo(s,t){let e=Math.round((new Date().setHours(0,0,0,0)-t)/
Ko),n=["today","yesterday"][e];return n?s.say(n):s.formatTime(e<300?Vo:Jo,t)}function Zo(s,t,e,n){let o=t.replyTo;if(!o)return null;let r=e.find(o);if(!r)return{sequence:o,name:s.say("reply"),text:s.say("earlier")};let i=r.isDeleted?s.say("reply"):T(s,r.sender,n);return{sequence:o,name:i,text:_(s,r,n).slice(0,Yo)}}function Hs(s,t,e){let n=a("strong"),o=a("span",{class:"truncate"}),r=0,i=null;return t.append(b("pin"),n,o),t.addEventListener("click",()=>{r+=1,e(i.sequence)}),l=>{let c=l.length;t.hidden=c===0,c<2&&(r=0);let d=c-r%c;i=l[d-1],n.textContent=c>1?s.say("pinOf",{number:d,count:c}):s.say("pinned"),o.textContent=i?_(s,i,s.chat.uid):""}}var tr=200;function js(s,t,e){if(t.hidden=!e?.followed.length,t.hidden)return;let n=e.unread.length,o=n?a("strong",{},s.say("unreadThreads",{count:n})):a("span",{},s.say("followedThreads"));F(t,b("chat"),o)}async function Us(s,{threads:t},e){let n=null,o=new Map,r=a("div",{class:"thread-list"}),i=a("button",{class:"button",onclick:s.guarded(()=>t.markRead())},s.say("readThreads")),l=a("button",{class:"button primary",onclick:()=>c.close()},s.say("closeThreads")),c=a("dialog",{class:"dialog threa\
ds","aria-labelledby":"threads-title"},a("h2",{id:"threads-title"},s.say("followedThreads")),r,a("div",{class:"row end"},i,l));function d(f){let m=()=>{c.close(),e(f)};return o.has(f)||o.set(f,a("button",{class:"conversation",onclick:m})),F(o.get(f),...er(s,f,n?"noRoot":"earlier")),o.get(f)}function h(){let f=t.followed.filter(p=>p.isUnread||p.root?.thread||n?.includes(p)),m=({root:p,sequence:g})=>p?.thread?.lastSequence??g;f.sort((p,g)=>g.isUnread-p.isUnread||m(g)-m(p)),M(r,f.length?f.map(d):[a(
"p",{class:"muted"},n?s.say("noThreads"):"…")]),i.disabled=t.unread.length===0}let u=s.on("change",h);c.addEventListener("close",u),c.addEventListener("close",()=>c.remove()),h(),s.showDialog(c),n=await t.list(),h()}function er(s,t,e){let{root:n}=t,{count:o,lastSender:r,lastTime:i}=n?.thread??{},l=n?_(s,n,s.chat.uid).slice(0,tr):s.say(e);return[a("span",{class:"conversation-name truncate"},l),a("time",{class:"muted",dir:"auto"},o?Ze(s,i):""),a("span",{class:"muted truncate"},o?`${ct(s,o)} · ${T(
s,r,s.chat.uid)}`:""),a("span",{class:t.isUnread?"unread":""},pe(s,t))]}function qs(s,t){let e=n=>Object.assign(s.part("file"),{accept:n}).click();s.part("add-file").addEventListener("click",()=>e("")),s.part("add-picture").addEventListener("click",()=>e("image/*")),s.part("file").addEventListener("change",({target:n})=>{t([...n.files]),n.value=""}),s.part("text").addEventListener("paste",n=>{let{files:o,types:r}=n.clipboardData;!o.length||r.includes("text/plain")&&r.includes("text/html")||(n.preventDefault(),t([...o]))}),sr(s,t)}function sr(s,t){let e=()=>s.part("c\
omposer").offsetParent!==null&&!s.root.querySelector("dialog[open]"),n=!1;s.listen(window,"dragstart",()=>n=!0),s.listen(window,"dragend",()=>n=!1);for(let o of["dragenter","dragover","drop"])s.listen(s.host,o,r=>{n||!r.dataTransfer.types.includes("Files")||(r.preventDefault(),r.dataTransfer.dropEffect=e()?"copy":"none",s.part("drop").hidden=o==="drop"||!e(),o==="drop"&&e()&&t([...r.dataTransfer.files]))});s.listen(s.host,"dragleave",()=>s.part("drop").hidden=!0)}var nr=[1280,960,720,540,400,280],or=[.8,.65,.5];async function Gs(s,t){let e=6e4-new Blob([JSON.stringify(t)]).size,n=await createImageBitmap(s);for(let o of nr){let r=Math.min(1,o/Math.max(n.width,n.height)),i=document.createElement("canvas");i.width=Math.max(1,Math.round(r*n.width)),i.height=Math.max(1,Math.round(r*n.height));let l=i.getContext("2d");l.fillStyle="white",l.fillRect(0,0,i.width,i.height),l.drawImage(n,0,0,i.width,i.height);for(let c of or){let d=i.toDataURL("image/jpeg",c);if(d.
length<=e)return{type:2,url:d,width:i.width,height:i.height,...t}}}throw new Error("the picture stays too large")}var Ws=({meAddress:s,uid:t})=>`zmqim draft ${JSON.stringify([s,t])} `,Ft=class{#t;#e=new Map;constructor(t){this.#t=t}get(t){return this.#s(this.#r(t))}set(t,e){this.#n(this.#r(t),e)}mentioned(t){return JSON.parse(this.#s(this.#r(t,"@"))||"[]")}setMentioned(t,e){this.#n(this.#r(t,"@"),e.length?JSON.stringify(e):"")}#s(t){return this.#e.get(t)??nt()?.getItem(t)??""}#n(t,e){try{e?sessionStorage.setItem(t,e):sessionStorage.removeItem(t),this.#e.delete(t)}catch{this.#e.set(t,e)}}#r(t,e=""){let{type:n,
id:o}=t.conversation??t;return`${Ws(this.#t)}${e}${t.sequence??0} ${n} ${o}`}};function zl(s){let t=nt();for(let e of Object.keys(t??{}))e.startsWith(Ws(s))&&t.removeItem(e)}var Bt=class{uids=[];words="";#t;#e;#s=null;constructor(t,e){this.#t=t,this.#e=e}want(t){let e=this.#s,n=e?.isComplete?t.startsWith(e.words):t===e?.words;if(e&&n&&performance.now()<e.time+6e4||(this.stop(),t.length>128))return;let o={words:t,abort:new AbortController,time:performance.now(),isComplete:!1};this.#s=o,setTimeout(async()=>{let{signal:r}=o.abort;if(r.aborted)return;let i=await this.#t.findMembers(t,{limit:50,signal:r}).catch(()=>null);!i||r.aborted||(o.isComplete=i.length<50,this.uids=
i.map(({uid:l})=>l),this.words=t,this.#e())},150)}stop(){this.#s?.abort.abort(),this.#s=null}};var we=/(?<!\w)[@＠]/g;var rr=["all","所有人"],Ys=(s,t)=>[s.personName(t),s.handleOf(t),t];function Ht(s,t,e){if(!e.length)return[];let n=e.flatMap(({uid:r})=>Ys(s,r).map(i=>({uid:r,name:i.toLowerCase()})));n.push(...rr.map(r=>({uid:null,name:r})));let o=t.toLowerCase().split(we).slice(1).flatMap(r=>{let i=n.filter(({name:c})=>r.startsWith(c)&&!/^[\w-]/.test(r.slice(c.length))),l=Math.max(...i.map(({name:c})=>c.length));return i.filter(({name:c})=>c.length===l).map(({uid:c})=>c)});return o.includes(null)?"all":[...new Set(
o)]}function xe(s){let{uids:t}=Object(s.payload.mention);return Array.isArray(t)?t.filter(e=>typeof e=="string").slice(0,50):[]}function Xs(s,t,e,n,o){let[r,i]=[e,n].map(c=>Ht(s,c,o));if(JSON.stringify(r)===JSON.stringify(i))return;if(i==="all")return i;if(r!=="all"&&Object(t.payload.mention).all)return;let l=xe(t).filter(c=>r==="all"||!r.includes(c));return[...new Set([...i,...l])]}function ye(s,t,e){let n=o=>{let r=Ht(s,`@${o}`,e);return r.length===1&&r[0]===t};return Ys(s,t).find(n)??t}var Ks=8,jt=null,Ut=class{#t;#e;#s;#n=null;#r=[];#i=0;#o="";#a=null;#c=!1;#d=null;#p=[];#l;constructor(t,e,n,o){this.#l=o,this.#t=t,this.#e=e,this.#s=n,e.addEventListener("compositionstart",()=>this.#c=!0),e.addEventListener("compositionend",()=>this.#c=!1);for(let r of["input","keyup","click","focus","blur"])e.addEventListener(r,()=>this.draw());n.addEventListener("mousedown",r=>r.preventDefault())}open(t,e){this.#n=t,this.#a=null,this.#d?.stop(),this.#d=new Bt(t,()=>this.draw()),this.#p=e;for(let n of e)
this.#t.personName(n)}get members(){let t=(this.#n?.members??[]).map(({uid:n})=>n);return[...t.length?new Set([...t,...this.#d.uids,...this.#p]):[]].map(n=>({uid:n}))}takeKey(t){let e=this.#r.length;if(!e||V(t)||t.shiftKey)return!1;let n={ArrowDown:1,ArrowUp:e-1}[t.key];if(n!==void 0)this.#g((this.#i+n)%e);else if(t.key==="Enter"||t.key==="Tab")this.#b(this.#r[this.#i]);else if(t.key==="Escape")this.#a=this.#u()?.before;else return!1;return t.preventDefault(),this.draw(),!0}draw(){let t=this.#t.
root.activeElement===this.#e?this.#u():null;t?.before!==this.#a&&(this.#a=null),this.#r=t&&this.#a===null?this.#f(t.words):[];let e=JSON.stringify(this.#r.map(n=>n&&[n,this.#t.personName(n)]));e!==this.#o&&(this.#o=e,this.#s.replaceChildren(...this.#r.map((n,o)=>this.#m(n,o))),this.#s.hidden=this.#r.length===0,this.#g(0))}#u(){let{value:t,selectionEnd:e}=this.#e,n=[...t.slice(0,e).matchAll(we)].at(-1);return n?{before:t.slice(0,n.index),words:t.slice(n.index+1,e)}:null}#f(t){let{members:e}=this;
if(!e.length||/^\s|\s$|\n/.test(t))return[];let n=e.map(({uid:c})=>c),o=c=>J(this.#t.personName(c),t)||J(this.#t.handleOf(c),t),r=c=>this.#d.words===t&&this.#d.uids.includes(c),i=n.filter(c=>c!==this.#t.chat.uid&&(o(c)||r(c)));i.length<Ks&&this.#h(t);let l=[this.#t.say("atAll"),"all"].some(c=>c.startsWith(t.toLowerCase()));return[...i.slice(0,Ks),...l?[jt]:[]]}#h(t){if(this.#t.chat.state!=="online"||!this.#n.hasMoreMembers)return;let e=n=>t.startsWith(`${ye(this.#t,n,this.members)} `);this.#p.some(
e)||this.#d.want(t)}#m(t,e){let n=t!==jt,o=n?this.#t.personName(t):this.#t.say("everybody");return a("li",{id:`offer-${e}`,role:"option",onclick:()=>this.#b(t)},n?O(this.#t,{type:x,id:t}):a("span",{class:"face colour-1","aria-hidden":"true"},"@"),a("span",{class:"truncate"},o),n&&o!==t&&a("span",{class:"truncate muted small"},t))}#g(t){this.#i=t;let e=[...this.#s.children];e.forEach((n,o)=>n.ariaSelected=String(o===t)),e[t]?.scrollIntoView({block:"nearest"}),e[t]?this.#e.setAttribute("aria-activ\
edescendant",e[t].id):this.#e.removeAttribute("aria-activedescendant")}#b(t){let e=this.#e;this.#c&&e.blur(),e.focus();let n=this.#u();if(!n)return;let o=t===jt?this.#t.say("atAll"):ye(this.#t,t,this.members);t!==jt&&(this.#p=[...new Set([...this.#p,t])],this.#l(this.#p)),e.setRangeText(`@${o} `,n.before.length,e.selectionEnd,"end"),e.dispatchEvent(new Event("input"))}};var ir=600,ar=250,lr=96e3,Vs={"audio/mp4;codecs=mp4a.40.2":"m4a","audio/webm":"webm","audio/mp4":"m4a"},qt=class{#t;#e;#s=new Map;#n=null;#r=!1;constructor(t,e){this.#t=t,this.#e=e,this.#t.part("record").addEventListener("click",()=>this.#i()),this.#t.part("drop-note").addEventListener("click",()=>{this.take(),this.#t.part("record").focus()}),t.listen(window,"beforeunload",n=>this.#s.size&&n.preventDefault()),t.atEnd(()=>this.open(null))}get hasNote(){return this.#s.has(this.#n)}open(t){t!==this.#n&&
this.stop(),this.#n=t,this.#a()}stop(){let t=this.#s.get(this.#n)?.recorder;t?.state==="recording"&&t.stop()}take(){let{file:t}=this.#s.get(this.#n);return this.stop(),this.#s.delete(this.#n),this.#e(),t}async#i(){if(this.#r)return;let t=this.#n,e=null;this.#r=!0;try{e=await navigator.mediaDevices.getUserMedia({audio:!0}),t===this.#n&&this.#s.set(t,this.#o(e))}catch({name:n}){this.#t.toast(this.#t.say(isSecureContext?n==="NotAllowedError"?"microphoneDenied":"noMicrophone":"microphoneNeedsHttps"),
"bad")}if(this.#r=!1,!this.#s.has(t))return Js(e);this.#a(),this.#e(),this.#t.part("send").focus()}#o(t){let e=Object.keys(Vs).find(c=>MediaRecorder.isTypeSupported(c)),n=new MediaRecorder(t,{mimeType:e,audioBitsPerSecond:lr}),o={recorder:n,seconds:0},r=[];n.ondataavailable=({data:c})=>r.push(c),n.start();let i=performance.now(),l=setInterval(()=>{o.seconds=(performance.now()-i)/1e3,o.seconds>=ir&&n.stop(),this.#a()},ar);return o.file=new Promise(c=>n.onstop=c).then(()=>(clearInterval(l),Js(t),this.#a(),
new File(r,`${this.#t.say("voiceNote")}.${Vs[e]}`,{type:e}))),o}#a(){let t=this.#s.get(this.#n);if(!t)return;let e=t.recorder.state==="recording";this.#t.part("note").classList.toggle("live",e),this.#t.part("note-state").textContent=this.#t.say(e?"recording":"voiceNote"),this.#t.part("note-length").textContent=xt(t.seconds)}};function Js(s){for(let t of s?.getTracks()??[])t.stop()}var Qs=100,Z=({type:s,name:t})=>s.startsWith("image/")||/\.hei[cf]$/i.test(t),Gt=class{#t;#e;#s;#n=new Map;#r=null;constructor(t,e,n){this.#t=t,this.#e=e,this.#s=n,t.atEnd(()=>[...this.#n.values()].flat().forEach(({address:o})=>URL.revokeObjectURL(o)))}get files(){return this.#i.map(({file:t})=>t)}open(t){this.#r=t,this.#o(this.#i)}add(t){let e=Qs-this.#i.length;t.length>e&&this.#t.toast(this.#t.say("tooManyFiles",{count:Qs}),"bad"),this.#o([...this.#i,...t.slice(0,e).map(n=>this.#a(n))])}take(){
let{files:t}=this;return this.#o([]),t}get#i(){return this.#n.get(this.#r)??[]}#o(t){for(let e of this.#i)t.includes(e)||URL.revokeObjectURL(e.address);this.#n.set(this.#r,t),M(this.#e,t.map(({item:e})=>e)),this.#e.hidden=t.length===0}#a(t){let e=Z(t)?URL.createObjectURL(t):"",n=a("span",{class:"tray-file small"},b("file"),a("span",{class:"truncate"},t.name)),o=({target:l})=>l.replaceWith(n),r=()=>{this.#o(this.#i.filter(l=>l.item!==i)),this.#s()},i=a("li",{},e?a("img",{alt:t.name,loading:"lazy",
onerror:o,src:e}):n,a("button",{class:"icon-button","aria-label":this.#t.say("remove",{name:t.name}),onclick:r},b("close")));return{file:t,item:i,address:e}}};var Wt=class{#t;#e;#s;#n;#r=null;#i=null;#o=null;#a;#c;#d;constructor(t,e){this.#t=t,this.#e=t.part("text"),this.#s=new Ft(t.chat),this.#a=new Ut(t,this.#e,t.part("offers"),o=>{this.#o?.isEdit||this.#s.setMentioned(this.#i,o)}),this.#c=new Gt(t,t.part("tray"),()=>this.#u()),this.#d=new qt(t,()=>this.draw()),this.#n=e;let n=t.guarded(o=>this.#m(o));this.#t.part("composer").addEventListener("submit",n),this.#t.part("end-subject").addEventListener("click",()=>this.#f(null)),this.#e.addEventListener(
"input",()=>{this.#o?.isEdit||(this.#s.set(this.#i,this.#e.value),this.#e.value&&this.#r.typing())}),this.#e.addEventListener("keydown",o=>{V(o)||this.#a.takeKey(o)||(o.key==="Enter"&&!o.shiftKey&&n(o),o.key==="ArrowUp"&&this.#p(o),o.key==="Escape"&&this.#o&&(o.preventDefault(),this.#f(null)))}),qs(this.#t,t.guarded(o=>this.#w(o)))}open(t,e){let n=e??t;this.#r=t,this.#i=n,this.#c.open(n),this.#d.open(n),this.#h(null)}close(){this.#d.open(null)}reply(t){this.#f({message:t,isEdit:!1})}edit(t){this.#f(
{message:t,isEdit:!0})}insertText(t){this.#e.setRangeText(t,this.#e.selectionStart,this.#e.selectionEnd,"end"),this.#e.focus(),this.#e.dispatchEvent(new Event("input"))}#p(t){if(this.#e.value||this.#o||t.altKey||t.ctrlKey||t.metaKey||t.shiftKey)return;let{chat:e}=this.#t,n=this.#i.messages.findLast(o=>o.sender===e.uid&&!A(o));this.#i.hasNewer||!n||!he(e,n)||(t.preventDefault(),this.edit(n))}draw(){let{message:t,isEdit:e}=this.#o??{};this.#a.draw(),(e||this.#t.part("composer").hidden)&&this.#d.stop();
let n=this.#l;this.#t.part("note").hidden=this.#t.part("drop-note").hidden=!n,this.#e.hidden=n;let o=!!this.#t.chat.files;this.#t.part("add-file").hidden=n||!o,this.#t.part("add-picture").hidden=n||o,this.#t.part("record").hidden=n||e||!o,this.#t.part("tray").hidden=e||n||this.#c.files.length===0;let r=this.#i===this.#r?"writeHere":"replyInThread";if(this.#e.placeholder=this.#t.say((e?t.file:this.#c.files.some(Z))?"addCaption":r),this.#t.part("subject").hidden=!t,this.#t.part("subject-text").textContent=
t?_(this.#t,t,this.#t.chat.uid):"",!t)return;let i=T(this.#t,t.sender,this.#t.chat.uid);this.#t.part("subject-title").textContent=this.#t.say(e?"editing":"replyTo",{name:i})}get#l(){return this.#d.hasNote&&!this.#o?.isEdit}#u(){this.draw(),this.#e.focus()}#f(t){this.#h(t),this.#e.focus()}#h(t){this.#o=t,this.#a.open(this.#r,t?.isEdit?xe(t.message):this.#s.mentioned(this.#i)),this.#e.value=t?.isEdit?E(t.message):this.#s.get(this.#i),this.draw()}#m(t){if(t.preventDefault(),this.#l)return this.#g();
this.#e.focus();let e=this.#e.value.trim();if(this.#o?.isEdit)return(e||this.#o.message.file)&&this.#b(this.#o,e);let n=this.#i,o=this.#c.take();if(!e&&!o.length)return;let r=this.#o?.message,i=Ht(this.#t,e,this.#a.members),l=o.some(Z);this.#s.set(n,""),this.#s.setMentioned(n,[]),this.#h(null),e&&!l&&n.send(e,{replyTo:r,mention:i}),this.#x(o,r,l?cr(e,i):{}).catch(this.#t.tell),this.#n(n)}async#g(){let t=this.#i,e=this.#o?.message;this.#h(null);let n=await this.#d.take();if(!n.size)return this.#t.
toast(this.#t.say("emptyNote"),"bad");t.sendFile(n,{replyTo:e}),this.#n(t)}async#b(t,e){if(this.#e.readOnly)return;let{message:n}=t,o=E(n),r=Xs(this.#t,n,o,e,this.#a.members);this.#e.readOnly=!0;try{e!==o&&await this.#r.edit(n,e,{mention:r}),this.#o===t&&this.#h(null)}finally{this.#e.readOnly=!1}}#w(t){if(this.#c.files.length||t.some(Z)){this.#c.add(t),this.#u();return}let e=this.#o?.isEdit?void 0:this.#o?.message;return e&&this.#h(null),this.#x(t,e)}async#x(t,e,n={}){let o=this.#i,r=t.findIndex(
Z);for(let[i,l]of t.entries()){let c=i===r?n:{};if(this.#t.chat.files)o.sendFile(l,{replyTo:e,fields:c});else{let d=await Gs(l,c).catch(()=>this.#t.toast(this.#t.say("onlyPictures"),"bad"));d?o.send(d,{replyTo:e}):c.content&&this.#y(o,c.content)}this.#n(o)}}#y(t,e){this.#s.set(t,`${e} ${this.#s.get(t)}`.trim()),t===this.#i&&!this.#o?.isEdit&&this.#h(this.#o)}};function cr(s,t){return t.length?{content:s,mention:t==="all"?{all:1}:{uids:t}}:s?{content:s}:{}}var Yt=class{isFollowing=!0;#t;#e;#s=null;#n=!1;#r=!1;#i=!1;#o=0;#a=!1;constructor(t,e){this.#t=t,this.#e=e}wantedOf({hasOlder:t,hasNewer:e}){return this.#h?t&&!this.#n&&this.#t.scrollTop<320?"older":e&&!this.#r&&this.#m<320?"newer":null:null}toEnd(){this.isFollowing=!0,this.#h&&(this.#o=this.#t.scrollTop)}keepEnd(){this.#c(),!(!this.isFollowing||!this.#h)&&(this.#t.scrollTop=this.#t.scrollHeight,this.#o=this.#t.scrollTop)}restore(){this.#a=!0}takeScroll(){let{isFollowing:t}=this;return this.#c(),
t!==this.isFollowing||this.#f(this.#n,this.#r)}draw(t,{hasNewer:e,target:n},o){this.#c(),(n||e)&&(this.isFollowing=!1);let r=this.isFollowing||n?null:this.#p(),i=this.#d(t,n,r),l=Math.min(t.length,i+140);if(o(i,l),this.#s=t[i],this.#n=i>0,this.#r=l<t.length,this.#i=e,!this.#h)return;let c=this.#t,d=n&&this.#u.find(h=>h.message===n);if(d)c.scrollTop=d.offsetTop-Math.max(0,c.clientHeight-d.offsetHeight)/2;else if(this.isFollowing)c.scrollTop=c.scrollHeight;else if(r?.row.isConnected){let h=this.#l(
r.row)-r.offset;Math.abs(h)>=.5&&(c.scrollTop+=h)}this.#o=c.scrollTop,this.isFollowing=this.#g}#c(){let t=this.#t,e=this.#a;this.#a=!this.#h,!this.#a&&(e?t.scrollTop=this.#o:t.scrollTop!==this.#o&&(this.isFollowing=this.#g),this.#o=t.scrollTop)}#d(t,e,n){let o=Math.max(0,t.length-140);if(this.isFollowing)return o;let r=t.indexOf(this.#s),i=r<0||this.#f(r>0,r<o),l=e??(i?n?.middle:null),c=l?t.indexOf(l)-140/2:r;return Math.max(0,Math.min(c,o))}#p(){if(!this.#h)return null;let{scrollTop:t,clientHeight:e}=this.#t,
n=l=>l.offsetTop+l.offsetHeight>t&&l.offsetTop<t+e,o=this.#u,r=o.filter(n);r.length||r.push(...o.filter(l=>l.offsetTop>t).slice(0,1));let i=r.find(l=>l.message!==this.#s)??r[0];return i&&{row:i,offset:this.#l(i),middle:r[r.length>>1].message}}#l(t){return t.getBoundingClientRect().top-this.#t.getBoundingClientRect().top}get#u(){return[...this.#e.children].filter(t=>t.message)}#f(t,e){return this.#h?t&&this.#t.scrollTop<320||e&&this.#m<320:!1}get#h(){return this.#t.clientHeight>0}get#m(){return this.#t.
scrollHeight-this.#t.scrollTop-this.#t.clientHeight}get#g(){return!this.#i&&!this.#r&&this.#m<80}};function Zs(s,t){let e=!1,n=()=>{},o=new IntersectionObserver(c=>{e=c.at(-1).isIntersecting,s.redraw()});o.observe(t),s.atEnd(()=>o.disconnect()),s.listen(document,"visibilitychange",s.redraw);let r=()=>t.checkVisibility({visibilityProperty:!0,opacityProperty:!0});function i(){let{top:c,bottom:d,left:h,right:u}=t.getBoundingClientRect();return d<0||u<0||c>innerHeight||h>innerWidth}function l(){return n(),document.hidden||!e?!1:r()&&!i()?!0:(n=s.later(()=>l()&&s.redraw(),1e3),!1)}return l}var dr=5e3,Xt=class{open=null;thread=null;choices=0;#t;#e;#s;#n;#r;#i;#o;#a=[];#c=0;#d=0;#p=null;constructor(t,e){let{part:n}=t;this.#t=t,this.#e=e,this.#s=new Wt(t,i=>i===this.#l?this.#m():t.redraw()),this.#n=new Yt(n("scroll"),n("messages")),this.#r=new $t(t,n("messages"),ys(t,this,this.#s)),this.#i=Hs(t,n("pins"),t.guarded(i=>this.jump(i))),this.#o=Zs(t,n("typing")),this.#u(),this.#f(),n("scroll").addEventListener("scroll",()=>this.#n.takeScroll()?this.draw():this.#b());let o=new ResizeObserver(
()=>this.draw());o.observe(n("scroll"));let r=new ResizeObserver(()=>this.#n.keepEnd());r.observe(n("messages")),t.listen(document,"fullscreenchange",t.redraw),t.atEnd(()=>{o.disconnect(),r.disconnect(),this.#h()})}get hasInbox(){return this.#e!==null}get#l(){return this.thread??this.open}#u(){let t=this.#t,e=(o,r)=>t.part(o).addEventListener("click",t.guarded(r)),n=()=>t.emit("back",{conversation:this.open,thread:this.thread},!0);e("back",()=>n()&&this.leave()),e("close-thread",()=>n()&&this.closeThread()),
e("follow",()=>this.thread.follow(!this.thread.isFollowed)),e("threads",()=>Us(t,this.open,t.guarded(o=>this.chooseThread(o)))),e("newest",()=>this.#m()),e("show-details",()=>fs(t,this.open,this.#e))}#f(){let t=this.#t,e=({threadRoot:n})=>n===(this.thread?.sequence??0);t.on("message",({conversation:n,message:o})=>{o.sender!==t.chat.uid&&n===this.open&&e(o)&&!this.#n.isFollowing&&(this.#d+=1)}),t.on("failed",({conversation:n,message:o})=>{if(n===this.open?e(o):!this.#e)return;let r=W(t,o.problem,
t.chat.files?.bytesMax);t.toast(`${v(t,n)} · ${t.say("failed",{problem:r})}`,"bad")})}choose(t,e){return this.choices+=1,this.show(t,e)}chooseThread({conversation:t,sequence:e},n){return this.choose(t,{...n,root:e})}async show(t,{focus:e=!0,root:n=0}={}){let o=this.#t;if(o.signal.aborted)return;this.thread=n?t.thread(n):null,this.open=t,this.#h(t,this.thread);let r=this.#l.open();this.#s.open(t,this.thread),this.#m();let i=this.#e?.isNarrow||matchMedia("(pointer: coarse)").matches;e&&o.part(i?"\
talk-name":"text").focus(),o.emit("open",{conversation:t,thread:this.thread}),await r}closeThread(){let{sequence:t}=this.thread,e=this.choose(this.open);return this.draw(this.#g(t)),e}leave(){let t=this.#t,e=t.part("talk").contains(t.root.activeElement),n=this.open;this.choices+=1,this.open=this.thread=null,this.#h(),this.#s.close(),this.#r.clear(),t.redraw(),e&&this.#e?.focusRow(n),t.emit("open",{conversation:null,thread:null})}#h(...t){this.#t.root.querySelector(".menu, .viewer, .threads")?.close();
let e=this.#a;this.#a=t.filter(Boolean).map(st);for(let n of e)n()}insertText(t){this.open&&this.#s.insertText(t)}takeMove(){this.#n.restore()}#m(){this.#l.hasNewer&&this.#l.showNewest(),this.#n.toEnd(),this.#t.redraw()}#g(t){return be(this.open,this.thread).find(e=>e.sequence===t)}async#b(){let t=this.#l,e=t?.isLoaded&&this.#p!==t&&this.#n.wantedOf(t);if(!e)return;this.#p=t;let n=()=>this.#p===t&&(this.#p=null);try{await(e==="older"?t.loadOlder():t.loadNewer()),n()}catch(o){this.#t.tell(o),this.#t.
later(n,dr)}}async jump(t){let{open:e,thread:n}=this,o=++this.#c,r=this.#l,i=t===n?.sequence&&!n.hasOlder,l=i?n:await e.threads?.locate(t);if(r!==this.#l||o!==this.#c)return;let c=l??e;if(c!==r&&this.choose(e,{focus:!1,root:l?.sequence}).catch(this.#t.tell),i||await c.jumpTo(t),c!==this.#l||o!==this.#c)return;let d=this.#g(t);d||this.#t.toast(this.#t.say("gone")),this.draw(d),this.#r.highlight(d)}draw(t=null){let{open:e,thread:n}=this,o=this.#t;if(o.signal.aborted||(o.part("talk").hidden=!e,o.part(
"panes").toggleAttribute("data-open",!!e),!e))return;this.#w(),this.#s.draw();let r=be(e,n),i=(c,d)=>this.#r.draw(e,n,r,c,d);this.#n.draw(r,{hasNewer:this.#l.hasNewer,target:t},i);let{isFollowing:l}=this.#n;l&&(this.#d=0),o.part("newest").hidden=l,o.part("newest").textContent=this.#d?o.say("newMessages",{count:this.#d}):o.say("toNewest"),l&&this.#o()&&this.#l.markRead(),this.#b()}#w(){let{open:t,thread:e}=this,n=this.#t,{part:o,say:r,chat:i}=n;o("talk").toggleAttribute("data-thread",e!==null),o(
"talk-name").textContent=e?r("thread"):v(n,t),o("talk-about").textContent=e?v(n,t):hr(n,t),F(o("talk-face"),O(n,t)),o("add-members").hidden=!this.#e?.mayAddTo(t),o("show-details").hidden=!this.#e&&!us(n,t),o("composer").hidden=t.isDisbanded||e!==null&&!i.hasThreads,o("close-thread").hidden=!e,o("follow").hidden=!e?.isFollowed&&!(e?.root&&i.hasThreads),o("follow").textContent=r(e?.isFollowed?"unfollow":"follow"),o("typing").textContent=ds(n,t),js(n,o("threads"),e?null:t.threads),this.#i(t.pins)}};
function hr(s,{type:t,id:e,members:n,isOnline:o,lastSeen:r,onlineUids:i,isDisbanded:l}){if(o)return s.say("online");if(l)return s.say("disbanded");if(t===x)return s.host.people?.aboutOf?.(e)||bs(s,r);let c=s.listed(n.map(({uid:d})=>T(s,d,s.chat.uid)));return i.length?s.say("membersOnline",{count:i.length+1,names:c}):c}function tn(s){let t=n=>({"aria-label":s.say(n)});return a("div",{id:"talk",...{class:"talk",part:"conversation",role:"group","aria-labelledby":"talk-name",hidden:!0}},a("div",{class:"talk-head",part:"header"},L(s,"back","back","back"),L(s,"close-thread","back","closeThread"),a("span",{id:"talk-face"}),a("div",{class:"talk-title"},a("h2",{id:"talk-name",class:"truncate",tabindex:-1}),a("p",{id:"talk-about",class:"muted small truncate"})),a("button",{id:"follow",class:"button small"}),L(s,"add-me\
mbers","people","addMembers"),L(s,"show-details","more","details"),a("slot",{name:"header"})),a("button",{id:"pins",class:"pins",hidden:!0}),a("button",{id:"threads",class:"pins","aria-haspopup":"dialog",hidden:!0}),a("div",{id:"scroll",class:"scroll-area",tabindex:0,role:"log",...t("messages")},a("ol",{id:"messages",part:"messages"})),a("div",{class:"below-messages"},a("p",{id:"typing",class:"typing small muted",role:"status"}),a("button",{id:"newest",class:"newest button small",hidden:!0})),a(
"div",{id:"subject",class:"subject",hidden:!0},a("p",{class:"quote"},a("strong",{id:"subject-title",class:"truncate"}),a("span",{id:"subject-text",class:"truncate"})),L(s,"end-subject","close","cancel")),a("ul",{id:"tray",class:"tray",hidden:!0,...t("filesToSend")}),pr(s),a("p",{id:"drop",class:"drop",hidden:!0},s.say("dropHere")))}function pr(s){let t={id:"text",rows:1,dir:"auto","aria-autocomplete":"list","aria-controls":"offers"};return a("form",{id:"composer",class:"composer",part:"composer"},
a("ul",{id:"offers",class:"offers",role:"listbox","aria-label":s.say("people"),hidden:!0}),a("input",{id:"file",type:"file",multiple:!0,hidden:!0}),L(s,"add-file","clip","addFile"),L(s,"add-picture","picture","addPicture"),a("slot",{name:"tools"}),a("textarea",{...t,"aria-label":s.say("writeHere")}),L(s,"record","microphone","record"),L(s,"drop-note","close","dropNote"),a("p",{id:"note",class:"voice-note",hidden:!0},a("span",{id:"note-state",class:"truncate"}),a("span",{id:"note-length",role:"ti\
mer"})),a("button",{id:"send",class:"send","aria-label":s.say("send"),title:s.say("send")},b("send")))}var Kt=class{#t;#e;#s=null;#n=null;constructor(t){this.#t=t,this.#e=new vt(t,tn(t)),this.talk=new Xt(t,null),ts(t,e=>e.kind!=="requests"&&e.channel_id===this.#s?.id)}showProblem(t){this.#e.showProblem(t)}takeMove(){this.talk.takeMove()}draw(){let{host:t,chat:e,isReady:n}=this.#t,o=n&&t.channel?e.conversation({id:t.channel,type:t.type??P}):null,r=this.#n===!1&&this.#r;o!==this.#s||r?this.#i(o):this.talk.open?.isGone&&this.#o(),this.talk.draw(),this.#e.drawIdle(this.talk.open?null:this.#s?"notMemb\
er":"")}get#r(){let t=this.#s;return t!==null&&!t.isGone&&this.#t.chat.conversations.includes(t)}async#i(t){if(this.#s=t,this.#n=null,!t)return this.talk.leave();try{await this.talk.show(t,{focus:!1})}catch(e){let n=e;if(t!==this.#s||n.code==="ended"||this.#t.signal.aborted)return;let o="Check the attributes channel and type, and let your backend add the user to the channel.";console.error(`zmqim: cannot open ${t.id}: ${n.message}. ${o}`),this.#t.emit("error",{error:n,code:n.code,hint:o}),this.#o()}}#o(){
this.#n=this.#r,this.talk.leave()}};var H=class extends S{constructor(){super(),this.renderers,this.markdown,this.usesMarkdown,this.people,this.backButton}get conversation(){return this.view?.talk?.open??null}insertText(t){this.view?.talk?.insertText(t)}showWithoutClient({say:t},e){let n=a("p",{class:"idle",role:"status"},t(e?"unavailable":"connecting"));this.shadowRoot?.replaceChildren(a("div",{class:"frame",part:"frame"},n))}};S.addAttributes(H,{backButton:Boolean});S.addProperties(H,["renderers","markdown","usesMarkdown","peopl\
e"]);var ve=class extends H{static observedAttributes=[...H.observedAttributes,"channel","type"];static styles=[mt,Xe,Je,Ve];constructor(){super(),this.channel,this.type}createView(t){return new Kt(t)}};H.addAttributes(ve,{channel:String,type:Number});export{a,b,mt as c,$e as d,Wr as e,Ye as f,Xe as g,Ve as h,Je as i,W as j,Ze as k,X as l,yt as m,D as n,ae as o,K as p,R as q,U as r,C as s,I as t,ts as u,vt as v,v as w,J as x,at as y,O as z,Ai as A,Ni as B,cs as C,G as D,$ as E,ds as F,zi as G,Fi as H,hs as I,Yi as J,Xi as K,lt as L,F as M,M as N,L as O,la as P,zl as Q,Xt as R,tn as S,H as T,ve as U};
