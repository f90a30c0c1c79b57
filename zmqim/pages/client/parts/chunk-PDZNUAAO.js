// Built from javascript/src. Do not edit.
import{F as xt,J as yt,M as pe,N as vt,O as kt,a as Xe,b as N,g as x,h as P,i as de,n as bt,r as he,y as wt}from"./chunk-6KZVEFT2.js";var _t={mark:"M4 7a3 3 0 0 1 3-3h10a3 3 0 0 1 3 3v7a3 3 0 0 1-3 3h-5l-4.5 4v-4H7a3 3 0 0 1-3-3z M8.5 8.5h7l-7 4.5h7",chat:"M4 6.5A2.5 2.5 0 0 1 6.5 4h11A2.5 2.5 0 0 1 20 6.5v7a2.5 2.5 0 0 1-2.5 2.5H12l-4.5 4v-4h-1A2.5 2.5 0 0 1 4 13.5z",pulse:"M3 12h4l2.5-7 5 14 2.5-7h4",book:"M5 4.5h9a3 3 0 0 1 3 3V20a2.5 2.5 0 0 0-2.5-2H5z M17 7.5V20 M17 18h2.5V6H17",sun:"M12 8a4 4 0 1 0 0 8 4 4 0 0 0 0-8z M12 2.5v2 M12 19.5v2 M2.5 12h2 M19.5 12h2 M5.3 5.3l1.400 1.400 M17.3 17.3l1.400 1.400 M18.700 5.3l-1.400 \
1.400 M6.700 17.3l-1.400 1.400",moon:"M20 14.5A8.5 8.5 0 0 1 9.5 4a8.5 8.5 0 1 0 10.5 10.5z",close:"M6 6l12 12 M18 6L6 18",plus:"M12 5v14 M5 12h14",back:"M15 5l-7 7 7 7",people:"M9 11.5a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7z M3 19.5a6 6 0 0 1 12 0 M18 8v6 M15 11h6",code:"M8 7l-5 5 5 5 M16 7l5 5-5 5",clip:"M19 11.5l-7 7a4.6 4.6 0 0 1-6.5-6.5l7.300-7.300a3.1 3.1 0 0 1 4.4 4.4L10 16.3a1.600 1.600 0 0 1-2.300-2.300l6.500-6.500",picture:"M4 5h16v14H4z M4 16l5-5 4 4 2.5-2.5L20 17 M15.5 9h.01",microphone:"\
M9 6.5a3 3 0 0 1 6 0v5a3 3 0 0 1-6 0z M5.5 11.5a6.5 6.5 0 0 0 13 0 M12 18v3",file:"M6 3.5h8L18.5 8v12.5H6z M13.5 3.5v5h5",download:"M12 4v11 M7.5 10.5L12 15l4.5-4.5 M5 19.5h14",link:"M10 5.5H5.5v13h13V14 M14 4.5h5.5V10 M19.5 4.5L11 13",copy:"M9 9h10.5v10.5H9z M15 5.5v-1H4.5V15h1",forward:"M14.5 6L20 11l-5.5 5 M20 11h-9a7 7 0 0 0-7 7",send:"M12 19V5 M6 11l6-6 6 6",clock:"M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16z M12 8v4.5l3 1.5",person:"M12 11.5a4 4 0 1 0 0-8 4 4 0 0 0 0 8z M4.5 20a7.5 7.5 0 0 1 15 0",
search:"M10.5 4a6.500 6.500 0 1 0 0 13 6.500 6.500 0 0 0 0-13z M15.5 15.5L20 20",disk:"M5 7c0-3.300 14-3.300 14 0v10c0 3.300-14 3.300-14 0z M5 7c0 3.300 14 3.300 14 0 M5 12c0 3.300 14 3.300 14 0",tick:"M5 12.5l4.5 4.5L19 7.5",ticks:"M1.5 12.5L6 17l9.5-9.5 M12 16l1 1 9.5-9.5",more:"M5 11.3a.7.7 0 1 0 .01 0z M12 11.3a.7.7 0 1 0 .01 0z M19 11.3a.7.7 0 1 0 .01 0z",reply:"M9.5 6L4 11l5.5 5 M4 11h9a7 7 0 0 1 7 7",pin:"M8 4h8 M9.5 4v6L6.5 14.5h11L14.5 10V4 M12 14.5V21",edit:"M4.5 19.5l1-4.5L16 4.5 19.5\
 8 9 18.5z M13.5 7l3.5 3.5",recall:"M4.5 7h15 M9.5 7V4.5h5V7 M6.5 7l1 12.5h9l1-12.5",mute:"M6.5 10v4L5 17h9 M9 5.3a5.5 5.5 0 0 1 8.5 4.7v3 M10.5 20h3 M4 4l16 16",warning:"M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16z M12 8v4.5 M12 16h.01"};function a(s,e={},...t){let n=document.createElement(s);for(let[r,i]of Object.entries(e))typeof i=="function"?n.addEventListener(r.slice(2),i):i===!0?n.setAttribute(r,""):i!=null&&i!==!1&&n.setAttribute(r,String(i));let o=t.flat().filter(r=>r!=null&&r!==!1);return n.append(...o.map(r=>typeof r=="number"?String(r):r)),n}function b(s){let e="http://www.w3.org/2000/svg",t=document.createElementNS(e,"svg"),n={viewBox:"0 0 24 24",fill:"none",stroke:"currentColor","stroke-width":"1.8","stroke-linecap":"round","stroke-linejoin":"round","aria-hidden":"true"};for(let[r,i]of Object.entries(n))t.setAttribute(r,i);let o=document.createElementNS(e,"path");return o.setAttribute("d",_t[s]),t.append(o),t}var fe=`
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
`;var ue=class{#e;#t;#s=new AbortController;#n=new Set;#r=new Map;#i=a("div",{class:"toasts",role:"status"});#o=a("div",{class:"dialogs"});constructor(e,t,{locale:n,texts:o,redraw:r}){this.#e=t,this.#t=o,this.host=e,this.root=e.shadowRoot,this.chat=t.chat,this.locale=n,this.redraw=()=>this.signal.aborted||r(),this.signal=this.#s.signal}get isReady(){return this.#e.isReady}allows=e=>this.chat.features.includes(e);say=(e,t)=>this.#t.say(e,t);hasText=e=>this.#t.has(e);listed=e=>new Intl.ListFormat(this.
locale,{type:"conjunction"}).format(e);formatTime(e,t){return this.#r.has(e)||this.#r.set(e,new Intl.DateTimeFormat(this.locale,e)),this.#r.get(e).format(t)}personName=e=>!e||e===de?this.say("system"):this.host.people?.nameOf?.(e)||this.chat.nameOf(e);handleOf=e=>this.host.people?.handleOf?.(e)||e;mount(...e){this.root.replaceChildren(a("div",{class:"frame",part:"frame"},e,this.#i,this.#o))}part=e=>this.root.getElementById(e);showDialog(e){this.signal.aborted||(this.#o.append(e),e.showModal())}toast=(e,t="")=>{
let n=this.#i.appendChild(a("div",{class:`toast ${t}`},e));this.later(()=>n.remove(),3e3+60*e.length)};emit(e,t,n=!1){return this.signal.aborted||me(this.host,e,t,n)}tell=e=>{e?.code==="ended"||this.signal.aborted||(e instanceof he||console.error(e),this.toast(e?.message??String(e),"bad"),this.emit("error",{error:e,code:e?.code??"",hint:e?.hint??""}))};guarded=e=>async(...t)=>{try{await e(...t)}catch(n){this.tell(n)}};on(e,t){if(this.signal.aborted)return()=>{};let n=this.chat.on(e,o=>this.signal.
aborted||t(o));return this.atEnd(n),()=>{n(),this.signal.removeEventListener("abort",n)}}listen(e,t,n){e.addEventListener(t,n,{signal:this.signal})}later(e,t){if(this.signal.aborted)return()=>{};let n=()=>{clearTimeout(o),this.#n.delete(n)},o=setTimeout(()=>{n(),e()},t);return this.#n.add(n),n}atEnd(e){this.signal.addEventListener("abort",e)}end(){this.#s.abort();for(let e of this.#n)e();for(let e of this.#o.querySelectorAll("dialog"))e.close();this.root.replaceChildren()}},me=(s,e,t,n=!1)=>s.dispatchEvent(
new CustomEvent(`zmqim-${e}`,{detail:t,cancelable:n,bubbles:!0,composed:!0}));var Mt={requests:["Waiting to join","入群申请"],asked:["You have asked to join. An admin will answer.","已提交申请，请等待管理员处理。"],declined:["An admin has declined your request.","管理员拒绝了您的申请。"],somebodyAsks:["Somebody asks to join {name}.","有人申请加入“{name}”。"],refused_link_not_found:["This link does not work any more.","此链接已失效。"],refused_cannot_join:["You cannot join this group.","您无法加入此群聊。"],refused_group_full:[
"This group is full.","群成员已满。"],refused_role_too_low:["Only admins may do this.","仅管理员可以执行此操作。"],everybody:["All members","所有成员"],off:["Off","关闭"],mute:["Mute","禁言"],youAreMuted:["You cannot write in {name} until {time}.","您在“{name}”中被禁言至 {time}。"],report:["Report","举报"],report_message:["Report this message","举报此消息"],report_user:["Report {name}","举报 {name}"],report_group:["Report this group","举报此群聊"],
reason:["Reason","原因"],reason_spam:["Spam","垃圾信息"],reason_harassment:["Harassment","骚扰"],reason_inappropriate:["Inappropriate content","不当内容"],reason_illegal:["Illegal content","违法内容"],reason_other:["Something else","其他"],reason_words:["A listed word","敏感词"],comment:["What happened? (optional)","补充说明（可选）"],reported:["Thank you. A moderator will look at it.","感谢举报，我们会尽快处理。"],reports:["Reports","举报记录"],outcome_:[
"Open","处理中"],outcome_action_taken:["Handled","已处理"],outcome_dismissed:["Dismissed","已驳回"],outcome_user_erased:["The account is deleted","账号已注销"],reportResolved:["Your report has an answer: {outcome}","您的举报有了结果：{outcome}"],refused_too_many_requests:["Too many requests. Try again later.","请求过多，请稍后再试。"]};var Tt={thread:["Thread","话题"],replyInThread:["Reply in thread","在话题中回复"],inThread:["In a thread","来自话题"],closeThread:["Back to the conversation","返回会话"],oneReply:["1 reply","1 条回复"],replies:["{count} replies","{count} 条回复"],repliesTitle:["Replies","回复"],noReplies:["No replies yet","还没有回复"],newReplies:["New","新回复"],unsentReply:["Not sent","未发送"],noRoot:["The first message is not available.","无法查看原消息。"],follow:[
"Follow","关注"],unfollow:["Unfollow","取消关注"],followedThreads:["Your threads","关注的话题"],unreadThreads:["Unread threads: {count}","{count} 个话题有新回复"],noThreads:["None of your threads has a reply.","您关注的话题还没有回复。"],readThreads:["Mark all as read","全部标为已读"],closeThreads:["Close","关闭"],refused64:["the first message of this thread is not available","此话题的原消息已不可用"]};var Et={...Mt,...Tt,back:["Back to the conversations","返回会话列表"],messages:["Messages","消息"],writeHere:["Write a message","输入消息"],everybody:["Everybody","所有人"],atAll:["all","所有人"],send:["Send","发送"],addMembers:["Add people","添加成员"],noMessages:["No messages yet. Say hello!","还没有消息，打个招呼吧！"],today:["Today","今天"],yesterday:["Yesterday","昨天"],newMessages:["{count} new","{count} 条新消息"],toNewest:["Newest","最新消息"],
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
言"]};function Ke(s){let e=s.closest("[lang]")?.getAttribute("lang"),{host:t}=s.getRootNode();if(!e&&t)return Ke(t);try{return Intl.getCanonicalLocales((e||navigator.language).replaceAll("_","-"))[0]}catch{return"en"}}function St(s,e,t={}){let n=/^zh\b/.test(e)?1:0,o=new Intl.PluralRules(e);return{has:r=>r in t||r in s,say(r,i={}){let l=t[r];return((typeof l=="string"?l:l?.[o.select(Number(i.count))]??l?.other)??s[r]?.[n]??r).replace(/\{(\w+)\}/g,(p,f)=>String(i[f]??p))}}}function ee(){try{return sessionStorage}catch{return}}var Ot=new WeakMap,Ve=new Set;function Je({address:s,uid:e,deviceFlag:t,token:n},o){return o??(n?JSON.stringify([s,e,t]):null)}function Nt(s,e){let t=Je(s,e),n=c=>c.login===t&&c.host.token===s.token&&c.host.isConnected,o=e?Ot.get(e):[...Ve].find(n)?.holder,r=o?.chat?o:new vt(e?{chat:e}:At(s));r.start(),e||Ot.set(r.chat,r);let i=pe(r),l={host:s,login:t,holder:r,renew(){e||(r.source=At(s))},end(){Ve.delete(l),i()}};return Ve.add(l),l}function At({address:s,uid:e,deviceFlag:t,token:n,options:o}){if(typeof n!=
"function")throw new TypeError("token must be a function that returns the user's token");async function r(){try{return await n()}catch(c){let d="Check the call to your backend that the token function makes.";throw new he("token_failed",`the token function has failed: ${c}`,{status:0,hint:d})}}let i=o?.offline?void 0:ee(),l={address:s??"",uid:e||void 0,deviceFlag:t,token:r};return{threads:kt,lifecycle:yt(),storage:i,...o,...l}}var qs={login_failed:"Check the token, and uid and deviceFlag. A JWT must fit the table [jwt] of the topology.",no_token:"Let the token function return a string.",no_uid:"Check what the token function returns. For a token that is no JWT, set the attribute uid.",not_zmqim:"Set the attribute address to the gateway's HTTP listener that has me or me_only.",no_listener:"Add a ws:// or wss:// listener to the gateway.",no_secure_listener:"Add a wss:// listener, or let the ws:// listener advertise the w\
ss:// address of your proxy.",no_socket:"Check the listener's advertise and certificate, and connect-src of the page's content policy."};function Ct(s,e){let{chat:t}=s,n=!1,o=!1,r=null;function i(d){s.signal.aborted||d?.code===r?.code||(r=d,e(d))}async function l(){let d=t.state==="lost"&&await Gs(t,n,s.signal);o=!1,d&&t.state==="lost"&&i(d)}function c(){n||=t.state==="online",t.state==="online"?i(null):t.state==="ended"?i(t.problem?Qe(t.problem):Us):t.state==="lost"&&!o&&(o=!0,s.later(l,1e3))}s.
on("state",c),c()}var Us={error:null,code:"closed",hint:""};function Qe(s){let e=s.status===404?"not_zmqim":s.code||"refused";return{error:s,code:e,hint:qs[e]??s.hint}}async function Gs({problem:s,meAddress:e},t,n){let o={error:s,code:"lost",hint:"The client connects again by itself."};if(t&&(s.code==="unreachable"||!navigator.onLine))return o;if(s.code!=="unreachable"&&s.code!=="no_socket")return Qe(s);let r=(c,d)=>Ws(new URL(c,`${e}/`),d,n),i=!!await r("client/index.js",{mode:"no-cors"});if(s.
code==="no_socket")return i&&(await r("../readyz"))?.status!==503?Qe(s):o;if(!i){let c="Check the attribute address, that the gateway runs, and connect-src of the page's content policy.";return{error:s,code:"unreachable",hint:navigator.onLine?c:`The browser says that it is offline. ${c}`}}if(await r("route"))return o;let l=`Add "${location.origin}" to cors_origins of the gateway's listener. If it is there, check the attribute address.`;return{error:s,code:"no_cors",hint:l}}function Ws(s,e,t){let n=AbortSignal.
any([t,AbortSignal.timeout(5e3)]);return fetch(s,{...e,cache:"no-store",signal:n}).catch(()=>null)}var Ys=globalThis.HTMLElement??class{},Xs=5e3,ge=new Map;function ur(s,e){globalThis.customElements&&!customElements.get(s)&&customElements.define(s,e)}function Ks(s){return ge.has(s)||(ge.set(s,new CSSStyleSheet),ge.get(s).replaceSync(s)),ge.get(s)}var S=class extends Ys{static observedAttributes=["address","uid","device-flag","lang"];static builtInTexts=Et;#e={};#t=!1;#s=null;#n=null;#r=[];#i=null;#o=null;#a=0;#c=0;#d=new MutationObserver(()=>this.#h());static addProperties(e,t){for(let n of t)
Object.defineProperty(e.prototype,n,{get(){return this.#e[n]},set(o){this.#e[n]=o??void 0,this.#h()}})}static addAttributes(e,t){for(let[n,o]of Object.entries(t)){let r=n.replace(/[A-Z]/g,i=>`-${i.toLowerCase()}`);Object.defineProperty(e.prototype,n,{get(){return this.getAttribute(r)?o(this.getAttribute(r)):void 0},set(i){i==null?this.removeAttribute(r):this.setAttribute(r,i)}})}}constructor(){super(),this.attachShadow({mode:"open"}).adoptedStyleSheets=this.constructor.styles.map(Ks)}get chat(){
return this.#l(),this.#n?.holder.chat??null}set chat(e){this.#e.chat=e??void 0,this.#h()}get view(){return this.#l(),this.#o}connectedCallback(){for(let e of Object.keys(this).filter(t=>t in Object.getPrototypeOf(this))){let t=this[e];delete this[e],this[e]=t}this.#d.observe(document.documentElement,{attributeFilter:["lang"]}),this.#o?.takeMove?.(),this.#h()}disconnectedCallback(){this.#d.disconnect(),this.#h()}attributeChangedCallback(){this.#h()}showWithoutClient(e,t){}#h(){this.#t=!0,queueMicrotask(
()=>this.#l())}#l(){if(!this.#t)return;this.#t=!1;let e=this.isConnected?Je(this,this.#e.chat):null,t=null;e===this.#s&&this.#n&&this.#f?this.#n.renew():t=this.#u(e),clearTimeout(this.#c);let n=Ke(this),o=[this.#n?.holder,n,JSON.stringify(this.texts)];if(o.every((c,d)=>c===this.#r[d])&&this.#o)return this.#m();let i=o[0]===this.#r[0]?this.#o?.place:null;if(this.#r=o,this.#i?.end(),this.#i=this.#o=null,!this.isConnected)return;let l=St(this.constructor.builtInTexts,n,this.texts);this.#n?this.#g(n,
l,i):this.#p(l,t)}get#f(){return!!this.#e.chat||typeof this.token=="function"}#u(e){this.#n?.end(),this.#n=null,this.#s=e;try{return e&&(this.#n=Nt(this,this.#e.chat)),null}catch(t){return{error:t,code:"wrong_options",hint:"Check the attribute address and the property token."}}}#p(e,t){if(this.setAttribute("state",t?"ended":"connecting"),this.showWithoutClient(e,t),this.#b(0),t)return this.#w(t);let n=()=>console.warn(`zmqim: <${this.localName}> waits for its property token or chat.`);this.#c=setTimeout(
n,Xs)}#g(e,t,n){let{holder:o}=this.#n,r=this.#i=new ue(this,o,{locale:e,texts:t,redraw:()=>this.#m()}),i=this.#o=this.createView(r,n);r.atEnd(o.subscribe(r.redraw)),Ct(r,l=>{i.showProblem?.(l),l?.error&&this.#w(l)}),r.redraw()}#m(){let{chat:e}=this.#i;this.getAttribute("state")!==e.state&&this.setAttribute("state",e.state),this.#o?.draw(),this.#b(e.unread)}#b(e){e!==this.#a&&(this.#a=e,me(this,"unread",{count:e}))}#w(e){let{error:t,code:n,hint:o}=e;console[n==="lost"?"warn":"error"](`zmqim: ${n}\
: ${t.message}. ${o}`),me(this,"error",e)}};S.addAttributes(S,{address:String,uid:String,deviceFlag:Number,theme:String});S.addProperties(S,["token","options","texts"]);var Vs=`
:host { display: inline-block; vertical-align: middle; }
:host([hidden]) { display: none; }
.unread {
  display: block; box-sizing: border-box; min-width: 20px; padding: 0 6px; border-radius: 10px;
  background: var(--_accent); color: var(--_on-accent); font: 700 12px/20px var(--_font); text-align: center;
}
.unread:empty { display: none; }
`,Lt=class extends S{static styles=[fe,Vs];createView(e){let t=a("span",{class:"unread",part:"badge",role:"img"});return e.root.replaceChildren(t),{draw(){let n=e.chat.unread;t.textContent=n>99?"99+":n||"",t.setAttribute("aria-label",e.say("unread",{count:n}))}}}};var Rt=`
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
:is(#back, #close-thread, .menu-item.reply, .menu-item.forward):dir(rtl) svg { scale: -1 1; }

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
`;var zt=`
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
  border-block-end: 1px solid var(--md-line); font-size: 0.85em; user-select: none;
}
.markdown .md-copy {
  flex: none; min-block-size: 28px; padding: 0 0.95em; border: 0; background: none; color: inherit; font: inherit; cursor: pointer;
}
.markdown .md-copy:hover { text-decoration: underline; }
`;var Pt=`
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
  float: inline-end; display: inline-flex; align-items: center; gap: 4px; margin-block: 6px -2px; margin-inline: 12px 0;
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
${zt}
`;var It=`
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
`;var te={hour:"numeric",minute:"2-digit"},Js={weekday:"short"},Qs={day:"numeric",month:"short"};function W(s,{reason:e,code:t,message:n,retryAfter:o},r=0){if(o)return s.say("refusedLimit",{when:Zs(s,o)});if(t==="file_too_large"&&r)return s.say("refusedSize",{size:se(s,r)});let i=[`refused_${t}`,`refused${e}`].find(l=>s.hasText(l));return i?s.say(i):n}function Zs(s,e){let[t,n]=e<120?[1,"second"]:e<7200?[60,"minute"]:[3600,"hour"];return new Intl.RelativeTimeFormat(s.locale).format(Math.ceil(e/t),n)}
var Dt=["B","KB","MB","GB"];function se(s,e){let t=Math.max(0,Dt.findLastIndex((n,o)=>e>=1024**o));return`${(e/1024**t).toLocaleString(s.locale,{maximumFractionDigits:1})} ${Dt[t]}`}var be=s=>`${Math.floor(s/60)}:${String(Math.floor(s%60)).padStart(2,"0")}`,Y=(s,{name:e,kind:t})=>e||s.say(t);function Ft(s,e){let t=(new Date().setHours(0,0,0,0)-new Date(e).setHours(0,0,0,0))/864e5;return t<1?s.formatTime(te,e):s.formatTime(t<7?Js:Qs,e)}var X=3600,we=24*X,en=50,tn={dateStyle:"medium",timeStyle:"short"},I=(s,e)=>s.formatTime(tn,e);function Ze(s,e){let t=[[we,"day"],[X,"hour"],[60,"minute"],[1,"second"]],[n,o]=t.find(([r])=>e%r===0);return new Intl.NumberFormat(s.locale,{style:"unit",unit:o,unitDisplay:"long"}).format(e/n)}function et(s){let e;return function t(n){if(clearTimeout(e),s.querySelector(":is(button, label):active")){e=setTimeout(t,en,n);return}let o=s.getRootNode(),r=o.activeElement?.id;s.replaceChildren(...n),r&&o.getElementById(
r)?.focus()}}function K(s,e,t,n=""){let o=a("div",{class:"stack"}),r=a("p",{class:"hint bad",role:"alert"}),i={class:"icon-button close-panel","aria-label":s.say("close"),onclick:()=>d.close()},l=a("h2",{class:"truncate grows"},e),c=a("div",{class:"line"},l,a("button",i,b("close"))),d=a("dialog",{class:"dialog details panel","aria-label":e},c,o,r),p=w=>r.textContent=W(s,w),f=et(o),u=0;async function m(){let w=++u,y=await t(h);w===u&&f(y.flat().filter(Boolean))}let h=w=>async({target:y})=>{r.textContent=
"";try{await w(y,d)}catch(k){p(k)}d.open&&await m().catch(p)},g=s.on("event",({type:w,data:y})=>{w.endsWith(".updated")&&y.channel_id===n&&m().catch(p)});d.addEventListener("close",()=>{g(),d.remove()}),s.showDialog(d),m().catch(p)}var R=(s,e,t,n="")=>a("button",{type:"button",class:`button small ${n}`,"data-action":e,onclick:t},s.say(e)),B=(...s)=>a("div",{class:"row end"},s),C=(s,e,t)=>a("label",{class:"line"},a("span",{class:"grows"},s.say(e)),t),D=(s,e,t,n,o)=>a("select",{id:s,onchange:o},e.
map(r=>a("option",{value:r,selected:r===t},n(r))));function $t(s,e){s.on("event",({type:t,data:n})=>{let o=t==="report.resolved"?s.say("reportResolved",{outcome:s.say(`outcome_${n.outcome}`)}):sn(s,n);o&&e(n)&&s.toast(o)})}function sn(s,{kind:e,channel_id:t,uids:n,until:o}){return e==="declined"?s.say("declined"):e==="requests"&&!s.root.querySelector(".panel")?s.say("somebodyAsks",{name:s.chat.group(t).title}):e==="mute"&&n.includes(s.chat.uid)&&o>Date.now()?s.say("youAreMuted",{name:s.chat.group(t).title,time:I(s,o)}):""}var V=s=>s.isComposing||s.keyCode===229;function jt(s){let e=!1,t=0,n=performance.now();async function o(){e||document.hidden||!s.isReady||(e=!0,t=performance.now(),await s.chat.readPresence({all:!1}).catch(s.tell),e=!1)}function r(){let l=performance.now();(l-n<6e4||l-t>=6e4)&&o(),s.later(r,5e3)}s.later(r,5e3);let i=()=>n=performance.now();for(let l of["keydown","pointerdown","pointermove","visibilitychange"])s.listen(l==="keydown"?s.root:document,l,i);s.on("message",i),s.listen(document,"visibilitychange",o),s.on("state",o),s.chat.ready.
then(o,()=>{})}var nn={banned:"banned",logged_out:"elsewhere",closed:"elsewhere",login_failed:"loginRefused",no_token:"loginRefused",no_uid:"loginRefused",no_listener:"noListener",no_secure_listener:"noSecureListener",no_socket:"noSocket"},xe=class{#e;#t=a("p",{id:"connection",class:"connection",part:"connection",role:"status",hidden:!0});#s=a("p",{class:"idle"});constructor(e,...t){this.#e=e,e.mount(this.#t,a("div",{id:"panes",class:"panes"},t,this.#s)),on(e),e.listen(e.root,"click",n=>{let o=n.target.closest?.(
"a[target=_blank]")?.href;o&&!e.emit("link",{href:o},!0)&&n.preventDefault()}),e.on("error",n=>(n.status!==0||e.chat.state==="online")&&e.tell(n)),e.listen(window,"beforeunload",n=>e.chat.hasUnsavedFiles&&n.preventDefault()),jt(e)}drawIdle(e){let{isReady:t,say:n}=this.#e;this.#s.hidden=e===null;let o=t?e:this.#t.hidden&&"connecting";this.#s.textContent=o?n(o):""}showProblem(e){let t=this.#e;if(!e&&!this.#t.hidden&&t.toast(t.say("again")),this.#t.hidden=!e,e){let n=t.chat.state==="ended",{message:o="",
hint:r=""}=e.error??{},i=n?"unavailable":t.isReady?"lost":"unreachable",l=t.say(nn[e.code]??i,{name:t.chat.uid,why:o,address:r}),c=()=>this.#n();this.#t.replaceChildren(l,n?a("button",{class:"button small",onclick:c},t.say("reconnect")):"")}t.redraw()}#n(){this.#e.emit("reconnect",{},!0)&&this.#e.chat.connect().catch(()=>{})}};function on(s){for(let e of["keydown","keypress","keyup"])s.listen(s.root,e,t=>{let{target:n,key:o,ctrlKey:r,metaKey:i}=t;if(n.getRootNode()!==s.root||o==="Tab")return;let l=(r||
i)&&!t.getModifierState("AltGraph");(n.matches("input, textarea, select")&&!l&&o!=="Escape"||t.defaultPrevented||V(t)||n.closest("dialog"))&&t.stopPropagation()})}var rn=6,an=6e4,ye=new Map,v=(s,e)=>e.type===x?s.personName(e.id):e.title??e.id,ln={ø:"o",ł:"l",đ:"d",ı:"i",æ:"ae",œ:"oe",ħ:"h",ð:"d",ß:"ss",ς:"σ"},q=s=>s.normalize("NFKD").replace(new RegExp("\\p{M}","gu"),"").toLowerCase().replace(/[^ -~]/g,e=>ln[e]??e),J=(s,e)=>q(s).includes(q(e));function ne(s,e){let{avatar:t=""}=e.type===x?s.chat.profile(e.id):e;return N(t)?s.chat.avatarAddress(t):null}function O(s,e,t=e.isOnline,n=v(s,e)){let o=s.handleOf(n),r=[...e.id].reduce((f,u)=>(31*f+(u.codePointAt(
0)??0))%9973,0),i=`face ${e.type===P?"group":""} colour-${r%rn+1}`,l=t&&a("span",{class:"online"}),c=ne(s,e);function d({target:f}){ye.set(c,performance.now()),f.remove()}performance.now()-ye.get(c)>an&&ye.delete(c);let p=c&&!ye.has(c)&&a("img",{src:c,alt:"",onerror:d});return a("span",{class:i,part:"face","aria-hidden":"true"},[...o][0]?.toUpperCase(),p,l)}var cn=20,dn=1500,Ht=20,hn=200,Bt=/[,，、;\n]/,qt=(s,e)=>e!==s.chat.uid&&e!==de&&(s.host.people?.isOffered?.(e)??!0);async function Ut(s,e){let{conversations:t}=s.chat,n=new Map;function o(l){for(let{uid:c,name:d}of l)qt(s,c)&&n.set(c,d||c);e()}o(t.flatMap(l=>l.type===x?{uid:l.id,name:s.personName(l.id)}:l.members));let r=t.filter(l=>l.type!==x&&!l.isDisbanded&&s.allows("members")),i=async l=>o((await s.chat.call("/channel/members",bt(l))).members);return await wt(dn,Promise.allSettled(r.slice(
0,cn).map(i))),n}var ve=s=>s.split(Bt).map(e=>e.trim()).filter(Boolean);function Gt(s,e,t){let[n,o]=tt(s,e,t);if(o)throw new Error(s.say("unclearName",{name:e}));if(!n&&q(e)===q(s.personName(s.chat.uid)))return s.chat.uid;if(n)return n;if(s.host.findPeople)throw new Error(s.say("unknownName",{name:e}));let r=s.host.people?.uidFor?.(e)??e;if(!xt.test(r))throw new Error(s.say("wrongName",{name:r}));return r}function tt(s,e,t){return t.has(e)?[e]:[...t.keys()].filter(n=>[t.get(n),s.handleOf(n)].map(
q).includes(q(e)))}function Wt(s,e,t,n){let o=a("div",{class:"people-offers",role:"group","aria-label":s.say("knownPeople")}),r=()=>e.value.split(Bt).at(-1),i=()=>ve(e.value.slice(0,e.value.length-r().length)),l={words:null,uids:[]},c=()=>{};async function d(){let h=r().trim();if(!e.isConnected||h===l.words)return;let g=(await s.host.findPeople(h)).filter(({uid:w})=>qt(s,w)).slice(0,Ht);if(h===r().trim()){for(let{uid:w,name:y}of g)t.set(w,y||w);l={words:h,uids:g.map(({uid:w})=>w)},m()}}function p(){
c(),s.host.findPeople&&(c=s.later(s.guarded(d),hn))}function f(h){let g=t.get(h),w=ve(g)[0]===g&&String(tt(s,g,t))===h;e.value=[...i(),w?g:h,""].join(", "),e.dispatchEvent(new Event("input")),e.focus()}let u=([h,g])=>a("button",{type:"button",onclick:()=>f(h)},O(s,{type:x,id:h},!1,g),a("span",{class:"truncate"},g),g!==h&&a("span",{class:"truncate muted small"},h));function m(){let h=r().trim(),g=new Set([...n,...i().flatMap(k=>tt(s,k,t))]),w=(k,H)=>l.words===h&&l.uids.includes(k)||J(H,h)||J(s.handleOf(
k),s.handleOf(h)),y=[...t].filter(([k,H])=>!g.has(k)&&w(k,H));o.replaceChildren(...y.slice(0,Ht).map(u)),o.hidden=y.length===0}return e.addEventListener("input",m),e.addEventListener("input",p),m(),p(),o}async function Jr(s,{title:e,button:t,members:n}){let o=a("input",{id:"people",required:!0,autocomplete:"off"}),r=await Ut(s,()=>o.dispatchEvent(new Event("input")));if(s.root.querySelector("dialog[open]"))return null;let i=a("input",{id:"group-name",autocomplete:"off",maxlength:60}),l=s.allows("groups"),c=()=>[...new Set(ve(o.value))],d=U(s,"group-name","groupName",i);d.hidden=!0,o.addEventListener("input",()=>{d.hidden=!!n||!l||c().length<2,i.placeholder=[...s.listed(c())].slice(0,50).join("")});
let p=Wt(s,o,r,n?.map(({uid:f})=>f)??[]);return F(s,{title:e,button:t,fields:[U(s,"people","people",o,l?"peopleHint":"personHint"),p,d],read(){let f=[...new Set(c().map(u=>Gt(s,u,r)))];if(f.length>1&&!l)throw new Error(s.say("onlyOnePerson"));return f.length?{people:f,name:i.value.trim()||i.placeholder}:null}})}function Qr(s,e,t,n,o=null){let r=a("input",{id:"new-name",value:n,autocomplete:"off",maxlength:128}),i=[...[o].flat(),U(s,"new-name",t,r)],l=F(s,{title:s.say(e),button:s.say("change"),fields:i,
read:()=>r.value.trim()});return r.focus(),r.select(),l}function Yt(s,e){let t=a("select",{id:"target"},e.map(o=>a("option",{},v(s,o)))),n=[U(s,"target","forwardTo",t)];return F(s,{title:s.say("forward"),button:s.say("send"),fields:n,read:()=>e[t.selectedIndex]})}var Xt=(s,e,t)=>F(s,{title:e,button:t,fields:[],read:()=>!0});function U(s,e,t,n,o){return o&&n.setAttribute("aria-describedby",`${e}-hint`),a("div",{class:"field"},a("label",{for:e},s.say(t)),n,o&&a("p",{class:"hint",id:`${e}-hint`},s.
say(o)))}function F(s,{title:e,button:t,fields:n,read:o}){let r=a("p",{class:"hint bad",role:"alert",hidden:!0}),i=a("form",{},a("h2",{id:"dialog-title"},e),n,r,a("div",{class:"row end"},a("button",{type:"button",class:"button",onclick:()=>l.close()},s.say("cancel")),a("button",{class:"button primary"},t))),l=a("dialog",{class:"dialog","aria-labelledby":"dialog-title"},i);return s.showDialog(l),new Promise(c=>{function d(p){l.close(),l.remove(),c(p)}i.addEventListener("submit",p=>{p.preventDefault();
try{d(o())}catch(f){r.textContent=f.message,r.hidden=!1}}),l.addEventListener("close",()=>d(null))})}var pn=200,fn=400,Kt=(s,{typers:e})=>e.length?s.say("typing",{names:s.listed(e.map(s.personName))}):"",ke=({payload:s})=>typeof s.type=="number"?s.type:"?",A=s=>ke(s)>=1e3||s.isDeleted;function un({payload:s}){return(Array.isArray(s.extra)?s.extra.slice(0,pn):[]).map(t=>t?.uid).filter(t=>t&&typeof t=="string")}function si(s,{type:e,last:t},n){if(!t)return"";let o=_(s,t,n).slice(0,200);return A(t)?o:t.sender===n?s.say("you",{text:o}):e===P?s.say("says",{name:M(s,t.sender,n),text:o}):o}var T=({text:s,
file:e})=>e?e.caption:s,mn=s=>s.slice(0,fn).replace(/\*\*|~~|`+|^(?:#+|>|[-*]) /gm,"").replace(/!?\[([^[\]]*)\]\([^\s()]*\)/g,"$1").replace(/\B\*([^\s*][^\n*]*)\*\B/g,"$1"),st=({host:s},e)=>!!(e.stream||e.text)&&!!(s.usesMarkdown?.(e)??e.stream);function _(s,e,t){let{payload:n,stream:o,sender:r,text:i,file:l}=e;if(o||i)return(st(s,e)?mn(i):i)||"…";if(e.revoker)return s.say("recalled",{name:M(s,e.revoker,t)});if(e.isDeleted)return s.say("deleted");if(s.hasText(`type${ke(e)}`))return s.say(`type${ke(
e)}`);if(l)return[l.kind==="file"?Y(s,l):s.say(l.kind),T(e)].filter(Boolean).join(" · ");if(n.type===1001||n.type===1002){let c=un(e).map(p=>M(s,p,t)),d=M(s,r,t);return s.say(n.type===1001?"created":"added",{name:d,people:s.listed(c)})}return n.type===1?"":s.say("otherType",{type:ke(e)})}var M=(s,e,t)=>e===t?s.say("self"):s.personName(e);var gn=[0,10,30,60,300,X],bn=[600,X,we,7*we];function ai(s,e){K(s,s.say("rules"),async t=>{let{rights:n,hideHistory:o,slowSeconds:r}=await e.rules(),i=m=>t(h=>e.admin.setRules(m(h))),l=m=>s.say(m==="admin"?"onlyAdmins":"everybody"),c=([m,h])=>{let g=i(({value:w})=>({rights:{[m]:w}}));return C(s,`right_${m}`,D(`right-${m}`,["member","admin"],h,l,g))},d=[...new Set([...gn,r])],p=m=>m?Ze(s,m):s.say("off"),f=i(({value:m})=>({slowSeconds:Number(m)})),u=i(({checked:m})=>({hideHistory:m}));return[s.allows(
"joining")&&Object.entries(n).map(c),s.allows("reports")&&C(s,"slowMode",D("slow-mode",d,r,p,f)),s.allows("joining")&&C(s,"hideHistory",a("input",{id:"hide-history",type:"checkbox",checked:o,onchange:u}))]},e.id)}function Vt(s,e,t){let n=s.personName(t),o=D("mute-seconds",bn,X,i=>Ze(s,i));async function r(i,l){let c=a("input",{id:"recall-all",type:"checkbox"}),d={title:s.say("expelSure",{name:n}),button:s.say("expel"),fields:[C(s,"recallAll",c)]};await F(s,{...d,read:()=>!0})&&(await e.remove([t],
{forGood:!0,recall:c.checked}),l.close())}K(s,s.say("measuresOf",{name:n}),async i=>{let l=(await e.rules()).muted.find(c=>c.uid===t);return[l?a("p",{},s.say("mutedUntil",{time:I(s,l.until)})):C(s,"muteSeconds",o),B(R(s,"expel",i(r),"danger"),R(s,l?"unmute":"mute",i(()=>e.admin.mute([t],l?0:Number(o.value)))))]})}var wn=["spam","harassment","inappropriate","illegal","other"];async function _e(s,e,t){let n=t?"message":e.type===x?"user":"group",o=D("reason",wn,"spam",l=>s.say(`reason_${l}`)),r=a("input",{id:"comment",maxlength:1e3,autocomplete:"off"});await F(s,{title:s.say(`report_${n}`,{name:s.personName(e.id)}),button:s.say("report"),fields:[U(s,"reason","reason",o),U(s,"comment","comment",r)],read:()=>!0})&&(await e.report(o.value,{message:t,comment:r.value}),s.toast(s.say("reported")))}function mi(s){
let e=({outcome:t,note:n,groupOutcome:o})=>[a("p",{},a("span",{class:`badge ${t?"good":""}`},s.say(`outcome_${t}`))),o?a("p",{class:"muted small"},s.say("answerOfGroup")):null,n?a("p",{},n):null];K(s,s.say("myReports"),async()=>Jt(s,await s.chat.reports(),e))}function gi(s,e){K(s,s.say("reports"),async t=>{let n=(r,i)=>R(s,i,t(()=>e.admin.resolve(r,i))),o=({id:r,uid:i})=>{let l={class:"button small","data-action":"measures",onclick:()=>Vt(s,e,i)},c=s.personName(i);return B(a("button",l,s.say("me\
asuresOf",{name:c})),n(r,"dismissed"),n(r,"action_taken"))};return Jt(s,await e.admin.reports(),o)})}function Jt(s,e,t){return e.length?e.map(n=>{let{uid:o,reason:r,time:i,message:l,comment:c}=n;return a("div",{class:"entry"},a("strong",{class:"truncate"},`${o?s.personName(o):s.say("aGroup")} · ${s.say(`reason_${r}`)}`),a("p",{class:"muted small"},I(s,i)),l&&a("blockquote",{},_(s,l,s.chat.uid)),c?a("q",{},c):null,t(n))}):[a("p",{class:"muted"},s.say("noReports"))]}var Qt=(s,{type:e})=>(e===x?["settings","blocks","reports"]:["settings","members","reports"]).some(s.allows);function Zt(s,e,t){let n=a("div",{class:"stack"}),o=a("p",{class:"hint bad",role:"alert"}),r=a("dialog",{class:"dialog details","aria-labelledby":"details-title"},n,o),i=et(n),l="",c=u=>async({target:m})=>{o.textContent="";try{await u(m)}catch(h){o.textContent=h.code==="last_owner"?s.say("lastOwner"):h.message,l="",p()}};async function d(){await Xt(s,s.say("deleteChatSure"),s.say("deleteC\
hat"))&&(r.close(),await t.deleteOpen())}function p(){let{title:u,notify:m,isPinned:h,role:g,members:w,isDisbanded:y,isGone:k,type:H}=e;k&&r.close();let js=H===x?s.chat.blocked:w.map(({uid:ce})=>[s.personName(ce),s.chat.profile(ce).avatar]),{onlineUids:ut}=e,Hs=H===x?ut:w.map(({uid:ce})=>ut.includes(ce)),mt=JSON.stringify([u,ne(s,e),m,h,g,w,y,js,Hs]);if(mt===l)return;l=mt;let gt=t&&R(s,"deleteChat",s.guarded(d),"danger"),Bs=[xn(s,e,()=>r.close()),...yn(s,e,c),...H===x?[vn(s,e,c),B(ts(s,e,c),gt)]:
kn(s,e,c,t,gt)];i(Bs.filter(Boolean))}let f=s.on("change",p);r.addEventListener("close",()=>{f(),r.remove()}),p(),s.showDialog(r)}var xn=(s,e,t)=>a("div",{class:"line"},O(s,e),a("h2",{id:"details-title",class:"truncate grows"},v(s,e)),a("button",{id:"close-details",class:"icon-button","aria-label":s.say("close"),onclick:t},b("close"))),es=(s,e,t)=>a("input",{id:s,type:"checkbox",checked:e,onchange:t});function yn(s,e,t){if(!s.allows("settings"))return[];let n=t(({value:r})=>e.configure({notify:r})),
o=t(({checked:r})=>e.configure({pinned:r}));return[C(s,"notify",D("notify",["all","mentions","none"],e.notify,s.say,n)),C(s,"keepOnTop",es("keep-on-top",e.isPinned,o))]}function vn(s,{id:e},t){if(!s.allows("blocks"))return null;let n=t(({checked:o})=>s.chat.block([e],o));return C(s,"block",es("block",s.chat.blocked.includes(e),n))}var ts=(s,e,t)=>s.allows("reports")&&R(s,"report",t(()=>_e(s,e)));function kn(s,e,t,n,o){let r=e.members.map(d=>_n(s,e,d,n?.memberControls(e,d,t))),[i,l]=n?.groupButtons(
e,t)??[[],[]],c=e.hasMoreMembers&&R(s,"moreMembers",t(()=>e.loadMoreMembers()));return[r.length>0&&a("ul",{class:"members","aria-label":s.say("people")},r),B(c&&Object.assign(c,{id:"moreMembers"}),...i.length?i:[e.type===P&&ts(s,e,t)],o,...l)]}function _n(s,e,{uid:t,role:n},o){return a("li",{class:"line"},O(s,{type:x,id:t,isOnline:e.onlineUids.includes(t)}),a("span",{class:"truncate grows",title:t},s.personName(t)),o?.role||n!=="member"&&a("span",{class:"badge"},s.say(n)),o?.buttons)}function oe(s,e,t){let n=s.say(t);return a("span",{class:`state is-${t}`,role:"img","aria-label":n,title:n},b(e))}function $(s,...e){e.some((t,n)=>!t.isEqualNode(s.children[n]))&&s.replaceChildren(...e)}function E(s,e){let t=s.getRootNode(),n=t.activeElement,o=new Set(e);for(let r of[...s.children])o.has(r)||r.remove();e.forEach((r,i)=>{s.children[i]!==r&&s.insertBefore(r,s.children[i]??null)}),n!==t.activeElement&&n?.isConnected&&n.focus({preventScroll:!0})}function L(s,e,t,n){let o=s.say(n);return a(
"button",{id:e,type:"button",class:"icon-button","aria-label":o,title:o},b(t))}function ss(s,e){return e?new Date(e).toDateString()===new Date().toDateString()?s.say("seenToday",{time:s.formatTime(te,e)}):s.say("seen",{time:I(s,e)}):""}function Ni(s){if(!s.allows("last_seen"))return null;let e=a("p",{class:"hint bad",role:"alert"}),t=a("input",{id:"hide-last-seen",type:"checkbox",onchange:()=>n(t.checked)});async function n(r){t.disabled=!0;try{r!==void 0&&await s.chat.hideLastSeen(r),t.checked=r??(await s.chat.call("/user/last_seen")).hidden,e.textContent=""}catch(i){t.checked=
r===!1,e.textContent=i.message}t.disabled=!1}n();let o=a("label",{class:"line"},a("span",{class:"grows"},s.say("hideLastSeen")),t);return a("div",{},o,e)}async function Me(s,e){(navigator.clipboard?await navigator.clipboard.writeText(e).then(()=>!0,()=>!1):Mn(s,e))?s.toast(s.say("copiedText")):s.toast(s.say("notCopied"),"bad")}function Mn(s,e){let t=s.root.activeElement,n=a("textarea",{class:"visually-hidden",readonly:!0},e);s.root.append(n),n.select();let o=document.execCommand("copy");return n.remove(),t?.focus(),o}var Tn=["👍","❤️","😂","😮","🎉","🙏"],En=10,Te=8,ns=({time:s},e)=>Date.now()-s<1e3*e,nt=({uid:s,timeLimits:e},t)=>t.sender===s&&!t.stream&&!!(t.id&&(t.text||t.file))&&ns(t,e.edit);function os(s,e,t,n,o){let r=n.sender===s.chat.uid,i=t.role!=="member"&&s.allows("groups")||r&&ns(n,s.chat.timeLimits.recall),l=(f,...u)=>()=>{p.close(),f(n,...u)},c=(f,u=f,m=f)=>a("button",{class:`menu-item ${f}`,onclick:l(o[f])},b(m),s.say(u)),d=Tn.map(f=>{let u=!!n.reactions?.some(h=>h.emoji===f&&h.mine),
m=l(o.react,f,!u);return a("button",{"aria-pressed":String(u),onclick:m},f)}),p=a("dialog",{class:"menu","aria-label":s.say("actions")},a("div",{class:"menu-emojis"},d),c("reply"),s.chat.hasThreads&&!!(t.threads&&o.thread)&&c("thread","replyInThread","chat"),!!T(n)&&c("copy","copyText"),c("forward"),c("pin",n.isPinned?"unpin":"pin"),nt(s.chat,n)&&c("edit"),i&&c("recall"),!r&&s.allows("reports")&&c("report","report","warning"),r&&Sn(s,t,n));p.addEventListener("click",f=>f.target===p&&p.close()),p.
addEventListener("close",()=>p.remove()),s.showDialog(p),On(p,e.getBoundingClientRect())}function Sn(s,e,t){let n=a("p",{class:"menu-readers muted small truncate"},"…");return e.readers(t,En).then(({count:o,uids:r})=>{n.textContent=o?s.say("readBy",{count:o,names:s.listed(r.map(s.personName))}):s.say("notRead"),n.title=n.textContent},()=>n.remove()),n}function On(s,{left:e,top:t,bottom:n}){let{offsetWidth:o,offsetHeight:r}=s,i=Math.max(Te,Math.min(e,innerWidth-o-Te)),l=n+r+Te<innerHeight?n:t-r;
s.style.setProperty("--left",`${i}px`),s.style.setProperty("--top",`${Math.max(Te,l)}px`)}function rs(s,e,t){async function n(i){let{open:l}=e,c=s.chat.conversations.filter(p=>p!==l&&!p.isDisbanded),d=await Yt(s,[...c,l]);d&&(d.forward(i),e.hasInbox?await e.choose(d):s.toast(s.say("forwarded",{name:v(s,d)})))}let r=Object.fromEntries(Object.entries({jump:i=>e.jump(i),retry:i=>e.open.retry(i),discard:i=>e.open.discard(i),menu:(i,l)=>os(s,i,e.open,l,e.thread?{...r,thread:null}:r),thread:i=>e.chooseThread(e.open.thread(i)),reply:i=>t.reply(i),copy:i=>Me(s,T(i)),forward:n,edit:i=>t.edit(
i),recall:i=>e.open.recall(i),stop:i=>e.open.stop(i),report:i=>_e(s,e.open,i),react:(i,l,c)=>e.open.react(i,l,c),pin:i=>e.open.pin(i,!i.isPinned)}).map(([i,l])=>[i,s.guarded(l)]));return r}var re=(s,e)=>s.say(["noReplies","oneReply"][e]??"replies",{count:e}),ot=(s,{isUnread:e,isMentioned:t})=>e?`${t?"@ ":""}${s.say("newReplies")}`:"";function is(s,e,t,n){let o=n.some(({sequence:i})=>i===e.sequence);return!e.thread&&!e.threadRoot&&!o?null:{text:e.thread?re(s,e.thread.count):s.say(e.threadRoot?"inThread":"thread"),hasUnsent:o,news:ot(s,t.thread(e))}}function as(s,e,{text:t,news:n,hasUnsent:o},r){return e??=a("div",{class:"thread-row"},a("button",{class:"thread-link",onclick:r})),e.firstChild.
replaceChildren(b("chat"),a("span",{},t),n&&a("span",{class:"unread"},n),o?a("span",{class:"unread quiet"},s.say("unsentReply")):""),e}var An=10,Nn=200,ls=s=>Xe(s).slice(0,Nn),cs=({stream:s,sender:e,payload:t},{type:n,role:o},r)=>!!s?.isOpen&&(n===x||[e,t.asker].includes(r)||["owner","admin"].includes(o));function ds(s,e,t,{stop:n}){let o=()=>a("button",{class:"button small",onclick:()=>n(t)},s.say("stopAnswer"));return e.stop??=a("div",{class:"stop-answer"},o())}function hs({stream:s}){let e=s?.isOpen?s.lanes.status:null,t=e?.status==="open"&&ls(e.snapshot?.text);return t?a("p",{class:"answer-status small muted",dir:"auto"},t):
null}function ps(s,{stream:e}){let t=e?.lanes.sources?.snapshot?.items,n=Array.isArray(t)?t.slice(0,An).map(Ln).filter(Boolean):[];return n.length?a("ol",{class:"sources small","aria-label":s.say("sources")},n):null}var Cn=/^https?:\/\//i;function Ln(s){let[e,t]=[Xe(s?.url),ls(s?.title)];if(!Cn.test(e)||!URL.canParse(e))return t&&a("li",{},t);let{host:n}=new URL(e),o=a("a",{href:e,target:"_blank",rel:"noopener noreferrer",dir:"auto"},t||n);return a("li",{},o,t&&a("span",{class:"muted"},` ${n}`))}
function fs(s,{stream:e,sender:t},n){if(!e||["open","closed"].includes(e.status))return null;let o=e.stoppedBy,i=!["","____system",t].includes(o)?s.say(o===n?"stoppedBySelf":"stoppedBy",{name:s.personName(o)}):s.say("interrupted");return a("p",{class:"answer-end small muted"},i)}function us(s,e,t){let{url:n}=e.file,o=s.personName(e.sender),r=s.say("pictureOf",{name:o}),i=Rn(t,r),l=a("button",{class:"viewer-picture","aria-label":s.say("zoom"),"aria-pressed":"false"},i),c=a("p",{class:"viewer-caption",dir:"auto",tabindex:0}),d=a("a",{class:"icon-button","aria-label":s.say("download"),download:!0},b("download")),p={class:"icon-button","aria-label":s.say("close"),autofocus:!0,onclick:()=>f.close()},f=a("dialog",{class:"viewer","aria-label":r},a("div",{class:"viewer-head"},a(
"strong",{class:"truncate"},o),d,a("button",p,b("close"))),l,c),u=a("img",{alt:r,onload:()=>i.replaceWith(u)});function m(){if(e.file?.url!==n){f.close();return}c.textContent=T(e),c.hidden=!c.textContent;let g=s.chat.fileAddress(n,{download:!0});d.hidden=!g,g&&(d.href=g,!u.src&&N(n)&&(u.src=s.chat.fileAddress(n)))}l.addEventListener("click",()=>l.ariaPressed=String(l.ariaPressed==="false"));let h=s.on("change",m);f.addEventListener("close",()=>{h(),f.remove()}),s.showDialog(f),m()}function Rn(s,e){
let{naturalWidth:t,naturalHeight:n,src:o}=s;if(!t)return a("img",{alt:e,src:o});let r=a("canvas",{width:t,height:n,role:"img","aria-label":e});return r.getContext("2d").drawImage(s,0,0),r}var zn=420,Pn=320,In=48,Dn=5e3,Ee=class{#e;#t;#s;#n=a("div",{class:"attachment"});#r="";#i=null;#o=null;#a=null;#c=null;#d=0;constructor(e,t,n){this.#e=e,this.#t=t,this.#s=n}draw(){let{file:e}=this.#t,t=this.#h(e),n=`${t} ${t==="audio"||t==="video"?e.url:this.#t.version}`;if(n!==this.#r){let{content:o,renew:r}=this.#l(t,e);this.#r=n,this.#i=r,this.#n.replaceChildren(o)}return this.#i?.(),this.#n}#h({kind:e,url:t}){if(this.#t.progress!==null)return"upload";let n=/^data:/i.test(t);return!n&&this.#t.
state!=="sent"?"unsent":t===this.#a||this.#e.chat.fileAddress(t)===null?"gone":n?e==="picture"&&t!==this.#o?e:"gone":N(t)?t===this.#o?"file":e:URL.canParse(t)?"foreign":"gone"}#l(e,t){let n=this.#t,o=()=>this.#f(t.url);if(e==="upload")return Fn(this.#e,n,()=>this.#s.discard(n));if(e==="picture")return jn(this.#e,n,o);if(e==="audio"||e==="video")return Bn(this.#e,t,o);if(e==="file")return $n(this.#e,t);if(e==="unsent")return{content:ie(this.#e,"div","file",t,se(this.#e,t.size))};if(e==="gone")return{
content:ie(this.#e,"div","warning",t,this.#e.say("fileGone"))};let{href:r,host:i}=new URL(t.url);return{content:Object.assign(ie(this.#e,"a","link",t,i),{href:r,target:"_blank",rel:"noopener noreferrer"})}}async#f(e){let t=N(e)&&this.#e.chat.fileAddress(e),n=t&&await fetch(t,{method:"HEAD"}).catch(()=>null);if(n?.status===404)this.#a=e;else if(t&&(!n?.ok||this.#c&&!this.#d++))return this.#u();this.#o=e,this.#t.file&&this.draw()}#u(){this.#c?.(),this.#c=this.#e.later(()=>{this.#r="",this.#n.isConnected&&
this.#t.file&&this.#e.chat.state==="online"&&this.draw()},Dn)}},ie=(s,e,t,n,...o)=>a(e,{class:"file-card"},a("span",{class:"file-icon"},b(t)),a("span",{class:"file-about"},a("strong",{},Y(s,n)),a("span",{class:"small"},o)));function Se(s,e,t){t&&s.getAttribute(e)!==t&&s.setAttribute(e,t)}function Fn(s,e,t){let{file:n}=e,o=a("progress",{"aria-label":s.say("uploading")}),r=a("span",{"aria-hidden":"true"}),i=ie(s,"div","file",n,o,r),l=s.say("cancelUpload");i.append(a("button",{class:"icon-button","\
aria-label":l,title:l,onclick:t},b("close")));function c(){o.value=e.progress,r.textContent=`${Math.floor(100*e.progress)}% · ${se(s,n.size)}`}return{content:i,renew:c}}function $n(s,e){let t=ie(s,"a","download",e,e.size?se(s,e.size):s.say("download"));return t.download="",{content:t,renew:()=>Se(t,"href",s.chat.fileAddress(e.url,{download:!0}))}}function jn(s,e,t){let{file:n}=e,o=s.say("pictureOf",{name:s.personName(e.sender)}),r=!!N(n.url)&&!/\.gif$/i.test(n.name),i=()=>us(s,e,l),l=ms(a("img",
{alt:o,loading:"lazy"}),{...n,...Hn(n)}),c=a("button",{class:"picture","aria-haspopup":"dialog",onclick:i},l);function d(){l.naturalWidth||Se(l,"src",s.chat.fileAddress(n.url,{thumbnail:r}))}return l.addEventListener("error",()=>{r||t(),r=!1,d()}),{content:c,renew:d}}function Hn({width:s,height:e}){return e>4*s?{width:s,height:2*s}:{width:s>8*e?2*e:s,height:e}}function Bn(s,e,t){let n=a(e.kind,{controls:!0,playsinline:!0,"aria-label":Y(s,e)});n.preload=N(e.cover)?"none":"metadata",e.kind==="vide\
o"&&ms(n,e);let o=a("a",{class:"media-name small",download:!0},b("download"),a("span",{class:"truncate"},Y(s,e))),r=o.appendChild(a("span",{class:"media-length",hidden:!e.seconds},`· ${be(e.seconds)}`));n.addEventListener("durationchange",()=>Number.isFinite(n.duration)&&r.remove());let i=!1;function l(){let c=s.chat.fileAddress(e.url);if(Se(o,"href",s.chat.fileAddress(e.url,{download:!0})),!n.poster&&N(e.cover)&&Se(n,"poster",s.chat.fileAddress(e.cover)),!c||c===n.src||n.src&&!n.error)return;let{
currentTime:d}=n;Object.assign(n,{src:c,currentTime:d}),i&&n.play().catch(()=>{})}for(let c of["play","pause"])n.addEventListener(c,()=>i=n.error?i:!n.paused);return n.addEventListener("error",()=>s.chat.fileAddress(e.url)===n.src?t():l()),{content:a("div",{},n,o),renew:l}}function ms(s,e){let[t,n]=e.width&&e.height?[e.width,e.height]:[320,180],o=Math.min(e.kind==="video"?4:1,zn/t,Pn/n),r=[t,n].map(i=>Math.max(In,Math.round(o*i)));return s.width=r[0],s.style.aspectRatio=r.join("/"),s}var gs=/\s/,Ae=/[\p{P}\p{S}]/u,qn=/[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}]/u;function xs(s,e,t){let n=[...s.slice(Math.max(0,e-2),e)].at(-1)??" ",[o=" "]=s.slice(t,t+2),[r,i]=[bs(o,n),bs(n,o)],l=s[e],c=r&&(l!=="_"||!i||Ae.test(n)),d=i&&(l!=="_"||!r||Ae.test(o));return{text:s.slice(e,t),mark:l,length:t-e,canOpen:c,canClose:d,opens:[],closeCount:0}}function rt(s,e){let t=[],n=new Map;for(let o of s){let r=`${o.mark}${o.canOpen}${o.length%3}`;for(;o.canClose&&Oe(o);){let i=n.get(r)??
0,l=t.length-1;for(;l>=i&&!Un(t[l],o);)l-=1;if(l<i){n.set(r,t.length);break}let c=t[l];o.text=o.text.slice(ws(c,o.text.length)),o.closeCount+=1,t.length=Oe(c)?l+1:l;for(let[d,p]of n)n.set(d,Math.min(p,t.length))}o.canOpen&&Oe(o)&&t.push(o)}for(let o of e?t:[])for(;!o.canClose&&Oe(o);)ws(o,2)}function bs(s,e){return gs.test(s)?!1:!Ae.test(s)||gs.test(e)||Ae.test(e)||qn.test(e)}var Oe=({text:s,mark:e})=>s.length>=(e==="~"?2:1);function Un(s,e){return s.mark!==e.mark?!1:!(s.mark!=="~"&&(s.canClose||
e.canOpen))||(s.length+e.length)%3!==0||e.length%3===0}function ws(s,e){let t=Math.min(2,e,s.text.length);return s.opens.push(s.mark==="~"?"s":t===2?"strong":"em"),s.text=s.text.slice(t),t}var Gn=12,ys=/^https?:\/\//i,Wn=/\\[!-/:-@[-`{-~\n]|\n|<br ?\/?>|`+|\*+|_+|~{2,}|!?\[|\]|<https?:\/\/[^\s<>]+>|\bhttps?:\/\/|&#?\w{1,8};/gi,Yn=/\(\s*(?:<([^<>\n]*)>|((?:[^\s()]|\([^\s()]*\))+))(?:\s+(?:"[^"]*"|'[^']*'))?\s*\)/y,Xn=/(?:\((?:[^\s()]|\([^\s()]*(?:\)|$))*(?: "[^"]*"?)?)?$/y,Kn=/[^\s<>"“”`\]\p{C}\u3000-\u303f\uff00-\uff65]*/uy,Vn=new Map(Object.entries({amp:"&",lt:"<",gt:">",quot:'"',apos:"'",nbsp:" ",copy:"©",reg:"®",deg:"°",times:"×",ndash:"–",mdash:"—",hellip:"…",larr:"\
←",rarr:"→"}));function Ne(s,e){let t=s.length;for(;e&&t&&"*_~`\\[ \n".includes(s[t-1]);)t-=1;return Jn(new at(s.slice(0,t),e).pieces)}var at=class{pieces=[];#e;#t;#s=0;#n=[];#r=[];#i=new Map;constructor(e,t){this.#e=e,this.#t=t;for(let{0:{length:n},index:o}of[...e.matchAll(/`+/g)].reverse())this.#i.has(n)||this.#i.set(n,[]),this.#i.get(n).push(o);for(let n;n=this.#o(Wn);)this.pieces.push({text:e.slice(this.#s,n.index)}),this.#s=n.index+n[0].length,this.pieces.push(this.#a(n[0]));this.pieces.
push({text:e.slice(this.#s)}),rt(this.#n,t)}#o(e){return e.lastIndex=this.#s,e.exec(this.#e)}#a(e){if(e.endsWith(`
`)||/^<b/i.test(e))return{node:a("br")};switch(e[0]){case"\\":return{text:e[1]};case"&":return{text:vs(e)};case"`":return this.#c(e);case"<":return{text:e.slice(1,-1),address:it(e.slice(1,-1))};case"]":return this.#d();case"!":case"[":return this.#r.push({piece:{text:e},runCount:this.#n.length}),this.#r.at(-1).piece;case"*":case"_":case"~":return this.#n.push(xs(this.#e,this.#s-e.length,this.#s)),this.#n.at(-1);default:return this.#h(e)}}#c(e){let t=this.#i.get(e.length)??[];for(;t.at(-1)<this.#s;)
t.pop();if(!t.length&&!this.#t)return{text:e};let n=t.pop()??this.#e.length,o=this.#e.slice(this.#s,n).replaceAll(`
`," ");this.#s=n+e.length;let r=o.startsWith(" ")&&o.endsWith(" ")&&o.trim();return{node:a("code",{},r?o.slice(1,-1):o)}}#d(){let{piece:e,runCount:t}=this.#r.pop()??{},n=e&&this.#o(Yn),o=n&&it(Zn(n[1]??n[2]));return o?(this.#s+=n[0].length,Object.assign(e,{text:"",opensLink:o}),rt(this.#n.splice(t),!1),{closesLink:!0}):!e||!this.#t||!this.#o(Xn)?{text:"]"}:(this.#s=this.#e.length,e.text="",{text:""})}#h(e){let t=e+this.#o(Kn)[0],n=this.#s-e.length,o=this.#t&&n+t.length===this.#e.length,r=t.length,
i=t.split(")").length-t.split("(").length;for(;".,;:!?'*_~".includes(t[r-1])||t[r-1]===")"&&i-- >0;)r-=1;this.#s=n+r;let l=t.slice(0,r);return{text:l,address:o?null:it(l)}}};function Jn(s){let e=document.createDocumentFragment(),t=[e],n=null,o=l=>{let c=t.at(-1);t.push(l&&t.length<=Gn?c.appendChild(l):c)},r=l=>{let c=n?null:a("a",{href:l.href,target:"_blank",rel:"noopener noreferrer"});o(c),c?.parentNode&&(n={node:c,address:l})},i=()=>{t.pop()!==n?.node||t.at(-1)===n.node||(Qn(n.node,n.address),
n=null)};for(let{text:l,node:c,address:d,opensLink:p,closesLink:f,opens:u=[],closeCount:m=0}of s){for(let h=0;h<m;h+=1)i();(d||p)&&r(d??p),(c||l)&&t.at(-1).append(c??l),(d||f)&&i();for(let h of u.reverse())o(a(h))}return e}function Qn(s,{host:e,href:t}){s.textContent.trim()||s.replaceChildren(t);let[n]=s.textContent.replace(ys,"").split(/[/?#]/,1);n.toLowerCase()!==e&&s.after(a("span",{class:"md-host",dir:"ltr"},` (${e})`))}var it=s=>ys.test(s)&&URL.canParse(s)?new URL(s):null,Zn=s=>s.replace(/\\([!-/:-@[-`{-~])|&#?\w{1,8};/g,
(e,t)=>t??vs(e));function vs(s){let e=s.slice(1,-1);if(!/^#(?:\d+|x[\da-f]+)$/i.test(e))return Vn.get(e)??s;let t=+`0${e.slice(1)}`;return t>=32&&t<=1114111?String.fromCodePoint(t):s}var eo=12,j=4,to=/^(?:(`{3,})(?!`)([^`]*)|(~{3,})(?!~)(.*))$/s,so=/^(#{1,6})(?:[ \t]|$)/,ks=/^(?:[-+*]|(\d{1,9})[.)])(?=[ \t]|$)/,no=/^(?:-{3,}|\*{3,}|_{3,})$/,oo=/^(?:=+|-+)$/,ro=/^(:?)-+(:?)$/,io={":-":"md-left","-:":"md-right",":-:":"md-center"},ae=class{#e;#t;#s=[];#n=null;#r=null;#i=new WeakMap;#o=!1;constructor(e,t){this.#e=e,this.#t=t}preview(e,t){let[n,o]=[[...this.#s],this.#n];this.#r=[()=>[this.#s,this.#n]=[n,o]],this.#o=t,e&&this.read(e),t&&this.#n?.line?.startsWith("|")&&this.#b(Ce(this.#n.
line).map(()=>null)),this.#f(t),this.#o=!1}undoPreview(){for(;this.#r?.length;)this.#r.pop()();this.#r=null}read(e){let t=e.endsWith("\r")?e.slice(0,-1):e,n=0;for(let o of this.#s){let r=ao(o,t);if(r===null)break;t=r,n+=1}if(!(n===this.#s.length&&this.#a(t))){for(let o;(o=this.#c(t,n))!==null;n+=1)t=o;this.#d(t,n)}}#a(e){let t=this.#n,n=e.trim(),o=Q(e)>=j;if(t?.kind==="fenced")return!o&&n.startsWith(t.fence)&&n===t.fence[0].repeat(n.length)?this.#n=null:this.#m(z(e,t.indent)),!0;if(t?.kind==="in\
dented")return n?o&&this.#m(z(e,j)):this.#n={...t,gap:`${t.gap}
`},!n||o;if(t?.kind!=="paragraph"||o)return!1;if(oo.test(n))return this.#u(),this.#p(n[0]==="="?1:2,t.before+t.line),!0;let r=Ce(n).map(l=>ro.exec(l));return!(r.length&&r.every(Boolean)&&t.line.includes("|")&&!ks.test(n))||r.length!==Ce(t.line).length?!1:(this.#b(r.map(([,l,c])=>io[`${l}-${c}`])),!0)}#c(e,t){let n=Q(e),o=z(e,n);if(t>=eo||n>=j||lt(o))return null;if(o[0]===">")return this.#h(t),this.#s.push({node:this.#l(a("blockquote"))}),z(o.slice(1),1);let[r,i]=ks.exec(o)??[];if(!r)return null;
let l=o.slice(r.length),c=!l.trim();if(this.#n?.kind==="paragraph"&&t===this.#s.length&&(c||Number(i??1)!==1))return null;let p=r.at(-1),f=this.#s[t];this.#h(t);let u=Number(i??1)===1?null:Number(i),m=f?.mark===p?f.node.parentNode:this.#l(a(i?"ol":"ul",{start:u})),h=c||Q(l)>j?1:Q(l);return this.#s.push({node:this.#l(a("li"),m),mark:p,indent:n+r.length+h}),z(l,h)}#d(e,t){let n=this.#n,o=e.trim(),r=Q(e),i=r>=j,[l,c]=[to.exec(o),so.exec(o)],d=o&&(i||!(l||c||lt(o)));if(d&&n?.kind==="paragraph"){this.#n=
{...n,before:`${n.before}${n.line}
`,line:o};return}if(d&&!i&&n?.kind==="table"&&t===this.#s.length){this.#w(n.node,"td",o,n.alignments);return}if(this.#h(t),!!o)if(i)this.#g({kind:"indented"},""),this.#m(z(e,j));else if(l){let[p]=(l[2]??l[4]).trim().split(/\s/,1);this.#g({kind:"fenced",fence:l[1]??l[3],indent:r},p)}else c?this.#p(c[1].length,o.slice(c[0].length).replace(/(?:^|\s)#+$/,"")):lt(o)?this.#l(a("hr")):this.#n={kind:"paragraph",node:this.#l(a("p")),before:"",line:o}}#h(e){this.#f(!1),this.#n=null,this.#s.length=e}#l(e,t=this.#s.
at(-1)?.node??this.#e){return t.append(e),this.#r?.push(()=>e.remove()),e}#f(e){if(this.#n?.kind!=="paragraph")return;let{node:t,before:n,line:o}=this.#n,r=n+o,i=this.#i.get(t);i?.text===r&&i.isStreaming===e||(this.#i.set(t,{text:r,isStreaming:e}),t.replaceChildren(Ne(r,e)))}#u(){let{node:e}=this.#n,t=e.parentNode;e.remove(),this.#r?.push(()=>t.append(e)),this.#n=null}#p(e,t){this.#l(a("p",{class:`md-heading md-h${e}`},Ne(t.trim(),this.#o)))}#g(e,t){let{copyLabel:n,copy:o}=this.#t,r=a("code"),i=a(
"button",{type:"button",class:"md-copy",onclick:()=>o(r.textContent)},n),l=a("div",{class:"md-bar"},a("span",{},t),i);this.#l(a("div",{class:"md-code"},l,a("pre",{dir:"ltr",tabindex:0},r))),this.#n={...e,node:r,gap:""}}#m(e){this.#l(document.createTextNode(this.#n.gap+e),this.#n.node),this.#n={...this.#n,gap:`
`}}#b(e){let{before:t,line:n}=this.#n;t?(this.#n={...this.#n,before:t.slice(0,-1),line:""},this.#f(!1)):this.#u();let[o,r]=[a("thead"),a("tbody")];this.#l(a("div",{class:"md-table",tabindex:0},a("table",{},o,r))),this.#w(o,"th",n,e),this.#n={kind:"table",node:r,alignments:e}}#w(e,t,n,o){let r=a("tr"),i=Ce(n).slice(0,o.length);for(let[l,c]of i.entries()){let d=Ne(c,this.#o&&l===i.length-1);r.append(a(c?t:"td",{class:o[l]},d))}this.#l(r,e)}};function ao({indent:s},e){let t=Q(e);if(s)return t>=s||!e.
trim()?z(e,s):null;let n=z(e,t);return t<j&&n[0]===">"?z(n.slice(1),1):null}var lt=s=>no.test(s.replace(/[ \t]/g,"")),Le=s=>s===" "?1:s==="	"?j:0;function Q(s){let e=0;for(let t=0;Le(s[t]);t+=1)e+=Le(s[t]);return e}function z(s,e){let t=0;for(;e>0&&Le(s[t]);t+=1)e-=Le(s[t]);return s.slice(t)}function Ce(s){let e=[""];for(let[t]of s.matchAll(/\\\|?|\||[^\\|]+/g))t==="|"?e.push(""):e[e.length-1]+=t==="\\|"?"|":t;return e.slice(e[0]?0:1,e.at(-1)?e.length:-1).map(t=>t.trim())}var lo=/^[\s\d#*+\-.:=>_`|~)]*$/,co=new RegExp("^\\P{L}*[\\p{sc=Arabic}\\p{sc=Hebrew}\\p{sc=Syriac}\\p{sc=Thaana}]","u"),ho=32,Re=class{node=a("div",{class:"markdown"});#e;#t;#s="";constructor({copyLabel:e,copy:t}){this.#e={copyLabel:e,copy:t},this.#t=new ae(this.node,this.#e)}show(e,{isStreaming:t=!1}={}){this.node.dir=co.test(e.slice(0,ho))?"rtl":"ltr",this.#t.undoPreview(),e.startsWith(this.#s)||(this.node.replaceChildren(),this.#t=new ae(this.node,this.#e),this.#s="");let n=e.slice(this.#s.length).
split(`
`),o=n.pop();for(let r of n)this.#t.read(r);return this.#s=e.slice(0,e.length-o.length),this.#t.preview(t&&lo.test(o)?"":o,t),this.node}};var po=/(https?:\/\/[^\s<>"“”\p{C}\u3000-\u303f\uff00-\uff65]{1,2000})/iu,ze=s=>s.split(po).flatMap((e,t)=>t%2?fo(e):e);function fo(s){let e=s.includes("(")?".,;:!?'":".,;:!?')",t=s.length;for(;e.includes(s[t-1]);)t-=1;let n=s.slice(0,t);return URL.canParse(n)?[a("a",{href:n,target:"_blank",rel:"noopener noreferrer"},n),s.slice(t)]:[s]}var uo=new RegExp("^(?:\\p{Extended_Pictographic}[\\u{FE0F}\\u{1F3FB}-\\u{1F3FF}]?(?:\\u{200D}\\p{Extended_Pictographic}\\u{FE0F}?)*){1,3}$","u"),mo=0,Pe=class{#e;#t;#s;#n="";#r=null;#i=null;#o=null;#a=null;constructor(e,t,n){this.#e=e,this.#t=t,this.#s=n}draw(e){let{host:t,chat:n}=this.#e,o=this.#t,{payload:r,stream:i,version:l,isDeleted:c}=o,d=Number.isInteger(r.type)&&t.renderers?.[r.type],p=st(this.#e,o),f=o.text||(i||o.file?"":_(this.#e,o,n.uid)),u=[!!d,p,!!t.markdown],m=JSON.stringify([f,l,
i?.isOpen,c,o.id,u]);if(m!==this.#n){this.#n=m;let h=d&&this.#c(()=>d(o,{chat:n,conversation:e}))||p&&t.markdown&&this.#c(()=>t.markdown(f,o));h||this.end(),this.#r=h?this.#d(h):o.file?null:p?this.#h(f):this.#l(f)}return this.#r??(this.#i??=new Ee(this.#e,o,this.#s)).draw()}end(){this.#a?.holder.remove(),this.#a=null}#c(e){try{return e()}catch(t){return console.error(t),this.#e.emit("error",{error:t,code:"renderer_failed",hint:"Any member can send any payload."}),null}}#d(e){if(!this.#a){let o=`\
zmqim-content-${++mo}`,r=this.#e.host.appendChild(a("div",{slot:o}));this.#a={holder:r,slot:a("slot",{name:o,class:"own-content"})}}let{holder:t,slot:n}=this.#a;return t.firstChild!==e&&t.replaceChildren(e),n}#h(e){let t=this.#e,n=!!this.#t.stream?.isOpen;this.#o??=new Re({copyLabel:t.say("copyText"),copy:i=>Me(t,i)});let o=this.#o.show(e,{isStreaming:n}),r=o.parentNode??a("div",{class:"text rich"});return E(r,[o,this.#f()].filter(Boolean)),r}#l(e){if(A(this.#t))return a("span",{},e);let t=`text\
 ${uo.test(e)?"emoji":""}`;return a("div",{class:t,dir:"auto"},ze(e),this.#f())}#f(){return this.#t.stream?.isOpen&&a("span",{class:"caret",role:"img","aria-label":this.#e.say("writing")})}};function _s(s,e,t,n){let{item:o,more:r,bubble:i}=e,{payload:l,state:c,problem:d,stream:p}=t,f={type:x,id:t.sender},u=e.content.draw(n.conversation),m=JSON.stringify([n.isFirst,n.isLast,n.mayStop,c,d,p,l.type,t.isDeleted,n.quote,n.link,n.isRead,t.id,t.version,t.reactions,t.isPinned,s.personName(t.sender),ne(s,f)]);if(e.shows===m&&u.parentNode===(A(t)?o:i))return;if(e.shows=m,r.disabled=!t.id,e.link=n.link&&as(s,e.link,n.link,()=>n.actions.thread(t)),o.dataset.sequence=t.sequence,A(t)){o.className=
"notice",o.removeAttribute("aria-busy"),E(o,[u,e.link].filter(Boolean));return}let h=t.sender===n.me,g=[h&&"own",n.isFirst&&"first",n.isLast&&"last",c];o.className=`message ${g.filter(Boolean).join(" ")}`,o.setAttribute("aria-busy",String(!!p?.isOpen)),i.setAttribute("part",h?"bubble own-bubble":"bubble");let y=[n.isFirst&&!h&&n.inGroup?a("span",{class:"sender"},v(s,f)):a("span",{class:"visually-hidden"},h?s.say("self"):v(s,f)),n.quote&&go(n.quote,n.actions),hs(t),u,u.matches(".attachment")&&wo(
t),ps(s,t),fs(s,t,n.me),bo(t,n.actions),a("span",{class:"when"},t.isPinned&&oe(s,"pin","pinned"),t.version>0&&a("span",{class:"edited"},s.say("edited")),a("bdi",{},s.formatTime(te,t.time)),h&&xo(s,t,n.isRead))];E(i,y.filter(Boolean));let k=[r,!h&&n.inGroup&&(n.isLast?O(s,f):a("span",{class:"face none"})),i,e.link,n.mayStop&&ds(s,e,t,n.actions),c==="failed"&&yo(s,t,n.actions)];E(o,k.filter(Boolean))}function Ms(s,e,{menu:t}){let n=r=>t(r.currentTarget,e),o={class:"icon-button more","aria-label":s.
say("actions"),"aria-haspopup":"dialog"};return a("button",{...o,onclick:n},b("more"))}var go=({sequence:s,name:e,text:t},{jump:n})=>a("button",{class:"quote",onclick:()=>n(s)},a("strong",{class:"truncate"},e),a("span",{class:"truncate"},t));function bo(s,{react:e}){if(!s.reactions?.length)return null;let t=s.reactions.map(({emoji:n,count:o,mine:r=!1})=>{let i=()=>e(s,n,!r);return a("button",{class:"reaction","aria-pressed":String(r),onclick:i},`${n} ${o}`)});return a("span",{class:"reactions"},
t)}function wo(s){let e=T(s);return e?a("div",{class:"text caption",dir:"auto"},ze(e)):null}function xo(s,{state:e},t){return e==="failed"?a("span",{class:"state"},b("warning")):e==="sending"?oe(s,"clock","sending"):t?oe(s,"ticks","read"):oe(s,"tick","sent")}function yo(s,e,{retry:t,discard:n}){let o=r=>i=>i.detail<2&&r(e);return a("div",{class:"failure small"},a("span",{},s.say("failed",{problem:W(s,e.problem,s.chat.files?.bytesMax)})),!["file_too_large","file_lost"].includes(e.problem.code)&&a(
"button",{class:"button quiet small",onclick:o(t)},s.say("retry")),a("button",{class:"button quiet small",onclick:o(n)},s.say("discard")))}var vo=200,ko=5*6e4,_o=864e5,Mo={weekday:"long",day:"numeric",month:"long"},To={dateStyle:"long"};function ct(s,e){return e?e.root&&!e.hasOlder?[e.root,...e.messages]:e.messages:s.messages}var Ie=class{#e;#t;#s;#n=new Map;#r=a("li",{class:"replies-line"});#i;#o;constructor(e,t,n){this.#e=e,this.#t=t,this.#s=n,this.#i=a("li",{class:"notice"},e.say("noRoot")),this.#o=a("li",{class:"empty"},a("slot",{name:"empty"},e.say("noMessages"))),e.atEnd(()=>this.clear())}draw(e,t,n,o,r){let i=this.#e,l=i.chat.
uid,c=t&&!t.hasOlder&&o===0,d=c?t.root:null,p=e.threads?.unsent,f=c&&!d&&t.isLoaded?[this.#i]:[];this.#a(new Set(n.slice(o,r)));for(let u=o;u<r;u++){let[m,h,g]=[n[u-1],n[u],n[u+1]];(!m||le(m)!==le(h))&&f.push(this.#d(h));let w=this.#c(h);if(_s(i,w,h,{me:l,conversation:e,actions:this.#s,quote:So(i,h,e,l),link:t||!p?null:is(i,h,e,p),isRead:h.sender===l&&!h.threadRoot&&h.sequence<=e.readSequence,mayStop:i.allows("stop")&&cs(h,e,l),inGroup:e.type!==x,isFirst:m===d||!Ts(m,h),isLast:h===d||!Ts(h,g)}),
f.push(w.item),h!==d)continue;let y=d.thread?.count??0;$(this.#r,a("span",{},g&&!y?i.say("repliesTitle"):re(i,y))),f.push(this.#r)}!f.length&&!t&&e.isLoaded&&f.push(this.#o),E(this.#t,f)}highlight(e){this.#t.querySelector("[aria-current]")?.removeAttribute("aria-current"),this.#n.get(e)?.item.setAttribute("aria-current","true")}clear(){this.#a(new Set),this.#t.replaceChildren()}#a(e){for(let[t,{content:n}]of this.#n)e.has(t)||(n.end(),this.#n.delete(t))}#c(e){return this.#n.has(e)||this.#n.set(e,
{item:Object.assign(a("li"),{message:e}),more:Ms(this.#e,e,this.#s),bubble:a("div",{class:"bubble"}),content:new Pe(this.#e,e,this.#s)}),this.#n.get(e)}#d(e){let t=this.#c(e);return t.dayLine??=a("li",{class:"day"}),$(t.dayLine,a("span",{},Eo(this.#e,le(e)))),t.dayLine}},le=({time:s})=>new Date(s).setHours(0,0,0,0);function Ts(s,e){if(!s||!e||A(s)||A(e))return!1;let t=e.time-s.time<ko;return s.sender===e.sender&&t&&le(s)===le(e)}function Eo(s,e){let t=Math.round((new Date().setHours(0,0,0,0)-e)/
_o),n=["today","yesterday"][t];return n?s.say(n):s.formatTime(t<300?Mo:To,e)}function So(s,e,t,n){let o=e.replyTo;if(!o)return null;let r=t.find(o);if(!r)return{sequence:o,name:s.say("reply"),text:s.say("earlier")};let i=r.isDeleted?s.say("reply"):M(s,r.sender,n);return{sequence:o,name:i,text:_(s,r,n).slice(0,vo)}}function Es(s,e,t){let n=a("strong"),o=a("span",{class:"truncate"}),r=0,i=null;return e.append(b("pin"),n,o),e.addEventListener("click",()=>{r+=1,t(i.sequence)}),l=>{let c=l.length;e.hidden=c===0,c<2&&(r=0);let d=c-r%c;i=l[d-1],n.textContent=c>1?s.say("pinOf",{number:d,count:c}):s.say("pinned"),o.textContent=i?_(s,i,s.chat.uid):""}}var Oo=200;function Ss(s,e,t){if(e.hidden=!t?.followed.length,e.hidden)return;let n=t.unread.length,o=n?a("strong",{},s.say("unreadThreads",{count:n})):a("span",{},s.say("followedThreads"));$(e,b("chat"),o)}async function Os(s,{threads:e},t){let n=null,o=new Map,r=a("div",{class:"thread-list"}),i=a("button",{class:"button",onclick:s.guarded(()=>e.markRead())},s.say("readThreads")),l=a("button",{class:"button primary",onclick:()=>c.close()},s.say("closeThreads")),c=a("dialog",{class:"dialog threa\
ds","aria-labelledby":"threads-title"},a("h2",{id:"threads-title"},s.say("followedThreads")),r,a("div",{class:"row end"},i,l));function d(u){let m=()=>{c.close(),t(u)};return o.has(u)||o.set(u,a("button",{class:"conversation",onclick:m})),$(o.get(u),...Ao(s,u,n?"noRoot":"earlier")),o.get(u)}function p(){let u=e.followed.filter(h=>h.isUnread||h.root?.thread||n?.includes(h)),m=({root:h,sequence:g})=>h?.thread?.lastSequence??g;u.sort((h,g)=>g.isUnread-h.isUnread||m(g)-m(h)),E(r,u.length?u.map(d):[a(
"p",{class:"muted"},n?s.say("noThreads"):"…")]),i.disabled=e.unread.length===0}let f=s.on("change",p);c.addEventListener("close",f),c.addEventListener("close",()=>c.remove()),p(),s.showDialog(c),n=await e.list(),p()}function Ao(s,e,t){let{root:n}=e,{count:o,lastSender:r,lastTime:i}=n?.thread??{},l=n?_(s,n,s.chat.uid).slice(0,Oo):s.say(t);return[a("span",{class:"conversation-name truncate"},l),a("time",{class:"muted",dir:"auto"},o?Ft(s,i):""),a("span",{class:"muted truncate"},o?`${re(s,o)} · ${M(
s,r,s.chat.uid)}`:""),a("span",{class:e.isUnread?"unread":""},ot(s,e))]}function As(s,e){let t=n=>Object.assign(s.part("file"),{accept:n}).click();s.part("add-file").addEventListener("click",()=>t("")),s.part("add-picture").addEventListener("click",()=>t("image/*")),s.part("file").addEventListener("change",({target:n})=>{e([...n.files]),n.value=""}),s.part("text").addEventListener("paste",n=>{let{files:o,types:r}=n.clipboardData;!o.length||r.includes("text/plain")&&r.includes("text/html")||(n.preventDefault(),e([...o]))}),No(s,e)}function No(s,e){let t=()=>s.part("c\
omposer").offsetParent!==null&&!s.root.querySelector("dialog[open]"),n=!1;s.listen(window,"dragstart",()=>n=!0),s.listen(window,"dragend",()=>n=!1);for(let o of["dragenter","dragover","drop"])s.listen(s.host,o,r=>{n||!r.dataTransfer.types.includes("Files")||(r.preventDefault(),r.dataTransfer.dropEffect=t()?"copy":"none",s.part("drop").hidden=o==="drop"||!t(),o==="drop"&&t()&&e([...r.dataTransfer.files]))});s.listen(s.host,"dragleave",()=>s.part("drop").hidden=!0)}var Co=[1280,960,720,540,400,280],Lo=[.8,.65,.5];async function Ns(s,e){let t=6e4-new Blob([JSON.stringify(e)]).size,n=await createImageBitmap(s);for(let o of Co){let r=Math.min(1,o/Math.max(n.width,n.height)),i=document.createElement("canvas");i.width=Math.max(1,Math.round(r*n.width)),i.height=Math.max(1,Math.round(r*n.height));let l=i.getContext("2d");l.fillStyle="white",l.fillRect(0,0,i.width,i.height),l.drawImage(n,0,0,i.width,i.height);for(let c of Lo){let d=i.toDataURL("image/jpeg",c);if(d.
length<=t)return{type:2,url:d,width:i.width,height:i.height,...e}}}throw new Error("the picture stays too large")}var Cs=({meAddress:s,uid:e})=>`zmqim draft ${JSON.stringify([s,e])} `,De=class{#e;#t=new Map;constructor(e){this.#e=e}get(e){return this.#s(this.#r(e))}set(e,t){this.#n(this.#r(e),t)}mentioned(e){return JSON.parse(this.#s(this.#r(e,"@"))||"[]")}setMentioned(e,t){this.#n(this.#r(e,"@"),t.length?JSON.stringify(t):"")}#s(e){return this.#t.get(e)??ee()?.getItem(e)??""}#n(e,t){try{t?sessionStorage.setItem(e,t):sessionStorage.removeItem(e),this.#t.delete(e)}catch{this.#t.set(e,t)}}#r(e,t=""){let{type:n,
id:o}=e.conversation??e;return`${Cs(this.#e)}${t}${e.sequence??0} ${n} ${o}`}};function sl(s){let e=ee();for(let t of Object.keys(e??{}))t.startsWith(Cs(s))&&e.removeItem(t)}var Fe=class{uids=[];words="";#e;#t;#s=null;constructor(e,t){this.#e=e,this.#t=t}want(e){let t=this.#s,n=t?.isComplete?e.startsWith(t.words):e===t?.words;if(t&&n&&performance.now()<t.time+6e4||(this.stop(),e.length>128))return;let o={words:e,abort:new AbortController,time:performance.now(),isComplete:!1};this.#s=o,setTimeout(async()=>{let{signal:r}=o.abort;if(r.aborted)return;let i=await this.#e.findMembers(e,{limit:50,signal:r}).catch(()=>null);!i||r.aborted||(o.isComplete=i.length<50,this.uids=
i.map(({uid:l})=>l),this.words=e,this.#t())},150)}stop(){this.#s?.abort.abort(),this.#s=null}};var dt=/(?<!\w)[@＠]/g;var Ro=["all","所有人"],Ls=(s,e)=>[s.personName(e),s.handleOf(e),e];function $e(s,e,t){if(!t.length)return[];let n=t.flatMap(({uid:r})=>Ls(s,r).map(i=>({uid:r,name:i.toLowerCase()})));n.push(...Ro.map(r=>({uid:null,name:r})));let o=e.toLowerCase().split(dt).slice(1).flatMap(r=>{let i=n.filter(({name:c})=>r.startsWith(c)&&!/^[\w-]/.test(r.slice(c.length))),l=Math.max(...i.map(({name:c})=>c.length));return i.filter(({name:c})=>c.length===l).map(({uid:c})=>c)});return o.includes(null)?"all":[...new Set(
o)]}function ht(s){let{uids:e}=Object(s.payload.mention);return Array.isArray(e)?e.filter(t=>typeof t=="string").slice(0,50):[]}function Rs(s,e,t,n,o){let[r,i]=[t,n].map(c=>$e(s,c,o));if(JSON.stringify(r)===JSON.stringify(i))return;if(i==="all")return i;if(r!=="all"&&Object(e.payload.mention).all)return;let l=ht(e).filter(c=>r==="all"||!r.includes(c));return[...new Set([...i,...l])]}function pt(s,e,t){let n=o=>{let r=$e(s,`@${o}`,t);return r.length===1&&r[0]===e};return Ls(s,e).find(n)??e}var zs=8,je=null,He=class{#e;#t;#s;#n=null;#r=[];#i=0;#o="";#a=null;#c=!1;#d=null;#h=[];#l;constructor(e,t,n,o){this.#l=o,this.#e=e,this.#t=t,this.#s=n,t.addEventListener("compositionstart",()=>this.#c=!0),t.addEventListener("compositionend",()=>this.#c=!1);for(let r of["input","keyup","click","focus","blur"])t.addEventListener(r,()=>this.draw());n.addEventListener("mousedown",r=>r.preventDefault())}open(e,t){this.#n=e,this.#a=null,this.#d?.stop(),this.#d=new Fe(e,()=>this.draw()),this.#h=t;for(let n of t)
this.#e.personName(n)}get members(){let e=(this.#n?.members??[]).map(({uid:n})=>n);return[...e.length?new Set([...e,...this.#d.uids,...this.#h]):[]].map(n=>({uid:n}))}takeKey(e){let t=this.#r.length;if(!t||V(e)||e.shiftKey)return!1;let n={ArrowDown:1,ArrowUp:t-1}[e.key];if(n!==void 0)this.#m((this.#i+n)%t);else if(e.key==="Enter"||e.key==="Tab")this.#b(this.#r[this.#i]);else if(e.key==="Escape")this.#a=this.#f()?.before;else return!1;return e.preventDefault(),this.draw(),!0}draw(){let e=this.#e.
root.activeElement===this.#t?this.#f():null;e?.before!==this.#a&&(this.#a=null),this.#r=e&&this.#a===null?this.#u(e.words):[];let t=JSON.stringify(this.#r.map(n=>n&&[n,this.#e.personName(n)]));t!==this.#o&&(this.#o=t,this.#s.replaceChildren(...this.#r.map((n,o)=>this.#g(n,o))),this.#s.hidden=this.#r.length===0,this.#m(0))}#f(){let{value:e,selectionEnd:t}=this.#t,n=[...e.slice(0,t).matchAll(dt)].at(-1);return n?{before:e.slice(0,n.index),words:e.slice(n.index+1,t)}:null}#u(e){let{members:t}=this;
if(!t.length||/^\s|\s$|\n/.test(e))return[];let n=t.map(({uid:c})=>c),o=c=>J(this.#e.personName(c),e)||J(this.#e.handleOf(c),e),r=c=>this.#d.words===e&&this.#d.uids.includes(c),i=n.filter(c=>c!==this.#e.chat.uid&&(o(c)||r(c)));i.length<zs&&this.#p(e);let l=[this.#e.say("atAll"),"all"].some(c=>c.startsWith(e.toLowerCase()));return[...i.slice(0,zs),...l?[je]:[]]}#p(e){if(this.#e.chat.state!=="online"||!this.#n.hasMoreMembers)return;let t=n=>e.startsWith(`${pt(this.#e,n,this.members)} `);this.#h.some(
t)||this.#d.want(e)}#g(e,t){let n=e!==je,o=n?this.#e.personName(e):this.#e.say("everybody");return a("li",{id:`offer-${t}`,role:"option",onclick:()=>this.#b(e)},n?O(this.#e,{type:x,id:e}):a("span",{class:"face colour-1","aria-hidden":"true"},"@"),a("span",{class:"truncate"},o),n&&o!==e&&a("span",{class:"truncate muted small"},e))}#m(e){this.#i=e;let t=[...this.#s.children];t.forEach((n,o)=>n.ariaSelected=String(o===e)),t[e]?.scrollIntoView({block:"nearest"}),t[e]?this.#t.setAttribute("aria-activ\
edescendant",t[e].id):this.#t.removeAttribute("aria-activedescendant")}#b(e){let t=this.#t;this.#c&&t.blur(),t.focus();let n=this.#f();if(!n)return;let o=e===je?this.#e.say("atAll"):pt(this.#e,e,this.members);e!==je&&(this.#h=[...new Set([...this.#h,e])],this.#l(this.#h)),t.setRangeText(`@${o} `,n.before.length,t.selectionEnd,"end"),t.dispatchEvent(new Event("input"))}};var zo=600,Po=250,Io=96e3,Ps={"audio/mp4;codecs=mp4a.40.2":"m4a","audio/webm":"webm","audio/mp4":"m4a"},Be=class{#e;#t;#s=new Map;#n=null;#r=!1;constructor(e,t){this.#e=e,this.#t=t,this.#e.part("record").addEventListener("click",()=>this.#i()),this.#e.part("drop-note").addEventListener("click",()=>{this.take(),this.#e.part("record").focus()}),e.listen(window,"beforeunload",n=>this.#s.size&&n.preventDefault()),e.atEnd(()=>this.open(null))}get hasNote(){return this.#s.has(this.#n)}open(e){e!==this.#n&&
this.stop(),this.#n=e,this.#a()}stop(){let e=this.#s.get(this.#n)?.recorder;e?.state==="recording"&&e.stop()}take(){let{file:e}=this.#s.get(this.#n);return this.stop(),this.#s.delete(this.#n),this.#t(),e}async#i(){if(this.#r)return;let e=this.#n,t=null;this.#r=!0;try{t=await navigator.mediaDevices.getUserMedia({audio:!0}),e===this.#n&&this.#s.set(e,this.#o(t))}catch({name:n}){this.#e.toast(this.#e.say(isSecureContext?n==="NotAllowedError"?"microphoneDenied":"noMicrophone":"microphoneNeedsHttps"),
"bad")}if(this.#r=!1,!this.#s.has(e))return Is(t);this.#a(),this.#t(),this.#e.part("send").focus()}#o(e){let t=Object.keys(Ps).find(c=>MediaRecorder.isTypeSupported(c)),n=new MediaRecorder(e,{mimeType:t,audioBitsPerSecond:Io}),o={recorder:n,seconds:0},r=[];n.ondataavailable=({data:c})=>r.push(c),n.start();let i=performance.now(),l=setInterval(()=>{o.seconds=(performance.now()-i)/1e3,o.seconds>=zo&&n.stop(),this.#a()},Po);return o.file=new Promise(c=>n.onstop=c).then(()=>(clearInterval(l),Is(e),this.#a(),
new File(r,`${this.#e.say("voiceNote")}.${Ps[t]}`,{type:t}))),o}#a(){let e=this.#s.get(this.#n);if(!e)return;let t=e.recorder.state==="recording";this.#e.part("note").classList.toggle("live",t),this.#e.part("note-state").textContent=this.#e.say(t?"recording":"voiceNote"),this.#e.part("note-length").textContent=be(e.seconds)}};function Is(s){for(let e of s?.getTracks()??[])e.stop()}var Ds=100,Z=({type:s,name:e})=>s.startsWith("image/")||/\.hei[cf]$/i.test(e),qe=class{#e;#t;#s;#n=new Map;#r=null;constructor(e,t,n){this.#e=e,this.#t=t,this.#s=n,e.atEnd(()=>[...this.#n.values()].flat().forEach(({address:o})=>URL.revokeObjectURL(o)))}get files(){return this.#i.map(({file:e})=>e)}open(e){this.#r=e,this.#o(this.#i)}add(e){let t=Ds-this.#i.length;e.length>t&&this.#e.toast(this.#e.say("tooManyFiles",{count:Ds}),"bad"),this.#o([...this.#i,...e.slice(0,t).map(n=>this.#a(n))])}take(){
let{files:e}=this;return this.#o([]),e}get#i(){return this.#n.get(this.#r)??[]}#o(e){for(let t of this.#i)e.includes(t)||URL.revokeObjectURL(t.address);this.#n.set(this.#r,e),E(this.#t,e.map(({item:t})=>t)),this.#t.hidden=e.length===0}#a(e){let t=Z(e)?URL.createObjectURL(e):"",n=a("span",{class:"tray-file small"},b("file"),a("span",{class:"truncate"},e.name)),o=({target:l})=>l.replaceWith(n),r=()=>{this.#o(this.#i.filter(l=>l.item!==i)),this.#s()},i=a("li",{},t?a("img",{alt:e.name,loading:"lazy",
onerror:o,src:t}):n,a("button",{class:"icon-button","aria-label":this.#e.say("remove",{name:e.name}),onclick:r},b("close")));return{file:e,item:i,address:t}}};var Ue=class{#e;#t;#s;#n;#r=null;#i=null;#o=null;#a;#c;#d;constructor(e,t){this.#e=e,this.#t=e.part("text"),this.#s=new De(e.chat),this.#a=new He(e,this.#t,e.part("offers"),o=>{this.#o?.isEdit||this.#s.setMentioned(this.#i,o)}),this.#c=new qe(e,e.part("tray"),()=>this.#f()),this.#d=new Be(e,()=>this.draw()),this.#n=t;let n=e.guarded(o=>this.#g(o));this.#e.part("composer").addEventListener("submit",n),this.#e.part("end-subject").addEventListener("click",()=>this.#u(null)),this.#t.addEventListener(
"input",()=>{this.#o?.isEdit||(this.#s.set(this.#i,this.#t.value),this.#t.value&&this.#r.typing())}),this.#t.addEventListener("keydown",o=>{V(o)||this.#a.takeKey(o)||(o.key==="Enter"&&!o.shiftKey&&n(o),o.key==="ArrowUp"&&this.#h(o),o.key==="Escape"&&this.#o&&(o.preventDefault(),this.#u(null)))}),As(this.#e,e.guarded(o=>this.#w(o)))}open(e,t){let n=t??e;this.#r=e,this.#i=n,this.#c.open(n),this.#d.open(n),this.#p(null)}close(){this.#d.open(null)}reply(e){this.#u({message:e,isEdit:!1})}edit(e){this.#u(
{message:e,isEdit:!0})}insertText(e){this.#t.setRangeText(e,this.#t.selectionStart,this.#t.selectionEnd,"end"),this.#t.focus(),this.#t.dispatchEvent(new Event("input"))}#h(e){if(this.#t.value||this.#o||e.altKey||e.ctrlKey||e.metaKey||e.shiftKey)return;let{chat:t}=this.#e,n=this.#i.messages.findLast(o=>o.sender===t.uid&&!A(o));this.#i.hasNewer||!n||!nt(t,n)||(e.preventDefault(),this.edit(n))}draw(){let{message:e,isEdit:t}=this.#o??{};this.#a.draw(),(t||this.#e.part("composer").hidden)&&this.#d.stop();
let n=this.#l;this.#e.part("note").hidden=this.#e.part("drop-note").hidden=!n,this.#t.hidden=n;let o=!!this.#e.chat.files;this.#e.part("add-file").hidden=n||!o,this.#e.part("add-picture").hidden=n||o,this.#e.part("record").hidden=n||t||!o,this.#e.part("tray").hidden=t||n||this.#c.files.length===0;let r=this.#i===this.#r?"writeHere":"replyInThread";if(this.#t.placeholder=this.#e.say((t?e.file:this.#c.files.some(Z))?"addCaption":r),this.#e.part("subject").hidden=!e,this.#e.part("subject-text").textContent=
e?_(this.#e,e,this.#e.chat.uid):"",!e)return;let i=M(this.#e,e.sender,this.#e.chat.uid);this.#e.part("subject-title").textContent=this.#e.say(t?"editing":"replyTo",{name:i})}get#l(){return this.#d.hasNote&&!this.#o?.isEdit}#f(){this.draw(),this.#t.focus()}#u(e){this.#p(e),this.#t.focus()}#p(e){this.#o=e,this.#a.open(this.#r,e?.isEdit?ht(e.message):this.#s.mentioned(this.#i)),this.#t.value=e?.isEdit?T(e.message):this.#s.get(this.#i),this.draw()}#g(e){if(e.preventDefault(),this.#l)return this.#m();
this.#t.focus();let t=this.#t.value.trim();if(this.#o?.isEdit)return(t||this.#o.message.file)&&this.#b(this.#o,t);let n=this.#i,o=this.#c.take();if(!t&&!o.length)return;let r=this.#o?.message,i=$e(this.#e,t,this.#a.members),l=o.some(Z);this.#s.set(n,""),this.#s.setMentioned(n,[]),this.#p(null),t&&!l&&n.send(t,{replyTo:r,mention:i}),this.#x(o,r,l?Do(t,i):{}).catch(this.#e.tell),this.#n(n)}async#m(){let e=this.#i,t=this.#o?.message;this.#p(null);let n=await this.#d.take();if(!n.size)return this.#e.
toast(this.#e.say("emptyNote"),"bad");e.sendFile(n,{replyTo:t}),this.#n(e)}async#b(e,t){if(this.#t.readOnly)return;let{message:n}=e,o=T(n),r=Rs(this.#e,n,o,t,this.#a.members);this.#t.readOnly=!0;try{t!==o&&await this.#r.edit(n,t,{mention:r}),this.#o===e&&this.#p(null)}finally{this.#t.readOnly=!1}}#w(e){if(this.#c.files.length||e.some(Z)){this.#c.add(e),this.#f();return}let t=this.#o?.isEdit?void 0:this.#o?.message;return t&&this.#p(null),this.#x(e,t)}async#x(e,t,n={}){let o=this.#i,r=e.findIndex(
Z);for(let[i,l]of e.entries()){let c=i===r?n:{};if(this.#e.chat.files)o.sendFile(l,{replyTo:t,fields:c});else{let d=await Ns(l,c).catch(()=>this.#e.toast(this.#e.say("onlyPictures"),"bad"));d?o.send(d,{replyTo:t}):c.content&&this.#y(o,c.content)}this.#n(o)}}#y(e,t){this.#s.set(e,`${t} ${this.#s.get(e)}`.trim()),e===this.#i&&!this.#o?.isEdit&&this.#p(this.#o)}};function Do(s,e){return e.length?{content:s,mention:e==="all"?{all:1}:{uids:e}}:s?{content:s}:{}}var Ge=class{isFollowing=!0;#e;#t;#s=null;#n=!1;#r=!1;#i=!1;#o=0;#a=!1;constructor(e,t){this.#e=e,this.#t=t}wantedOf({hasOlder:e,hasNewer:t}){return this.#p?e&&!this.#n&&this.#e.scrollTop<320?"older":t&&!this.#r&&this.#g<320?"newer":null:null}toEnd(){this.isFollowing=!0,this.#p&&(this.#o=this.#e.scrollTop)}keepEnd(){this.#c(),!(!this.isFollowing||!this.#p)&&(this.#e.scrollTop=this.#e.scrollHeight,this.#o=this.#e.scrollTop)}restore(){this.#a=!0}takeScroll(){let{isFollowing:e}=this;return this.#c(),
e!==this.isFollowing||this.#u(this.#n,this.#r)}draw(e,{hasNewer:t,target:n},o){this.#c(),(n||t)&&(this.isFollowing=!1);let r=this.isFollowing||n?null:this.#h(),i=this.#d(e,n,r),l=Math.min(e.length,i+140);if(o(i,l),this.#s=e[i],this.#n=i>0,this.#r=l<e.length,this.#i=t,!this.#p)return;let c=this.#e,d=n&&this.#f.find(p=>p.message===n);if(d)c.scrollTop=d.offsetTop-Math.max(0,c.clientHeight-d.offsetHeight)/2;else if(this.isFollowing)c.scrollTop=c.scrollHeight;else if(r?.row.isConnected){let p=this.#l(
r.row)-r.offset;Math.abs(p)>=.5&&(c.scrollTop+=p)}this.#o=c.scrollTop,this.isFollowing=this.#m}#c(){let e=this.#e,t=this.#a;this.#a=!this.#p,!this.#a&&(t?e.scrollTop=this.#o:e.scrollTop!==this.#o&&(this.isFollowing=this.#m),this.#o=e.scrollTop)}#d(e,t,n){let o=Math.max(0,e.length-140);if(this.isFollowing)return o;let r=e.indexOf(this.#s),i=r<0||this.#u(r>0,r<o),l=t??(i?n?.middle:null),c=l?e.indexOf(l)-140/2:r;return Math.max(0,Math.min(c,o))}#h(){if(!this.#p)return null;let{scrollTop:e,clientHeight:t}=this.#e,
n=l=>l.offsetTop+l.offsetHeight>e&&l.offsetTop<e+t,o=this.#f,r=o.filter(n);r.length||r.push(...o.filter(l=>l.offsetTop>e).slice(0,1));let i=r.find(l=>l.message!==this.#s)??r[0];return i&&{row:i,offset:this.#l(i),middle:r[r.length>>1].message}}#l(e){return e.getBoundingClientRect().top-this.#e.getBoundingClientRect().top}get#f(){return[...this.#t.children].filter(e=>e.message)}#u(e,t){return this.#p?e&&this.#e.scrollTop<320||t&&this.#g<320:!1}get#p(){return this.#e.clientHeight>0}get#g(){return this.#e.
scrollHeight-this.#e.scrollTop-this.#e.clientHeight}get#m(){return!this.#i&&!this.#r&&this.#g<80}};function Fs(s,e){let t=!1,n=()=>{},o=new IntersectionObserver(c=>{t=c.at(-1).isIntersecting,s.redraw()});o.observe(e),s.atEnd(()=>o.disconnect()),s.listen(document,"visibilitychange",s.redraw);let r=()=>e.checkVisibility({visibilityProperty:!0,opacityProperty:!0});function i(){let{top:c,bottom:d,left:p,right:f}=e.getBoundingClientRect();return d<0||f<0||c>innerHeight||p>innerWidth}function l(){return n(),document.hidden||!t?!1:r()&&!i()?!0:(n=s.later(()=>l()&&s.redraw(),1e3),!1)}return l}var Fo=5e3,We=class{open=null;thread=null;choices=0;#e;#t;#s;#n;#r;#i;#o;#a=[];#c=0;#d=0;#h=null;constructor(e,t){let{part:n}=e;this.#e=e,this.#t=t,this.#s=new Ue(e,i=>i===this.#l?this.#g():e.redraw()),this.#n=new Ge(n("scroll"),n("messages")),this.#r=new Ie(e,n("messages"),rs(e,this,this.#s)),this.#i=Es(e,n("pins"),e.guarded(i=>this.jump(i))),this.#o=Fs(e,n("typing")),this.#f(),this.#u(),n("scroll").addEventListener("scroll",()=>this.#n.takeScroll()?this.draw():this.#b());let o=new ResizeObserver(
()=>this.draw());o.observe(n("scroll"));let r=new ResizeObserver(()=>this.#n.keepEnd());r.observe(n("messages")),e.listen(document,"fullscreenchange",e.redraw),e.atEnd(()=>{o.disconnect(),r.disconnect(),this.#p()})}get hasInbox(){return this.#t!==null}get#l(){return this.thread??this.open}#f(){let e=this.#e,t=(o,r)=>e.part(o).addEventListener("click",e.guarded(r)),n=()=>e.emit("back",{conversation:this.open,thread:this.thread},!0);t("back",()=>n()&&this.leave()),t("close-thread",()=>n()&&this.closeThread()),
t("follow",()=>this.thread.follow(!this.thread.isFollowed)),t("threads",()=>Os(e,this.open,e.guarded(o=>this.chooseThread(o)))),t("newest",()=>this.#g()),t("show-details",()=>Zt(e,this.open,this.#t))}#u(){let e=this.#e,t=({threadRoot:n})=>n===(this.thread?.sequence??0);e.on("message",({conversation:n,message:o})=>{o.sender!==e.chat.uid&&n===this.open&&t(o)&&!this.#n.isFollowing&&(this.#d+=1)}),e.on("failed",({conversation:n,message:o})=>{if(n===this.open?t(o):!this.#t)return;let r=W(e,o.problem,
e.chat.files?.bytesMax);e.toast(`${v(e,n)} · ${e.say("failed",{problem:r})}`,"bad")})}choose(e,t){return this.choices+=1,this.show(e,t)}chooseThread({conversation:e,sequence:t},n){return this.choose(e,{...n,root:t})}async show(e,{focus:t=!0,root:n=0}={}){let o=this.#e;if(o.signal.aborted)return;this.thread=n?e.thread(n):null,this.open=e,this.#p(e,this.thread);let r=this.#l.open();this.#s.open(e,this.thread),this.#g();let i=this.#t?.isNarrow||matchMedia("(pointer: coarse)").matches;t&&o.part(i?"\
talk-name":"text").focus(),o.emit("open",{conversation:e,thread:this.thread}),await r}closeThread(){let{sequence:e}=this.thread,t=this.choose(this.open);return this.draw(this.#m(e)),t}leave(){let e=this.#e,t=e.part("talk").contains(e.root.activeElement),n=this.open;this.choices+=1,this.open=this.thread=null,this.#p(),this.#s.close(),this.#r.clear(),e.redraw(),t&&this.#t?.focusRow(n),e.emit("open",{conversation:null,thread:null})}#p(...e){this.#e.root.querySelector(".menu, .viewer, .threads")?.close();
let t=this.#a;this.#a=e.filter(Boolean).map(pe);for(let n of t)n()}insertText(e){this.open&&this.#s.insertText(e)}takeMove(){this.#n.restore()}#g(){this.#l.hasNewer&&this.#l.showNewest(),this.#n.toEnd(),this.#e.redraw()}#m(e){return ct(this.open,this.thread).find(t=>t.sequence===e)}async#b(){let e=this.#l,t=e?.isLoaded&&this.#h!==e&&this.#n.wantedOf(e);if(!t)return;this.#h=e;let n=()=>this.#h===e&&(this.#h=null);try{await(t==="older"?e.loadOlder():e.loadNewer()),n()}catch(o){this.#e.tell(o),this.#e.
later(n,Fo)}}async jump(e){let{open:t,thread:n}=this,o=++this.#c,r=this.#l,i=e===n?.sequence&&!n.hasOlder,l=i?n:await t.threads?.locate(e);if(r!==this.#l||o!==this.#c)return;let c=l??t;if(c!==r&&this.choose(t,{focus:!1,root:l?.sequence}).catch(this.#e.tell),i||await c.jumpTo(e),c!==this.#l||o!==this.#c)return;let d=this.#m(e);d||this.#e.toast(this.#e.say("gone")),this.draw(d),this.#r.highlight(d)}draw(e=null){let{open:t,thread:n}=this,o=this.#e;if(o.signal.aborted||(o.part("talk").hidden=!t,o.part(
"panes").toggleAttribute("data-open",!!t),!t))return;this.#w(),this.#s.draw();let r=ct(t,n),i=(c,d)=>this.#r.draw(t,n,r,c,d);this.#n.draw(r,{hasNewer:this.#l.hasNewer,target:e},i);let{isFollowing:l}=this.#n;l&&(this.#d=0),o.part("newest").hidden=l,o.part("newest").textContent=this.#d?o.say("newMessages",{count:this.#d}):o.say("toNewest"),l&&this.#o()&&this.#l.markRead(),this.#b()}#w(){let{open:e,thread:t}=this,n=this.#e,{part:o,say:r,chat:i}=n;o("talk").toggleAttribute("data-thread",t!==null),o(
"talk-name").textContent=t?r("thread"):v(n,e),o("talk-about").textContent=t?v(n,e):$o(n,e),$(o("talk-face"),O(n,e)),o("add-members").hidden=!this.#t?.mayAddTo(e),o("show-details").hidden=!this.#t&&!Qt(n,e),o("composer").hidden=e.isDisbanded||t!==null&&!i.hasThreads,o("close-thread").hidden=!t,o("follow").hidden=!t?.isFollowed&&!(t?.root&&i.hasThreads),o("follow").textContent=r(t?.isFollowed?"unfollow":"follow"),o("typing").textContent=Kt(n,e),Ss(n,o("threads"),t?null:e.threads),this.#i(e.pins)}};
function $o(s,{type:e,id:t,members:n,isOnline:o,lastSeen:r,onlineUids:i,isDisbanded:l}){if(o)return s.say("online");if(l)return s.say("disbanded");if(e===x)return s.host.people?.aboutOf?.(t)||ss(s,r);let c=s.listed(n.map(({uid:d})=>M(s,d,s.chat.uid)));return i.length?s.say("membersOnline",{count:i.length+1,names:c}):c}function $s(s){let e=n=>({"aria-label":s.say(n)});return a("div",{id:"talk",...{class:"talk",part:"conversation",role:"group","aria-labelledby":"talk-name",hidden:!0}},a("div",{class:"talk-head",part:"header"},L(s,"back","back","back"),L(s,"close-thread","back","closeThread"),a("span",{id:"talk-face"}),a("div",{class:"talk-title"},a("h2",{id:"talk-name",class:"truncate",tabindex:-1}),a("p",{id:"talk-about",class:"muted small truncate"})),a("button",{id:"follow",class:"button small"}),L(s,"add-me\
mbers","people","addMembers"),L(s,"show-details","more","details"),a("slot",{name:"header"})),a("button",{id:"pins",class:"pins",hidden:!0}),a("button",{id:"threads",class:"pins","aria-haspopup":"dialog",hidden:!0}),a("div",{id:"scroll",class:"scroll-area",tabindex:0,role:"log",...e("messages")},a("ol",{id:"messages",part:"messages"})),a("div",{class:"below-messages"},a("p",{id:"typing",class:"typing small muted",role:"status"}),a("button",{id:"newest",class:"newest button small",hidden:!0})),a(
"div",{id:"subject",class:"subject",hidden:!0},a("p",{class:"quote"},a("strong",{id:"subject-title",class:"truncate"}),a("span",{id:"subject-text",class:"truncate"})),L(s,"end-subject","close","cancel")),a("ul",{id:"tray",class:"tray",hidden:!0,...e("filesToSend")}),jo(s),a("p",{id:"drop",class:"drop",hidden:!0},s.say("dropHere")))}function jo(s){let e={id:"text",rows:1,dir:"auto","aria-autocomplete":"list","aria-controls":"offers"};return a("form",{id:"composer",class:"composer",part:"composer"},
a("ul",{id:"offers",class:"offers",role:"listbox","aria-label":s.say("people"),hidden:!0}),a("input",{id:"file",type:"file",multiple:!0,hidden:!0}),L(s,"add-file","clip","addFile"),L(s,"add-picture","picture","addPicture"),a("slot",{name:"tools"}),a("textarea",{...e,"aria-label":s.say("writeHere")}),L(s,"record","microphone","record"),L(s,"drop-note","close","dropNote"),a("p",{id:"note",class:"voice-note",hidden:!0},a("span",{id:"note-state",class:"truncate"}),a("span",{id:"note-length",role:"ti\
mer"})),a("button",{id:"send",class:"send","aria-label":s.say("send"),title:s.say("send")},b("send")))}var Ye=class{#e;#t;#s=null;#n=null;constructor(e){this.#e=e,this.#t=new xe(e,$s(e)),this.talk=new We(e,null),$t(e,t=>t.kind!=="requests"&&t.channel_id===this.#s?.id)}showProblem(e){this.#t.showProblem(e)}takeMove(){this.talk.takeMove()}draw(){let{host:e,chat:t,isReady:n}=this.#e,o=n&&e.channel?t.conversation({id:e.channel,type:e.type??P}):null,r=this.#n===!1&&this.#r;o!==this.#s||r?this.#i(o):this.talk.open?.isGone&&this.#o(),this.talk.draw(),this.#t.drawIdle(this.talk.open?null:this.#s?"notMemb\
er":"")}get#r(){return!this.#s.isGone&&this.#e.chat.conversations.includes(this.#s)}async#i(e){if(this.#s=e,this.#n=null,!e)return this.talk.leave();try{await this.talk.show(e,{focus:!1})}catch(t){if(e!==this.#s||t.code==="ended"||this.#e.signal.aborted)return;let n="Check the attributes channel and type, and let your backend add the user to the channel.";console.error(`zmqim: cannot open ${e.id}: ${t.message}. ${n}`),this.#e.emit("error",{error:t,code:t.code,hint:n}),this.#o()}}#o(){this.#n=this.#r,
this.talk.leave()}};var G=class extends S{get conversation(){return this.view?.talk.open??null}insertText(e){this.view?.talk.insertText(e)}showWithoutClient({say:e},t){let n=a("p",{class:"idle",role:"status"},e(t?"unavailable":"connecting"));this.shadowRoot.replaceChildren(a("div",{class:"frame",part:"frame"},n))}};S.addProperties(G,["renderers","markdown","usesMarkdown","people"]);var ft=class extends G{static observedAttributes=[...G.observedAttributes,"channel","type"];static styles=[fe,Rt,It,Pt];createView(e){return new Ye(e)}};G.addAttributes(ft,{channel:String,type:Number});export{a,b,fe as c,Et as d,ur as e,Lt as f,Rt as g,Pt as h,It as i,W as j,Ft as k,X as l,we as m,I as n,Ze as o,K as p,R as q,B as r,C as s,D as t,$t as u,xe as v,v as w,J as x,ne as y,O as z,Jr as A,Qr as B,Xt as C,U as D,F as E,Kt as F,si as G,ai as H,Vt as I,mi as J,gi as K,oe as L,$ as M,E as N,L as O,Ni as P,sl as Q,We as R,$s as S,G as T,ft as U};
