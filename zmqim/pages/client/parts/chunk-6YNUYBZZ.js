// Built from javascript/src. Do not edit.
import{B as Y,G as _e,K as Se,N as X,O as Gt,P as Te,a as Wt,b as L,g as x,h as R,i as rt,l as ye,n as ve,r as G,y as ke}from"./chunk-75VWJLHZ.js";var Me={mark:"M4 7a3 3 0 0 1 3-3h10a3 3 0 0 1 3 3v7a3 3 0 0 1-3 3h-5l-4.5 4v-4H7a3 3 0 0 1-3-3z M8.5 8.5h7l-7 4.5h7",chat:"M4 6.5A2.5 2.5 0 0 1 6.5 4h11A2.5 2.5 0 0 1 20 6.5v7a2.5 2.5 0 0 1-2.5 2.5H12l-4.5 4v-4h-1A2.5 2.5 0 0 1 4 13.5z",pulse:"M3 12h4l2.5-7 5 14 2.5-7h4",book:"M5 4.5h9a3 3 0 0 1 3 3V20a2.5 2.5 0 0 0-2.5-2H5z M17 7.5V20 M17 18h2.5V6H17",sun:"M12 8a4 4 0 1 0 0 8 4 4 0 0 0 0-8z M12 2.5v2 M12 19.5v2 M2.5 12h2 M19.5 12h2 M5.3 5.3l1.400 1.400 M17.3 17.3l1.400 1.400 M18.700 5.3l-1.400 \
1.400 M6.700 17.3l-1.400 1.400",moon:"M20 14.5A8.5 8.5 0 0 1 9.5 4a8.5 8.5 0 1 0 10.5 10.5z",close:"M6 6l12 12 M18 6L6 18",plus:"M12 5v14 M5 12h14",back:"M15 5l-7 7 7 7",people:"M9 11.5a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7z M3 19.5a6 6 0 0 1 12 0 M18 8v6 M15 11h6",code:"M8 7l-5 5 5 5 M16 7l5 5-5 5",clip:"M19 11.5l-7 7a4.6 4.6 0 0 1-6.5-6.5l7.300-7.300a3.1 3.1 0 0 1 4.4 4.4L10 16.3a1.600 1.600 0 0 1-2.300-2.300l6.500-6.500",picture:"M4 5h16v14H4z M4 16l5-5 4 4 2.5-2.5L20 17 M15.5 9h.01",smile:"M12\
 3.5a8.5 8.5 0 1 0 0 17 8.5 8.5 0 0 0 0-17z M8.5 14a4 4 0 0 0 7 0 M9.3 9.5v.5 M14.7 9.5v.5",microphone:"M9 6.5a3 3 0 0 1 6 0v5a3 3 0 0 1-6 0z M5.5 11.5a6.5 6.5 0 0 0 13 0 M12 18v3",file:"M6 3.5h8L18.5 8v12.5H6z M13.5 3.5v5h5",download:"M12 4v11 M7.5 10.5L12 15l4.5-4.5 M5 19.5h14",link:"M10 5.5H5.5v13h13V14 M14 4.5h5.5V10 M19.5 4.5L11 13",copy:"M9 9h10.5v10.5H9z M15 5.5v-1H4.5V15h1",forward:"M14.5 6L20 11l-5.5 5 M20 11h-9a7 7 0 0 0-7 7",send:"M12 19V5 M6 11l6-6 6 6",clock:"M12 4a8 8 0 1 0 0 16 8 \
8 0 0 0 0-16z M12 8v4.5l3 1.5",person:"M12 11.5a4 4 0 1 0 0-8 4 4 0 0 0 0 8z M4.5 20a7.5 7.5 0 0 1 15 0",search:"M10.5 4a6.500 6.500 0 1 0 0 13 6.500 6.500 0 0 0 0-13z M15.5 15.5L20 20",disk:"M5 7c0-3.300 14-3.300 14 0v10c0 3.300-14 3.300-14 0z M5 7c0 3.300 14 3.300 14 0 M5 12c0 3.300 14 3.300 14 0",tick:"M5 12.5l4.5 4.5L19 7.5",ticks:"M1.5 12.5L6 17l9.5-9.5 M12 16l1 1 9.5-9.5",more:"M5 11.3a.7.7 0 1 0 .01 0z M12 11.3a.7.7 0 1 0 .01 0z M19 11.3a.7.7 0 1 0 .01 0z",reply:"M9.5 6L4 11l5.5 5 M4 11h9\
a7 7 0 0 1 7 7",pin:"M8 4h8 M9.5 4v6L6.5 14.5h11L14.5 10V4 M12 14.5V21",edit:"M4.5 19.5l1-4.5L16 4.5 19.5 8 9 18.5z M13.5 7l3.5 3.5",recall:"M4.5 7h15 M9.5 7V4.5h5V7 M6.5 7l1 12.5h9l1-12.5",mute:"M6.5 10v4L5 17h9 M9 5.3a5.5 5.5 0 0 1 8.5 4.7v3 M10.5 20h3 M4 4l16 16",warning:"M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16z M12 8v4.5 M12 16h.01"};function a(n,t={},...e){let s=document.createElement(n);for(let[r,i]of Object.entries(t))typeof i=="function"?s.addEventListener(r.slice(2),i):i===!0?s.setAttribute(r,""):i!=null&&i!==!1&&s.setAttribute(r,String(i));let o=e.flat().filter(r=>r!=null&&r!==!1);return s.append(...o.map(r=>typeof r=="number"?String(r):r)),s}function b(n){let t="http://www.w3.org/2000/svg",e=document.createElementNS(t,"svg"),s={viewBox:"0 0 24 24",fill:"none",stroke:"currentColor","stroke-width":"1.8","stroke-linecap":"round","stroke-linejoin":"round","aria-hidden":"true"};for(let[r,i]of Object.entries(s))e.setAttribute(r,i);let o=document.createElementNS(t,"path");return o.setAttribute("d",Me[n]),e.append(o),e}var es=':host::before { content: ""; position: absolute; color: CanvasText; transition: color 1ms; }',ns=":host { --_light: initial; --_dark: ; }",ss=":host { --_light: ; --_dark: initial; }",Ee=String.raw`((?:[^(),]|\((?:[^()]|\([^()]*\))*\))+)`,os=new RegExp(String.raw`light-dark\(${Ee},${Ee}\)`,"g"),Oe=new Map,Ce=()=>CSS.supports("color","light-dark(red, red)"),rs=n=>n.replace(os,"var(--_light,$1) var(--_dark,$2)");function Ae(n){let t=Oe.get(n);return t||(Oe.set(n,t=new CSSStyleSheet),t.replaceSync(
Ce()?n:rs(n))),t}function Le(n,t){if(n.adoptedStyleSheets=t.map(Ae),Ce())return()=>{};let e=new CSSStyleSheet;n.adoptedStyleSheets=[...n.adoptedStyleSheets,Ae(es),e];function s(){let o=getComputedStyle(n.host,"::before").color.match(/\d+/);e.replaceSync(Number(o)>127?ss:ns)}return n.host.addEventListener("transitionend",s),new ResizeObserver(s).observe(n.host),s}var it=`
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
`;var is=["logged_out","login_failed","no_token"],Yt=new WeakSet,at=class{#t;#n;#s=new AbortController;#e=new Set;#r=new Map;#i=a("div",{class:"frame",part:"frame"});#o=a("div",{class:"toasts",role:"status"});#a=a("div",{class:"dialogs"});constructor(t,e,{locale:s,texts:o,redraw:r}){this.#t=e,this.#n=o,this.host=t,this.root=t.shadowRoot,this.chat=e.chat,this.locale=s,this.redraw=()=>this.signal.aborted||r(),this.signal=this.#s.signal}get isReady(){return!this.isLoggedOut&&this.#t.isReady}get isLoggedOut(){
let{chat:t}=this;return t.state==="online"&&Yt.delete(t),t.state==="ended"&&(!t.problem||is.includes(t.problem.code))&&Yt.add(t),Yt.has(t)}get unread(){return this.isLoggedOut?0:this.chat.unread}allows=t=>this.chat.features.includes(t);say=(t,e)=>this.#n.say(t,e);hasText=t=>this.#n.has(t);listed=t=>new Intl.ListFormat(this.locale,{type:"conjunction"}).format(t);formatTime(t,e){return this.#r.has(t)||this.#r.set(t,new Intl.DateTimeFormat(this.locale,t)),this.#r.get(t).format(e)}personName=t=>!t||
t===rt?this.say("system"):this.host.people?.nameOf?.(t)||this.chat.nameOf(t);handleOf=t=>this.host.people?.handleOf?.(t)||t;mount(...t){this.#i.append(...t,this.#o,this.#a),this.root.replaceChildren(this.#i)}drawDirection(){let t=this.#n.isRightToLeft&&!this.host.dir?"rtl":"";this.#i.dir!==t&&(this.#i.dir=t)}part=t=>this.root.getElementById(t);showDialog(t){this.signal.aborted||(this.#a.append(t),t.showModal())}closeDialogs(){for(let t of this.root.querySelectorAll("dialog"))t.close()}toast=(t,e="")=>{
let s=this.#o.appendChild(a("div",{class:`toast ${e}`},t));this.later(()=>s.remove(),3e3+60*t.length)};emit(t,e,s=!1){return this.signal.aborted||lt(this.host,t,e,s)}tell=t=>{t?.code==="ended"||this.signal.aborted||(t instanceof G||console.error(t),this.toast(t?.message??String(t),"bad"),this.emit("error",{error:t,code:t?.code??"",hint:t?.hint??""}))};guarded=t=>async(...e)=>{try{await t(...e)}catch(s){this.tell(s)}};on(t,e){if(this.signal.aborted)return()=>{};let s=this.chat.on(t,o=>this.signal.
aborted||e(o));return this.atEnd(s),()=>{s(),this.signal.removeEventListener("abort",s)}}listen(t,e,s){t.addEventListener(e,s,{signal:this.signal})}later(t,e){if(this.signal.aborted)return()=>{};let s=()=>{clearTimeout(o),this.#e.delete(s)},o=setTimeout(()=>{s(),t()},e);return this.#e.add(s),s}atEnd(t){this.signal.addEventListener("abort",t)}end(){this.#s.abort();for(let t of this.#e)t();this.closeDialogs(),this.root.replaceChildren()}},lt=(n,t,e,s=!1)=>n.dispatchEvent(new CustomEvent(`zmqim-${t}`,
{detail:e,cancelable:s,bubbles:!0,composed:!0}));var Ne={requests:["Waiting to join","入群申请"],asked:["You have asked to join. An admin will answer.","已提交申请，请等待管理员处理。"],declined:["An admin has declined your request.","管理员拒绝了您的申请。"],somebodyAsks:["Somebody asks to join {name}.","有人申请加入“{name}”。"],refused_link_not_found:["This link does not work any more.","此链接已失效。"],refused_cannot_join:["You cannot join this group.","您无法加入此群聊。"],refused_group_full:[
"This group is full.","群成员已满。"],refused_role_too_low:["Only admins may do this.","仅管理员可以执行此操作。"],everybody:["All members","所有成员"],off:["Off","关闭"],mute:["Mute","禁言"],youAreMuted:["You cannot write in {name} until {time}.","您在“{name}”中被禁言至 {time}。"],report:["Report","举报"],report_message:["Report this message","举报此消息"],report_user:["Report {name}","举报 {name}"],report_group:["Report this group","举报此群聊"],
reason:["Reason","原因"],reason_spam:["Spam","垃圾信息"],reason_harassment:["Harassment","骚扰"],reason_inappropriate:["Inappropriate content","不当内容"],reason_illegal:["Illegal content","违法内容"],reason_other:["Something else","其他"],reason_words:["A listed word","敏感词"],comment:["What happened? (optional)","补充说明（可选）"],reported:["Thank you. A moderator will look at it.","感谢举报，我们会尽快处理。"],reports:["Reports","举报记录"],outcome_:[
"Open","处理中"],outcome_action_taken:["Handled","已处理"],outcome_dismissed:["Dismissed","已驳回"],outcome_user_erased:["The account is deleted","账号已注销"],reportResolved:["Your report has an answer: {outcome}","您的举报有了结果：{outcome}"],refused_too_many_requests:["Too many requests. Try again later.","请求过多，请稍后再试。"]};var Re={thread:["Thread","话题"],replyInThread:["Reply in thread","在话题中回复"],inThread:["In a thread","来自话题"],closeThread:["Back to the conversation","返回会话"],oneReply:["1 reply","1 条回复"],replies:["{count} replies","{count} 条回复"],repliesTitle:["Replies","回复"],noReplies:["No replies yet","还没有回复"],newReplies:["New","新回复"],unsentReply:["Not sent","未发送"],noRoot:["The first message is not available.","无法查看原消息。"],follow:[
"Follow","关注"],unfollow:["Unfollow","取消关注"],followedThreads:["Your threads","关注的话题"],unreadThreads:["Unread threads: {count}","{count} 个话题有新回复"],noThreads:["None of your threads has a reply.","您关注的话题还没有回复。"],readThreads:["Mark all as read","全部标为已读"],closeThreads:["Close","关闭"],refused64:["the first message of this thread is not available","此话题的原消息已不可用"]};var ze={...Ne,...Re,back:["Back to the conversations","返回会话列表"],messages:["Messages","消息"],writeHere:["Write a message","输入消息"],everybody:["Everybody","所有人"],atAll:["all","所有人"],send:["Send","发送"],addMembers:["Add people","添加成员"],noMessages:["No messages yet. Say hello!","还没有消息，打个招呼吧！"],today:["Today","今天"],yesterday:["Yesterday","昨天"],newMessages:["{count} new","{count} 条新消息"],toNewest:["Newest","最新消息"],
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
言"]};var as=new Map([["ar",()=>import("./ar-K37VXNSB.js")],["de",()=>import("./de-KGAUPWSO.js")],["es",()=>import("./es-XH3CY463.js")],["fr",()=>import("./fr-IXOCNXHO.js")],["ja",()=>import("./ja-L5SKRDRT.js")],["pt",()=>import("./pt-GW5NVL3M.js")],["ru",()=>import("./ru-C6HKWP5E.js")]]),Xt=new Map,Kt=n=>n.split("-")[0],Vt=n=>Xt.get(Kt(n));function Pe(n){let t=Kt(n);if(!Xt.has(t))return as.get(t)?.().then(e=>void Xt.set(t,e.default),console.
warn)}function Jt(n){let t=n.closest("[lang]")?.getAttribute("lang"),{host:e}=n.getRootNode();if(!t&&e)return Jt(e);try{return Intl.getCanonicalLocales((t||navigator.language).replaceAll("_","-"))[0]}catch{return"en"}}function De(n,t,e={}){let s=/^zh\b/.test(t)?1:0,o=new Intl.PluralRules(t),r=Vt(t);return{isRightToLeft:!!r&&Kt(t)==="ar",has:i=>i in e||i in n,say(i,l={}){let c=e[i]??r?.[i];return((typeof c=="string"?c:c?.[o.select(Number(l.count))]??c?.other)??n[i]?.[s]??i).replace(/\{(\w+)\}/g,(u,f)=>String(
l[f]??u))}}}function K(){try{return sessionStorage}catch{return}}var ls=15e3,cs=/<(!doctype|html|head|body|h1)\b/i,ct=n=>n.token??n.tokenUrl;async function ds(n){let t=AbortSignal.timeout(ls),e=await fetch(n,{cache:"no-store",signal:t});if(e.status===401||e.status===403)return null;if(!e.ok)throw new Error(`${n} answers ${e.status}`);return(await e.text()).trim()}async function Qt(n,t){let e;try{if(e=await(typeof n=="string"?ds(n):n()),typeof e=="string"&&(!e||cs.test(e)))throw new Error("the answer is empty or an error page")}catch(s){let o="Check the call t\
o your backend that gets the token.";throw new G("token_failed",`there is no token: ${s}`,{status:0,hint:o})}if(typeof e!="string")return null;if(t&&!Y(e))throw new G("no_uid","the token is no JWT with sub",{status:0});return e}var Ie=2e3,Fe=new WeakMap,V=new Set;function te(n,t){let{address:e,uid:s,deviceFlag:o}=n;return t??(ct(n)?JSON.stringify([e,s,o]):null)}function $e(n,t,e){if(t){let h=Fe.get(t),u=h?.chat?h:new Gt({chat:t});return u.start(),{holder:u,renew:()=>!0,end:X(u)}}let s=je(n);if(!s)throw new TypeError("token must be a function that returns the user's token");let o=te(n),i=[...V].find(h=>h.login===o&&ct(h.host)===s&&h.host.isConnected&&!h.own.isOutdated)?.own??new Zt(n,s),l=X(i.holder),c={host:n,login:o,own:i,
update:e},d=s;return V.add(c),{holder:i.holder,renew(){let h=je(n);return h&&h!==d&&i.takeSource(d=h),!!h&&!i.isOutdated},end(){V.delete(c),[...V].some(h=>h.own===i)||i.endChecks(),l()}}}var je=n=>n.token===void 0||typeof n.token=="function"?ct(n):void 0,Zt=class{isOutdated=!1;#t;#n="";#s=!1;#e=0;constructor({address:t="",uid:e,deviceFlag:s,options:o},r){this.source=r,this.#t=!!e;let i=o?.offline?void 0:K(),l={address:t,uid:e,deviceFlag:s,token:()=>this.#r()},c=Se();this.holder=new Gt({threads:Te,
lifecycle:c,storage:i,...o,...l}),Fe.set(this.holder.start(),this.holder)}takeSource(t){t!==this.source&&(this.source=t,this.#s=!this.#t,this.#e||this.#i())}endChecks(){clearTimeout(this.#e),this.#s=!1,this.#e=-1}async#r(){let t=await Qt(this.source,!this.#t||!!this.#n);if(!t)return"";let e=Y(t);return this.#n||=e,this.#t||e===this.#n?t:(this.#o(),"")}async#i(){if(this.#e=0,!this.#s)return;this.#s=!1,this.#e=setTimeout(()=>this.#i(),Ie);let{source:t}=this;try{let e=Y(await Qt(t,!0)??"");this.holder.
chat?.state!=="ended"&&(this.#n||=e),e!==this.#n&&this.#o()}catch{if(this.#e===-1)return;this.#s=!0,this.#e||=setTimeout(()=>this.#i(),Ie)}}#o(){this.isOutdated=!0,this.holder.chat?.close();for(let t of[...V])t.own===this&&t.update()}};var hs={login_failed:"Check the token, and uid and deviceFlag. A JWT must fit the table [jwt] of the topology.",no_token:"The token function returns no string, or token-url answers 401 or 403.",no_uid:"Check what the token function returns. For a token that is no JWT, set the attribute uid.",not_zmqim:"Set the attribute address to the gateway's HTTP listener that has me or me_only.",no_listener:"Add a ws:// or wss:// listener to the gateway.",no_secure_listener:"Add a wss:// listener, or let the\
 ws:// listener advertise the wss:// address of your proxy.",no_socket:"Check the listener's advertise and certificate, and connect-src of the page's content policy."};function Be(n,t){let{chat:e}=n,s=!1,o=!1,r=null;function i(d){n.signal.aborted||d?.code===r?.code||(r=d,t(d))}async function l(){let d=e.state==="lost"&&await us(e,s,n.signal);o=!1,d&&e.state==="lost"&&i(d)}function c(){s||=e.state==="online",e.state==="online"?i(null):e.state==="ended"?i(e.problem?ee(e.problem):ps):e.state==="los\
t"&&!o&&(o=!0,n.later(l,1e3))}n.on("state",c),c()}var ps={error:null,code:"closed",hint:""};function ee(n){let t=n.status===404?"not_zmqim":n.code||"refused";return{error:n,code:t,hint:hs[t]??n.hint}}async function us({problem:n,meAddress:t},e,s){if(!n)return null;let o={error:n,code:"lost",hint:"The client connects again by itself."};if(e&&(n.code==="unreachable"||!navigator.onLine))return o;if(n.code!=="unreachable"&&n.code!=="no_socket")return ee(n);let r=(c,d)=>fs(new URL(c,`${t}/`),d,s),i=!!await r(
"client/index.js",{mode:"no-cors"});if(n.code==="no_socket")return i&&(await r("../readyz"))?.status!==503?ee(n):o;if(!i){let c="Check the attribute address, that the gateway runs, and connect-src of the page's content policy.";return{error:n,code:"unreachable",hint:navigator.onLine?c:`The browser says that it is offline. ${c}`}}if(await r("route"))return o;let l=`Add "${location.origin}" to cors_origins of the gateway's listener. If it is there, check the attribute address.`;return{error:n,code:"\
no_cors",hint:l}}function fs(n,t,e){let s=new AbortController;for(let o of[e,AbortSignal.timeout(5e3)])o.addEventListener("abort",()=>s.abort(),{signal:s.signal});return e.aborted&&s.abort(),fetch(n,{...t,cache:"no-store",signal:s.signal}).catch(()=>null)}var ms=globalThis.HTMLElement??class{},gs=5e3,bs=5e3,He=["back-button","title-count","sound"];function Ir(n,t){globalThis.customElements&&!customElements.get(n)&&customElements.define(n,t)}var S=class extends ms{static observedAttributes=["address","uid","device-flag","token-url","lang","dir",...He];static builtInTexts=ze;static styles=[];#t={};#n=!1;#s=null;#e=null;#r=[];#i=null;#o=null;#a={locale:"",wait:null};#l=null;#d=0;#h=0;#c;#u=new MutationObserver(()=>this.#p());static addProperties(t,e){
for(let s of e)Object.defineProperty(t.prototype,s,{get(){return this.#t[s]},set(o){this.#t[s]=o??void 0,this.#p()}})}static addAttributes(t,e){for(let[s,o]of Object.entries(e)){let r=s.replace(/[A-Z]/g,i=>`-${i.toLowerCase()}`);Object.defineProperty(t.prototype,s,{get(){let i=this.getAttribute(r);return o===Boolean?i!==null:i?o(i):void 0},set(i){o===Boolean?this.toggleAttribute(r,i===""||!!i):i==null?this.removeAttribute(r):this.setAttribute(r,i)}})}}constructor(){super(),this.#c=Le(this.attachShadow(
{mode:"open"}),this.#m.styles),this.address,this.uid,this.deviceFlag,this.token,this.tokenUrl,this.options,this.theme,this.texts,this.titleCount,this.sound}get#m(){return this.constructor}get chat(){return this.#f(),this.#e?.holder.chat??null}set chat(t){this.#t.chat=t??void 0,this.#p()}get view(){return this.#f(),this.#o}get languageWait(){return this.#f(),this.#a.wait}connectedCallback(){for(let t of Object.keys(this).filter(e=>e in Object.getPrototypeOf(this))){let e=Reflect.get(this,t);Reflect.
deleteProperty(this,t),Reflect.set(this,t,e)}this.#u.observe(document.documentElement,{attributeFilter:["lang"]}),this.#c(),this.#o?.takeMove?.(),this.#p()}disconnectedCallback(){this.#u.disconnect(),this.#p()}attributeChangedCallback(){this.#p()}createView(t,e){return{draw(){}}}showWithoutClient(t,e){}#p(){this.#n=!0,queueMicrotask(()=>this.#f())}#f(){if(!this.#n)return;this.#n=!1;let t=this.isConnected?te(this,this.#t.chat):null,e=t===this.#s&&this.#e?.renew()?null:this.#b(t);clearTimeout(this.#h);
let s=Jt(this),o=this.#e?.holder,r=[o,s,Vt(s),JSON.stringify(this.texts)],i=this.isConnected&&this.#g(s),l=r.every((u,f)=>u===this.#r[f]),c=o===this.#r[0];if(this.#o&&(l||i&&c))return this.#x();let d=c?this.#o?.place:null;if(this.#r=r,this.#i?.end(),this.#i=this.#o=null,!this.isConnected)return;if(i)return this.setAttribute("state","connecting");let h=De(this.#m.builtInTexts,s,this.texts);o?this.#y(o,s,h,d):this.#w(h,e)}#g(t){if(t===this.#a.locale)return this.#a.wait!==null;let e=this.#a={locale:t,
wait:null},s=Pe(t);return s?(e.wait=new Promise(o=>{let r=()=>{clearTimeout(i),e.wait=null,this.#p(),o()},i=setTimeout(r,bs);s.then(r)}),!0):!1}#b(t){this.#e?.end(),this.#e=null,this.#s=t;try{return t&&(this.#e=$e(this,this.#t.chat,()=>this.#p())),null}catch(e){return{error:e,code:"wrong_options",hint:"Check the attribute address and the property token."}}}#w(t,e){if(this.setAttribute("state",e?"ended":"connecting"),this.showWithoutClient(t,e),this.#v(0),e)return this.#k(e);let s=()=>console.warn(
`zmqim: <${this.localName}> waits for its attribute token-url, or its property token or chat.`);this.#h=setTimeout(s,gs)}#y(t,e,s,o){let r=this.#i=new at(this,t,{locale:e,texts:s,redraw:()=>this.#x()}),i=this.#o=this.createView(r,o);r.atEnd(t.subscribe(r.redraw)),Be(r,l=>{i.showProblem?.(l),l&&this.#k(l)}),r.redraw()}#x(){let[t,e]=[this.#i,this.#o];if(!t||!e)return;let{state:s}=t.chat;this.getAttribute("state")!==s&&this.setAttribute("state",s),t.drawDirection(),e.draw(),this.#v(t.unread),!(this.#l===
t||!He.some(o=>this.hasAttribute(o)))&&(this.#l=t,import("./page-7TMXKLXF.js").then(({followPage:o})=>o(t,e),console.warn))}#v(t){t!==this.#d&&(this.#d=t,lt(this,"unread",{count:t}))}#k(t){let{error:e,code:s,hint:o}=t;e&&(console[s==="lost"?"warn":"error"](`zmqim: ${s}: ${e.message}. ${o}`),lt(this,"error",t))}};S.addAttributes(S,{address:String,uid:String,deviceFlag:Number,tokenUrl:String,theme:String,titleCount:Boolean,sound:Boolean});S.addProperties(S,["token","options","texts"]);var ws=`
:host { display: inline-block; vertical-align: middle; }
:host([hidden]) { display: none; }
.unread {
  display: block; box-sizing: border-box; min-width: 20px; padding: 0 6px; border-radius: 10px;
  background: var(--_accent); color: var(--_on-accent); font: 700 12px/20px var(--_font); text-align: center;
}
.unread:empty { display: none; }
`,qe=class extends S{static styles=[it,ws];createView(t){let e=a("span",{class:"unread",part:"badge",role:"img"});return t.root.replaceChildren(e),{draw(){let s=t.unread;e.textContent=s>99?"99+":String(s||""),e.setAttribute("aria-label",t.say("unread",{count:s}))}}}};var J={hour:"numeric",minute:"2-digit"},xs={weekday:"short"},ys={day:"numeric",month:"short"};function B(n,{reason:t,code:e,message:s,retryAfter:o},r=0){if(o)return n.say("refusedLimit",{when:vs(n,o)});if(e==="file_too_large"&&r)return n.say("refusedSize",{size:z(n,r)});let i=[`refused_${e}`,`refused${t}`].find(l=>n.hasText(l));return i?n.say(i):s}function vs(n,t){let[e,s]=t<120?[1,"second"]:t<7200?[60,"minute"]:[3600,"hour"];return new Intl.RelativeTimeFormat(n.locale).format(Math.ceil(t/e),s)}
var Ue=["B","KB","MB","GB"];function z(n,t){let e=Math.max(0,Ue.findLastIndex((s,o)=>t>=1024**o));return`${(t/1024**e).toLocaleString(n.locale,{maximumFractionDigits:1})} ${Ue[e]}`}var We=n=>`${Math.floor(n/60)}:${String(Math.floor(n%60)).padStart(2,"0")}`,H=(n,{name:t,kind:e})=>t||n.say(e);function Ge(n,t){let e=(new Date().setHours(0,0,0,0)-new Date(t).setHours(0,0,0,0))/864e5;return e<1?n.formatTime(J,t):n.formatTime(e<7?xs:ys,t)}function Q(n,t,e){let s=n.say(e);return a("span",{class:`state is-${e}`,role:"img","aria-label":s,title:s},b(t))}function P(n,...t){t.some((e,s)=>!e.isEqualNode(n.children[s]))&&n.replaceChildren(...t)}function T(n,t){let e=n.getRootNode(),s=e.activeElement,o=new Set(t);for(let r of[...n.children])o.has(r)||r.remove();t.forEach((r,i)=>{n.children[i]!==r&&n.insertBefore(r,n.children[i]??null)}),s!==e.activeElement&&s?.isConnected&&s.focus({preventScroll:!0})}function _(n,t,e,s){let o=n.say(s);return a(
"button",{id:t,type:"button",class:"icon-button","aria-label":o,title:o},b(e))}var Ye=`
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
`;var Xe=`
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
`;var Ke=`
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
${Xe}
`;var Ve=`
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
#add-emoji { margin-inline-start: -8px; }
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
.tray-file { display: grid; grid-template-columns: minmax(0, 1fr); align-content: end; justify-items: start; width: 160px; padding: 6px 10px; }
.tray-file .truncate { max-width: 100%; }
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
#more-emoji { height: auto; }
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
`;var Je=3600,ks=24*Je,_s=50,Ss={dateStyle:"medium",timeStyle:"short"},dt=(n,t)=>n.formatTime(Ss,t);function ti(n,t){let e=[[ks,"day"],[Je,"hour"],[60,"minute"],[1,"second"]],[s,o]=e.find(([r])=>t%r===0)??[1,"second"];return new Intl.NumberFormat(n.locale,{style:"unit",unit:o,unitDisplay:"long"}).format(t/s)}function ne(n){let t=0;return function e(s){if(clearTimeout(t),n.querySelector(":is(button, label):active")){t=setTimeout(e,_s,s);return}let o=n.getRootNode(),r=o.activeElement?.id;n.replaceChildren(
...s.filter(i=>i instanceof Node)),r&&o.getElementById(r)?.focus()}}function ei(n,t,e,s=""){let o=a("div",{class:"stack"}),r=a("p",{class:"hint bad",role:"alert"}),i={class:"icon-button close-panel","aria-label":n.say("close"),onclick:()=>d.close()},l=a("h2",{class:"truncate grows"},t),c=a("div",{class:"line"},l,a("button",i,b("close"))),d=a("dialog",{class:"dialog details panel","aria-label":t},c,o,r),h=w=>r.textContent=B(n,w),u=ne(o),f=0;async function m(){let w=++f,y=await e(p);w===f&&u(y.flat())}
let p=w=>async({target:y})=>{r.textContent="";try{await w(y,d)}catch(k){h(k)}d.open&&await m().catch(h)},g=n.on("event",({type:w,data:y})=>{w.endsWith(".updated")&&y.channel_id===s&&m().catch(h)});d.addEventListener("close",()=>{g(),d.remove()}),n.showDialog(d),m().catch(h)}var ht=(n,t,e,s="")=>a("button",{type:"button",class:`button small ${s}`,"data-action":t,onclick:e},n.say(t)),se=(...n)=>a("div",{class:"row end"},n),pt=(n,t,e)=>a("label",{class:"line"},a("span",{class:"grows"},n.say(t)),e),
Qe=(n,t,e,s,o)=>a("select",{id:n,onchange:o},t.map(r=>a("option",{value:r,selected:r===e},s(r))));function Ze(n,t){n.on("event",({type:e,data:s})=>{let o=e==="report.resolved"?n.say("reportResolved",{outcome:n.say(`outcome_${s.outcome}`)}):Ts(n,s);o&&t(s)&&n.toast(o)})}function Ts(n,{kind:t,channel_id:e,uids:s,until:o}){return t==="declined"?n.say("declined"):t==="requests"&&!n.root.querySelector(".panel")?n.say("somebodyAsks",{name:n.chat.group(e).title}):t==="mute"&&s.includes(n.chat.uid)&&o>Date.now()?n.say("youAreMuted",{name:n.chat.group(e).title,time:dt(n,o)}):""}var q=n=>n.isComposing||n.keyCode===229;function tn(n){let t=!1,e=0,s=performance.now();async function o(){t||document.hidden||!n.isReady||(t=!0,e=performance.now(),await n.chat.readPresence({all:!1}).catch(n.tell),t=!1)}function r(){let l=performance.now();(l-s<6e4||l-e>=6e4)&&o(),n.later(r,5e3)}n.later(r,5e3);let i=()=>s=performance.now();for(let l of["keydown","pointerdown","pointermove","visibilitychange"])n.listen(l==="keydown"?n.root:document,l,i);n.on("message",i),n.listen(document,"visibilitychange",o),n.on("state",o),n.chat.ready.
then(o,()=>{})}var Ms={banned:"banned",logged_out:"elsewhere",closed:"elsewhere",login_failed:"loginRefused",no_token:"loginRefused",no_uid:"loginRefused",no_listener:"noListener",no_secure_listener:"noSecureListener",no_socket:"noSocket"},Es=["talk-face","talk-name","talk-about","typing"],ut=class{#t;#n=a("p",{id:"connection",class:"connection",part:"connection",role:"status",hidden:!0});#s=a("p",{class:"idle"});constructor(t,...e){this.#t=t,t.mount(this.#n,a("div",{id:"panes",class:"panes"},e,this.#s)),Os(t),
t.listen(t.root,"click",s=>{let o=s.target.closest?.("a[target=_blank]")?.href;o&&!t.emit("link",{href:o},!0)&&s.preventDefault()}),t.on("error",s=>(!("status"in s&&s.status===0)||t.chat.state==="online")&&t.tell(s)),t.listen(window,"beforeunload",s=>t.chat.hasUnsavedFiles&&s.preventDefault()),tn(t)}drawIdle(t){let{isReady:e,say:s}=this.#t;if(this.#t.isLoggedOut)for(let r of Es)this.#t.part(r).replaceChildren();this.#s.hidden=t===null;let o=e?t:this.#n.hidden&&"connecting";this.#s.textContent=o?
s(o):""}showProblem(t){let e=this.#t;if(!t&&!this.#n.hidden&&e.toast(e.say("again")),this.#n.hidden=!t,e.isLoggedOut&&e.closeDialogs(),t){let s=e.chat.state==="ended",{message:o="",hint:r=""}=t.error??{},i=s?"unavailable":e.isReady?"lost":"unreachable",l=e.say(Ms[t.code]??i,{name:e.chat.uid,why:o,address:r}),c=()=>this.#e();this.#n.replaceChildren(l,s?a("button",{class:"button small",onclick:c},e.say("reconnect")):"")}e.redraw()}#e(){this.#t.emit("reconnect",{},!0)&&this.#t.chat.connect().catch(
()=>{})}};function Os(n){for(let t of["keydown","keypress","keyup"])n.listen(n.root,t,e=>{let{target:s,key:o,ctrlKey:r,metaKey:i}=e;if(s.getRootNode()!==n.root||o==="Tab")return;let l=(r||i)&&!e.getModifierState("AltGraph");(s.matches("input, textarea, select")&&!l&&o!=="Escape"||e.defaultPrevented||q(e)||s.closest("dialog"))&&e.stopPropagation()})}var F=(n,t)=>t.catch(e=>Promise.reject(new Error(n.say("notLoaded"),{cause:e})));var ft=n=>F(n,import("./dialogs-ZNOCOBAG.js"));var As=6,Cs=6e4,mt=new Map,v=(n,t)=>t.type===x?n.personName(t.id):t.title??t.id,Ls={ø:"o",ł:"l",đ:"d",ı:"i",æ:"ae",œ:"oe",ħ:"h",ð:"d",ß:"ss",ς:"σ"},$=n=>n.normalize("NFKD").replace(new RegExp("\\p{M}","gu"),"").toLowerCase().replace(/[^ -~]/g,t=>Ls[t]??t),U=(n,t)=>$(n).includes($(t));function Z(n,t){let{avatar:e=""}=t.type===x?n.chat.profile(t.id):t;return L(e)?n.chat.avatarAddress(e):null}function O(n,t,e=t.isOnline,s=v(n,t)){let o=n.handleOf(s),r=[...t.id].reduce((u,f)=>(31*u+(f.codePointAt(
0)??0))%9973,0),i=`face ${t.type===R?"group":""} colour-${r%As+1}`,l=e&&a("span",{class:"online"}),c=Z(n,t);function d({target:u}){mt.set(c,performance.now()),u.remove()}performance.now()-mt.get(c)>Cs&&mt.delete(c);let h=c&&!mt.has(c)&&a("img",{src:c,alt:"",onerror:d});return a("span",{class:i,part:"face","aria-hidden":"true"},[...o][0]?.toUpperCase(),h,l)}var Ns=20,Rs=1500,en=20,zs=200,nn=/[,，、،;\n]/,sn=(n,t)=>t!==n.chat.uid&&t!==rt&&(n.host.people?.isOffered?.(t)??!0);async function on(n,t){let{conversations:e}=n.chat,s=new Map;function o(l){for(let{uid:c,name:d}of l)sn(n,c)&&s.set(c,d||c);t()}o(e.flatMap(l=>l.type===x?[{uid:l.id,name:n.personName(l.id)}]:l.members));let r=e.filter(l=>l.type!==x&&!l.isDisbanded&&n.allows("members")),i=async l=>o((await n.chat.call("/channel/members",ve(l))).members);return await ke(Rs,Promise.allSettled(r.slice(
0,Ns).map(i))),s}var gt=n=>n.split(nn).map(t=>t.trim()).filter(Boolean);function rn(n,t,e){let[s,o]=oe(n,t,e);if(o)throw new Error(n.say("unclearName",{name:t}));if(!s&&$(t)===$(n.personName(n.chat.uid)))return n.chat.uid;if(s)return s;if(n.host.findPeople)throw new Error(n.say("unknownName",{name:t}));let r=n.host.people?.uidFor?.(t)??t;if(!_e.test(r))throw new Error(n.say("wrongName",{name:r}));return r}function oe(n,t,e){return e.has(t)?[t]:[...e.keys()].filter(s=>[e.get(s)??s,n.handleOf(s)].
map($).includes($(t)))}function an(n,t,e,s){let o=a("div",{class:"people-offers",role:"group","aria-label":n.say("knownPeople")}),r=()=>t.value.split(nn).at(-1)??"",i=()=>gt(t.value.slice(0,t.value.length-r().length)),l={words:null,uids:[]},c=()=>{};async function d(){let p=r().trim();if(!t.isConnected||p===l.words)return;let g=(await n.host.findPeople?.(p)??[]).filter(({uid:w})=>sn(n,w)).slice(0,en);if(p===r().trim()){for(let{uid:w,name:y}of g)e.set(w,y||w);l={words:p,uids:g.map(({uid:w})=>w)},
m()}}function h(){c(),n.host.findPeople&&(c=n.later(n.guarded(d),zs))}function u(p){let g=e.get(p)??p,w=gt(g)[0]===g&&String(oe(n,g,e))===p;t.value=[...i(),w?g:p,""].join(", "),t.dispatchEvent(new Event("input")),t.focus()}let f=([p,g])=>a("button",{type:"button",onclick:()=>u(p)},O(n,{type:x,id:p},!1,g),a("span",{class:"truncate"},g),g!==p&&a("span",{class:"truncate muted small"},p));function m(){let p=r().trim(),g=new Set([...s,...i().flatMap(k=>oe(n,k,e))]),w=(k,j)=>l.words===p&&l.uids.includes(
k)||U(j,p)||U(n.handleOf(k),n.handleOf(p)),y=[...e].filter(([k,j])=>!g.has(k)&&w(k,j));o.replaceChildren(...y.slice(0,en).map(f)),o.hidden=y.length===0}return t.addEventListener("input",m),t.addEventListener("input",h),m(),h(),o}async function Ei(n,{title:t,button:e,members:s}){let o=a("input",{id:"people",required:!0,autocomplete:"off"}),r=await on(n,()=>o.dispatchEvent(new Event("input")));if(n.root.querySelector("dialog[open]"))return null;let i=a("input",{id:"group-name",autocomplete:"off",maxlength:60}),l=n.allows("groups"),c=()=>[...new Set(gt(o.value))],d=bt(n,"group-name","groupName",i);d.hidden=!0,o.addEventListener("input",()=>{d.hidden=!!s||!l||c().length<2,i.placeholder=[...n.listed(c())].slice(0,50).join("")});
let h=an(n,o,r,s?.map(({uid:u})=>u)??[]);return wt(n,{title:t,button:e,fields:[bt(n,"people","people",o,l?"peopleHint":"personHint"),h,d],read(){let u=[...new Set(c().map(f=>rn(n,f,r)))];if(u.length>1&&!l)throw new Error(n.say("onlyOnePerson"));return u.length?{people:u,name:i.value.trim()||i.placeholder}:null}})}function Oi(n,t,e,s,o=null){let r=a("input",{id:"new-name",value:s,autocomplete:"off",maxlength:128}),i=[...[o].flat(),bt(n,"new-name",e,r)],l=wt(n,{title:n.say(t),button:n.say("change"),
fields:i,read:()=>r.value.trim()});return r.focus(),r.select(),l}function ln(n,t){let e=a("select",{id:"target"},t.map(o=>a("option",{},v(n,o)))),s=[bt(n,"target","forwardTo",e)];return wt(n,{title:n.say("forward"),button:n.say("send"),fields:s,read:()=>t[e.selectedIndex]})}var cn=(n,t,e)=>wt(n,{title:t,button:e,fields:[],read:()=>!0});function bt(n,t,e,s,o){return o&&s.setAttribute("aria-describedby",`${t}-hint`),a("div",{class:"field"},a("label",{for:t},n.say(e)),s,o&&a("p",{class:"hint",id:`${t}\
-hint`},n.say(o)))}function wt(n,{title:t,button:e,fields:s,read:o}){let r=a("p",{class:"hint bad",role:"alert",hidden:!0}),i=a("form",{},a("h2",{id:"dialog-title"},t),s,r,a("div",{class:"row end"},a("button",{type:"button",class:"button",onclick:()=>l.close()},n.say("cancel")),a("button",{class:"button primary"},e))),l=a("dialog",{class:"dialog","aria-labelledby":"dialog-title"},i);return n.showDialog(l),new Promise(c=>{function d(h){l.close(),l.remove(),c(h)}i.addEventListener("submit",h=>{h.preventDefault();
try{d(o())}catch(u){r.textContent=u.message,r.hidden=!1}}),l.addEventListener("close",()=>d(null))})}var dn=(n,{type:t})=>(t===x?["settings","blocks","reports"]:["settings","members","reports"]).some(n.allows);function hn(n,t,e){let s=a("div",{class:"stack"}),o=a("p",{class:"hint bad",role:"alert"}),r=a("dialog",{class:"dialog details","aria-labelledby":"details-title"},s,o),i=ne(s),l="",c=f=>async({target:m})=>{o.textContent="";try{await f(m,r)}catch(p){let g=p;o.textContent=g.code==="last_owner"?n.say("lastOwner"):g.message,l="",h()}};async function d(){await cn(n,n.say("deleteChatSure"),n.say(
"deleteChat"))&&(r.close(),await e?.deleteOpen())}function h(){let{title:f,notify:m,isPinned:p,role:g,members:w,isDisbanded:y,isGone:k,type:j}=t;k&&r.close();let Qn=j===x?n.chat.blocked:w.map(({uid:ot})=>[n.personName(ot),n.chat.profile(ot).avatar]),{onlineUids:be}=t,Zn=j===x?be:w.map(({uid:ot})=>be.includes(ot)),we=JSON.stringify([f,Z(n,t),m,p,g,w,y,Qn,Zn]);if(we===l)return;l=we;let xe=e&&ht(n,"deleteChat",n.guarded(d),"danger"),ts=[Ps(n,t,()=>r.close()),...Ds(n,t,c),...j===x?[Is(n,t,c),se(un(n,
t,c),xe)]:js(n,t,c,e,xe)];i(ts)}let u=n.on("change",h);r.addEventListener("close",()=>{u(),r.remove()}),h(),n.showDialog(r)}var Ps=(n,t,e)=>a("div",{class:"line"},O(n,t),a("h2",{id:"details-title",class:"truncate grows"},v(n,t)),a("button",{id:"close-details",class:"icon-button","aria-label":n.say("close"),onclick:e},b("close"))),pn=(n,t,e)=>a("input",{id:n,type:"checkbox",checked:t,onchange:e});function Ds(n,t,e){if(!n.allows("settings"))return[];let s=e(({value:r})=>t.configure({notify:r})),o=e(
({checked:r})=>t.configure({pinned:r}));return[pt(n,"notify",Qe("notify",["all","mentions","none"],t.notify,n.say,s)),pt(n,"keepOnTop",pn("keep-on-top",t.isPinned,o))]}function Is(n,{id:t},e){if(!n.allows("blocks"))return null;let s=e(({checked:o})=>n.chat.block([t],o));return pt(n,"block",pn("block",n.chat.blocked.includes(t),s))}var un=(n,t,e)=>n.allows("reports")&&ht(n,"report",e(async()=>(await ft(n)).askReport(n,t)));function js(n,t,e,s,o){let r=t.members.map(d=>Fs(n,t,d,s?.memberControls(t,
d,e))),[i,l]=s?.groupButtons(t,e)??[[],[]],c=t.hasMoreMembers&&ht(n,"moreMembers",e(()=>t.loadMoreMembers()));return[r.length>0&&a("ul",{class:"members","aria-label":n.say("people")},r),se(c&&Object.assign(c,{id:"moreMembers"}),...i.length?i:[t.type===R&&un(n,t,e)],o,...l)]}function Fs(n,t,{uid:e,role:s},o){return a("li",{class:"line"},O(n,{type:x,id:e,isOnline:t.onlineUids.includes(e)}),a("span",{class:"truncate grows",title:e},n.personName(e)),o?.role||s!=="member"&&a("span",{class:"badge"},n.
say(s)),o?.buttons)}function fn(n,t){return t?new Date(t).toDateString()===new Date().toDateString()?n.say("seenToday",{time:n.formatTime(J,t)}):n.say("seen",{time:dt(n,t)}):""}function $i(n){if(!n.allows("last_seen"))return null;let t=a("p",{class:"hint bad",role:"alert"}),e=a("input",{id:"hide-last-seen",type:"checkbox",onchange:()=>s(e.checked)});async function s(r){e.disabled=!0;try{r!==void 0&&await n.chat.hideLastSeen(r),e.checked=r??(await n.chat.call("/user/last_seen")).hidden,t.textContent=""}catch(i){e.checked=
r===!1,t.textContent=i.message}e.disabled=!1}s();let o=a("label",{class:"line"},a("span",{class:"grows"},n.say("hideLastSeen")),e);return a("div",{},o,t)}async function xt(n,t){(navigator.clipboard?await navigator.clipboard.writeText(t).then(()=>!0,()=>!1):$s(n,t))?n.toast(n.say("copiedText")):n.toast(n.say("notCopied"),"bad")}function $s(n,t){let e=n.root.activeElement,s=a("textarea",{class:"visually-hidden",readonly:!0},t);n.root.append(s),s.select();let o=document.execCommand("copy");return s.remove(),e?.focus(),o}async function yt(n,t,e){let{showPicker:s}=await F(n,import("./picker-2T6B36JD.js"));t.isConnected&&s(n,t,e)}var Bs=200,Hs=400,mn=(n,{typers:t})=>t.length?n.say("typing",{names:n.listed(t.map(n.personName))}):"",vt=({payload:n})=>typeof n.type=="number"?n.type:"?",A=n=>vt(n)>=1e3||n.isDeleted;function qs({payload:n}){return(Array.isArray(n.extra)?n.extra.slice(0,Bs):[]).map(e=>e?.uid).filter(e=>e&&typeof e=="string")}function Xi(n,{type:t,last:e},s){if(!e)return"";let o=C(n,e,s).slice(0,200);return A(e)?o:e.sender===s?n.say("you",{text:o}):t===R?n.say("says",{name:M(n,e.sender,s),text:o}):o}var E=({text:n,
file:t})=>t?t.caption:n,Us=n=>n.slice(0,Hs).replace(/\*\*|~~|`+|^(?:#+|>|[-*]) /gm,"").replace(/!?\[([^[\]]*)\]\([^\s()]*\)/g,"$1").replace(/\B\*([^\s*][^\n*]*)\*\B/g,"$1"),re=({host:n},t)=>!!(t.stream||t.text)&&!!(n.usesMarkdown?.(t)??t.stream);function C(n,t,e){let{payload:s,stream:o,sender:r,text:i,file:l}=t;if(o||i)return(re(n,t)?Us(i):i)||"…";if(t.revoker)return n.say("recalled",{name:M(n,t.revoker,e)});if(t.isDeleted)return n.say("deleted");if(n.hasText(`type${vt(t)}`))return n.say(`type${vt(
t)}`);if(l)return[l.kind==="file"?H(n,l):n.say(l.kind),E(t)].filter(Boolean).join(" · ");if(s.type===1001||s.type===1002){let c=qs(t).map(h=>M(n,h,e)),d=M(n,r,e);return n.say(s.type===1001?"created":"added",{name:d,people:n.listed(c)})}return s.type===1?"":n.say("otherType",{type:vt(t)})}var M=(n,t,e)=>t===e?n.say("self"):n.personName(t);var Ws=["👍","❤️","😂","😮","🎉","🙏"],Gs=10,kt=8,gn=({time:n},t)=>Date.now()-n<1e3*t,ie=({uid:n,timeLimits:t},e)=>e.sender===n&&!e.stream&&!!(e.id&&(e.text||e.file))&&gn(e,t.edit);function bn(n,t,e,s,o){let r=s.sender===n.chat.uid,i=e.role!=="member"&&n.allows("groups")||r&&gn(s,n.chat.timeLimits.recall),l=(m,...p)=>()=>{f.close(),m(s,...p)},c=(m,p=m,g=m)=>a("button",{class:`menu-item ${m}`,onclick:l(o[m])},b(g),n.say(p)),d=Ws.map(m=>{let p=!!s.reactions?.some(w=>w.emoji===m&&w.mine),
g=l(o.react,m,!p);return a("button",{"aria-pressed":String(p),onclick:g},m)}),h=_(n,"more-emoji","plus","moreEmoji"),u=()=>yt(n,t,m=>o.react(s,m,!0));h.addEventListener("click",l(n.guarded(u)));let f=a("dialog",{class:"menu","aria-label":n.say("actions")},a("div",{class:"menu-emojis"},d,h),c("reply"),n.chat.hasThreads&&!!(e.threads&&o.thread)&&c("thread","replyInThread","chat"),!!E(s)&&c("copy","copyText"),c("forward"),c("pin",s.isPinned?"unpin":"pin"),ie(n.chat,s)&&c("edit"),i&&c("recall"),!r&&
n.allows("reports")&&c("report","report","warning"),r&&Ys(n,e,s));f.addEventListener("click",m=>m.target===f&&f.close()),f.addEventListener("close",()=>f.remove()),n.showDialog(f),Xs(f,t.getBoundingClientRect())}function Ys(n,t,e){let s=a("p",{class:"menu-readers muted small truncate"},"…");return t.readers(e,Gs).then(({count:o,uids:r})=>{s.textContent=o?n.say("readBy",{count:o,names:n.listed(r.map(n.personName))}):n.say("notRead"),s.title=s.textContent},()=>s.remove()),s}function Xs(n,{left:t,
top:e,bottom:s}){let{offsetWidth:o,offsetHeight:r}=n,i=Math.max(kt,Math.min(t,innerWidth-o-kt)),l=s+r+kt<innerHeight?s:e-r;n.style.setProperty("--left",`${i}px`),n.style.setProperty("--top",`${Math.max(kt,l)}px`)}function wn(n,t,e){async function s(i){let{open:l}=t,c=n.chat.conversations.filter(h=>h!==l&&!h.isDisbanded),d=await ln(n,[...c,l]);d&&(d.forward(i),t.hasInbox?await t.choose(d):n.toast(n.say("forwarded",{name:v(n,d)})))}let r=Object.fromEntries(Object.entries({jump:i=>t.jump(i),retry:i=>t.open.retry(i),discard:i=>t.open.discard(i),menu:(i,l)=>bn(n,i,t.open,l,t.thread?{...r,thread:null}:r),thread:i=>t.chooseThread(t.open.thread(i)),reply:i=>e.reply(i),copy:i=>xt(n,E(i)),forward:s,edit:i=>e.edit(
i),recall:i=>t.open.recall(i),stop:i=>t.open.stop(i),report:async i=>(await ft(n)).askReport(n,t.open,i),react:(i,l,c)=>t.open.react(i,l,c),pin:i=>t.open.pin(i,!i.isPinned)}).map(([i,l])=>[i,n.guarded(l)]));return r}var tt=(n,t)=>n.say(["noReplies","oneReply"][t]??"replies",{count:t}),ae=(n,{isUnread:t,isMentioned:e})=>t?`${e?"@ ":""}${n.say("newReplies")}`:"";function xn(n,t,e,s){let o=s.some(({sequence:i})=>i===t.sequence);return!t.thread&&!t.threadRoot&&!o?null:{text:t.thread?tt(n,t.thread.count):n.say(t.threadRoot?"inThread":"thread"),hasUnsent:o,news:ae(n,e.thread(t))}}function yn(n,t,{text:e,news:s,hasUnsent:o},r){return t??=a("div",{class:"thread-row"},a("button",{class:"thread-link",onclick:r})),t.firstChild.
replaceChildren(b("chat"),a("span",{},e),s&&a("span",{class:"unread"},s),o?a("span",{class:"unread quiet"},n.say("unsentReply")):""),t}var Ks=10,Vs=200,vn=n=>Wt(n).slice(0,Vs),kn=({stream:n,sender:t,payload:e},{type:s,role:o},r)=>!!n?.isOpen&&(s===x||[t,e.asker].includes(r)||["owner","admin"].includes(o));function _n(n,t,e,{stop:s}){let o=()=>a("button",{class:"button small",onclick:()=>s(e)},n.say("stopAnswer"));return t.stop??=a("div",{class:"stop-answer"},o())}function Sn({stream:n}){let t=n?.isOpen?n.lanes.status:null,e=t?.status==="open"&&vn(t.snapshot?.text);return e?a("p",{class:"answer-status small muted",dir:"auto"},e):
null}function Tn(n,{stream:t}){let e=t?.lanes.sources?.snapshot?.items,s=Array.isArray(e)?e.slice(0,Ks).map(Qs).filter(Boolean):[];return s.length?a("ol",{class:"sources small","aria-label":n.say("sources")},s):null}var Js=/^https?:\/\//i;function Qs(n){let[t,e]=[Wt(n?.url),vn(n?.title)];if(!Js.test(t)||!URL.canParse(t))return e&&a("li",{},e);let{host:s}=new URL(t),o=a("a",{href:t,target:"_blank",rel:"noopener noreferrer",dir:"auto"},e||s);return a("li",{},o,e&&a("span",{class:"muted"},` ${s}`))}
function Mn(n,{stream:t,sender:e},s){if(!t||["open","closed"].includes(t.status))return null;let o=t.stoppedBy,i=!["","____system",e].includes(o)?n.say(o===s?"stoppedBySelf":"stoppedBy",{name:n.personName(o)}):n.say("interrupted");return a("p",{class:"answer-end small muted"},i)}function En(n,t,e){let{url:s}=t.file,o=n.personName(t.sender),r=n.say("pictureOf",{name:o}),i=Zs(e,r),l=a("button",{class:"viewer-picture","aria-label":n.say("zoom"),"aria-pressed":"false"},i),c=a("p",{class:"viewer-caption",dir:"auto",tabindex:0}),d=a("a",{class:"icon-button","aria-label":n.say("download"),download:!0},b("download")),h={class:"icon-button","aria-label":n.say("close"),autofocus:!0,onclick:()=>u.close()},u=a("dialog",{class:"viewer","aria-label":r},a("div",{class:"viewer-head"},a(
"strong",{class:"truncate"},o),d,a("button",h,b("close"))),l,c),f=a("img",{alt:r,onload:()=>i.replaceWith(f)});function m(){if(t.file?.url!==s){u.close();return}c.textContent=E(t),c.hidden=!c.textContent;let g=n.chat.fileAddress(s,{download:!0});d.hidden=!g,g&&(d.href=g,!f.src&&L(s)&&(f.src=n.chat.fileAddress(s)))}l.addEventListener("click",()=>l.ariaPressed=String(l.ariaPressed==="false"));let p=n.on("change",m);u.addEventListener("close",()=>{p(),u.remove()}),n.showDialog(u),m()}function Zs(n,t){
let{naturalWidth:e,naturalHeight:s,src:o}=n;if(!e)return a("img",{alt:t,src:o});let r=a("canvas",{width:e,height:s,role:"img","aria-label":t});return r.getContext("2d").drawImage(n,0,0),r}var to=420,eo=320,no=48,so=5e3,_t=class{#t;#n;#s;#e=a("div",{class:"attachment"});#r="";#i;#o=null;#a=null;#l=null;#d=0;constructor(t,e,s){this.#t=t,this.#n=e,this.#s=s}draw(){let{file:t}=this.#n;if(!t)return this.#e;let e=this.#h(t),s=`${e} ${e==="audio"||e==="video"?t.url:this.#n.version}`;if(s!==this.#r){let{content:o,renew:r}=this.#c(e,t);this.#r=s,this.#i=r,this.#e.replaceChildren(o)}return this.#i?.(),this.#e}#h({kind:t,url:e}){if(this.#n.progress!==null)return"upload";let s=/^data:/i.test(
e);return!s&&this.#n.state!=="sent"?"unsent":e===this.#a||this.#t.chat.fileAddress(e)===null?"gone":s?t==="picture"&&e!==this.#o?t:"gone":L(e)?e===this.#o?"file":t:oo(e)?"foreign":"gone"}#c(t,e){let s=this.#n,o=()=>this.#u(e.url);if(t==="upload")return ro(this.#t,s,e,()=>this.#s.discard(s));if(t==="picture")return ao(this.#t,s,e,o);if(t==="audio"||t==="video")return co(this.#t,e,o);if(t==="file")return io(this.#t,e);if(t==="unsent")return{content:et(this.#t,"div","file",e,z(this.#t,e.size))};if(t===
"gone")return{content:et(this.#t,"div","warning",e,this.#t.say("fileGone"))};let{href:r,host:i}=new URL(e.url);return{content:Object.assign(et(this.#t,"a","link",e,i),{href:r,target:"_blank",rel:"noopener noreferrer"})}}async#u(t){let e=L(t)&&this.#t.chat.fileAddress(t),s=e?await fetch(e,{method:"HEAD"}).catch(()=>null):null;if(s?.status===404)this.#a=t;else if(e&&(!s?.ok||this.#l&&!this.#d++))return this.#m();this.#o=t,this.draw()}#m(){this.#l?.(),this.#l=this.#t.later(()=>{this.#r="",this.#e.isConnected&&
this.#n.file&&this.#t.chat.state==="online"&&this.draw()},so)}};function oo(n){try{return!!new URL(n)}catch{return!1}}var et=(n,t,e,s,...o)=>a(t,{class:"file-card"},a("span",{class:"file-icon"},b(e)),a("span",{class:"file-about"},a("strong",{},H(n,s)),a("span",{class:"small"},o)));function St(n,t,e){e&&n.getAttribute(t)!==e&&n.setAttribute(t,e)}function ro(n,t,e,s){let o=a("progress",{"aria-label":n.say("uploading")}),r=a("span",{"aria-hidden":"true"}),i=et(n,"div","file",e,o,r),l=n.say("cancelU\
pload");i.append(a("button",{class:"icon-button","aria-label":l,title:l,onclick:s},b("close")));function c(){o.value=t.progress??1,r.textContent=`${Math.floor(100*(t.progress??1))}% · ${z(n,e.size)}`}return{content:i,renew:c}}function io(n,t){let e=et(n,"a","download",t,t.size?z(n,t.size):n.say("download"));return e.download="",{content:e,renew:()=>St(e,"href",n.chat.fileAddress(t.url,{download:!0}))}}function ao(n,t,e,s){let o=n.say("pictureOf",{name:n.personName(t.sender)}),r=!!L(e.url)&&!/\.gif$/i.
test(e.name),i=()=>En(n,t,l),l=On(a("img",{alt:o,loading:"lazy"}),{...e,...lo(e)}),c=a("button",{class:"picture","aria-haspopup":"dialog",onclick:i},l);function d(){l.naturalWidth||St(l,"src",n.chat.fileAddress(e.url,{thumbnail:r}))}return l.addEventListener("error",()=>{r||s(),r=!1,d()}),{content:c,renew:d}}function lo({width:n,height:t}){return t>4*n?{width:n,height:2*n}:{width:n>8*t?2*t:n,height:t}}function co(n,t,e){let s=a(t.kind==="video"?"video":"audio",{controls:!0,playsinline:!0,"aria-l\
abel":H(n,t)});s.preload=L(t.cover)?"none":"metadata",s instanceof HTMLVideoElement&&On(s,t);let o=a("a",{class:"media-name small",download:!0},b("download"),a("span",{class:"truncate"},H(n,t))),r=o.appendChild(a("span",{class:"media-length",hidden:!t.seconds},`· ${We(t.seconds)}`));s.addEventListener("durationchange",()=>Number.isFinite(s.duration)&&r.remove());let i=!1;function l(){let c=n.chat.fileAddress(t.url);if(St(o,"href",n.chat.fileAddress(t.url,{download:!0})),!s.hasAttribute("poster")&&
L(t.cover)&&St(s,"poster",n.chat.fileAddress(t.cover)),!c||c===s.src||s.src&&!s.error)return;let{currentTime:d}=s;Object.assign(s,{src:c,currentTime:d}),i&&s.play().catch(()=>{})}for(let c of["play","pause"])s.addEventListener(c,()=>i=s.error?i:!s.paused);return s.addEventListener("error",()=>n.chat.fileAddress(t.url)===s.src?e():l()),{content:a("div",{},s,o),renew:l}}function On(n,t){let[e,s]=t.width&&t.height?[t.width,t.height]:[320,180],o=Math.min(t.kind==="video"?4:1,to/e,eo/s),r=[e,s].map(i=>Math.
max(no,Math.round(o*i)));return n.width=r[0],n.style.setProperty("aspect-ratio",r.join("/")),n}var An=/\s/,Mt=/[\p{P}\p{S}]/u,ho=/[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}]/u;function Nn(n,t,e){let s=[...n.slice(Math.max(0,t-2),t)].at(-1)??" ",[o=" "]=n.slice(e,e+2),[r,i]=[Cn(o,s),Cn(s,o)],l=n[t],c=r&&(l!=="_"||!i||Mt.test(s)),d=i&&(l!=="_"||!r||Mt.test(o));return{text:n.slice(t,e),mark:l,length:e-t,canOpen:c,canClose:d,opens:[],closeCount:0}}function le(n,t){let e=[],s=new Map;for(let o of n){let r=`${o.mark}${o.canOpen}${o.length%3}`;for(;o.canClose&&Tt(o);){let i=s.get(r)??
0,l=e.length-1;for(;l>=i&&!po(e[l],o);)l-=1;if(l<i){s.set(r,e.length);break}let c=e[l];o.text=o.text.slice(Ln(c,o.text.length)),o.closeCount+=1,e.length=Tt(c)?l+1:l;for(let[d,h]of s)s.set(d,Math.min(h,e.length))}o.canOpen&&Tt(o)&&e.push(o)}for(let o of t?e:[])for(;!o.canClose&&Tt(o);)Ln(o,2)}function Cn(n,t){return An.test(n)?!1:!Mt.test(n)||An.test(t)||Mt.test(t)||ho.test(t)}var Tt=({text:n,mark:t})=>n.length>=(t==="~"?2:1);function po(n,t){return n.mark!==t.mark?!1:!(n.mark!=="~"&&(n.canClose||
t.canOpen))||(n.length+t.length)%3!==0||t.length%3===0}function Ln(n,t){let e=Math.min(2,t,n.text.length);return n.opens.push(n.mark==="~"?"s":e===2?"strong":"em"),n.text=n.text.slice(e),e}var uo=12,Rn=/^https?:\/\//i,fo=/\\[!-/:-@[-`{-~\n]|\n|<br ?\/?>|`+|\*+|_+|~{2,}|!?\[|\]|<https?:\/\/[^\s<>]+>|\bhttps?:\/\/|&#?\w{1,8};/gi,mo=/\(\s*(?:<([^<>\n]*)>|((?:[^\s()]|\([^\s()]*\))+))(?:\s+(?:"[^"]*"|'[^']*'))?\s*\)/y,go=/(?:\((?:[^\s()]|\([^\s()]*(?:\)|$))*(?: "[^"]*"?)?)?$/y,bo=/[^\s<>"“”`\]\p{C}\u3000-\u303f\uff00-\uff65]*/uy,wo=new Map(Object.entries({amp:"&",lt:"<",gt:">",quot:'"',apos:"'",nbsp:" ",copy:"©",reg:"®",deg:"°",times:"×",ndash:"–",mdash:"—",hellip:"…",larr:"\
←",rarr:"→"}));function Et(n,t){let e=n.length;for(;t&&e&&"*_~`\\[ \n".includes(n[e-1]);)e-=1;return xo(new de(n.slice(0,e),t).pieces)}var de=class{pieces=[];#t;#n;#s=0;#e=[];#r=[];#i=new Map;constructor(t,e){this.#t=t,this.#n=e;for(let{0:{length:s},index:o}of[...t.matchAll(/`+/g)].reverse())this.#i.has(s)||this.#i.set(s,[]),this.#i.get(s).push(o);for(let s;s=this.#o(fo);)this.pieces.push({text:t.slice(this.#s,s.index)}),this.#s=s.index+s[0].length,this.pieces.push(this.#a(s[0]));this.pieces.
push({text:t.slice(this.#s)}),le(this.#e,e)}#o(t){return t.lastIndex=this.#s,t.exec(this.#t)}#a(t){if(t.endsWith(`
`)||/^<b/i.test(t))return{node:a("br")};switch(t[0]){case"\\":return{text:t[1]};case"&":return{text:zn(t)};case"`":return this.#l(t);case"<":return{text:t.slice(1,-1),address:ce(t.slice(1,-1))};case"]":return this.#d();case"!":case"[":return this.#r.push({piece:{text:t},runCount:this.#e.length}),this.#r.at(-1).piece;case"*":case"_":case"~":return this.#e.push(Nn(this.#t,this.#s-t.length,this.#s)),this.#e.at(-1);default:return this.#h(t)}}#l(t){let e=this.#i.get(t.length)??[];for(;e.at(-1)<this.#s;)
e.pop();if(!e.length&&!this.#n)return{text:t};let s=e.pop()??this.#t.length,o=this.#t.slice(this.#s,s).replaceAll(`
`," ");this.#s=s+t.length;let r=o.startsWith(" ")&&o.endsWith(" ")&&o.trim();return{node:a("code",{},r?o.slice(1,-1):o)}}#d(){let{piece:t,runCount:e}=this.#r.pop()??{},s=t&&this.#o(mo),o=s&&ce(vo(s[1]??s[2]));return o?(this.#s+=s[0].length,Object.assign(t,{text:"",opensLink:o}),le(this.#e.splice(e),!1),{closesLink:!0}):!t||!this.#n||!this.#o(go)?{text:"]"}:(this.#s=this.#t.length,t.text="",{text:""})}#h(t){let e=t+this.#o(bo)[0],s=this.#s-t.length,o=this.#n&&s+e.length===this.#t.length,r=e.length,
i=e.split(")").length-e.split("(").length;for(;".,;:!?'*_~".includes(e[r-1])||e[r-1]===")"&&i-- >0;)r-=1;this.#s=s+r;let l=e.slice(0,r);return{text:l,address:o?null:ce(l)}}};function xo(n){let t=document.createDocumentFragment(),e=[t],s=null,o=l=>{let c=e.at(-1);e.push(l&&e.length<=uo?c.appendChild(l):c)},r=l=>{let c=s?null:a("a",{href:l.href,target:"_blank",rel:"noopener noreferrer"});o(c),c?.parentNode&&(s={node:c,address:l})},i=()=>{e.pop()!==s?.node||e.at(-1)===s.node||(yo(s.node,s.address),
s=null)};for(let{text:l,node:c,address:d,opensLink:h,closesLink:u,opens:f=[],closeCount:m=0}of n){for(let p=0;p<m;p+=1)i();(d||h)&&r(d??h),(c||l)&&e.at(-1).append(c??l),(d||u)&&i();for(let p of f.reverse())o(a(p))}return t}function yo(n,{host:t,href:e}){n.textContent.trim()||n.replaceChildren(e);let[s]=n.textContent.replace(Rn,"").split(/[/?#]/,1);s.toLowerCase()!==t&&n.after(a("span",{class:"md-host",dir:"ltr"},` (${t})`))}var ce=n=>Rn.test(n)&&URL.canParse(n)?new URL(n):null,vo=n=>n.replace(/\\([!-/:-@[-`{-~])|&#?\w{1,8};/g,
(t,e)=>e??zn(t));function zn(n){let t=n.slice(1,-1);if(!/^#(?:\d+|x[\da-f]+)$/i.test(t))return wo.get(t)??n;let e=+`0${t.slice(1)}`;return e>=32&&e<=1114111?String.fromCodePoint(e):n}var ko=12,D=4,_o=/^(?:(`{3,})(?!`)([^`]*)|(~{3,})(?!~)(.*))$/s,So=/^(#{1,6})(?:[ \t]|$)/,Pn=/^(?:[-+*]|(\d{1,9})[.)])(?=[ \t]|$)/,To=/^(?:-{3,}|\*{3,}|_{3,})$/,Mo=/^(?:=+|-+)$/,Eo=/^(:?)-+(:?)$/,Oo={":-":"md-left","-:":"md-right",":-:":"md-center"},nt=class{#t;#n;#s=[];#e=null;#r=null;#i=new WeakMap;#o=!1;constructor(t,e){this.#t=t,this.#n=e}preview(t,e){let[s,o]=[[...this.#s],this.#e];this.#r=[()=>[this.#s,this.#e]=[s,o]],this.#o=e,t&&this.read(t),e&&this.#e?.line?.startsWith("|")&&this.#b(Ot(this.#e.
line).map(()=>null)),this.#u(e),this.#o=!1}undoPreview(){for(;this.#r?.length;)this.#r.pop()();this.#r=null}read(t){let e=t.endsWith("\r")?t.slice(0,-1):t,s=0;for(let o of this.#s){let r=Ao(o,e);if(r===null)break;e=r,s+=1}if(!(s===this.#s.length&&this.#a(e))){for(let o;(o=this.#l(e,s))!==null;s+=1)e=o;this.#d(e,s)}}#a(t){let e=this.#e,s=t.trim(),o=W(t)>=D;if(e?.kind==="fenced")return!o&&s.startsWith(e.fence)&&s===e.fence[0].repeat(s.length)?this.#e=null:this.#g(N(t,e.indent)),!0;if(e?.kind==="in\
dented")return s?o&&this.#g(N(t,D)):this.#e={...e,gap:`${e.gap}
`},!s||o;if(e?.kind!=="paragraph"||o)return!1;if(Mo.test(s))return this.#m(),this.#p(s[0]==="="?1:2,e.before+e.line),!0;let r=Ot(s).map(l=>Eo.exec(l));return!(r.length&&r.every(Boolean)&&e.line.includes("|")&&!Pn.test(s))||r.length!==Ot(e.line).length?!1:(this.#b(r.map(([,l,c])=>Oo[`${l}-${c}`])),!0)}#l(t,e){let s=W(t),o=N(t,s);if(e>=ko||s>=D||he(o))return null;if(o[0]===">")return this.#h(e),this.#s.push({node:this.#c(a("blockquote"))}),N(o.slice(1),1);let[r,i]=Pn.exec(o)??[];if(!r)return null;
let l=o.slice(r.length),c=!l.trim();if(this.#e?.kind==="paragraph"&&e===this.#s.length&&(c||Number(i??1)!==1))return null;let h=r.at(-1),u=this.#s[e];this.#h(e);let f=Number(i??1)===1?null:Number(i),m=u?.mark===h?u.node.parentNode:this.#c(a(i?"ol":"ul",{start:f})),p=c||W(l)>D?1:W(l);return this.#s.push({node:this.#c(a("li"),m),mark:h,indent:s+r.length+p}),N(l,p)}#d(t,e){let s=this.#e,o=t.trim(),r=W(t),i=r>=D,[l,c]=[_o.exec(o),So.exec(o)],d=o&&(i||!(l||c||he(o)));if(d&&s?.kind==="paragraph"){this.#e=
{...s,before:`${s.before}${s.line}
`,line:o};return}if(d&&!i&&s?.kind==="table"&&e===this.#s.length){this.#w(s.node,"td",o,s.alignments);return}if(this.#h(e),!!o)if(i)this.#f({kind:"indented"},""),this.#g(N(t,D));else if(l){let[h]=(l[2]??l[4]).trim().split(/\s/,1);this.#f({kind:"fenced",fence:l[1]??l[3],indent:r},h)}else c?this.#p(c[1].length,o.slice(c[0].length).replace(/(?:^|\s)#+$/,"")):he(o)?this.#c(a("hr")):this.#e={kind:"paragraph",node:this.#c(a("p")),before:"",line:o}}#h(t){this.#u(!1),this.#e=null,this.#s.length=t}#c(t,e=this.#s.
at(-1)?.node??this.#t){return e.append(t),this.#r?.push(()=>t.remove()),t}#u(t){if(this.#e?.kind!=="paragraph")return;let{node:e,before:s,line:o}=this.#e,r=s+o,i=this.#i.get(e);i?.text===r&&i.isStreaming===t||(this.#i.set(e,{text:r,isStreaming:t}),e.replaceChildren(Et(r,t)))}#m(){let{node:t}=this.#e,e=t.parentNode;t.remove(),this.#r?.push(()=>e.append(t)),this.#e=null}#p(t,e){this.#c(a("p",{class:`md-heading md-h${t}`},Et(e.trim(),this.#o)))}#f(t,e){let{copyLabel:s,copy:o}=this.#n,r=a("code"),i=a(
"button",{type:"button",class:"md-copy",onclick:()=>o(r.textContent)},s),l=a("div",{class:"md-bar"},a("span",{},e),i);this.#c(a("div",{class:"md-code"},l,a("pre",{dir:"ltr",tabindex:0},r))),this.#e={...t,node:r,gap:""}}#g(t){this.#c(document.createTextNode(this.#e.gap+t),this.#e.node),this.#e={...this.#e,gap:`
`}}#b(t){let{before:e,line:s}=this.#e;e?(this.#e={...this.#e,before:e.slice(0,-1),line:""},this.#u(!1)):this.#m();let[o,r]=[a("thead"),a("tbody")];this.#c(a("div",{class:"md-table",tabindex:0},a("table",{},o,r))),this.#w(o,"th",s,t),this.#e={kind:"table",node:r,alignments:t}}#w(t,e,s,o){let r=a("tr"),i=Ot(s).slice(0,o.length);for(let[l,c]of i.entries()){let d=Et(c,this.#o&&l===i.length-1);r.append(a(c?e:"td",{class:o[l]},d))}this.#c(r,t)}};function Ao({indent:n},t){let e=W(t);if(n)return e>=n||!t.
trim()?N(t,n):null;let s=N(t,e);return e<D&&s[0]===">"?N(s.slice(1),1):null}var he=n=>To.test(n.replace(/[ \t]/g,"")),At=n=>n===" "?1:n==="	"?D:0;function W(n){let t=0;for(let e=0;At(n[e]);e+=1)t+=At(n[e]);return t}function N(n,t){let e=0;for(;t>0&&At(n[e]);e+=1)t-=At(n[e]);return n.slice(e)}function Ot(n){let t=[""];for(let[e]of n.matchAll(/\\\|?|\||[^\\|]+/g))e==="|"?t.push(""):t[t.length-1]+=e==="\\|"?"|":e;return t.slice(t[0]?0:1,t.at(-1)?t.length:-1).map(e=>e.trim())}var Co=/^[\s\d#*+\-.:=>_`|~)]*$/,Lo=new RegExp("^\\P{L}*[\\p{sc=Arabic}\\p{sc=Hebrew}\\p{sc=Syriac}\\p{sc=Thaana}]","u"),No=32,Ct=class{node=a("div",{class:"markdown"});#t;#n;#s="";constructor({copyLabel:t,copy:e}){this.#t={copyLabel:t,copy:e},this.#n=new nt(this.node,this.#t)}show(t,{isStreaming:e=!1}={}){this.node.dir=Lo.test(t.slice(0,No))?"rtl":"ltr",this.#n.undoPreview(),t.startsWith(this.#s)||(this.node.replaceChildren(),this.#n=new nt(this.node,this.#t),this.#s="");let s=t.slice(this.#s.length).
split(`
`),o=s.pop();for(let r of s)this.#n.read(r);return this.#s=t.slice(0,t.length-o.length),this.#n.preview(e&&Co.test(o)?"":o,e),this.node}};var Ro=/(https?:\/\/[^\s<>"“”\p{C}\u3000-\u303f\uff00-\uff65]{1,2000})/iu,Lt=n=>n.split(Ro).flatMap((t,e)=>e%2?zo(t):t);function zo(n){let t=n.includes("(")?".,;:!?'":".,;:!?')",e=n.length;for(;t.includes(n[e-1]);)e-=1;let s=n.slice(0,e);return URL.canParse(s)?[a("a",{href:s,target:"_blank",rel:"noopener noreferrer"},s),n.slice(e)]:[n]}var Po=new RegExp("^(?:\\p{Extended_Pictographic}[\\u{FE0F}\\u{1F3FB}-\\u{1F3FF}]?(?:\\u{200D}\\p{Extended_Pictographic}\\u{FE0F}?)*){1,3}$","u"),Do=0,Nt=class{#t;#n;#s;#e="";#r=null;#i=null;#o=null;#a=null;constructor(t,e,s){this.#t=t,this.#n=e,this.#s=s}draw(t){let{host:e,chat:s}=this.#t,o=this.#n,{payload:r,stream:i,version:l,isDeleted:c}=o,d=Number.isInteger(r.type)&&e.renderers?.[r.type],h=re(this.#t,o),u=o.text||(i||o.file?"":C(this.#t,o,s.uid)),f=[!!d,h,!!e.markdown],m=JSON.stringify([u,l,
i?.isOpen,c,o.id,f]);if(m!==this.#e){this.#e=m;let p=d&&this.#l(()=>d(o,{chat:s,conversation:t}))||h&&e.markdown&&this.#l(()=>e.markdown(u,o));p||this.end(),this.#r=p?this.#d(p):o.file?null:h?this.#h(u):this.#c(u)}return this.#r??(this.#i??=new _t(this.#t,o,this.#s)).draw()}end(){this.#a?.holder.remove(),this.#a=null}#l(t){try{return t()}catch(e){return console.error(e),this.#t.emit("error",{error:e,code:"renderer_failed",hint:"Any member can send any payload."}),null}}#d(t){if(!this.#a){let o=`\
zmqim-content-${++Do}`,r=this.#t.host.appendChild(a("div",{slot:o}));this.#a={holder:r,slot:a("slot",{name:o,class:"own-content"})}}let{holder:e,slot:s}=this.#a;return e.firstChild!==t&&e.replaceChildren(t),s}#h(t){let e=this.#t,s=!!this.#n.stream?.isOpen;this.#o??=new Ct({copyLabel:e.say("copyText"),copy:i=>xt(e,i)});let o=this.#o.show(t,{isStreaming:s}),r=o.parentNode??a("div",{class:"text rich"});return T(r,[o,this.#u()].filter(Boolean)),r}#c(t){if(A(this.#n))return a("span",{},t);let e=`text\
 ${Po.test(t)?"emoji":""}`;return a("div",{class:e,dir:"auto"},Lt(t),this.#u())}#u(){return this.#n.stream?.isOpen&&a("span",{class:"caret",role:"img","aria-label":this.#t.say("writing")})}};function Dn(n,t,e,s){let{item:o,more:r,bubble:i}=t,{payload:l,state:c,problem:d,stream:h}=e,u={type:x,id:e.sender},f=t.content.draw(s.conversation),m=JSON.stringify([s.isFirst,s.isLast,s.mayStop,c,d,h,l.type,e.isDeleted,s.quote,s.link,s.isRead,e.id,e.version,e.reactions,e.isPinned,n.personName(e.sender),Z(n,u)]);if(t.shows===m&&f.parentNode===(A(e)?o:i))return;if(t.shows=m,r.disabled=!e.id,t.link=s.link&&yn(n,t.link,s.link,()=>s.actions.thread(e)),o.dataset.sequence=e.sequence,A(e)){o.className=
"notice",o.removeAttribute("aria-busy"),T(o,[f,t.link].filter(Boolean));return}let p=e.sender===s.me,g=[p&&"own",s.isFirst&&"first",s.isLast&&"last",c];o.className=`message ${g.filter(Boolean).join(" ")}`,o.setAttribute("aria-busy",String(!!h?.isOpen)),i.setAttribute("part",p?"bubble own-bubble":"bubble");let y=[s.isFirst&&!p&&s.inGroup?a("span",{class:"sender"},v(n,u)):a("span",{class:"visually-hidden"},p?n.say("self"):v(n,u)),s.quote&&Io(s.quote,s.actions),Sn(e),f,f.matches(".attachment")&&Fo(
e),Tn(n,e),Mn(n,e,s.me),jo(e,s.actions),a("span",{class:"when"},e.isPinned&&Q(n,"pin","pinned"),e.version>0&&a("span",{class:"edited"},n.say("edited")),a("bdi",{},n.formatTime(J,e.time)),p&&$o(n,e,s.isRead))];T(i,y.filter(Boolean));let k=[r,!p&&s.inGroup&&(s.isLast?O(n,u):a("span",{class:"face none"})),i,t.link,s.mayStop&&_n(n,t,e,s.actions),c==="failed"&&Bo(n,e,s.actions)];T(o,k.filter(Boolean))}function In(n,t,{menu:e}){let s=r=>e(r.currentTarget,t),o={class:"icon-button more","aria-label":n.say(
"actions"),"aria-haspopup":"dialog"};return a("button",{...o,onclick:s},b("more"))}var Io=({sequence:n,name:t,text:e},{jump:s})=>a("button",{class:"quote",onclick:()=>s(n)},a("strong",{class:"truncate"},t),a("span",{class:"truncate"},e));function jo(n,{react:t}){if(!n.reactions?.length)return null;let e=n.reactions.map(({emoji:s,count:o,mine:r=!1})=>{let i=()=>t(n,s,!r);return a("button",{class:"reaction","aria-pressed":String(r),onclick:i},`${s} ${o}`)});return a("span",{class:"reactions"},e)}function Fo(n){
let t=E(n);return t?a("div",{class:"text caption",dir:"auto"},Lt(t)):null}function $o(n,{state:t},e){return t==="failed"?a("span",{class:"state"},b("warning")):t==="sending"?Q(n,"clock","sending"):e?Q(n,"ticks","read"):Q(n,"tick","sent")}function Bo(n,t,{retry:e,discard:s}){let o=r=>i=>i.detail<2&&r(t);return a("div",{class:"failure small"},a("span",{},n.say("failed",{problem:B(n,t.problem,n.chat.files?.bytesMax)})),!["file_too_large","file_lost"].includes(t.problem.code)&&a("button",{class:"but\
ton quiet small",onclick:o(e)},n.say("retry")),a("button",{class:"button quiet small",onclick:o(s)},n.say("discard")))}var Ho=200,qo=5*6e4,Uo=864e5,Wo={weekday:"long",day:"numeric",month:"long"},Go={dateStyle:"long"};function pe(n,t){return t?t.root&&!t.hasOlder?[t.root,...t.messages]:t.messages:n.messages}var Rt=class{#t;#n;#s;#e=new Map;#r=a("li",{class:"replies-line"});#i;#o;constructor(t,e,s){this.#t=t,this.#n=e,this.#s=s,this.#i=a("li",{class:"notice"},t.say("noRoot")),this.#o=a("li",{class:"empty"},a("slot",{name:"empty"},t.say("noMessages"))),t.atEnd(()=>this.clear())}draw(t,e,s,o,r){let i=this.#t,l=i.chat.
uid,c=e&&!e.hasOlder&&o===0,d=c?e.root:null,h=t.threads?.unsent,u=c&&!d&&e.isLoaded?[this.#i]:[];this.#a(new Set(s.slice(o,r)));for(let f=o;f<r;f++){let[m,p,g]=[s[f-1],s[f],s[f+1]];(!m||st(m)!==st(p))&&u.push(this.#d(p));let w=this.#l(p);if(Dn(i,w,p,{me:l,conversation:t,actions:this.#s,quote:Xo(i,p,t,l),link:e||!h?null:xn(i,p,t,h),isRead:p.sender===l&&!p.threadRoot&&p.sequence<=t.readSequence,mayStop:i.allows("stop")&&kn(p,t,l),inGroup:t.type!==x,isFirst:m===d||!jn(m,p),isLast:p===d||!jn(p,g)}),
u.push(w.item),p!==d)continue;let y=d.thread?.count??0;P(this.#r,a("span",{},g&&!y?i.say("repliesTitle"):tt(i,y))),u.push(this.#r)}!u.length&&!e&&t.isLoaded&&u.push(this.#o),T(this.#n,u)}highlight(t){this.#n.querySelector("[aria-current]")?.removeAttribute("aria-current"),this.#e.get(t)?.item.setAttribute("aria-current","true")}clear(){this.#a(new Set),this.#n.replaceChildren()}#a(t){for(let[e,{content:s}]of this.#e)t.has(e)||(s.end(),this.#e.delete(e))}#l(t){return this.#e.has(t)||this.#e.set(t,
{item:Object.assign(a("li"),{message:t}),more:In(this.#t,t,this.#s),bubble:a("div",{class:"bubble"}),content:new Nt(this.#t,t,this.#s)}),this.#e.get(t)}#d(t){let e=this.#l(t);return e.dayLine??=a("li",{class:"day"}),P(e.dayLine,a("span",{},Yo(this.#t,st(t)))),e.dayLine}},st=({time:n})=>new Date(n).setHours(0,0,0,0);function jn(n,t){if(!n||!t||A(n)||A(t))return!1;let e=t.time-n.time<qo;return n.sender===t.sender&&e&&st(n)===st(t)}function Yo(n,t){let e=Math.round((new Date().setHours(0,0,0,0)-t)/
Uo),s=["today","yesterday"][e];return s?n.say(s):n.formatTime(e<300?Wo:Go,t)}function Xo(n,t,e,s){let o=t.replyTo;if(!o)return null;let r=e.find(o);if(!r)return{sequence:o,name:n.say("reply"),text:n.say("earlier")};let i=r.isDeleted?n.say("reply"):M(n,r.sender,s);return{sequence:o,name:i,text:C(n,r,s).slice(0,Ho)}}function Fn(n,t,e){let s=a("strong"),o=a("span",{class:"truncate"}),r=0,i=null;return t.append(b("pin"),s,o),t.addEventListener("click",()=>{r+=1,e(i.sequence)}),l=>{let c=l.length;t.hidden=c===0,c<2&&(r=0);let d=c-r%c;i=l[d-1],s.textContent=c>1?n.say("pinOf",{number:d,count:c}):n.say("pinned"),o.textContent=i?C(n,i,n.chat.uid):""}}var Ko=200;function $n(n,t,e){if(t.hidden=!e?.followed.length,t.hidden)return;let s=e.unread.length,o=s?a("strong",{},n.say("unreadThreads",{count:s})):a("span",{},n.say("followedThreads"));P(t,b("chat"),o)}async function Bn(n,{threads:t},e){let s=null,o=new Map,r=a("div",{class:"thread-list"}),i=a("button",{class:"button",onclick:n.guarded(()=>t.markRead())},n.say("readThreads")),l=a("button",{class:"button primary",onclick:()=>c.close()},n.say("closeThreads")),c=a("dialog",{class:"dialog threa\
ds","aria-labelledby":"threads-title"},a("h2",{id:"threads-title"},n.say("followedThreads")),r,a("div",{class:"row end"},i,l));function d(f){let m=()=>{c.close(),e(f)};return o.has(f)||o.set(f,a("button",{class:"conversation",onclick:m})),P(o.get(f),...Vo(n,f,s?"noRoot":"earlier")),o.get(f)}function h(){let f=t.followed.filter(p=>p.isUnread||p.root?.thread||s?.includes(p)),m=({root:p,sequence:g})=>p?.thread?.lastSequence??g;f.sort((p,g)=>g.isUnread-p.isUnread||m(g)-m(p)),T(r,f.length?f.map(d):[a(
"p",{class:"muted"},s?n.say("noThreads"):"…")]),i.disabled=t.unread.length===0}let u=n.on("change",h);c.addEventListener("close",u),c.addEventListener("close",()=>c.remove()),h(),n.showDialog(c),s=await t.list(),h()}function Vo(n,t,e){let{root:s}=t,{count:o,lastSender:r,lastTime:i}=s?.thread??{},l=s?C(n,s,n.chat.uid).slice(0,Ko):n.say(e);return[a("span",{class:"conversation-name truncate"},l),a("time",{class:"muted",dir:"auto"},o?Ge(n,i):""),a("span",{class:"muted truncate"},o?`${tt(n,o)} · ${M(
n,r,n.chat.uid)}`:""),a("span",{class:t.isUnread?"unread":""},ae(n,t))]}var Hn=({part:n})=>!!(n("add-file").offsetParent??n("add-picture").offsetParent);function qn(n,t){let e=n.part("file"),s=o=>Object.assign(e,{accept:o}).click();n.part("add-file").addEventListener("click",()=>s("")),n.part("add-picture").addEventListener("click",()=>s("image/*")),e.addEventListener("change",()=>{t([...e.files??[]]),e.value=""}),n.part("text").addEventListener("paste",o=>{if(!o.clipboardData||!Hn(n))return;let{files:r,types:i}=o.clipboardData;!r.length||i.includes("text/plain")&&i.
includes("text/html")||(o.preventDefault(),t([...r]))}),Jo(n,t)}function Jo(n,t){let e=()=>Hn(n)&&!n.root.querySelector("dialog[open]"),s=!1;n.listen(window,"dragstart",()=>s=!0),n.listen(window,"dragend",()=>s=!1);for(let o of["dragenter","dragover","drop"])n.listen(n.host,o,r=>{s||!r.dataTransfer.types.includes("Files")||(r.preventDefault(),r.dataTransfer.dropEffect=e()?"copy":"none",n.part("drop").hidden=o==="drop"||!e(),o==="drop"&&e()&&t([...r.dataTransfer.files]))});n.listen(n.host,"dragle\
ave",()=>n.part("drop").hidden=!0)}var Un=({meAddress:n,uid:t})=>`zmqim draft ${JSON.stringify([n,t])} `,zt=class{#t;#n=new Map;constructor(t){this.#t=t}get(t){return this.#s(this.#r(t))}set(t,e){this.#e(this.#r(t),e)}mentioned(t){return JSON.parse(this.#s(this.#r(t,"@"))||"[]")}setMentioned(t,e){this.#e(this.#r(t,"@"),e.length?JSON.stringify(e):"")}answered(t){let e=this.#s(this.#r(t,"reply "));return e?ye(JSON.parse(e)):void 0}setAnswered(t,e){let s=e?JSON.stringify(e,["id","sequence","sender"]):"";this.#e(this.#r(t,"reply "),s)}clear(t){
this.set(t,""),this.setMentioned(t,[]),this.setAnswered(t)}#s(t){return this.#n.get(t)??K()?.getItem(t)??""}#e(t,e){try{e?sessionStorage.setItem(t,e):sessionStorage.removeItem(t),this.#n.delete(t)}catch{this.#n.set(t,e)}}#r(t,e=""){let[{type:s,id:o},r]="conversation"in t?[t.conversation,t.sequence]:[t,0];return`${Un(this.#t)}${e}${r} ${s} ${o}`}};function yl(n){let t=K();for(let e of Object.keys(t??{}))e.startsWith(Un(n))&&t?.removeItem(e)}function Wn(n,t,e){if(CSS.supports("field-sizing","content"))return()=>{};function s(){e.style.setProperty("min-height",`${e.offsetHeight}px`),t.style.height="",t.value&&t.scrollHeight>t.clientHeight&&(t.style.height=`${t.scrollHeight+2*t.clientTop}px`),e.style.removeProperty("min-height")}let o=0,r=new ResizeObserver(()=>{o!==t.offsetWidth&&n.later(s,0),o=t.offsetWidth});return r.observe(t),n.atEnd(()=>r.disconnect()),s}var Pt=class{uids=[];words="";#t;#n;#s=null;constructor(t,e){this.#t=t,this.#n=e}want(t){let e=this.#s,s=e?.isComplete?t.startsWith(e.words):t===e?.words;if(e&&s&&performance.now()<e.time+6e4||(this.stop(),t.length>128))return;let o={words:t,abort:new AbortController,time:performance.now(),isComplete:!1};this.#s=o,setTimeout(async()=>{let{signal:r}=o.abort;if(r.aborted)return;let i=await this.#t.findMembers(t,{limit:50,signal:r}).catch(()=>null);!i||r.aborted||(o.isComplete=i.length<50,this.uids=
i.map(({uid:l})=>l),this.words=t,this.#n())},150)}stop(){this.#s?.abort.abort(),this.#s=null}};var ue=/(?<!\w)[@＠]/g;var Qo=["all","所有人"],Gn=(n,t)=>[n.personName(t),n.handleOf(t),t];function Dt(n,t,e){if(!e.length)return[];let s=e.flatMap(({uid:r})=>Gn(n,r).map(i=>({uid:r,name:i.toLowerCase()})));s.push(...Qo.map(r=>({uid:null,name:r})));let o=t.toLowerCase().split(ue).slice(1).flatMap(r=>{let i=s.filter(({name:c})=>r.startsWith(c)&&!/^[\w-]/.test(r.slice(c.length))),l=Math.max(...i.map(({name:c})=>c.length));return i.filter(({name:c})=>c.length===l).map(({uid:c})=>c)});return o.every(r=>r!==null)?[...new Set(
o)]:"all"}function fe(n){let{uids:t}=Object(n.payload.mention);return Array.isArray(t)?t.filter(e=>typeof e=="string").slice(0,50):[]}function Yn(n,t,e,s,o){let[r,i]=[e,s].map(c=>Dt(n,c,o));if(JSON.stringify(r)===JSON.stringify(i))return;if(i==="all")return i;if(r!=="all"&&Object(t.payload.mention).all)return;let l=fe(t).filter(c=>r==="all"||!r.includes(c));return[...new Set([...i,...l])]}function me(n,t,e){let s=o=>{let r=Dt(n,`@${o}`,e);return r.length===1&&r[0]===t};return Gn(n,t).find(s)??t}var Xn=8,It=null,jt=class{#t;#n;#s;#e=null;#r=[];#i=0;#o="";#a=null;#l=!1;#d=null;#h=[];#c;constructor(t,e,s,o){this.#c=o,this.#t=t,this.#n=e,this.#s=s,e.addEventListener("compositionstart",()=>this.#l=!0),e.addEventListener("compositionend",()=>this.#l=!1);for(let r of["input","keyup","click","focus","blur"])e.addEventListener(r,()=>this.draw());s.addEventListener("mousedown",r=>r.preventDefault())}open(t,e){this.#e=t,this.#a=null,this.#d?.stop(),this.#d=new Pt(t,()=>this.draw()),this.#h=e;for(let s of e)
this.#t.personName(s)}get members(){let t=(this.#e?.members??[]).map(({uid:o})=>o),e=this.#d?.uids??[];return[...t.length?new Set([...t,...e,...this.#h]):[]].map(o=>({uid:o}))}takeKey(t){let e=this.#r.length;if(!e||q(t)||t.shiftKey)return!1;let s={ArrowDown:1,ArrowUp:e-1}[t.key];if(s!==void 0)this.#g((this.#i+s)%e);else if(t.key==="Enter"||t.key==="Tab")this.#b(this.#r[this.#i]);else if(t.key==="Escape")this.#a=this.#u()?.before??null;else return!1;return t.preventDefault(),this.draw(),!0}draw(){
let t=this.#t.root.activeElement===this.#n?this.#u():null;t?.before!==this.#a&&(this.#a=null),this.#r=t&&this.#a===null?this.#m(t.words):[];let e=JSON.stringify(this.#r.map(s=>s&&[s,this.#t.personName(s)]));e!==this.#o&&(this.#o=e,this.#s.replaceChildren(...this.#r.map((s,o)=>this.#f(s,o))),this.#s.hidden=this.#r.length===0,this.#g(0))}#u(){let{value:t,selectionEnd:e}=this.#n,s=[...t.slice(0,e).matchAll(ue)].at(-1);return s?{before:t.slice(0,s.index),words:t.slice(s.index+1,e)}:null}#m(t){let{members:e}=this;
if(!e.length||/^\s|\s$|\n/.test(t))return[];let s=e.map(({uid:c})=>c),o=c=>U(this.#t.personName(c),t)||U(this.#t.handleOf(c),t),r=c=>this.#d?.words===t&&this.#d.uids.includes(c),i=s.filter(c=>c!==this.#t.chat.uid&&(o(c)||r(c)));i.length<Xn&&this.#p(t);let l=[this.#t.say("atAll"),"all"].some(c=>c.startsWith(t.toLowerCase()));return[...i.slice(0,Xn),...l?[It]:[]]}#p(t){if(this.#t.chat.state!=="online"||!this.#e?.hasMoreMembers)return;let e=s=>t.startsWith(`${me(this.#t,s,this.members)} `);this.#h.
some(e)||this.#d?.want(t)}#f(t,e){let s=t!==It,o=s?this.#t.personName(t):this.#t.say("everybody");return a("li",{id:`offer-${e}`,role:"option",onclick:()=>this.#b(t)},s?O(this.#t,{type:x,id:t}):a("span",{class:"face colour-1","aria-hidden":"true"},"@"),a("span",{class:"truncate"},o),s&&o!==t&&a("span",{class:"truncate muted small"},t))}#g(t){this.#i=t;let e=[...this.#s.children];e.forEach((s,o)=>s.setAttribute("aria-selected",String(o===t))),e[t]?.scrollIntoView({block:"nearest"}),e[t]?this.#n.setAttribute(
"aria-activedescendant",e[t].id):this.#n.removeAttribute("aria-activedescendant")}#b(t){let e=this.#n;this.#l&&e.blur(),e.focus();let s=this.#u();if(!s)return;let o=t===It?this.#t.say("atAll"):me(this.#t,t,this.members);t!==It&&(this.#h=[...new Set([...this.#h,t])],this.#c(this.#h)),e.setRangeText(`@${o} `,s.before.length,e.selectionEnd,"end"),e.dispatchEvent(new Event("input"))}};var Kn=100,Ft=({type:n,name:t})=>n.startsWith("image/")||/\.hei[cf]$/i.test(t),$t=class{#t;#n;#s;#e=new Map;#r=null;constructor(t,e,s){this.#t=t,this.#n=e,this.#s=s,t.listen(window,"beforeunload",o=>this.#e.size&&o.preventDefault()),t.atEnd(()=>[...this.#e.values()].flat().forEach(({address:o})=>URL.revokeObjectURL(o)))}get files(){return this.#o.map(({file:t})=>t)}open(t){this.#r=t,this.#a(this.#o)}add(t){t=t.filter(s=>this.#i(s));let e=Kn-this.#o.length;t.length>e&&this.#t.toast(this.#t.say("t\
ooManyFiles",{count:Kn}),"bad"),this.#a([...this.#o,...t.slice(0,e).map(s=>this.#l(s))])}#i(t){let{chat:e,say:s,toast:o}=this.#t;if(e.files?t.size<=e.files.bytesMax:Ft(t))return!0;let r=e.files&&z(this.#t,e.files.bytesMax),i=r?s("failed",{problem:s("refusedSize",{size:r})}):s("onlyPictures");return o(`${t.name} · ${i}`,"bad"),!1}take(){let{files:t}=this;return this.#a([]),t}get#o(){return this.#e.get(this.#r)??[]}#a(t){for(let e of this.#o)t.includes(e)||URL.revokeObjectURL(e.address);t.length?
this.#e.set(this.#r,t):this.#e.delete(this.#r),T(this.#n,t.map(({item:e})=>e)),this.#n.hidden=t.length===0}#l(t){let e=Ft(t)?URL.createObjectURL(t):"",s=a("span",{class:"tray-file small",title:t.name},b("file"),a("span",{class:"truncate",dir:"auto"},t.name),a("bdi",{class:"muted"},z(this.#t,t.size))),o=({target:l})=>l.replaceWith(s),r=()=>{this.#a(this.#o.filter(l=>l.item!==i)),this.#s()},i=a("li",{},e?a("img",{alt:t.name,loading:"lazy",onerror:o,src:e}):s,a("button",{class:"icon-button","aria-l\
abel":this.#t.say("remove",{name:t.name}),onclick:r},b("close")));return{file:t,item:i,address:e}}};var Bt=class{#t;#n;#s;#e;#r;#i=null;#o=null;#a;#l;#d=null;#h=!1;constructor(t,e){let{part:s,guarded:o}=t;this.#t=t,this.#n=s("text"),this.#s=Wn(t,this.#n,s("composer")),this.#e=new zt(t.chat),this.#a=new jt(t,this.#n,s("offers"),l=>{this.#i&&!this.#o&&this.#e.setMentioned(this.#i.place,l)}),this.#l=new $t(t,s("tray"),()=>this.#b()),this.#r=e;let r=o(l=>this.#v(l)),i=(l,c)=>s(l).addEventListener("click",o(c));s("composer").addEventListener("submit",r),i("end-subject",()=>this.#w()),i("record",async()=>(await this.#g()).
start()),i("add-emoji",()=>yt(t,s("add-emoji"),l=>this.insertText(l))),this.#n.addEventListener("input",()=>{this.#s(),!(!this.#i||this.#o)&&(this.#e.set(this.#i.place,this.#n.value),this.#n.value&&this.#i.conversation.typing())}),this.#n.addEventListener("keydown",l=>{q(l)||this.#a.takeKey(l)||(Zo(l)&&r(l),l.key==="ArrowUp"&&this.#c(l),l.key==="Escape"&&this.#m&&(l.preventDefault(),this.#w()))}),qn(t,l=>{this.#l.add(l),this.#b()})}open(t,e){let s=e??t;this.#i={conversation:t,place:s},this.#l.open(
s),this.#d?.open(s),this.#x(null)}close(){this.#i=null,this.#d?.open(null)}reply(t){this.#i&&this.#e.setAnswered(this.#i.place,t),this.#y(null)}edit(t){this.#y(t)}insertText(t){this.#n.setRangeText(t,this.#n.selectionStart,this.#n.selectionEnd,"end"),this.#n.focus(),this.#n.dispatchEvent(new Event("input"))}#c(t){let e=t.altKey||t.ctrlKey||t.metaKey||t.shiftKey,s=!this.#n.value&&!this.#m&&!this.#l.files.length;if(!this.#i||!s||e)return;let{chat:o}=this.#t,{messages:r,hasNewer:i}=this.#i.place,l=r.
findLast(c=>c.sender===o.uid&&!A(c));i||!l||!ie(o,l)||(t.preventDefault(),this.edit(l))}draw(){if(!this.#i)return;let{part:t,say:e,chat:s}=this.#t,{conversation:o,place:r}=this.#i,i=this.#o!==null;this.#a.draw(),(i||t("composer").hidden)&&this.#d?.stop();let l=this.#p;t("note").hidden=t("drop-note").hidden=!l,this.#n.hidden=t("add-emoji").hidden=l;let c=!l&&!i,d=this.#l.files.length>0;t("add-file").hidden=t("record").hidden=!c||!s.files,t("add-picture").hidden=!c||!!s.files,t("tray").hidden=!c||
!d;let h=r===o?"writeHere":"replyInThread",u=this.#o?this.#o.file:d;this.#n.placeholder=e(u?"addCaption":h),this.#u(o,r),this.#f()}#u(t,e){let s=this.#t,o=this.#m,r=o&&(t.find(o.sequence)??e.messages.find(({id:d})=>d===o.id)),i=this.#o??r,l=i?C(s,i,s.chat.uid):s.say("earlier");if(s.part("subject").hidden=!o,s.part("subject-text").textContent=o?l:"",!o)return;let c=M(s,o.sender,s.chat.uid);s.part("subject-title").textContent=s.say(this.#o?"editing":"replyTo",{name:c})}get#m(){return this.#o??(this.#i&&
this.#e.answered(this.#i.place))}get#p(){return!!this.#d?.hasNote&&!this.#o}#f(){let{chat:t,isReady:e}=this.#t;this.#h||!e||t.state!=="online"||(this.#h=!0,(t.files?this.#g():import("./pictures-XDPAD2EC.js")).catch(()=>{}))}async#g(){let{Recorder:t}=await F(this.#t,import("./recorder-KDP6Q3VH.js"));return this.#d??=new t(this.#t,()=>this.draw()),this.#d.open(this.#i?.place??null),this.#d}#b(){this.draw(),this.#n.focus()}#w(){this.#o?this.#y(null):this.reply()}#y(t){this.#x(t),this.#n.focus()}#x(t){
if(!this.#i)return;let{conversation:e,place:s}=this.#i;this.#o=t,this.#a.open(e,t?fe(t):this.#e.mentioned(s)),this.#n.value=t?E(t):this.#e.get(s),this.draw(),this.#s()}#v(t){if(t.preventDefault(),!this.#i)return;let{conversation:e,place:s}=this.#i;if(this.#p)return this.#k(s);this.#n.focus();let o=this.#n.value.trim(),r=this.#o;if(r)return(o||r.file)&&this.#_(e,r,o);let i=this.#l.take();if(!o&&!i.length)return;let l=this.#e.answered(s),c=Dt(this.#t,o,this.#a.members);if(this.#e.clear(s),this.#x(
null),i.length)return this.#S(s,i,l,tr(o,c));s.send(o,{replyTo:l,mention:c}),this.#r(s)}async#k(t){let e=this.#e.answered(t);this.#e.setAnswered(t);let s=await this.#d?.take();if(!s?.size)return this.#t.toast(this.#t.say("emptyNote"),"bad");t.sendFile(s,{replyTo:e}),this.#r(t)}async#_(t,e,s){if(this.#n.readOnly)return;let o=E(e),r=Yn(this.#t,e,o,s,this.#a.members);this.#n.readOnly=!0;try{s!==o&&await t.edit(e,s,{mention:r}),this.#o===e&&this.#x(null)}finally{this.#n.readOnly=!1}}async#S(t,e,s,o){
let r=Math.max(0,e.findIndex(Ft));for(let[i,l]of e.entries()){let c=i===r?o:{};if(this.#t.chat.files)t.sendFile(l,{replyTo:s,fields:c});else{let d=await this.#T(l,c).catch(this.#t.tell);d?t.send(d,{replyTo:s}):c.content&&this.#M(t,c.content,s)}this.#r(t)}}async#T(t,e){let s=this.#t,{picturePayload:o}=await F(s,import("./pictures-XDPAD2EC.js"));return o(t,e).catch(()=>s.toast(s.say("onlyPictures"),"bad"))}#M(t,e,s){this.#e.set(t,`${e} ${this.#e.get(t)}`.trim()),this.#e.setAnswered(t,this.#e.answered(
t)??s),t===this.#i?.place&&!this.#o&&this.#x(null)}},Zo=({key:n,shiftKey:t,ctrlKey:e,metaKey:s})=>n==="Enter"&&!t&&(e||s||!matchMedia("(pointer: coarse)").matches);function tr(n,t){return t.length?{content:n,mention:t==="all"?{all:1}:{uids:t}}:n?{content:n}:{}}var Ht=class{isFollowing=!0;#t;#n;#s=null;#e=!1;#r=!1;#i=!1;#o=0;#a=!1;constructor(t,e){this.#t=t,this.#n=e}wantedOf({hasOlder:t,hasNewer:e}){return this.#p?t&&!this.#e&&this.#t.scrollTop<320?"older":e&&!this.#r&&this.#f<320?"newer":null:null}toEnd(){this.isFollowing=!0,this.#p&&(this.#o=this.#t.scrollTop)}keepEnd(){this.#l(),!(!this.isFollowing||!this.#p)&&(this.#t.scrollTop=this.#t.scrollHeight,this.#o=this.#t.scrollTop)}restore(){this.#a=!0}takeScroll(){let{isFollowing:t}=this;return this.#l(),
t!==this.isFollowing||this.#m(this.#e,this.#r)}draw(t,{hasNewer:e,target:s},o){this.#l(),(s||e)&&(this.isFollowing=!1);let r=this.isFollowing||s?null:this.#h(),i=this.#d(t,s,r),l=Math.min(t.length,i+140);if(o(i,l),this.#s=t[i],this.#e=i>0,this.#r=l<t.length,this.#i=e,!this.#p)return;let c=this.#t,d=s&&this.#u.find(h=>h.message===s);if(d)c.scrollTop=d.offsetTop-Math.max(0,c.clientHeight-d.offsetHeight)/2;else if(this.isFollowing)c.scrollTop=c.scrollHeight;else if(r?.row.isConnected){let h=this.#c(
r.row)-r.offset;Math.abs(h)>=.5&&(c.scrollTop+=h)}this.#o=c.scrollTop,this.isFollowing=this.#g}#l(){let t=this.#t,e=this.#a;this.#a=!this.#p,!this.#a&&(e?t.scrollTop=this.#o:t.scrollTop!==this.#o&&(this.isFollowing=this.#g),this.#o=t.scrollTop)}#d(t,e,s){let o=Math.max(0,t.length-140);if(this.isFollowing)return o;let r=t.indexOf(this.#s),i=r<0||this.#m(r>0,r<o),l=e??(i?s?.middle:null),c=l?t.indexOf(l)-140/2:r;return Math.max(0,Math.min(c,o))}#h(){if(!this.#p)return null;let{scrollTop:t,clientHeight:e}=this.#t,
s=l=>l.offsetTop+l.offsetHeight>t&&l.offsetTop<t+e,o=this.#u,r=o.filter(s);r.length||r.push(...o.filter(l=>l.offsetTop>t).slice(0,1));let i=r.find(l=>l.message!==this.#s)??r[0];return i&&{row:i,offset:this.#c(i),middle:r[r.length>>1].message}}#c(t){return t.getBoundingClientRect().top-this.#t.getBoundingClientRect().top}get#u(){return[...this.#n.children].filter(t=>t.message)}#m(t,e){return this.#p?t&&this.#t.scrollTop<320||e&&this.#f<320:!1}get#p(){return this.#t.clientHeight>0}get#f(){return this.#t.
scrollHeight-this.#t.scrollTop-this.#t.clientHeight}get#g(){return!this.#i&&!this.#r&&this.#f<80}};function Vn(n,t){let e=!1,s=()=>{},o=new IntersectionObserver(c=>{e=c.at(-1).isIntersecting,n.redraw()});o.observe(t),n.atEnd(()=>o.disconnect()),n.listen(document,"visibilitychange",n.redraw);let r=()=>t.checkVisibility({visibilityProperty:!0,opacityProperty:!0});function i(){let{top:c,bottom:d,left:h,right:u}=t.getBoundingClientRect();return d<0||u<0||c>innerHeight||h>innerWidth}function l(){return s(),document.hidden||!e?!1:r()&&!i()?!0:(s=n.later(()=>l()&&n.redraw(),1e3),!1)}return l}var er=5e3,qt=class{open=null;thread=null;choices=0;#t;#n;#s;#e;#r;#i;#o;#a=[];#l=0;#d=0;#h=null;constructor(t,e){let{part:s}=t;this.#t=t,this.#n=e,this.#s=new Bt(t,i=>i===this.#c?this.#f():t.redraw()),this.#e=new Ht(s("scroll"),s("messages")),this.#r=new Rt(t,s("messages"),wn(t,this,this.#s)),this.#i=Fn(t,s("pins"),t.guarded(i=>this.jump(i))),this.#o=Vn(t,s("typing")),this.#u(),this.#m(),s("scroll").addEventListener("scroll",()=>this.#e.takeScroll()?this.draw():this.#b());let o=new ResizeObserver(
()=>this.draw());o.observe(s("scroll"));let r=new ResizeObserver(()=>this.#e.keepEnd());r.observe(s("messages")),t.listen(document,"fullscreenchange",t.redraw),t.atEnd(()=>{o.disconnect(),r.disconnect(),this.#p()})}get hasInbox(){return this.#n!==null}get#c(){return this.thread??this.open}#u(){let t=this.#t,e=(o,r)=>t.part(o).addEventListener("click",t.guarded(r)),s=()=>t.emit("back",{conversation:this.open,thread:this.thread},!0);e("back",()=>s()&&this.leave()),e("close-thread",()=>s()&&this.closeThread()),
e("follow",()=>this.thread.follow(!this.thread.isFollowed)),e("threads",()=>Bn(t,this.open,t.guarded(o=>this.chooseThread(o)))),e("newest",()=>this.#f()),e("show-details",()=>hn(t,this.open,this.#n))}#m(){let t=this.#t,e=({threadRoot:s})=>s===(this.thread?.sequence??0);t.on("message",({conversation:s,message:o})=>{o.sender!==t.chat.uid&&s===this.open&&e(o)&&!this.#e.isFollowing&&(this.#d+=1)}),t.on("failed",({conversation:s,message:o})=>{if(s===this.open?e(o):!this.#n)return;let r=B(t,o.problem,
t.chat.files?.bytesMax);t.toast(`${v(t,s)} · ${t.say("failed",{problem:r})}`,"bad")})}choose(t,e){return this.choices+=1,this.show(t,e)}chooseThread({conversation:t,sequence:e},s){return this.choose(t,{...s,root:e})}async show(t,{focus:e=!0,root:s=0}={}){let o=this.#t;if(o.signal.aborted)return;this.thread=s?t.thread(s):null,this.open=t,this.#p(t,this.thread);let r=this.#c.open();this.#s.open(t,this.thread),this.#f();let i=this.#n?.isNarrow||matchMedia("(pointer: coarse)").matches;e&&o.part(i?"\
talk-name":"text").focus(),o.emit("open",{conversation:t,thread:this.thread}),await r}closeThread(){let{sequence:t}=this.thread,e=this.choose(this.open);return this.draw(this.#g(t)),e}leave(){let t=this.#t,e=t.part("talk").contains(t.root.activeElement),s=this.open;this.choices+=1,this.open=this.thread=null,this.#p(),this.#s.close(),this.#r.clear(),t.redraw(),e&&this.#n?.focusRow(s),t.emit("open",{conversation:null,thread:null})}#p(...t){this.#t.root.querySelector(".menu, .viewer, .threads")?.close();
let e=this.#a;this.#a=t.filter(Boolean).map(X);for(let s of e)s()}insertText(t){this.open&&this.#s.insertText(t)}takeMove(){this.#e.restore()}#f(){this.#c.hasNewer&&this.#c.showNewest(),this.#e.toEnd(),this.#t.redraw()}#g(t){return pe(this.open,this.thread).find(e=>e.sequence===t)}async#b(){let t=this.#c,e=t?.isLoaded&&this.#h!==t&&this.#e.wantedOf(t);if(!e)return;this.#h=t;let s=()=>this.#h===t&&(this.#h=null);try{await(e==="older"?t.loadOlder():t.loadNewer()),s()}catch(o){this.#t.tell(o),this.#t.
later(s,er)}}async jump(t){let{open:e,thread:s}=this,o=++this.#l,r=this.#c,i=t===s?.sequence&&!s.hasOlder,l=i?s:await e.threads?.locate(t);if(r!==this.#c||o!==this.#l)return;let c=l??e;if(c!==r&&this.choose(e,{focus:!1,root:l?.sequence}).catch(this.#t.tell),i||await c.jumpTo(t),c!==this.#c||o!==this.#l)return;let d=this.#g(t);d||this.#t.toast(this.#t.say("gone")),this.draw(d),this.#r.highlight(d)}draw(t=null){let{open:e,thread:s}=this,o=this.#t;if(o.signal.aborted||(o.part("talk").hidden=!e,o.part(
"panes").toggleAttribute("data-open",!!e),!e))return;this.#w(),this.#s.draw();let r=pe(e,s),i=(c,d)=>this.#r.draw(e,s,r,c,d);this.#e.draw(r,{hasNewer:this.#c.hasNewer,target:t},i);let{isFollowing:l}=this.#e;l&&(this.#d=0),o.part("newest").hidden=l,o.part("newest").textContent=this.#d?o.say("newMessages",{count:this.#d}):o.say("toNewest"),l&&this.#o()&&this.#c.markRead(),this.#b()}#w(){let{open:t,thread:e}=this,s=this.#t,{part:o,say:r,chat:i}=s;o("talk").toggleAttribute("data-thread",e!==null),o(
"talk-name").textContent=e?r("thread"):v(s,t),o("talk-about").textContent=e?v(s,t):nr(s,t),P(o("talk-face"),O(s,t)),o("add-members").hidden=!this.#n?.mayAddTo(t),o("show-details").hidden=!this.#n&&!dn(s,t),o("composer").hidden=t.isDisbanded||e!==null&&!i.hasThreads,o("close-thread").hidden=!e,o("follow").hidden=!e?.isFollowed&&!(e?.root&&i.hasThreads),o("follow").textContent=r(e?.isFollowed?"unfollow":"follow"),o("typing").textContent=mn(s,t),$n(s,o("threads"),e?null:t.threads),this.#i(t.pins)}};
function nr(n,{type:t,id:e,members:s,isOnline:o,lastSeen:r,onlineUids:i,isDisbanded:l}){if(o)return n.say("online");if(l)return n.say("disbanded");if(t===x)return n.host.people?.aboutOf?.(e)||fn(n,r);let c=n.listed(s.map(({uid:d})=>M(n,d,n.chat.uid)));return i.length?n.say("membersOnline",{count:i.length+1,names:c}):c}function Jn(n){let t=s=>({"aria-label":n.say(s)});return a("div",{id:"talk",...{class:"talk",part:"conversation",role:"group","aria-labelledby":"talk-name",hidden:!0}},a("div",{class:"talk-head",part:"header"},_(n,"back","back","back"),_(n,"close-thread","back","closeThread"),a("span",{id:"talk-face"}),a("div",{class:"talk-title"},a("h2",{id:"talk-name",class:"truncate",tabindex:-1}),a("p",{id:"talk-about",class:"muted small truncate"})),a("button",{id:"follow",class:"button small"}),_(n,"add-me\
mbers","people","addMembers"),_(n,"show-details","more","details"),a("slot",{name:"header"})),a("button",{id:"pins",class:"pins",hidden:!0}),a("button",{id:"threads",class:"pins","aria-haspopup":"dialog",hidden:!0}),a("div",{id:"scroll",class:"scroll-area",tabindex:0,role:"log",...t("messages")},a("ol",{id:"messages",part:"messages"})),a("div",{class:"below-messages"},a("p",{id:"typing",class:"typing small muted",role:"status"}),a("button",{id:"newest",class:"newest button small",hidden:!0})),a(
"div",{id:"subject",class:"subject",hidden:!0},a("p",{class:"quote"},a("strong",{id:"subject-title",class:"truncate"}),a("span",{id:"subject-text",class:"truncate",dir:"auto"})),_(n,"end-subject","close","cancel")),a("ul",{id:"tray",class:"tray",hidden:!0,...t("filesToSend")}),sr(n),a("p",{id:"drop",class:"drop",hidden:!0},n.say("dropHere")))}function sr(n){let t={id:"text",rows:1,dir:"auto","aria-autocomplete":"list","aria-controls":"offers"},e=_(n,"add-emoji","smile","emoji");return e.setAttribute(
"part","emoji-button"),e.setAttribute("aria-haspopup","dialog"),a("form",{id:"composer",class:"composer",part:"composer"},a("ul",{id:"offers",class:"offers",role:"listbox","aria-label":n.say("people"),hidden:!0}),a("input",{id:"file",type:"file",multiple:!0,hidden:!0}),_(n,"add-file","clip","addFile"),_(n,"add-picture","picture","addPicture"),e,a("slot",{name:"tools"}),a("textarea",{...t,"aria-label":n.say("writeHere")}),_(n,"record","microphone","record"),_(n,"drop-note","close","dropNote"),a("\
p",{id:"note",class:"voice-note",hidden:!0},a("span",{id:"note-state",class:"truncate"}),a("span",{id:"note-length",role:"timer"})),a("button",{id:"send",class:"send","aria-label":n.say("send"),title:n.say("send")},b("send")))}var Ut=class{#t;#n;#s=null;#e=null;constructor(t){this.#t=t,this.#n=new ut(t,Jn(t)),this.talk=new qt(t,null),Ze(t,e=>e.kind!=="requests"&&e.channel_id===this.#s?.id)}showProblem(t){this.#n.showProblem(t)}takeMove(){this.talk.takeMove()}draw(){let{host:t,chat:e,isReady:s}=this.#t,o=s&&t.channel?e.conversation({id:t.channel,type:t.type??R}):null,r=this.#e===!1&&this.#r;o!==this.#s||r?this.#i(o):this.talk.open?.isGone&&this.#o(),this.talk.draw(),this.#n.drawIdle(this.talk.open?null:this.#s?"notMemb\
er":"")}get#r(){let t=this.#s;return t!==null&&!t.isGone&&this.#t.chat.conversations.includes(t)}async#i(t){if(this.#s=t,this.#e=null,!t)return this.talk.leave();try{await this.talk.show(t,{focus:!1})}catch(e){let s=e;if(t!==this.#s||s.code==="ended"||this.#t.signal.aborted)return;let o="Check the attributes channel and type, and let your backend add the user to the channel.";console.error(`zmqim: cannot open ${t.id}: ${s.message}. ${o}`),this.#t.emit("error",{error:s,code:s.code,hint:o}),this.#o()}}#o(){
this.#e=this.#r,this.talk.leave()}};var I=class extends S{constructor(){super(),this.renderers,this.markdown,this.usesMarkdown,this.people,this.backButton}get conversation(){return this.view?.talk?.open??null}insertText(t){this.view?.talk?.insertText(t)}showWithoutClient({say:t},e){let s=a("p",{class:"idle",role:"status"},t(e?"unavailable":"connecting"));this.shadowRoot?.replaceChildren(a("div",{class:"frame",part:"frame"},s))}};S.addAttributes(I,{backButton:Boolean});S.addProperties(I,["renderers","markdown","usesMarkdown","peopl\
e"]);var ge=class extends I{static observedAttributes=[...I.observedAttributes,"channel","type"];static styles=[it,Ye,Ve,Ke];constructor(){super(),this.channel,this.type}createView(t){return new Ut(t)}};I.addAttributes(ge,{channel:String,type:Number});export{a,b,it as c,Ae as d,ze as e,Ir as f,qe as g,Ye as h,Ke as i,Ve as j,B as k,We as l,Ge as m,Je as n,ks as o,dt as p,ti as q,ei as r,ht as s,se as t,pt as u,Qe as v,Ze as w,ut as x,v as y,U as z,Z as A,O as B,Ei as C,Oi as D,cn as E,bt as F,wt as G,mn as H,Xi as I,C as J,ft as K,Q as L,P as M,T as N,_ as O,$i as P,yl as Q,qt as R,Jn as S,I as T,ge as U};
