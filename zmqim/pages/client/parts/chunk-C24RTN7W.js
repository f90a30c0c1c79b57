// Built from javascript/src. Do not edit.
import{G as le,L as ce,O as W,P as zt,R as de,S as he,T as Y,b as Ct,c as N,h as v,i as F,j as et,m as ie,o as ae,y as G}from"./chunk-CUDVCE6C.js";var pe={mark:"M4 7a3 3 0 0 1 3-3h10a3 3 0 0 1 3 3v7a3 3 0 0 1-3 3h-5l-4.5 4v-4H7a3 3 0 0 1-3-3z M8.5 8.5h7l-7 4.5h7",chat:"M4 6.5A2.5 2.5 0 0 1 6.5 4h11A2.5 2.5 0 0 1 20 6.5v7a2.5 2.5 0 0 1-2.5 2.5H12l-4.5 4v-4h-1A2.5 2.5 0 0 1 4 13.5z",pulse:"M3 12h4l2.5-7 5 14 2.5-7h4",book:"M5 4.5h9a3 3 0 0 1 3 3V20a2.5 2.5 0 0 0-2.5-2H5z M17 7.5V20 M17 18h2.5V6H17",sun:"M12 8a4 4 0 1 0 0 8 4 4 0 0 0 0-8z M12 2.5v2 M12 19.5v2 M2.5 12h2 M19.5 12h2 M5.3 5.3l1.400 1.400 M17.3 17.3l1.400 1.400 M18.700 5.3l-1.400 \
1.400 M6.700 17.3l-1.400 1.400",moon:"M20 14.5A8.5 8.5 0 0 1 9.5 4a8.5 8.5 0 1 0 10.5 10.5z",close:"M6 6l12 12 M18 6L6 18",plus:"M12 5v14 M5 12h14",back:"M15 5l-7 7 7 7",people:"M9 11.5a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7z M3 19.5a6 6 0 0 1 12 0 M18 8v6 M15 11h6",code:"M8 7l-5 5 5 5 M16 7l5 5-5 5",clip:"M19 11.5l-7 7a4.6 4.6 0 0 1-6.5-6.5l7.300-7.300a3.1 3.1 0 0 1 4.4 4.4L10 16.3a1.600 1.600 0 0 1-2.300-2.300l6.500-6.500",picture:"M4 5h16v14H4z M4 16l5-5 4 4 2.5-2.5L20 17 M15.5 9h.01",smile:"M12\
 3.5a8.5 8.5 0 1 0 0 17 8.5 8.5 0 0 0 0-17z M8.5 14a4 4 0 0 0 7 0 M9.3 9.5v.5 M14.7 9.5v.5",microphone:"M9 6.5a3 3 0 0 1 6 0v5a3 3 0 0 1-6 0z M5.5 11.5a6.5 6.5 0 0 0 13 0 M12 18v3",file:"M6 3.5h8L18.5 8v12.5H6z M13.5 3.5v5h5",download:"M12 4v11 M7.5 10.5L12 15l4.5-4.5 M5 19.5h14",link:"M10 5.5H5.5v13h13V14 M14 4.5h5.5V10 M19.5 4.5L11 13",copy:"M9 9h10.5v10.5H9z M15 5.5v-1H4.5V15h1",forward:"M14.5 6L20 11l-5.5 5 M20 11h-9a7 7 0 0 0-7 7",send:"M12 19V5 M6 11l6-6 6 6",clock:"M12 4a8 8 0 1 0 0 16 8 \
8 0 0 0 0-16z M12 8v4.5l3 1.5",person:"M12 11.5a4 4 0 1 0 0-8 4 4 0 0 0 0 8z M4.5 20a7.5 7.5 0 0 1 15 0",search:"M10.5 4a6.500 6.500 0 1 0 0 13 6.500 6.500 0 0 0 0-13z M15.5 15.5L20 20",disk:"M5 7c0-3.300 14-3.300 14 0v10c0 3.300-14 3.300-14 0z M5 7c0 3.300 14 3.300 14 0 M5 12c0 3.300 14 3.300 14 0",tick:"M5 12.5l4.5 4.5L19 7.5",ticks:"M1.5 12.5L6 17l9.5-9.5 M12 16l1 1 9.5-9.5",more:"M5 11.3a.7.7 0 1 0 .01 0z M12 11.3a.7.7 0 1 0 .01 0z M19 11.3a.7.7 0 1 0 .01 0z",reply:"M9.5 6L4 11l5.5 5 M4 11h9\
a7 7 0 0 1 7 7",pin:"M8 4h8 M9.5 4v6L6.5 14.5h11L14.5 10V4 M12 14.5V21",edit:"M4.5 19.5l1-4.5L16 4.5 19.5 8 9 18.5z M13.5 7l3.5 3.5",recall:"M4.5 7h15 M9.5 7V4.5h5V7 M6.5 7l1 12.5h9l1-12.5",mute:"M6.5 10v4L5 17h9 M9 5.3a5.5 5.5 0 0 1 8.5 4.7v3 M10.5 20h3 M4 4l16 16",warning:"M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16z M12 8v4.5 M12 16h.01"};function l(n,t={},...e){let s=document.createElement(n);for(let[r,i]of Object.entries(t))typeof i=="function"?s.addEventListener(r.slice(2),i):i===!0?s.setAttribute(r,""):i!=null&&i!==!1&&s.setAttribute(r,String(i));let o=e.flat().filter(r=>r!=null&&r!==!1);return s.append(...o.map(r=>typeof r=="number"?String(r):r)),s}function x(n){let t="http://www.w3.org/2000/svg",e=document.createElementNS(t,"svg"),s={viewBox:"0 0 24 24",fill:"none",stroke:"currentColor","stroke-width":"1.8","stroke-linecap":"round","stroke-linejoin":"round","aria-hidden":"true"};for(let[r,i]of Object.entries(s))e.setAttribute(r,i);let o=document.createElementNS(t,"path");return o.setAttribute("d",pe[n]),e.append(o),e}var Pn=':host::before { content: ""; position: absolute; color: CanvasText; transition: color 1ms; }',In=":host { --_light: initial; --_dark: ; }",jn=":host { --_light: ; --_dark: initial; }",ue=String.raw`((?:[^(),]|\((?:[^()]|\([^()]*\))*\))+)`,Fn=new RegExp(String.raw`light-dark\(${ue},${ue}\)`,"g"),fe=new Map,me=()=>CSS.supports("color","light-dark(red, red)"),Bn=n=>n.replace(Fn,"var(--_light,$1) var(--_dark,$2)");function Dt(n){let t=fe.get(n);return t||(fe.set(n,t=new CSSStyleSheet),t.replaceSync(
me()?n:Bn(n))),t}function ge(n,t){if(n.adoptedStyleSheets=t.map(Dt),me())return()=>{};let e=new CSSStyleSheet;n.adoptedStyleSheets=[...n.adoptedStyleSheets,Dt(Pn),e];function s(){let o=getComputedStyle(n.host,"::before").color.match(/\d+/);e.replaceSync(Number(o)>127?jn:In)}return n.host.addEventListener("transitionend",s),new ResizeObserver(s).observe(n.host),s}function nt(n,t){let e=Dt(t);n.adoptedStyleSheets.includes(e)||(n.adoptedStyleSheets=[...n.adoptedStyleSheets,e])}var be={requests:["Waiting to join","入群申请"],asked:["You have asked to join. An admin will answer.","已提交申请，请等待管理员处理。"],declined:["An admin has declined your request.","管理员拒绝了您的申请。"],somebodyAsks:["Somebody asks to join {name}.","有人申请加入“{name}”。"],refused_link_not_found:["This link does not work any more.","此链接已失效。"],refused_cannot_join:["You cannot join this group.","您无法加入此群聊。"],refused_group_full:[
"This group is full.","群成员已满。"],refused_role_too_low:["Only admins may do this.","仅管理员可以执行此操作。"],off:["Off","关闭"],mute:["Mute","禁言"],youAreMuted:["You cannot write in {name} until {time}.","您在“{name}”中被禁言至 {time}。"],report:["Report","举报"],report_message:["Report this message","举报此消息"],report_user:["Report {name}","举报 {name}"],report_group:["Report this group","举报此群聊"],reason:["Reason","原因"],reason_spam:[
"Spam","垃圾信息"],reason_harassment:["Harassment","骚扰"],reason_inappropriate:["Inappropriate content","不当内容"],reason_illegal:["Illegal content","违法内容"],reason_other:["Something else","其他"],reason_words:["A listed word","敏感词"],comment:["What happened? (optional)","补充说明（可选）"],reported:["Thank you. A moderator will look at it.","感谢举报，我们会尽快处理。"],reports:["Reports","举报记录"],outcome_:["Open","处理中"],outcome_action_taken:[
"Handled","已处理"],outcome_dismissed:["Dismissed","已驳回"],outcome_user_erased:["The account is deleted","账号已注销"],reportResolved:["Your report has an answer: {outcome}","您的举报有了结果：{outcome}"],refused_too_many_requests:["Too many requests. Try again later.","请求过多，请稍后再试。"]};var we={thread:["Thread","话题"],replyInThread:["Reply in thread","在话题中回复"],inThread:["In a thread","来自话题"],closeThread:["Back to the conversation","返回会话"],oneReply:["1 reply","1 条回复"],replies:["{count} replies","{count} 条回复"],repliesTitle:["Replies","回复"],noReplies:["No replies yet","还没有回复"],newReplies:["New","新回复"],unsentReply:["Not sent","未发送"],noRoot:["The first message is not available.","无法查看原消息。"],follow:[
"Follow","关注"],unfollow:["Unfollow","取消关注"],followedThreads:["Your threads","关注的话题"],unreadThreads:["Unread threads: {count}","{count} 个话题有新回复"],noThreads:["None of your threads has a reply.","您关注的话题还没有回复。"],readThreads:["Mark all as read","全部标为已读"],closeThreads:["Close","关闭"],refused64:["the first message of this thread is not available","此话题的原消息已不可用"]};var xe={...be,...we,back:["Back to the conversations","返回会话列表"],messages:["Messages","消息"],writeHere:["Write a message","输入消息"],everybody:["Everybody","所有人"],atAll:["all","所有人"],send:["Send","发送"],addMembers:["Add people","添加成员"],noMessages:["No messages yet. Say hello!","还没有消息，打个招呼吧！"],today:["Today","今天"],yesterday:["Yesterday","昨天"],newMessages:["{count} new","{count} 条新消息"],toNewest:["Newest","最新消息"],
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
言"]};var qn=new Map([["ar",()=>import("./ar-3WQ6XDE7.js")],["de",()=>import("./de-LHGHQTGE.js")],["es",()=>import("./es-52EP5MMG.js")],["fr",()=>import("./fr-WBJO3DUP.js")],["ja",()=>import("./ja-YSQ4RTT5.js")],["pt",()=>import("./pt-DCHDNKL4.js")],["ru",()=>import("./ru-PYOOOX7P.js")]]),Pt=new Map,It=n=>n.split("-")[0],jt=n=>Pt.get(It(n));function ye(n){let t=It(n);if(!Pt.has(t))return qn.get(t)?.().then(e=>void Pt.set(t,e.default),console.
warn)}function Ft(n){let t=n.closest("[lang]")?.getAttribute("lang"),{host:e}=n.getRootNode();if(!t&&e)return Ft(e);try{return Intl.getCanonicalLocales((t||navigator.language).replaceAll("_","-"))[0]}catch{return"en"}}function ve(n,t,e={}){let s=/^zh\b/.test(t)?1:0,o=new Intl.PluralRules(t),r=jt(t);return{isRightToLeft:!!r&&It(t)==="ar",has:i=>i in e||i in n,say(i,a={}){let c=e[i]??r?.[i];return((typeof c=="string"?c:c?.[o.select(Number(a.count))]??c?.other)??n[i]?.[s]??i).replace(/\{(\w+)\}/g,(p,m)=>String(
a[m]??p))}}}var st=`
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
`;var Hn=["logged_out","login_failed","no_token"],Bt=new WeakSet,ot=class{#t;#e;#r=new AbortController;#n=new Set;#o=new Map;place;#i=l("div",{class:"frame",part:"frame"});#s=l("div",{class:"toasts",role:"status"});#a=l("div",{class:"dialogs"});constructor(t,e,{locale:s,texts:o,redraw:r}){this.#t=e,this.#e=o,this.host=t,this.root=t.shadowRoot,this.chat=e.chat,this.locale=s,this.redraw=()=>this.signal.aborted||r(),this.signal=this.#r.signal}get isReady(){return!this.isLoggedOut&&this.#t.isReady}get isLoggedOut(){
let{chat:t}=this;return t.state==="online"&&Bt.delete(t),t.state==="ended"&&(!t.problem||Hn.includes(t.problem.code))&&Bt.add(t),Bt.has(t)}get unread(){return this.isLoggedOut?0:this.chat.unread}allows=t=>this.chat.features.includes(t);say=(t,e)=>this.#e.say(t,e);hasText=t=>this.#e.has(t);listed=t=>new Intl.ListFormat(this.locale,{type:"conjunction"}).format(t);formatTime(t,e){return this.#o.has(t)||this.#o.set(t,new Intl.DateTimeFormat(this.locale,t)),this.#o.get(t).format(e)}personName=t=>!t||
t===et?this.say("system"):this.host.people?.nameOf?.(t)||this.chat.nameOf(t);handleOf=t=>this.host.people?.handleOf?.(t)||t;mount(...t){this.#i.append(...t,this.#s,this.#a),this.root.replaceChildren(this.#i)}drawDirection(){let t=this.#e.isRightToLeft&&!this.host.dir?"rtl":"";this.#i.dir!==t&&(this.#i.dir=t)}part=(t=>this.root.getElementById(t));showDialog(t){this.signal.aborted||(this.#a.append(t),t.showModal())}closeDialogs(){for(let t of this.root.querySelectorAll("dialog"))t.close()}toast=(t,e="")=>{
let s=this.#s.appendChild(l("div",{class:`toast ${e}`},t));this.later(()=>s.remove(),3e3+60*t.length)};emit(t,e,s=!1){return this.signal.aborted||rt(this.host,t,e,s)}tell=t=>{if(t?.code==="ended"||this.signal.aborted)return;t instanceof G||console.error(t);let e=t?.code==="message_not_found";this.toast(e?this.say("gone"):t?.message??String(t),"bad"),this.emit("error",{error:t,code:t?.code??"",hint:t?.hint??""})};guarded=t=>async(...e)=>{try{await t(...e)}catch(s){this.tell(s)}};on(t,e){if(this.signal.
aborted)return()=>{};let s=this.chat.on(t,o=>this.signal.aborted||e(o));return this.atEnd(s),()=>{s(),this.signal.removeEventListener("abort",s)}}listen(t,e,s){t.addEventListener(e,s,{signal:this.signal})}later(t,e){if(this.signal.aborted)return()=>{};let s=()=>{clearTimeout(o),this.#n.delete(s)},o=setTimeout(()=>{s(),t()},e);return this.#n.add(s),s}atEnd(t){this.signal.addEventListener("abort",t)}end(){this.#r.abort();for(let t of this.#n)t();this.closeDialogs(),this.root.replaceChildren()}},rt=(n,t,e,s=!1)=>n.
dispatchEvent(new CustomEvent(`zmqim-${t}`,{detail:e,cancelable:s,bubbles:!0,composed:!0}));function X(){try{return sessionStorage}catch{return}}var ke=({meAddress:n,uid:t})=>`zmqim draft ${JSON.stringify([n,t])} `,it=class{#t;#e=new Map;constructor(t){this.#t=t}get(t){return this.#r(this.#o(t))}set(t,e){this.#n(this.#o(t),e)}mentioned(t){return JSON.parse(this.#r(this.#o(t,"taken "))||"[]")}setMentioned(t,e){this.#n(this.#o(t,"taken "),e.length?JSON.stringify(e):"")}answered(t){let e=this.#r(this.#o(t,"reply "));return e?ie(JSON.parse(e)):void 0}setAnswered(t,e){let s=e?JSON.stringify(e,["id","sequence","sender"]):"";this.#n(this.#o(t,"\
reply "),s)}clear(t){this.set(t,""),this.setMentioned(t,[]),this.setAnswered(t)}#r(t){return this.#e.get(t)??X()?.getItem(t)??""}#n(t,e){try{e?sessionStorage.setItem(t,e):sessionStorage.removeItem(t),this.#e.delete(t)}catch{this.#e.set(t,e)}}#o(t,e=""){let[{type:s,id:o},r]="conversation"in t?[t.conversation,t.sequence]:[t,0];return`${ke(this.#t)}${e}${r} ${s} ${o}`}};function $n(n){let t=X();for(let e of Object.keys(t??{}))e.startsWith(ke(n))&&t?.removeItem(e)}var _e=new WeakSet;function qt(n){_e.
has(n)||n.on("logout",()=>$n(n)),_e.add(n)}var Un=15e3,Gn=/<(!doctype|html|head|body|h1)\b/i,B=n=>n.hasAttribute("watch"),Wn=()=>null,at=n=>n.token??n.tokenUrl??(B(n)?Wn:void 0);async function Yn(n){let t=AbortSignal.timeout(Un),e=await fetch(n,{cache:"no-store",signal:t});if(e.status===401||e.status===403)return null;if(!e.ok)throw new Error(`${n} answers ${e.status}`);return(await e.text()).trim()}async function Ht(n,t){let e;try{if(e=await(typeof n=="string"?Yn(n):n()),typeof e=="string"&&(!e||Gn.test(e)))throw new Error("the answer i\
s empty or an error page")}catch(s){let o="Check the call to your backend that gets the token.";throw new G("token_failed",`there is no token: ${s}`,{status:0,hint:o})}if(typeof e!="string")return null;if(t&&!Y(e))throw new G("no_uid","the token is no JWT with sub",{status:0});return e}var Se=2e3,Me="@",Ee=new WeakMap,V=new Set;function Ut(n,t){let{address:e,uid:s,deviceFlag:o}=n,r=[e,s,o,B(n),!(n.token??n.tokenUrl)];return t??(at(n)?JSON.stringify(r):null)}function Oe(n,t,e){if(t){let d=Ee.get(t),p=d?.chat?d:new zt({chat:t});return qt(p.start()),{holder:p,renew:()=>!0,end:W(p)}}let s=Te(n);if(!s)throw new TypeError("token must be a function that returns the user's token");let o=Ut(n),i=[...V].find(d=>d.login===o&&at(d.host)===s&&d.host.isConnected&&!d.own.isOutdated)?.own??new $t(
n,s),a=W(i.holder),c={host:n,login:o,own:i,update:e},h=s;return V.add(c),{holder:i.holder,renew(){let d=Te(n);return d&&d!==h&&i.takeSource(h=d),!!d&&!i.isOutdated},end(){V.delete(c),[...V].some(d=>d.own===i)||i.endChecks(),a()}}}var Te=n=>n.token===void 0||typeof n.token=="function"?at(n):void 0,$t=class{isOutdated=!1;#t;#e="";#r;#n=!1;#o=0;constructor(t,e){let{address:s="",uid:o,deviceFlag:r,options:i}=t,a=B(t);this.#r=a?Me:"",this.source=e,this.#t=!!o;let c=i?.offline||a?void 0:X(),h={address:s,
uid:o,deviceFlag:r,watchOnly:a,token:()=>this.#i()},d=ce();this.holder=new zt({threads:he,lifecycle:d,storage:c,...i,...h});let p=this.holder.start();Ee.set(p,this.holder),qt(p)}takeSource(t){t!==this.source&&(this.source=t,this.#n=!this.#t,this.#o||this.#s())}endChecks(){clearTimeout(this.#o),this.#n=!1,this.#o=-1}async#i(){let t=await Ht(this.source,!this.#t||!!this.#e);if(!t&&!this.#r)return"";let e=t?Y(t):Me;return this.#e||=e,this.#t||e===this.#e?t??"":(this.#a(),"")}async#s(){if(this.#o=0,
!this.#n)return;this.#n=!1,this.#o=setTimeout(()=>this.#s(),Se);let{source:t}=this;try{let e=Y(await Ht(t,!0)??"")||this.#r;this.holder.chat?.state!=="ended"&&(this.#e||=e),e!==this.#e&&this.#a()}catch{if(this.#o===-1)return;this.#n=!0,this.#o||=setTimeout(()=>this.#s(),Se)}}#a(){this.isOutdated=!0,this.holder.chat?.close();for(let t of[...V])t.own===this&&t.update()}};var Xn={login_failed:"Check the token, and uid and deviceFlag. A JWT must fit the table [jwt] of the topology.",no_token:"The token function returns no string, or token-url answers 401 or 403.",no_uid:"Check what the token function returns. For a token that is no JWT, set the attribute uid.",not_zmqim:"Set the attribute address to the gateway's HTTP listener that has me or me_only.",no_listener:"Add a ws:// or wss:// listener to the gateway.",no_secure_listener:"Add a wss:// listener, or let the\
 ws:// listener advertise the wss:// address of your proxy.",no_socket:"Check the listener's advertise and certificate, and connect-src of the page's content policy."};function Ae(n,t){let{chat:e}=n,s=!1,o=!1,r=null;function i(h){n.signal.aborted||h?.code===r?.code||(r=h,t(h))}async function a(){let h=e.state==="lost"&&await Kn(e,s,n.signal);o=!1,h&&e.state==="lost"&&i(h)}function c(){s||=e.state==="online",e.state==="online"?i(null):e.state==="ended"?i(e.problem?Gt(e.problem):Vn):e.state==="los\
t"&&!o&&(o=!0,n.later(a,1e3))}n.on("state",c),c()}var Vn={error:null,code:"closed",hint:""};function Gt(n){let t=n.status===404?"not_zmqim":n.code||"refused";return{error:n,code:t,hint:Xn[t]??n.hint}}async function Kn({problem:n,meAddress:t},e,s){if(!n)return null;let o={error:n,code:"lost",hint:"The client connects again by itself."};if(e&&(n.code==="unreachable"||!navigator.onLine))return o;if(n.code!=="unreachable"&&n.code!=="no_socket")return Gt(n);let r=(c,h)=>Jn(new URL(c,`${t}/`),h,s),i=!!await r(
"client/index.js",{mode:"no-cors"});if(n.code==="no_socket")return i&&(await r("../readyz"))?.status!==503?Gt(n):o;if(!i){let c="Check the attribute address, that the gateway runs, and connect-src of the page's content policy.";return{error:n,code:"unreachable",hint:navigator.onLine?c:`The browser says that it is offline. ${c}`}}if(await r("route"))return o;let a=`Add "${location.origin}" to cors_origins of the gateway's listener. If it is there, check the attribute address.`;return{error:n,code:"\
no_cors",hint:a}}function Jn(n,t,e){let s=new AbortController;for(let o of[e,AbortSignal.timeout(5e3)])o.addEventListener("abort",()=>s.abort(),{signal:s.signal});return e.aborted&&s.abort(),fetch(n,{...t,cache:"no-store",signal:s.signal}).catch(()=>null)}var Qn=globalThis.HTMLElement??class{},Zn=5e3,ts=5e3,Le=["back-button","title-count","sound"];function cr(n,t){globalThis.customElements&&!customElements.get(n)&&customElements.define(n,t)}var M=class extends Qn{static observedAttributes=["address","uid","device-flag","token-url","lang","dir",...Le];static builtInTexts=xe;static styles=[];#t={};#e=!1;#r=null;#n=null;#o=[];#i=null;#s=null;#a={locale:"",wait:null};#l=null;#c=0;#d=0;#h;#p=new MutationObserver(()=>this.#f());static addProperties(t,e){
for(let s of e)Object.defineProperty(t.prototype,s,{get(){return this.#t[s]},set(o){this.#t[s]=o??void 0,this.#f()}})}static addAttributes(t,e){for(let[s,o]of Object.entries(e)){let r=s.replace(/[A-Z]/g,i=>`-${i.toLowerCase()}`);Object.defineProperty(t.prototype,s,{get(){let i=this.getAttribute(r);return o===Boolean?i!==null:i?o(i):void 0},set(i){o===Boolean?this.toggleAttribute(r,i===""||!!i):i==null?this.removeAttribute(r):this.setAttribute(r,i)}})}}constructor(){super(),this.#h=ge(this.attachShadow(
{mode:"open"}),this.#u.styles),this.address,this.uid,this.deviceFlag,this.token,this.tokenUrl,this.options,this.theme,this.texts,this.titleCount,this.sound}get#u(){return this.constructor}get chat(){return this.#m(),this.#n?.holder.chat??null}set chat(t){this.#t.chat=t??void 0,this.#f()}get view(){return this.#m(),this.#s}get languageWait(){return this.#m(),this.#a.wait}connectedCallback(){for(let t of Object.keys(this).filter(e=>e in Object.getPrototypeOf(this))){let e=Reflect.get(this,t);Reflect.
deleteProperty(this,t),Reflect.set(this,t,e)}this.#p.observe(document.documentElement,{attributeFilter:["lang"]}),this.#h(),this.#s?.takeMove?.(),this.#f()}disconnectedCallback(){this.#p.disconnect(),this.#f()}attributeChangedCallback(){this.#f()}createView(t,e){return{draw(){}}}showWithoutClient(t,e){}#f(){this.#e=!0,queueMicrotask(()=>this.#m())}#m(){if(!this.#e)return;this.#e=!1;let t=this.isConnected?Ut(this,this.#t.chat):null,e=t===this.#r&&this.#n?.renew()?null:this.#g(t);clearTimeout(this.#d);
let s=Ft(this),o=this.#n?.holder,r=[o,s,jt(s),JSON.stringify(this.texts),B(this)],i=this.isConnected&&this.#b(s),a=r.every((p,m)=>p===this.#o[m]),c=o===this.#o[0];if(this.#s&&(a||i&&c))return this.#v();let h=c?this.#s?.place:null;if(this.#o=r,this.#i?.end(),this.#i=this.#s=null,!this.isConnected)return;if(i)return this.setAttribute("state","connecting");let d=ve(this.#u.builtInTexts,s,this.texts);o?this.#y(o,s,d,h):this.#w(d,e)}#b(t){if(t===this.#a.locale)return this.#a.wait!==null;let e=this.#a=
{locale:t,wait:null},s=ye(t);return s?(e.wait=new Promise(o=>{let r=()=>{clearTimeout(i),e.wait=null,this.#f(),o()},i=setTimeout(r,ts);s.then(r)}),!0):!1}#g(t){this.#n?.end(),this.#n=null,this.#r=t;try{return t&&(this.#n=Oe(this,this.#t.chat,()=>this.#f())),null}catch(e){return{error:e,code:"wrong_options",hint:"Check the attribute address and the property token."}}}#w(t,e){if(this.setAttribute("state",e?"ended":"connecting"),this.showWithoutClient(t,e),this.#_(0),e)return this.#k(e);let s=()=>console.
warn(`zmqim: <${this.localName}> waits for its attribute token-url, or its property token or chat.`);this.#d=setTimeout(s,Zn)}#y(t,e,s,o){let r=this.#i=new ot(this,t,{locale:e,texts:s,redraw:()=>this.#v()}),i=this.#s=this.createView(r,o);r.atEnd(t.subscribe(r.redraw)),Ae(r,a=>{i.showProblem?.(a),a&&this.#k(a)}),r.redraw()}#v(){let[t,e]=[this.#i,this.#s];if(!t||!e)return;let{state:s}=t.chat;this.getAttribute("state")!==s&&this.setAttribute("state",s),t.drawDirection(),e.draw(),this.#_(t.unread),!(this.#l===
t||!Le.some(o=>this.hasAttribute(o)))&&(this.#l=t,import("./page-7TMXKLXF.js").then(({followPage:o})=>o(t,e),console.warn))}#_(t){t!==this.#c&&(this.#c=t,rt(this,"unread",{count:t}))}#k(t){let{error:e,code:s,hint:o}=t;e&&(console[s==="lost"?"warn":"error"](`zmqim: ${s}: ${e.message}. ${o}`),rt(this,"error",t))}};M.addAttributes(M,{address:String,uid:String,deviceFlag:Number,tokenUrl:String,theme:String,titleCount:Boolean,sound:Boolean});M.addProperties(M,["token","options","texts"]);var es=`
:host { display: inline-block; vertical-align: middle; }
:host([hidden]) { display: none; }
.unread {
  display: block; box-sizing: border-box; min-width: 20px; padding: 0 6px; border-radius: 10px;
  background: var(--_accent); color: var(--_on-accent); font: 700 12px/20px var(--_font); text-align: center;
}
.unread:empty { display: none; }
`,Re=class extends M{static styles=[st,es];createView(t){let e=l("span",{class:"unread",part:"badge",role:"img"});return t.root.replaceChildren(e),{draw(){let s=t.unread;e.textContent=s>99?"99+":String(s||""),e.setAttribute("aria-label",t.say("unread",{count:s}))}}}};var _=(n,t)=>t.catch(e=>Promise.reject(new Error(n.say("notLoaded"),{cause:e})));function C(n){let t;return async e=>void await e(t??=await n())}function K(n,t,e){let s=n.say(e);return l("span",{class:`state is-${e}`,role:"img","aria-label":s,title:s},x(t))}function I(n,...t){t.some((e,s)=>!e.isEqualNode(n.children[s]))&&n.replaceChildren(...t)}function O(n,t){let e=t.filter(i=>!!i),s=n.getRootNode(),o=s.activeElement,r=new Set(e);for(let i of[...n.children])r.has(i)||i.remove();e.forEach((i,a)=>{n.children[a]!==i&&n.insertBefore(i,n.children[a]??null)}),o!==s.activeElement&&o?.isConnected&&o.focus({preventScroll:!0})}function S(n,t,e,s){
let o=n.say(s);return l("button",{id:t,type:"button",class:"icon-button","aria-label":o,title:o},x(e))}var q=n=>n.isComposing||n.keyCode===229;function Wt(n,t){let e=new Date().getDate();t&&e!==t&&n.redraw(),n.later(()=>Wt(n,e),5e3)}function Ne(n){let t=!1,e=0,s=performance.now();async function o(){t||document.hidden||!n.isReady||(t=!0,e=performance.now(),await n.chat.readPresence({all:!1}).catch(n.tell),t=!1)}function r(){let a=performance.now();(a-s<6e4||a-e>=6e4)&&o(),n.later(r,5e3)}n.later(r,5e3);let i=()=>s=performance.now();for(let a of["keydown","pointerdown","pointermove","visibilitychange"])n.listen(a==="keydown"?n.root:document,a,i);n.on("message",i),n.listen(document,"visibilitychange",o),n.on("state",o),n.chat.ready.
then(o,()=>{})}var ns={banned:"banned",logged_out:"elsewhere",closed:"elsewhere",login_failed:"loginRefused",no_token:"loginRefused",no_uid:"loginRefused",no_listener:"noListener",no_secure_listener:"noSecureListener",no_socket:"noSocket"},ss=["talk-face","talk-name","talk-about","typing"],lt=class{#t;#e=l("p",{id:"connection",class:"connection",part:"connection",role:"status",hidden:!0});#r=l("p",{class:"idle"});constructor(t,...e){this.#t=t,t.mount(this.#e,l("div",{id:"panes",class:"panes"},e,this.#r)),os(t),
t.listen(t.root,"click",s=>{let o=s.target.closest?.("a[target=_blank]")?.href;o&&!t.emit("link",{href:o},!0)&&s.preventDefault()}),t.on("error",s=>(!("status"in s&&s.status===0)||t.chat.state==="online")&&t.tell(s)),t.listen(window,"beforeunload",s=>t.chat.hasUnsavedFiles&&s.preventDefault()),Ne(t),Wt(t)}drawIdle(t){let{isReady:e,say:s}=this.#t;if(this.#t.isLoggedOut)for(let r of ss)this.#t.part(r)?.replaceChildren();this.#r.hidden=t===null;let o=e?t:this.#e.hidden&&"connecting";this.#r.textContent=
o?s(o):""}showProblem(t){let e=this.#t;if(!t&&!this.#e.hidden&&e.toast(e.say("again")),this.#e.hidden=!t,e.isLoggedOut&&e.closeDialogs(),t){let s=e.chat.state==="ended",{message:o="",hint:r=""}=t.error??{},i=s?"unavailable":e.isReady?"lost":"unreachable",a=e.say(ns[t.code]??i,{name:e.chat.uid,why:o,address:r}),c=()=>this.#n();this.#e.replaceChildren(l("bdi",{},a),s?l("button",{class:"button small",onclick:c},e.say("reconnect")):"")}e.redraw()}#n(){this.#t.emit("reconnect",{},!0)&&this.#t.chat.connect().
catch(()=>{})}};function os(n){for(let t of["keydown","keypress","keyup"])n.listen(n.root,t,e=>{let{target:s,key:o,ctrlKey:r,metaKey:i}=e;if(s.getRootNode()!==n.root||o==="Tab")return;let a=(r||i)&&!e.getModifierState("AltGraph");(s.matches("input, textarea, select")&&!a&&o!=="Escape"||e.defaultPrevented||q(e)||s.closest("dialog"))&&e.stopPropagation()})}var rs=6,is=6e4,ct=new Map,T=(n,t)=>t.type===v?n.personName(t.id):t.title??t.id,as={ø:"o",ł:"l",đ:"d",ı:"i",æ:"ae",œ:"oe",ħ:"h",ð:"d",ß:"ss",ς:"σ"},j=n=>n.normalize("NFKD").replace(new RegExp("\\p{M}","gu"),"").toLowerCase().replace(/[^ -~]/g,t=>as[t]??t),H=(n,t)=>j(n).includes(j(t));function Yt(n,t){let{avatar:e=""}=t.type===v?n.chat.profile(t.id):t;return N(e)?n.chat.avatarAddress(e):null}function z(n,t,e=t.isOnline,s=T(n,t)){let o=n.handleOf(s),r=[...t.id].reduce((p,m)=>(31*p+(m.codePointAt(
0)??0))%9973,0),i=`face ${t.type===F?"group":""} colour-${r%rs+1}`,a=e&&l("span",{class:"online"}),c=Yt(n,t);function h({target:p}){ct.set(c,performance.now()),p.remove()}performance.now()-ct.get(c)>is&&ct.delete(c);let d=c&&!ct.has(c)&&l("img",{src:c,alt:"",onerror:h});return l("span",{class:i,part:"face","aria-hidden":"true"},[...o][0]?.toUpperCase(),d,a)}var J={hour:"numeric",minute:"2-digit"},ls={weekday:"short"},cs={day:"numeric",month:"short"};function $(n,{reason:t,code:e,message:s,retryAfter:o},r=0){if(o)return n.say("refusedLimit",{when:ds(n,o)});if(e==="file_too_large"&&r)return n.say("refusedSize",{size:D(n,r)});let i=[`refused_${e}`,`refused${t}`].find(a=>n.hasText(a));return i?n.say(i):s}function ds(n,t){let[e,s]=t<120?[1,"second"]:t<7200?[60,"minute"]:[3600,"hour"];return new Intl.RelativeTimeFormat(n.locale).format(Math.ceil(t/e),s)}
var Ce=["B","KB","MB","GB"];function D(n,t){let e=Math.max(0,Ce.findLastIndex((s,o)=>t>=1024**o));return`${(t/1024**e).toLocaleString(n.locale,{maximumFractionDigits:1})} ${Ce[e]}`}var ze=n=>`${Math.floor(n/60)}:${String(Math.floor(n%60)).padStart(2,"0")}`,U=(n,{name:t,kind:e})=>t||n.say(e);function Rr(n,t){let e=(new Date().setHours(0,0,0,0)-new Date(t).setHours(0,0,0,0))/864e5;return e<1?n.formatTime(J,t):n.formatTime(e<7?ls:cs,t)}var hs=200,ps=400,De=(n,{typers:t})=>t.length?n.say("typing",{names:n.listed(t.map(n.personName))}):"",dt=({payload:n})=>typeof n.type=="number"?n.type:"?",E=n=>Number(dt(n))>=1e3||n.isDeleted;function us({payload:n}){return(Array.isArray(n.extra)?n.extra.slice(0,hs):[]).map(e=>e?.uid).filter(e=>e&&typeof e=="string")}function Dr(n,{type:t,last:e},s){if(!e)return"";let o=R(n,e,s).slice(0,200);return E(e)?o:e.sender===s?n.say("you",{text:o}):t===F?n.say("says",{name:A(n,e.sender,s),text:o}):o}var L=({
text:n,file:t})=>t?t.caption:n,fs=n=>n.slice(0,ps).replace(/\*\*|~~|`+|^(?:#+|>|[-*]) /gm,"").replace(/!?\[([^[\]]*)\]\([^\s()]*\)/g,"$1").replace(/\B\*([^\s*][^\n*]*)\*\B/g,"$1"),Xt=({host:n},t)=>!!(t.stream||t.text)&&!!(n.usesMarkdown?.(t)??t.stream);function R(n,t,e){let{payload:s,stream:o,sender:r,text:i,file:a}=t;if(o||i)return(Xt(n,t)?fs(i):i)||"…";if(t.revoker)return n.say("recalled",{name:A(n,t.revoker,e)});if(t.isDeleted)return n.say("deleted");if(n.hasText(`type${dt(t)}`))return n.say(
`type${dt(t)}`);if(a)return[a.kind==="file"?U(n,a):n.say(a.kind),L(t)].filter(Boolean).join(" · ");if(s.type===1001||s.type===1002){let c=us(t).map(d=>A(n,d,e)),h=A(n,r,e);return n.say(s.type===1001?"created":"added",{name:h,people:n.listed(c)})}return s.type===1?"":n.say("otherType",{type:dt(t)})}var A=(n,t,e)=>t===e?n.say("self"):n.personName(t);var Pe=3600,ms=24*Pe,gs=50,bs={dateStyle:"medium",timeStyle:"short"},ht=(n,t)=>n.formatTime(bs,t);function Fr(n,t){let e=[[ms,"day"],[Pe,"hour"],[60,"minute"],[1,"second"]],[s,o]=e.find(([r])=>t%r===0)??[1,"second"];return new Intl.NumberFormat(n.locale,{style:"unit",unit:o,unitDisplay:"long"}).format(t/s)}function ws(n){let t=0;return function e(s){if(clearTimeout(t),n.querySelector(":is(button, label):active")){t=setTimeout(e,gs,s);return}let o=n.getRootNode(),r=o.activeElement?.id;n.replaceChildren(
...s.filter(i=>i instanceof Node)),r&&o.getElementById(r)?.focus()}}function Br(n,t,e,s=""){let o=l("div",{class:"stack"}),r=l("p",{class:"hint bad",role:"alert"}),i={class:"icon-button close-panel","aria-label":n.say("close"),onclick:()=>h.close()},a=l("h2",{class:"truncate grows"},t),c=l("div",{class:"line"},a,l("button",i,x("close"))),h=l("dialog",{class:"dialog details panel","aria-label":t},c,o,r),d=u=>r.textContent=$(n,u),p=ws(o),m=0;async function w(){let u=++m,y=await e(f);u===m&&p(y.flat())}
let f=u=>async({target:y})=>{r.textContent="";try{await u(y,h)}catch(g){d(g)}h.open&&await w().catch(d)},b=n.on("event",({type:u,data:y})=>{u.endsWith(".updated")&&y.channel_id===s&&w().catch(d)});h.addEventListener("close",()=>{b(),h.remove()}),n.showDialog(h),w().catch(d)}var qr=(n,t,e,s="")=>l("button",{type:"button",class:`button small ${s}`,"data-action":t,onclick:e},n.say(t)),Hr=(...n)=>l("div",{class:"row end"},n),$r=(n,t,e)=>l("label",{class:"line"},l("span",{class:"grows"},n.say(t)),e),
Ur=(n,t,e,s,o)=>l("select",{id:n,onchange:o},t.map(r=>l("option",{value:r,selected:r===e},s(r))));function Ie(n,t){let e=n.root.querySelectorAll("audio, video");for(let s of e)s!==t&&s.pause()}var xs=`
.people-offers { max-height: min(198px, 30dvh); overflow-y: auto; contain: inline-size; }
.people-offers button {
  display: flex; align-items: center; gap: 10px; width: 100%; min-height: 44px; padding: 0 8px; border: 0;
  border-radius: var(--_radius-small); background: none; outline-offset: -2px;
}
.people-offers button:hover { background: var(--_hover); }
`,ys=20,vs=1500,je=20,_s=200,Fe=/[,，、،;\n]/,Be=(n,t)=>t!==n.chat.uid&&t!==et&&(n.host.people?.isOffered?.(t)??!0);async function qe(n,t){let{conversations:e}=n.chat,s=new Map;function o(a){for(let{uid:c,name:h}of a)Be(n,c)&&s.set(c,h||c);t()}o(e.flatMap(a=>a.type===v?[{uid:a.id,name:n.personName(a.id)}]:a.members));let r=e.filter(a=>a.type!==v&&!a.isDisbanded&&n.allows("members")),i=async a=>o((await n.chat.call("/channel/members",ae(a))).members);return await le(vs,Promise.allSettled(r.slice(
0,ys).map(i))),s}var pt=n=>n.split(Fe).map(t=>t.trim()).filter(Boolean);function He(n,t,e){let[s,o]=Vt(n,t,e);if(o)throw new Error(n.say("unclearName",{name:t}));if(!s&&j(t)===j(n.personName(n.chat.uid)))return n.chat.uid;if(s)return s;if(n.host.findPeople)throw new Error(n.say("unknownName",{name:t}));let r=n.host.people?.uidFor?.(t)??t;if(!de.test(r))throw new Error(n.say("wrongName",{name:r}));return r}function Vt(n,t,e){return e.has(t)?[t]:[...e.keys()].filter(s=>[e.get(s)??s,n.handleOf(s)].
map(j).includes(j(t)))}function $e(n,t,e,s){nt(n.root,xs);let o=l("div",{class:"people-offers",role:"group","aria-label":n.say("knownPeople")}),r=()=>t.value.split(Fe).at(-1)??"",i=()=>pt(t.value.slice(0,t.value.length-r().length)),a={words:null,uids:[]},c=()=>{};async function h(){let f=r().trim();if(!t.isConnected||f===a.words)return;let b=(await n.host.findPeople?.(f)??[]).filter(({uid:u})=>Be(n,u)).slice(0,je);if(f===r().trim()){for(let{uid:u,name:y}of b)e.set(u,y||u);a={words:f,uids:b.map(({
uid:u})=>u)},w()}}function d(){c(),n.host.findPeople&&(c=n.later(n.guarded(h),_s))}function p(f){let b=e.get(f)??f,u=pt(b)[0]===b&&String(Vt(n,b,e))===f;t.value=[...i(),u?b:f,""].join(", "),t.dispatchEvent(new Event("input")),t.focus()}let m=([f,b])=>l("button",{type:"button",onclick:()=>p(f)},z(n,{type:v,id:f},!1,b),l("span",{class:"truncate"},b),b!==f&&l("span",{class:"truncate muted small"},f));function w(){let f=r().trim(),b=new Set([...s,...i().flatMap(g=>Vt(n,g,e))]),u=(g,k)=>a.words===f&&
a.uids.includes(g)||H(k,f)||H(n.handleOf(g),n.handleOf(f)),y=[...e].filter(([g,k])=>!b.has(g)&&u(g,k));o.replaceChildren(...y.slice(0,je).map(m)),o.hidden=y.length===0}return t.addEventListener("input",w),t.addEventListener("input",d),w(),d(),o}async function si(n,{title:t,button:e,members:s}){let o=l("input",{id:"people",required:!0,autocomplete:"off"}),r=await qe(n,()=>o.dispatchEvent(new Event("input")));if(n.root.querySelector("dialog[open]"))return null;let i=l("input",{id:"group-name",autocomplete:"off",maxlength:60}),a=n.allows("groups"),c=()=>[...new Set(pt(o.value))],h=ut(n,"group-name","groupName",i);h.hidden=!0,o.addEventListener("input",()=>{h.hidden=!!s||!a||c().length<2,i.placeholder=[...n.listed(c())].slice(0,50).join("")});
let d=$e(n,o,r,s?.map(({uid:p})=>p)??[]);return ft(n,{title:t,button:e,fields:[ut(n,"people","people",o,a?"peopleHint":"personHint"),d,h],read(){let p=[...new Set(c().map(m=>He(n,m,r)))];if(p.length>1&&!a)throw new Error(n.say("onlyOnePerson"));return p.length?{people:p,name:i.value.trim()||i.placeholder}:null}})}function oi(n,t,e,s,o=null){let r=l("input",{id:"new-name",value:s,autocomplete:"off",maxlength:128}),i=[...[o].flat(),ut(n,"new-name",e,r)],a=ft(n,{title:n.say(t),button:n.say("change"),
fields:i,read:()=>r.value.trim()});return r.focus(),r.select(),a}function Ue(n,t){let e=l("select",{id:"target"},t.map(o=>l("option",{},T(n,o)))),s=[ut(n,"target","forwardTo",e)];return ft(n,{title:n.say("forward"),button:n.say("send"),fields:s,read:()=>t[e.selectedIndex]})}var ri=(n,t,e)=>ft(n,{title:t,button:e,fields:[],read:()=>!0});function ut(n,t,e,s,o){return o&&s.setAttribute("aria-describedby",`${t}-hint`),l("div",{class:"field"},l("label",{for:t},n.say(e)),s,o&&l("p",{class:"hint",id:`${t}\
-hint`},n.say(o)))}function ft(n,{title:t,button:e,fields:s,read:o}){let r=l("p",{class:"hint bad",role:"alert",hidden:!0}),i=l("form",{},l("h2",{id:"dialog-title"},t),s,r,l("div",{class:"row end"},l("button",{type:"button",class:"button",onclick:()=>a.close()},n.say("cancel")),l("button",{class:"button primary"},e))),a=l("dialog",{class:"dialog","aria-labelledby":"dialog-title"},i);return n.showDialog(a),new Promise(c=>{function h(d){a.close(),a.remove(),c(d)}i.addEventListener("submit",d=>{d.preventDefault();
try{h(o())}catch(p){r.textContent=p.message,r.hidden=!1}}),a.addEventListener("close",()=>h(null))})}var Ge=n=>_(n,import("./dialogs-R6Y7RLCL.js"));var Kt=(n,t)=>n.say(["noReplies","oneReply"][t]??"replies",{count:t}),ks=(n,{isUnread:t,isMentioned:e})=>t?`${e?"@ ":""}${n.say("newReplies")}`:"";function We(n,t,e,s){let o=s.some(({sequence:i})=>i===t.sequence);return!t.thread&&!t.threadRoot&&!o?null:{text:t.thread?Kt(n,t.thread.count):n.say(t.threadRoot?"inThread":"thread"),hasUnsent:o,news:ks(n,e.thread(t))}}function Ye(n,t,{text:e,news:s,hasUnsent:o},r){return t??=l("div",{class:"thread-row"},l("button",{class:"thread-link",onclick:r})),t.children[0].
replaceChildren(x("chat"),l("span",{},e),s&&l("span",{class:"unread"},s),o?l("span",{class:"unread quiet"},n.say("unsentReply")):""),t}function Xe(n){let t=l("p",{class:"idle",role:"status"},n.say("connecting")),e=null,s={draw(){},showProblem:o=>e=o};return n.mount(t),_(n,import("./view-LTY7ZKFC.js")).then(({showLiveRoom:o})=>{n.signal.aborted||(t.remove(),Object.assign(s,o(n)).showProblem(e))},o=>t.textContent=o.message),s}var Ve=`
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

:is(#back, #close-thread, .menu-item.reply, .menu-item.forward, .viewer-previous, .viewer-next) svg { scale: var(--_mirror, 1) 1; }
.frame:dir(rtl) { --_mirror: -1; }
:host-context([dir="rtl"]) .frame { --_mirror: -1; }
.frame:dir(ltr) { --_mirror: 1 !important; }
.frame[dir="rtl"] { --_mirror: -1; }

.field { display: grid; gap: 6px; }
.field label { font-weight: 600; font-size: calc(0.9375 * var(--_size)); }
.hint { color: var(--_muted); font-size: calc(0.875 * var(--_size)); }
.hint.bad { color: var(--_bad); }
input:not([type="checkbox"], [type="radio"], [type="file"]), select, textarea {
  width: 100%; min-height: 42px; padding: 8px 12px; background: var(--_surface);
  border: 1px solid var(--_line-strong); border-radius: var(--_radius-small);
}
textarea { resize: vertical; }
textarea:placeholder-shown { direction: inherit; unicode-bidi: normal; }
input::placeholder, textarea::placeholder { color: var(--_muted); opacity: 1; }
input[type="checkbox"], input[type="radio"] { width: 18px; height: 18px; accent-color: var(--_accent); }
.row { display: flex; flex-wrap: wrap; align-items: center; gap: 8px; }
.row.end { justify-content: flex-end; }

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

.dialog {
  width: min(440px, calc(100vw - 32px)); max-height: calc(100dvh - 32px); padding: 24px;
  background: var(--_raised); color: var(--_text); border: 1px solid var(--_line);
  border-radius: calc(var(--_radius) * 4 / 3); box-shadow: var(--_shadow);
}
.dialog::backdrop { background: #0b1412a6; }
.dialog form, .stack { display: grid; gap: 16px; }

.badge {
  display: inline-flex; align-items: center; gap: 6px; padding: 2px 10px; border-radius: 999px;
  background: var(--_sunken); color: var(--_muted); font-size: calc(0.8125 * var(--_size)); font-weight: 600;
  white-space: nowrap;
}
.badge.good { background: var(--_good-soft); color: var(--_good); }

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

.details .stack { grid-template-columns: minmax(0, 1fr); }
.details .line { display: flex; align-items: center; gap: 12px; }
.details .grows { flex: 1; }
.details .line select { width: auto; }
.details .hint:not(:empty) { margin-top: 12px; }
.dialog label.line { display: flex; align-items: center; gap: 12px; }
.dialog .grows { flex: 1; }
.panel > .stack { margin-top: 16px; }
.entry { display: grid; grid-template-columns: minmax(0, 1fr); gap: 8px; padding: 12px; border: 1px solid var(--_line); border-radius: var(--_radius-small); overflow-wrap: anywhere; }
.entry blockquote { margin: 0; padding-inline-start: 10px; border-inline-start: 3px solid var(--_line-strong); }

.face {
  position: relative; display: grid; place-items: center; flex: none; width: 40px; height: 40px; border-radius: 50%;
  background: color-mix(in srgb, var(--_face) 18%, var(--_surface)); color: var(--_face); font-weight: 700;
}
.online {
  position: absolute; inset-inline-end: -1px; bottom: -1px; width: 13px; height: 13px; border: 2px solid var(--_surface);
  border-radius: 50%; background: light-dark(#1fa855, #5bd38a);
}
.face img { position: absolute; inset: 0; width: 100%; height: 100%; border-radius: inherit; object-fit: cover; background: var(--_sunken); }
.face.group { border-radius: 12px; }
.face.none { visibility: hidden; }
.colour-1 { --_face: var(--_chart-1); }
.colour-2 { --_face: var(--_chart-2); }
.colour-3 { --_face: var(--_chart-3); }
.colour-4 { --_face: var(--_chart-4); }
.colour-5 { --_face: var(--_chart-5); }
.colour-6 { --_face: var(--_chart-6); }
`;var Ke=`
.day { align-self: center; margin: 16px 0 12px; color: var(--_muted); font-size: calc(0.8125 * var(--_size)); font-weight: 600; }
.notice { align-self: center; max-width: 90%; margin: 8px 0; color: var(--_muted); font-size: calc(0.875 * var(--_size)); text-align: center; overflow-wrap: anywhere; }
.divider { display: flex; align-items: center; gap: 12px; margin-top: 12px; color: var(--_accent); font-size: calc(0.8125 * var(--_size)); font-weight: 600; }
.divider::before, .divider::after { content: ""; flex: 1; border-top: 1px solid; }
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
.answers { order: 2; display: flex; flex-wrap: wrap; gap: 6px; flex-basis: 100%; min-width: 0; margin: 6px 0 4px; }
.message:has(.face) .answers { padding-inline-start: 40px; }
.own .answers { justify-content: flex-end; }
.answers .button { max-width: 100%; min-height: 36px; border-radius: 18px; color: var(--_accent); }
.failure { display: flex; flex-wrap: wrap; align-items: center; justify-content: flex-end; flex-basis: 100%; color: var(--_bad); }
.text.rich, .own-content { display: block; white-space: normal; }
.bubble:has(.rich) { min-width: 0; }
.bubble:has(.rich, .own-content) .when { margin-top: 2px; }
.rich:has(> .markdown > p:last-child) > .caret { position: absolute; visibility: hidden; }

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

/* replies, reactions, pins, menu */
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
`;var Je=`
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

.voice-note {
  display: flex; align-items: center; gap: 10px; flex: 1; min-width: 0; height: 44px; padding: 0 16px;
  border: 1px solid var(--_line-strong); border-radius: min(22px, var(--_radius) * 2); background: var(--_surface);
}
.voice-note.live::before { content: ""; flex: none; width: 10px; height: 10px; border-radius: 50%; background: var(--_bad); }
#note-length { flex: none; margin-inline-start: auto; font-variant-numeric: tabular-nums; }

.offers {
  position: absolute; z-index: 1; inset-block: auto 100%; inset-inline: 68px 20px; max-width: 420px; max-height: min(276px, 35dvh); padding: 6px; overflow-y: auto;
  border: 1px solid var(--_line); border-radius: var(--_radius); background: var(--_raised); box-shadow: var(--_shadow); list-style: none;
}
.offers li { display: flex; align-items: center; gap: 10px; min-height: 44px; padding: 0 8px; border-radius: var(--_radius-small); cursor: pointer; }
.offers li:hover { background: var(--_hover); }
.offers li[aria-selected="true"] { background: var(--_accent-soft); }
:is(.offers, .people-offers) .face { width: 32px; height: 32px; font-size: calc(0.875 * var(--_size)); }
:is(.offers, .people-offers) .muted { flex: 1; text-align: end; }
@media (forced-colors: active) { .offers li[aria-selected="true"] { outline: 2px solid; } }

.tray { display: flex; flex: none; gap: 8px; width: 100%; max-width: 860px; margin: 0 auto; padding-block: 6px 0; padding-inline: 68px 20px; overflow-x: auto; list-style: none; }
.tray li { position: relative; flex: none; }
.tray img, .tray-file { width: 88px; height: 88px; border: 1px solid var(--_line); border-radius: var(--_radius); background: var(--_surface); object-fit: cover; }
.tray-file { display: grid; grid-template-columns: minmax(0, 1fr); align-content: end; justify-items: start; width: 160px; padding: 6px 10px; }
.tray-file .truncate { max-width: 100%; }
.tray-file svg { width: 24px; height: 24px; color: var(--_accent); }
.tray .icon-button { position: absolute; top: 4px; inset-inline-end: 4px; width: 28px; height: 28px; border-radius: 50%; background: #0b1412c0; color: #fff; }
.tray .icon-button svg { width: 16px; height: 16px; }

.conversation {
  display: grid; grid-template-columns: auto minmax(0, 1fr) auto; align-items: center; gap: 0 12px;
  width: 100%; min-height: 64px; padding: 8px; border: 0; border-radius: var(--_radius-small); background: none;
  text-align: start; font-size: calc(0.9375 * var(--_size));
}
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
  inset: var(--top, 0) auto auto var(--left, 0); width: 256px; max-height: calc(100dvh - 16px); margin: 0; padding: 6px; border: 1px solid var(--_line);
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
.menu-item.of-app { padding-inline-start: 40px; text-align: start; }
.menu-item.recall { color: var(--_bad); }
.menu-readers { margin-top: 4px; padding: 8px 10px 4px; border-top: 1px solid var(--_line); }

.talk[data-thread] :is(#back, #talk-face, #add-members, #show-details, #pins) { display: none; }
.talk[data-thread] .talk-head { padding-inline-start: 8px; }
.talk[data-thread] #messages { margin-top: 0; }
#threads:has(strong) { background: var(--_accent-soft); }

@container talk (max-width: 559px) {
  .talk-head { padding-inline-start: 12px; }
  .scroll-area, .below-messages { position: relative; }
.typing { padding-inline: 12px; }
  .composer { padding-inline: 8px 12px; padding-bottom: max(12px, env(safe-area-inset-bottom)); gap: 4px; }
  .offers { inset-inline: 8px; max-width: none; }
  .tray { padding-inline: 52px 12px; }
  .subject { gap: 6px; padding-inline: 52px 14px; }
}
@media (max-width: 719px) {
  .menu { inset: auto 0 0; width: 100%; max-width: none; padding: 12px; border-radius: 16px 16px 0 0; }
  .menu::backdrop { background: #0b141266; }
  .menu button { min-height: 48px; }
}
`;function Qe(n,t){n.on("event",({type:e,data:s})=>{let o=e==="report.resolved"?n.say("reportResolved",{outcome:n.say(`outcome_${s.outcome}`)}):Ss(n,s);o&&t(s)&&n.toast(o)})}function Ss(n,{kind:t,channel_id:e,uids:s,until:o}){return t==="declined"?n.say("declined"):t==="requests"&&!n.root.querySelector(".panel")?n.say("somebodyAsks",{name:n.chat.group(e).title}):t==="mute"&&s.includes(n.chat.uid)&&o>Date.now()?n.say("youAreMuted",{name:n.chat.group(e).title,time:ht(n,o)}):""}var Ze=C(()=>import("./details-GXXLLJHQ.js")),tn=(n,{type:t})=>(t===v?["settings","blocks","reports"]:["settings","members","reports"]).some(n.allows),en=()=>void Ze(()=>{}).catch(console.warn);function nn(n,t,e){let s=Ze(({showDetails:o})=>n.root.querySelector("dialog[open]")||o(n,t,e));return _(n,s)}function sn(n,t){return t?new Date(t).toDateString()===new Date().toDateString()?n.say("seenToday",{time:n.formatTime(J,t)}):n.say("seen",{time:ht(n,t)}):""}function Mi(n){if(!n.allows("last_seen"))return null;let t=l("p",{class:"hint bad",role:"alert"}),e=l("input",{id:"hide-last-seen",type:"checkbox",onchange:()=>s(e.checked)});async function s(r){e.disabled=!0;try{r!==void 0&&await n.chat.hideLastSeen(r),e.checked=r??(await n.chat.call("/user/last_seen")).hidden,t.textContent=""}catch(i){e.checked=
r===!1,t.textContent=i.message}e.disabled=!1}s();let o=l("label",{class:"line"},l("span",{class:"grows"},n.say("hideLastSeen")),e);return l("div",{},o,t)}async function mt(n,t){(navigator.clipboard?await navigator.clipboard.writeText(t).then(()=>!0,()=>!1):Ms(n,t))?n.toast(n.say("copiedText")):n.toast(n.say("notCopied"),"bad")}function Ms(n,t){let e=n.root.activeElement,s=l("textarea",{class:"visually-hidden",readonly:!0},t);n.root.append(s),s.select();let o=document.execCommand("copy");return s.remove(),e instanceof HTMLElement&&e.focus(),o}async function gt(n,t,e){let{showPicker:s}=await _(n,import("./picker-Y54HXLHF.js"));t.isConnected&&s(n,t,e)}var Ts=["👍","❤️","😂","😮","🎉","🙏"],Es=10,bt=8,Os={thread:"chat",report:"warning",reactors:"person"},on=({time:n},t)=>Date.now()-n<1e3*t,Jt=({uid:n,timeLimits:t},e)=>e.sender===n&&!e.stream&&!!(e.id&&(e.text||e.file))&&on(e,t.edit);function As(n,{conversation:t,thread:e},s,o){let r=s.sender===n.chat.uid,i=t.role!=="member"&&n.allows("groups")||r&&on(s,n.chat.timeLimits.recall),a=(c,h=c)=>({name:c,text:n.say(h),run:()=>o[c](s)});return[{name:"react"},a("reply"),n.chat.hasThreads&&
!!t.threads&&!e&&a("thread","replyInThread"),!!L(s)&&a("copy","copyText"),s.reactions.length>0&&a("reactors","whoReacted"),a("forward"),a("pin",s.isPinned?"unpin":"pin"),Jt(n.chat,s)&&a("edit"),i&&a("recall"),!r&&n.allows("reports")&&a("report"),r&&{name:"readers"}].filter(c=>c!==!1)}function rn(n,t,e,s,o){let{conversation:r}=e,i=As(n,e,s,o),a=i.map(({name:u})=>u),c=n.host.messageMenu?.(i,{message:s,conversation:r})??i,h=u=>n.guarded(()=>(b.close(),u()));function d({name:u="",text:y,run:g}){let k=a.
includes(u);return k&&u==="react"?l("div",{class:"menu-emojis"},p,m):k&&u==="readers"?Rs(n,r,s):g?l("button",{class:`menu-item ${k?u:"of-app"}`,onclick:h(g)},k&&x(Os[u]??u),y):null}let p=Ts.map(u=>{let y=!!s.reactions?.some(k=>k.emoji===u&&k.mine),g=h(()=>o.react(s,u,!y));return l("button",{"aria-pressed":String(y),onclick:g},u)}),m=S(n,"more-emoji","plus","moreEmoji"),w=()=>gt(n,t,u=>o.react(s,u,!0));m.addEventListener("click",h(w));let f=c.map(d).filter(u=>u!==null);if(!f.length)return;let b=Ls(
n,t,n.say("actions"),f)}function Ls(n,t,e,s){let o=l("dialog",{class:"menu","aria-label":e},s);return o.addEventListener("click",r=>r.target===o&&o.close()),o.addEventListener("close",()=>o.remove()),n.showDialog(o),Ns(o,t.getBoundingClientRect()),o}function Rs(n,t,e){let s=l("p",{class:"menu-readers muted small truncate"},"…");return t.readers(e,Es).then(({count:o,uids:r})=>{s.textContent=o?n.say("readBy",{count:o,names:n.listed(r.map(n.personName))}):n.say("notRead"),s.title=s.textContent},()=>s.
remove()),s}function Ns(n,{left:t,top:e,bottom:s}){let{offsetWidth:o,offsetHeight:r}=n,i=Math.max(bt,Math.min(t,innerWidth-o-bt)),a=s+r+bt<innerHeight?s:e-r;n.style.setProperty("--left",`${i}px`),n.style.setProperty("--top",`${Math.max(bt,a)}px`)}function an(n,t,e){async function s(d){let{open:p}=t;if(!p)return;let m=n.chat.conversations.filter(f=>f!==p&&!f.isDisbanded),w=await Ue(n,[...m,p]);w&&(w.forward(d),t.hasInbox?await t.choose(w):n.toast(n.say("forwarded",{name:T(n,w)})))}let o=n.guarded;function r(d,p){t.open&&rn(n,d,{conversation:t.open,thread:t.thread},p,h)}let i=(d,p,m)=>t.open?.react(d,p,m);function a(d,p){t.sender?.press(d,p)?.threadRoot===(t.thread?.sequence??0)&&t.toEnd()}async function c(d){let{open:p}=t,{showReactors:m}=await _(
n,import("./reactors-ORCWJNYJ.js"));p&&await m(n,p,d)}let h={jump:n.guarded(d=>t.jump(d)),retry:o(d=>t.sender?.retry(d)),discard:o(d=>t.open?.discard(d)),menu:n.guarded(r),thread:o(d=>t.open&&t.chooseThread(t.open.thread(d))),reply:o(d=>e.reply(d)),copy:o(d=>mt(n,L(d))),forward:o(s),edit:o(d=>e.edit(d)),recall:o(d=>t.open?.recall(d)),stop:o(d=>t.open?.stop(d)),report:o(async d=>{let{open:p}=t;p&&await(await Ge(n)).askReport(n,p,d)}),react:n.guarded(i),pin:o(d=>t.open?.pin(d,!d.isPinned)),reactors:o(
c),press:n.guarded(a)};return h}var Cs=/^https?:\/\//i;function ln(n){try{return Cs.test(n)?new URL(n):null}catch{return null}}var zs=10,Ds=200,cn=n=>Ct(n).slice(0,Ds),dn=({stream:n,sender:t,payload:e},{type:s,role:o},r)=>!!n?.isOpen&&(s===v||[t,e.asker].includes(r)||["owner","admin"].includes(o));function hn(n,t,e,{stop:s}){let o=()=>l("button",{class:"button small",onclick:()=>s(e)},n.say("stopAnswer"));return t.stop??=l("div",{class:"stop-answer"},o())}function pn({stream:n}){let t=n?.isOpen?n.lanes.status:null,e=t?.status==="open"&&cn(t.snapshot?.text);return e?l("p",{class:"answer-status small muted",dir:"auto"},e):
null}function un(n,{stream:t}){let e=t?.lanes.sources?.snapshot?.items,s=Array.isArray(e)?e.slice(0,zs).map(Ps).filter(Boolean):[];return s.length?l("ol",{class:"sources small","aria-label":n.say("sources")},s):null}function Ps(n){let[t,e]=[Ct(n?.url),cn(n?.title)],s=ln(t)?.host;if(!s)return e&&l("li",{},e);let o=l("a",{href:t,target:"_blank",rel:"noopener noreferrer",dir:"auto"},e||s);return l("li",{},o,e&&l("span",{class:"muted"},` ${s}`))}function fn(n,{stream:t,sender:e},s){if(!t||["open","c\
losed"].includes(t.status))return null;let o=t.stoppedBy,i=!["","____system",e].includes(o)?n.say(o===s?"stoppedBySelf":"stoppedBy",{name:n.personName(o)}):n.say("interrupted");return l("p",{class:"answer-end small muted"},i)}var mn=C(()=>import("./gallery-HDBZDB6V.js")),gn=()=>void mn(()=>{}).catch(console.warn);function bn(n,t,e){let s=mn(({Gallery:o})=>e.isConnected&&new o(n,t,e));_(n,s).catch(n.tell)}var Is=420,js=320,Fs=48,Bs=5e3,wt=class{#t;#e;#r;#n=l("div",{class:"attachment"});#o="";#i;#s=null;#a=null;#l=null;#c=0;constructor(t,e,s){this.#t=t,this.#e=e,this.#r=s}draw(){let{file:t}=this.#e;if(!t)return this.#n;let e=this.#d(t),s=`${e} ${e==="audio"||e==="video"?t.url:this.#e.version}`;if(s!==this.#o){let{content:o,renew:r}=this.#h(e,t);this.#o=s,this.#i=r,this.#n.replaceChildren(o)}return this.#i?.(),this.#n}#d({kind:t,url:e}){if(this.#e.progress!==null)return"upload";let s=/^data:/i.test(
e);return!s&&this.#e.state!=="sent"?"unsent":e===this.#a||this.#t.chat.fileAddress(e)===null?"gone":s?t==="picture"&&e!==this.#s?t:"gone":N(e)?e===this.#s?"file":t:qs(e)?"foreign":"gone"}#h(t,e){let s=this.#e,o=()=>this.#p(e.url);if(t==="upload")return Hs(this.#t,s,e,()=>this.#r.discard(s));if(t==="picture")return Us(this.#t,s,e,o);if(t==="audio"||t==="video")return Ws(this.#t,e,o);if(t==="file")return $s(this.#t,e);if(t==="unsent")return{content:Q(this.#t,"div","file",e,D(this.#t,e.size))};if(t===
"gone")return{content:Q(this.#t,"div","warning",e,this.#t.say("fileGone"))};let{href:r,host:i}=new URL(e.url);return{content:Object.assign(Q(this.#t,"a","link",e,i),{href:r,target:"_blank",rel:"noopener noreferrer"})}}async#p(t){let e=N(t)&&this.#t.chat.fileAddress(t),s=e?await fetch(e,{method:"HEAD"}).catch(()=>null):null;if(s?.status===404)this.#a=t;else if(e&&(!s?.ok||this.#l&&!this.#c++))return this.#u();this.#s=t,this.draw()}#u(){this.#l?.(),this.#l=this.#t.later(()=>{this.#o="",this.#n.isConnected&&
this.#e.file&&this.#t.chat.state==="online"&&this.draw()},Bs)}};function qs(n){try{return!!new URL(n)}catch{return!1}}var Q=(n,t,e,s,...o)=>l(t,{class:"file-card"},l("span",{class:"file-icon"},x(e)),l("span",{class:"file-about"},l("strong",{},U(n,s)),l("span",{class:"small"},o)));function xt(n,t,e){e&&n.getAttribute(t)!==e&&n.setAttribute(t,e)}function Hs(n,t,e,s){let o=l("progress",{"aria-label":n.say("uploading")}),r=l("span",{"aria-hidden":"true"}),i=Q(n,"div","file",e,o,r),a=n.say("cancelUpl\
oad");i.append(l("button",{class:"icon-button","aria-label":a,title:a,onclick:s},x("close")));function c(){o.value=t.progress??1,r.textContent=`${Math.floor(100*(t.progress??1))}% · ${D(n,e.size)}`}return{content:i,renew:c}}function $s(n,t){let e=Q(n,"a","download",t,t.size?D(n,t.size):n.say("download"));return e.download="",{content:e,renew:()=>xt(e,"href",n.chat.fileAddress(t.url,{download:!0}))}}function Us(n,t,e,s){let o=n.say("pictureOf",{name:n.personName(t.sender)}),r=!!N(e.url)&&!/\.gif$/i.
test(e.name),i=()=>bn(n,t,a),a=wn(l("img",{alt:o,loading:"lazy"}),{...e,...Gs(e)}),c=l("button",{class:"picture","aria-haspopup":"dialog",onclick:i},a);function h(){a.naturalWidth||xt(a,"src",n.chat.fileAddress(e.url,{thumbnail:r}))}return a.addEventListener("error",()=>{r||s(),r=!1,h()}),{content:c,renew:h}}function Gs({width:n,height:t}){return t>4*n?{width:n,height:2*n}:{width:n>8*t?2*t:n,height:t}}function Ws(n,t,e){let s=l(t.kind==="video"?"video":"audio",{controls:!0,playsinline:!0,"aria-l\
abel":U(n,t)});s.preload=N(t.cover)?"none":"metadata",s instanceof HTMLVideoElement&&wn(s,t);let o=l("a",{class:"media-name small",download:!0},x("download"),l("span",{class:"truncate"},U(n,t))),r=o.appendChild(l("span",{class:"media-length",hidden:!t.seconds},`· ${ze(t.seconds)}`));s.addEventListener("durationchange",()=>Number.isFinite(s.duration)&&r.remove());let i=!1;function a(){let c=n.chat.fileAddress(t.url);if(xt(o,"href",n.chat.fileAddress(t.url,{download:!0})),!s.hasAttribute("poster")&&
N(t.cover)&&xt(s,"poster",n.chat.fileAddress(t.cover)),!c||c===s.src||s.src&&!s.error)return;let{currentTime:h}=s;Object.assign(s,{src:c,currentTime:h}),i&&s.play().catch(()=>{})}for(let c of["play","pause"])s.addEventListener(c,()=>i=s.error?i:!s.paused);return s.addEventListener("play",()=>s.paused||Ie(n,s)),s.addEventListener("error",()=>n.chat.fileAddress(t.url)===s.src?e():a()),{content:l("div",{},s,o),renew:a}}function wn(n,t){let[e,s]=t.width&&t.height?[t.width,t.height]:[320,180],o=Math.
min(t.kind==="video"?4:1,Is/e,js/s),r=[e,s].map(i=>Math.max(Fs,Math.round(o*i)));return n.width=r[0],n.style.setProperty("aspect-ratio",r.join("/")),n}var yt,xn=new WeakSet;function yn(n){return yt?nt(n.root,yt.MARKDOWN_STYLES):xn.has(n)||(xn.add(n),import("./markdown-TAKCPEGL.js").then(t=>(yt=t,n.redraw()),console.warn)),yt?.Markdown}var Ys=/:\/\/|www\.|\S@\S/i,Xs=C(()=>import("./link_finder-HP4M3M4P.js"));function Z(n){if(!Ys.test(n))return n;let t=l("span",{},n);return Xs(({linksIn:e})=>{let s=0,o=e(n).flatMap(({start:r,end:i,href:a})=>{let c=n.slice(s,r);return s=i,[c,Vs(a,n.slice(r,i))]});t.replaceChildren(...o,n.slice(s))}).catch(console.warn),t}var Vs=(n,t)=>l("a",{href:n,target:"_blank",rel:"noopener noreferrer",dir:"ltr"},t);var Ks=new RegExp("^(?:\\p{Extended_Pictographic}[\\u{FE0F}\\u{1F3FB}-\\u{1F3FF}]?(?:\\u{200D}\\p{Extended_Pictographic}\\u{FE0F}?)*){1,3}$","u"),Js=0,vt=class{#t;#e;#r;#n="";#o=null;#i=null;#s=null;#a=null;constructor(t,e,s){this.#t=t,this.#e=e,this.#r=s}draw(t){let{host:e,chat:s}=this.#t,o=this.#e,{payload:r,stream:i,version:a,isDeleted:c}=o,h=Number.isInteger(r.type)&&e.renderers?.[Number(r.type)],d=Xt(this.#t,o),p=o.text||(i||o.file?"":R(this.#t,o,s.uid)),m=d?yn(this.#t):void 0,w=[!!h,d,!!e.
markdown,!!m],f=JSON.stringify([p,a,i?.isOpen,c,o.id,w]);if(f!==this.#n){this.#n=f;let b=h&&this.#l(()=>h(o,{chat:s,conversation:t}))||d&&e.markdown&&this.#l(()=>e.markdown?.(p,o));b||this.end(),o.file?.kind==="picture"&&gn(),this.#o=b?this.#c(b):o.file?null:m?this.#d(p,m):this.#h(p)}return this.#o??(this.#i??=new wt(this.#t,o,this.#r)).draw()}end(){this.#a?.holder.remove(),this.#a=null}#l(t){try{return t()}catch(e){return console.error(e),this.#t.emit("error",{error:e,code:"renderer_failed",hint:"\
Any member can send any payload."}),null}}#c(t){if(!this.#a){let o=`zmqim-content-${++Js}`,r=this.#t.host.appendChild(l("div",{slot:o}));this.#a={holder:r,slot:l("slot",{name:o,class:"own-content"})}}let{holder:e,slot:s}=this.#a;return e.firstChild!==t&&e.replaceChildren(t),s}#d(t,e){let s=this.#t,o=!!this.#e.stream?.isOpen;this.#s??=new e({copyLabel:s.say("copyText"),copy:a=>mt(s,a),withLinks:Z});let r=this.#s.show(t,{isStreaming:o}),i=r.parentElement??l("div",{class:"text rich"});return O(i,[r,
this.#p()]),i}#h(t){if(E(this.#e))return l("span",{},t);let e=`text ${Ks.test(t)?"emoji":""}`;return l("div",{class:e,dir:"auto"},Z(t),this.#p())}#p(){return this.#e.stream?.isOpen&&l("span",{class:"caret",role:"img","aria-label":this.#t.say("writing")})}};function vn(n,t,e,s){let{item:o,more:r,bubble:i}=t,{payload:a,state:c,problem:h,stream:d}=e,p={type:v,id:e.sender},m=t.content.draw(s.conversation),w=JSON.stringify([s.isFirst,s.isLast,s.mayStop,c,h,d,a.type,e.isDeleted,s.quote,s.link,s.isRead,e.id,e.version,e.reactions,e.isPinned,n.personName(e.sender),Yt(n,p)]);if(t.shows===w&&m.parentNode===(E(e)?o:i))return;if(t.shows=w,r.disabled=!e.id,t.link=s.link&&Ye(n,t.link,s.link,()=>s.actions.thread(e)),o.dataset.sequence=String(e.sequence),E(e)){o.className=
"notice",o.removeAttribute("aria-busy"),O(o,[m,t.link]);return}let f=e.sender===s.me,b=[f&&"own",s.isFirst&&"first",s.isLast&&"last",c];o.className=`message ${b.filter(Boolean).join(" ")}`,o.setAttribute("aria-busy",String(!!d?.isOpen)),i.setAttribute("part",f?"bubble own-bubble":"bubble");let y=[s.isFirst&&!f&&s.inGroup?l("span",{class:"sender"},T(n,p)):l("span",{class:"visually-hidden"},f?n.say("self"):T(n,p)),s.quote&&Qs(s.quote,s.actions),pn(e),m,m.matches(".attachment")&&eo(e),un(n,e),fn(n,
e,s.me),Zs(e,s.actions),l("span",{class:"when"},e.isPinned&&K(n,"pin","pinned"),e.version>0&&l("span",{class:"edited"},n.say("edited")),l("bdi",{},n.formatTime(J,e.time)),f&&no(n,e,s.isRead))];O(i,y);let g=[r,!f&&s.inGroup&&(s.isLast?z(n,p):l("span",{class:"face none"})),i,to(n,t,e,s),t.link,s.mayStop&&hn(n,t,e,s.actions),c==="failed"&&h&&so(n,e,h,s.actions)];O(o,g)}function _n(n,t,{menu:e}){let s=r=>e(r.currentTarget,t),o={class:"icon-button more","aria-label":n.say("actions"),"aria-haspopup":"\
dialog"};return l("button",{...o,onclick:s},x("more"))}var Qs=({sequence:n,name:t,text:e},{jump:s})=>l("button",{class:"quote",onclick:()=>s(n)},l("strong",{class:"truncate"},t),l("span",{class:"truncate"},e));function Zs(n,{react:t}){if(!n.reactions?.length)return null;let e=n.reactions.map(({emoji:s,count:o,mine:r=!1})=>{let i=()=>t(n,s,!r);return l("button",{class:"reaction","aria-pressed":String(r),onclick:i},`${s} ${o}`)});return l("span",{class:"reactions"},e)}function to(n,t,e,{me:s,actions:o}){
let{buttons:r}=e;if(!r.length)return null;let i=JSON.stringify(r);if(t.buttons?.shows===i)return t.buttons.node;let a=r.map(h=>{let d=m=>m.detail<2&&o.press(e,h),p={class:"button small",part:"answer",dir:"auto",disabled:e.sender===s};return l("button",{...p,onclick:d},l("span",{class:"truncate"},h.text))}),c=l("div",{class:"answers",role:"group","aria-label":n.say("answers")},a);return t.buttons={shows:i,node:c},c}function eo(n){let t=L(n);return t?l("div",{class:"text caption",dir:"auto"},Z(t)):
null}function no(n,{state:t},e){return t==="failed"?l("span",{class:"state"},x("warning")):t==="sending"?K(n,"clock","sending"):e?K(n,"ticks","read"):K(n,"tick","sent")}function so(n,t,e,{retry:s,discard:o}){let r=i=>a=>a.detail<2&&i(t);return l("div",{class:"failure small"},l("span",{},n.say("failed",{problem:$(n,e,n.chat.files?.bytesMax)})),!["file_too_large","file_lost"].includes(e.code)&&l("button",{class:"button quiet small",onclick:r(s)},n.say("retry")),l("button",{class:"button quiet smal\
l",onclick:r(o)},n.say("discard")))}var oo=200,ro=5*6e4,io=864e5,ao={weekday:"long",day:"numeric",month:"long"},lo={dateStyle:"long"};function Qt(n){let t=n&&!n.hasOlder&&"root"in n&&n.root;return t?[t,...n.messages]:n?.messages??[]}var _t=class{#t;#e;#r;#n=new Map;#o=l("li",{class:"replies-line"});#i;#s;#a;constructor(t,e,s){this.#t=t,this.#e=e,this.#r=s,this.#i=l("li",{class:"notice"},t.say("noRoot")),this.#a=l("li",{class:"divider",part:"divider"},t.say("firstUnread")),this.#s=l("li",{class:"empty"},l("slot",{name:"empty"},t.say(
"noMessages"))),t.atEnd(()=>this.clear())}draw(t,e,s,{start:o,end:r,divider:i}){let a=this.#t,c=a.chat.uid,h=a.place?.hasOlder,d=e&&!h&&o===0,p=d?e.root:null,m=t.threads?.unsent,w=i&&s.find(u=>u.sequence>=i&&u.sender!==c),f=w!==s[0]||s[0]?.sequence===i||!h,b=d&&!p&&e.isLoaded?[this.#i]:[];this.#l(new Set(s.slice(o,r)));for(let u=o;u<r;u++){let[y,g,k]=[s[u-1],s[u],s[u+1]];(!y||tt(y)!==tt(g))&&b.push(this.#d(g)),g===w&&f&&b.push(this.#a);let oe=this.#c(g);if(vn(a,oe,g,{me:c,conversation:t,actions:this.#r,
quote:ho(a,g,t,c),link:e||!m?null:We(a,g,t,m),isRead:g.sender===c&&!g.threadRoot&&g.sequence<=t.readSequence,mayStop:a.allows("stop")&&dn(g,t,c),inGroup:t.type!==v,isFirst:y===p||g===w||!kn(y,g),isLast:g===p||k===w||!kn(g,k)}),b.push(oe.item),g!==p)continue;let re=p.thread?.count??0;I(this.#o,l("span",{},k&&!re?a.say("repliesTitle"):Kt(a,re))),b.push(this.#o)}!b.length&&!e&&t.isLoaded&&b.push(this.#s),O(this.#e,b)}highlight(t){this.#e.querySelector("[aria-current]")?.removeAttribute("aria-curren\
t"),t&&this.#n.get(t)?.item.setAttribute("aria-current","true")}clear(){this.#l(new Set),this.#e.replaceChildren()}#l(t){for(let[e,{content:s}]of this.#n)t.has(e)||(s.end(),this.#n.delete(e))}#c(t){let e=this.#n.get(t)??{item:Object.assign(l("li"),{message:t}),more:_n(this.#t,t,this.#r),bubble:l("div",{class:"bubble"}),content:new vt(this.#t,t,this.#r)};return this.#n.set(t,e),e}#d(t){let e=this.#c(t);return e.dayLine??=l("li",{class:"day"}),I(e.dayLine,l("span",{},co(this.#t,tt(t)))),e.dayLine}},
tt=({time:n})=>new Date(n).setHours(0,0,0,0);function kn(n,t){if(!n||!t||E(n)||E(t))return!1;let e=t.time-n.time<ro;return n.sender===t.sender&&e&&tt(n)===tt(t)}function co(n,t){let e=Math.round((new Date().setHours(0,0,0,0)-t)/io),s=["today","yesterday"][e];return s?n.say(s):n.formatTime(e<300?ao:lo,t)}function ho(n,t,e,s){let o=t.replyTo;if(!o)return null;let r=e.find(o);if(!r)return{sequence:o,name:n.say("reply"),text:n.say("earlier")};let i=r.isDeleted?n.say("reply"):A(n,r.sender,s);return{sequence:o,
name:i,text:R(n,r,s).slice(0,oo)}}function Sn(n,t,e){let s=l("strong"),o=l("span",{class:"truncate"}),r=0,i;return t.append(x("pin"),s,o),t.addEventListener("click",()=>{r+=1,i&&e(i.sequence)}),a=>{let c=a.length;t.hidden=c===0,c<2&&(r=0);let h=c-r%c;i=a[h-1],s.textContent=c>1?n.say("pinOf",{number:h,count:c}):n.say("pinned"),o.textContent=i?R(n,i,n.chat.uid):""}}function Mn(n,t,e){if(t.hidden=!e?.followed.length,t.hidden||!e)return;let s=e.unread.length,o=s?l("strong",{},n.say("unreadThreads",{count:s})):l("span",{},n.say("followedThreads"));I(t,x("chat"),o)}var Tn=({part:n})=>!!(n("add-file").offsetParent??n("add-picture").offsetParent);function En(n,t){let e=n.part("file"),s=o=>Object.assign(e,{accept:o}).click();n.part("add-file").addEventListener("click",()=>s("")),n.part("add-picture").addEventListener("click",()=>s("image/*")),e.addEventListener("change",()=>{t([...e.files??[]]),e.value=""}),n.part("text").addEventListener("paste",o=>{if(!o.clipboardData||!Tn(n))return;let{files:r,types:i}=o.clipboardData;!r.length||i.includes("text/plain")&&i.
includes("text/html")||(o.preventDefault(),t([...r]))}),po(n,t)}function po(n,t){let e=()=>Tn(n)&&!n.root.querySelector("dialog[open]"),s=!1;n.listen(window,"dragstart",()=>s=!0),n.listen(window,"dragend",()=>s=!1);for(let o of["dragenter","dragover","drop"])n.listen(n.host,o,r=>{s||!r.dataTransfer.types.includes("Files")||(r.preventDefault(),r.dataTransfer.dropEffect=e()?"copy":"none",n.part("drop").hidden=o==="drop"||!e(),o==="drop"&&e()&&t([...r.dataTransfer.files]))});n.listen(n.host,"dragle\
ave",()=>n.part("drop").hidden=!0)}function On(n,t,e){if(CSS.supports("field-sizing","content"))return()=>{};function s(){e.style.setProperty("min-height",`${e.offsetHeight}px`),t.style.height="",t.value&&t.scrollHeight>t.clientHeight&&(t.style.height=`${t.scrollHeight+2*t.clientTop}px`),e.style.removeProperty("min-height")}let o=0,r=new ResizeObserver(()=>{o!==t.offsetWidth&&n.later(s,0),o=t.offsetWidth});return r.observe(t),n.atEnd(()=>r.disconnect()),s}var An="(?![\\u0e00-\\u109f\\u1780-\\u17ff\\u2e80-\\u{10ffff}])[\\p{L}\\p{M}\\p{N}_]",uo="(?::/|\\.\\w{2,24})/[^\\s\\u3000-\\uffff]{0,300}",Zt=new RegExp(`[@＠](?<!(?:${An}|${uo}).)`,"gu"),fo=new RegExp(`^(?:-|${An})`,"u"),mo=50,go=["all","所有人"],Ln=(n,t)=>[n.personName(t),n.handleOf(t),t];function kt(n,t,e){if(!e.length)return[];let s=e.flatMap(({uid:r,name:i=r})=>[...Ln(n,r),i].map(a=>({uid:r,name:a.toLowerCase()})));s.push(...go.map(r=>({uid:null,name:r})));let o=t.toLowerCase().split(Zt).
slice(1).flatMap(r=>{let i=s.filter(({name:c})=>r.startsWith(c)&&!fo.test(r.slice(c.length))),a=Math.max(...i.map(({name:c})=>c.length));return i.filter(({name:c})=>c.length===a).map(({uid:c})=>c)});return o.every(r=>r!==null)?[...new Set(o)]:"all"}function te(n){let{uids:t}=Object(n.payload.mention);return Array.isArray(t)?t.filter(e=>typeof e=="string").slice(0,mo):[]}function Rn(n,t,e,s,o){let[r,i]=[e,s].map(c=>kt(n,c,o));if(JSON.stringify(r)===JSON.stringify(i))return;if(i==="all")return i;if(r!==
"all"&&Object(t.payload.mention).all)return;let a=te(t).filter(c=>r==="all"||!r.includes(c));return[...new Set([...i,...a])]}function ee(n,t,e){let s=o=>{let r=kt(n,`@${o}`,e);return r.length===1&&r[0]===t};return Ln(n,t).find(s)??t}var Nn=8,St=null,bo=C(()=>import("./member_finder-XPOMS4WP.js")),Mt=class{#t;#e;#r;#n=null;#o=[];#i=0;#s="";#a=null;#l=!1;#c=null;#d=[];#h;constructor(t,e,s,o){this.#h=o,this.#t=t,this.#e=e,this.#r=s,e.addEventListener("compositionstart",()=>this.#l=!0),e.addEventListener("compositionend",()=>this.#l=!1);for(let r of["input","keyup","click","focus","blur"])e.addEventListener(r,()=>this.draw());s.addEventListener("mousedown",r=>r.preventDefault())}open(t,e){this.#n=t,this.#a=null,this.#c?.stop(),this.#c=
null,this.#d=e;for(let{uid:s}of e)this.#t.personName(s)}get members(){let t=(this.#n?.members??[]).map(({uid:o})=>({uid:o})),e=(this.#c?.uids??[]).map(o=>({uid:o})),s=[...t,...e,...this.#d];return t.length?[...new Map(s.map(o=>[o.uid,o])).values()]:[]}takeKey(t){let e=this.#o.length;if(!e||q(t)||t.shiftKey)return!1;let s={ArrowDown:1,ArrowUp:e-1}[t.key];if(s!==void 0)this.#b((this.#i+s)%e);else if(t.key==="Enter"||t.key==="Tab")this.#g(this.#o[this.#i]);else if(t.key==="Escape")this.#a=this.#p()?.
before??null;else return!1;return t.preventDefault(),this.draw(),!0}draw(){let t=this.#t.root.activeElement===this.#e?this.#p():null;t?.before!==this.#a&&(this.#a=null),this.#o=t&&this.#a===null?this.#u(t.words):[];let e=JSON.stringify(this.#o.map(s=>s&&[s,this.#t.personName(s)]));e!==this.#s&&(this.#s=e,this.#r.replaceChildren(...this.#o.map((s,o)=>this.#m(s,o))),this.#r.hidden=this.#o.length===0,this.#b(0))}#p(){let{value:t,selectionEnd:e}=this.#e,s=[...t.slice(0,e).matchAll(Zt)].at(-1);return s?
{before:t.slice(0,s.index),words:t.slice(s.index+1,e)}:null}#u(t){let{members:e}=this;if(!e.length||/^\s|\s$|\n/.test(t))return[];let s=e.map(({uid:c})=>c),o=c=>H(this.#t.personName(c),t)||H(this.#t.handleOf(c),t),r=c=>this.#c?.words===t&&this.#c.uids.includes(c),i=s.filter(c=>c!==this.#t.chat.uid&&(o(c)||r(c)));i.length<Nn&&this.#f(t);let a=[this.#t.say("atAll"),"all"].some(c=>c.startsWith(t.toLowerCase()));return[...i.slice(0,Nn),...a?[St]:[]]}#f(t){let e=this.#n;if(this.#t.chat.state!=="onlin\
e"||!e?.hasMoreMembers)return;let s=({uid:o})=>t.startsWith(`${ee(this.#t,o,this.members)} `);this.#d.some(s)||bo(({MemberFinder:o})=>{e===this.#n&&(this.#c??=new o(e,()=>this.draw())).want(t)}).catch(console.warn)}#m(t,e){let s=t!==St,o=s?this.#t.personName(t):this.#t.say("everybody");return l("li",{id:`offer-${e}`,role:"option",onclick:()=>this.#g(t)},s?z(this.#t,{type:v,id:t}):l("span",{class:"face colour-1","aria-hidden":"true"},"@"),l("span",{class:"truncate"},o),s&&o!==t&&l("span",{class:"\
truncate muted small"},t))}#b(t){this.#i=t;let e=[...this.#r.children];e.forEach((s,o)=>s.setAttribute("aria-selected",String(o===t))),e[t]?.scrollIntoView({block:"nearest"}),e[t]?this.#e.setAttribute("aria-activedescendant",e[t].id):this.#e.removeAttribute("aria-activedescendant")}#g(t){let e=this.#e;this.#l&&e.blur(),e.focus();let s=this.#p();if(!s)return;let o=t===St?this.#t.say("atAll"):ee(this.#t,t,this.members);t!==St&&(this.#d=[...this.#d.filter(r=>r.uid!==t),{uid:t,name:o}],this.#h(this.#d)),
e.setRangeText(`@${o} `,s.before.length,e.selectionEnd,"end"),e.dispatchEvent(new Event("input"))}};var Cn=100,Tt=({type:n,name:t})=>n.startsWith("image/")||/\.hei[cf]$/i.test(t),Et=class{#t;#e;#r;#n=new Map;#o=null;constructor(t,e,s){this.#t=t,this.#e=e,this.#r=s,t.listen(window,"beforeunload",o=>this.#n.size&&o.preventDefault()),t.atEnd(()=>[...this.#n.values()].flat().forEach(({address:o})=>URL.revokeObjectURL(o)))}get files(){return this.#s.map(({file:t})=>t)}open(t){this.#o=t,this.#a(this.#s)}add(t){t=t.filter(s=>this.#i(s));let e=Cn-this.#s.length;t.length>e&&this.#t.toast(this.#t.say("t\
ooManyFiles",{count:Cn}),"bad"),this.#a([...this.#s,...t.slice(0,e).map(s=>this.#l(s))])}#i(t){let{chat:e,say:s,toast:o}=this.#t;if(e.files?t.size<=e.files.bytesMax:Tt(t))return!0;let r=e.files&&D(this.#t,e.files.bytesMax),i=r?s("failed",{problem:s("refusedSize",{size:r})}):s("onlyPictures");return o(`${t.name} · ${i}`,"bad"),!1}take(){let{files:t}=this;return this.#a([]),t}get#s(){return this.#n.get(this.#o)??[]}#a(t){for(let e of this.#s)t.includes(e)||URL.revokeObjectURL(e.address);t.length?
this.#n.set(this.#o,t):this.#n.delete(this.#o),O(this.#e,t.map(({item:e})=>e)),this.#e.hidden=t.length===0}#l(t){let e=Tt(t)?URL.createObjectURL(t):"",s=l("span",{class:"tray-file small",title:t.name},x("file"),l("span",{class:"truncate",dir:"auto"},t.name),l("bdi",{class:"muted"},D(this.#t,t.size))),o=({target:a})=>a.replaceWith(s),r=()=>{this.#a(this.#s.filter(a=>a.item!==i)),this.#r()},i=l("li",{},e?l("img",{alt:t.name,loading:"lazy",onerror:o,src:e}):s,l("button",{class:"icon-button","aria-l\
abel":this.#t.say("remove",{name:t.name}),onclick:r},x("close")));return{file:t,item:i,address:e}}};var Ot=class{#t;#e;#r;#n;#o;#i=null;#s=null;#a=new Map;#l=[];#c;#d;#h=null;#p=!1;constructor(t,e){let{part:s,guarded:o}=t;this.#t=t,this.#e=s("text"),this.#r=On(t,this.#e,s("composer")),this.#n=new it(t.chat),this.#c=new Mt(t,this.#e,s("offers"),a=>{this.#s?this.#l=a:this.#i&&this.#n.setMentioned(this.#i.place,a)}),this.#d=new Et(t,s("tray"),()=>this.#_()),this.#o=e;let r=o(a=>this.#M(a)),i=(a,c)=>s(a).addEventListener("click",o(c));s("composer").addEventListener("submit",r),i("end-subject",()=>this.#k()),
i("record",async()=>(await this.#v()).start()),i("add-emoji",()=>gt(t,s("add-emoji"),a=>this.insertText(a))),this.#e.addEventListener("input",()=>{this.#r(),!(!this.#i||this.#s)&&(this.#n.set(this.#i.place,this.#e.value),this.#e.value&&this.#i.conversation.typing())}),this.#e.addEventListener("keydown",a=>{q(a)||this.#c.takeKey(a)||(wo(a)&&r(a),a.key==="ArrowUp"&&this.#m(a),a.key==="Escape"&&this.#g&&(a.preventDefault(),this.#k()))}),t.listen(window,"beforeunload",a=>(this.#s||this.#a.size)&&a.preventDefault()),
En(t,a=>{this.#d.add(a),this.#_()})}open(t,e){let s=e??t;this.#f(),this.#i={conversation:t,place:s},this.#d.open(s),this.#h?.open(s);let o=this.#a.get(s);this.#a.delete(s),o&&!o.message.isDeleted?this.#x(o.message,o):this.#x(null)}#u(t){return t===this.#i?.place&&this.#t.place||t}#f(){let t=this.#s;!this.#i||!t||this.#e.readOnly||this.#a.set(this.#i.place,{message:t,text:this.#e.value,taken:this.#l})}close(){this.#f(),this.#i=null,this.#h?.open(null)}reply(t){this.#i&&this.#n.setAnswered(this.#i.
place,t),this.#S(null)}edit(t){this.#S(t)}insertText(t){this.#e.setRangeText(t,this.#e.selectionStart,this.#e.selectionEnd,"end"),this.#e.focus(),this.#e.dispatchEvent(new Event("input"))}#m(t){let e=t.altKey||t.ctrlKey||t.metaKey||t.shiftKey,s=!this.#e.value&&!this.#g&&!this.#d.files.length;if(!this.#i||!s||e)return;let{chat:o}=this.#t,{messages:r,hasNewer:i}=this.#u(this.#i.place),a=r.findLast(c=>c.sender===o.uid&&!E(c));i||!a||!Jt(o,a)||(t.preventDefault(),this.edit(a))}draw(){if(!this.#i)return;
let{part:t,say:e,chat:s}=this.#t,{conversation:o,place:r}=this.#i,i=this.#s!==null;this.#c.draw(),(i||t("composer").hidden)&&this.#h?.stop();let a=this.#w;t("note").hidden=t("drop-note").hidden=!a,this.#e.hidden=t("add-emoji").hidden=a;let c=!a&&!i,h=this.#d.files.length>0;t("add-file").hidden=t("record").hidden=!c||!s.files,t("add-picture").hidden=!c||!!s.files,t("tray").hidden=!c||!h;let d=r===o?"writeHere":"replyInThread",p=this.#s?this.#s.file:h;this.#e.placeholder=e(p?"addCaption":d),this.#b(
o,r),this.#y()}#b(t,e){let s=this.#t,o=this.#g,r=o&&(t.find(o.sequence)??this.#u(e).messages.find(({id:h})=>h===o.id)),i=this.#s??r,a=i?R(s,i,s.chat.uid):s.say("earlier");if(s.part("subject").hidden=!o,s.part("subject-text").textContent=o?a:"",!o)return;let c=A(s,o.sender,s.chat.uid);s.part("subject-title").textContent=s.say(this.#s?"editing":"replyTo",{name:c})}get#g(){return this.#s??(this.#i&&this.#n.answered(this.#i.place))}get#w(){return!!this.#h?.hasNote&&!this.#s}#y(){let{chat:t,isReady:e}=this.#t;
this.#p||!e||t.state!=="online"||(this.#p=!0,(t.files?this.#v():import("./pictures-XDPAD2EC.js")).catch(()=>{}))}async#v(){let{Recorder:t}=await _(this.#t,import("./recorder-OTLRO4CY.js"));return this.#h??=new t(this.#t,()=>this.draw()),this.#h.open(this.#i?.place??null),this.#h}#_(){this.draw(),this.#e.focus()}#k(){this.#s?this.#S(null):this.reply()}#S(t){this.#x(t),this.#e.focus()}#x(t,e){if(!this.#i)return;let{conversation:s,place:o}=this.#i;this.#s=t,t&&(this.#l=e?.taken??te(t).map(r=>({
uid:r}))),this.#c.open(s,t?this.#l:this.#n.mentioned(o)),this.#e.value=e?.text??(t?L(t):this.#n.get(o)),this.draw(),this.#r()}#M(t){if(t.preventDefault(),!this.#i)return;let{conversation:e,place:s}=this.#i;if(this.#w)return this.#h?.send(this.#u(s),this.#n,()=>this.#o(s));this.#e.focus();let o=this.#e.value.trim(),r=this.#s;if(r)return(o||r.file)&&this.#T(e,r,o);let i=this.#d.take();if(!o&&!i.length)return;let a=this.#n.answered(s),c=kt(this.#t,o,this.#c.members);if(this.#n.clear(s),this.#x(null),
i.length)return this.#E(s,i,a,xo(o,c));this.#u(s).send(o,{replyTo:a,mention:c}),this.#o(s)}async#T(t,e,s){if(this.#e.readOnly)return;let o=L(e),r=Rn(this.#t,e,o,s,this.#c.members);this.#e.readOnly=!0;try{s!==o&&await t.edit(e,s,{mention:r}),this.#s===e&&this.#x(null)}finally{this.#e.readOnly=!1}}async#E(t,e,s,o){let r=Math.max(0,e.findIndex(Tt));for(let[i,a]of e.entries()){let c=i===r?o:{};if(this.#t.chat.files)this.#u(t).sendFile(a,{replyTo:s,fields:c});else{let h=await this.#O(a,c).catch(this.#t.
tell);h?this.#u(t).send(h,{replyTo:s}):c.content&&this.#A(t,c.content,s)}this.#o(t)}}async#O(t,e){let s=this.#t,{picturePayload:o}=await _(s,import("./pictures-XDPAD2EC.js"));return o(t,e).catch(()=>s.toast(s.say("onlyPictures"),"bad"))}#A(t,e,s){this.#n.set(t,`${e} ${this.#n.get(t)}`.trim()),this.#n.setAnswered(t,this.#n.answered(t)??s),t===this.#i?.place&&!this.#s&&this.#x(null)}},wo=({key:n,shiftKey:t,ctrlKey:e,metaKey:s})=>n==="Enter"&&!t&&(e||s||!matchMedia("(pointer: coarse)").matches);
function xo(n,t){return t.length?{content:n,mention:t==="all"?{all:1}:{uids:t}}:n?{content:n}:{}}var At=class{divider;#t;#e;#r;#n;#o=!1;#i=!1;#s="no";#a=0;#l=0;#c=!1;constructor(t,e,s,o){this.#t=t,this.#e=e,this.#r=s,this.#n=o,this.divider=e.firstUnread}end(){this.#o=!0}takeMove(){this.#i=!0,this.#s="no"}async during(t){this.takeMove(),this.#l+=1,await t.finally(()=>this.#l-=1)}settle(t){let[e,s]=[this.#e,this.#r];if(!s.isLaidOut||this.#s==="loading"||this.#l)return;let o=e.firstUnread,r=o?t.find(({sequence:a})=>a>=o):void 0;if(this.#s==="loaded")return this.takeMove(),r??t.at(-1);if(!s.isFollowing)
return this.#i=!0,void this.markSoon();let i=this.#n();if(o&&!this.#i){if(i||(this.divider=o),e.hasOlder&&o!==this.#a&&!(t[0]?.sequence<=o)){e.isLoaded&&this.#d(o);return}if(r&&s.isAbove(r,this.divider===o?"start":"end"))return this.divider=o,this.takeMove(),r}i&&e.markRead(),e.isLoaded&&(this.#i=!1)}markSoon(){this.#c||!this.#e.firstUnread||(this.#c=!0,this.#t.later(()=>{if(this.#c=!1,this.#o||this.#s!=="no"||this.#r.isFollowing)return;let t=this.#n()&&this.#r.lastSeen;t&&this.#e.markRead(t)},500))}async#d(t){
this.divider=t,this.#s="loading";let e=s=>{this.#o||this.#s!=="loading"||(this.#s=s,this.#t.redraw())};try{await this.#e.jumpTo(t),this.#a=t,e("loaded")}catch(s){if(this.#o)return;this.#t.tell(s),this.#t.later(()=>e("no"),5e3)}}};var Lt=class{isFollowing=!0;#t;#e;#r;#n=!1;#o=!1;#i=!1;#s=0;#a=!1;#l="";constructor(t,e){this.#t=t,this.#e=e}wantedOf({hasOlder:t,hasNewer:e}){return this.isLaidOut?t&&!this.#n&&this.#t.scrollTop<320?"older":e&&!this.#o&&this.#b<320?"newer":null:null}get lastSeen(){let t=this.#t.scrollTop+this.#t.clientHeight+1;return this.#u.findLast(e=>e.message.sequence&&e.offsetTop+e.offsetHeight<=t)?.message}isAbove(t,e){let s=this.#f(t);return s?s.offsetTop+(e==="end"?s.offsetHeight:0)<this.#t.scrollTop:!0}toEnd(){
this.isFollowing=!0,this.isLaidOut&&(this.#s=this.#t.scrollTop)}keepEnd(){this.#c(),!(!this.isFollowing||!this.isLaidOut)&&(this.#t.scrollTop=this.#t.scrollHeight,this.#s=this.#t.scrollTop)}restore(){this.#a=!0}takeScroll(){let{isFollowing:t}=this;return this.#c(),t!==this.isFollowing||this.#m(this.#n,this.#o)}draw(t,{hasNewer:e,target:s,atTop:o},r){this.#c(),(s||e)&&(this.isFollowing=!1);let i=this.isFollowing||s?null:this.#h(),a=this.#d(t,s,i),c=Math.min(t.length,a+140);if(r(a,c),this.#r=t[a],
this.#n=a>0,this.#o=c<t.length,this.#i=e,!this.isLaidOut)return;let h=this.#t,d=s&&this.#f(s);if(d&&o)h.scrollTop=d.offsetTop-Math.min(72,h.clientHeight/2);else if(d)h.scrollTop=d.offsetTop-Math.max(0,h.clientHeight-d.offsetHeight)/2;else if(this.isFollowing)h.scrollTop=h.scrollHeight;else if(i?.row.isConnected){let p=this.#p(i.row)-i.offset;Math.abs(p)>=.5&&(h.scrollTop+=p)}this.#s=h.scrollTop,this.isFollowing=this.#g(1)}#c(){let t=this.#t,e=this.#a;if(this.#a=!this.isLaidOut,this.#a)return;let s=this.#l;
this.#l=`${t.clientWidth} ${t.clientHeight}`;let o=s!==this.#l;e?t.scrollTop=this.#s:t.scrollTop>this.#s?this.isFollowing=this.#g(80):t.scrollTop<this.#s&&!o&&(this.isFollowing=this.#g(1)),this.#s=t.scrollTop}#d(t,e,s){let o=Math.max(0,t.length-140);if(this.isFollowing)return o;let r=this.#r?t.indexOf(this.#r):-1,i=r<0||this.#m(r>0,r<o),a=e??(i?s?.middle:null),c=a?t.indexOf(a)-140/2:r;return Math.max(0,Math.min(c,o))}#h(){if(!this.isLaidOut)return null;let{scrollTop:t,clientHeight:e}=this.#t,s=a=>a.
offsetTop+a.offsetHeight>t&&a.offsetTop<t+e,o=this.#u,r=o.filter(s);r.length||r.push(...o.filter(a=>a.offsetTop>t).slice(0,1));let i=r.find(a=>a.message!==this.#r)??r[0];return i?{row:i,offset:this.#p(i),middle:r[r.length>>1].message}:null}#p(t){return t.getBoundingClientRect().top-this.#t.getBoundingClientRect().top}get#u(){return[...this.#e.children].filter(t=>"message"in t)}#f(t){return this.#u.find(e=>e.message===t)}#m(t,e){return this.isLaidOut?t&&this.#t.scrollTop<320||e&&this.#b<320:!1}get isLaidOut(){
return this.#t.clientHeight>0}get#b(){return this.#t.scrollHeight-this.#t.scrollTop-this.#t.clientHeight}#g(t){return!this.#i&&!this.#o&&this.#b<=t}};function zn(n,t){let e=!1,s=()=>{},o=new IntersectionObserver(a=>{e=a[a.length-1].isIntersecting,n.redraw()});o.observe(t),n.atEnd(()=>o.disconnect()),n.listen(document,"visibilitychange",n.redraw);function r(){let{top:a,bottom:c,left:h,right:d}=t.getBoundingClientRect();return c<0||d<0||a>innerHeight||h>innerWidth}function i(){return s(),document.hidden||!e?!1:yo(t)&&!r()?!0:(s=n.later(()=>i()&&n.redraw(),1e3),!1)}return i}function yo(n){for(let t=n;t;t=vo(t))if(getComputedStyle(t).getPropertyValue(
"opacity")==="0")return!1;return getComputedStyle(n).visibility==="visible"}var vo=({assignedSlot:n,parentElement:t,parentNode:e})=>n??t??(e instanceof ShadowRoot?e.host:null);var _o=5e3,ne=new WeakSet,Rt=class{open=null;thread=null;choices=0;#t;#e;#r;#n;#o;#i;#s;#a=null;#l=[];#c=0;#d=0;#h=null;constructor(t,e){let{part:s}=t;this.#t=t,this.#e=e,this.#r=new Ot(t,i=>i===this.#p?this.toEnd():t.redraw()),this.#n=new Lt(s("scroll"),s("messages")),this.#o=new _t(t,s("messages"),an(t,this,this.#r)),this.#i=Sn(t,s("pins"),t.guarded(i=>this.jump(i))),this.#s=zn(t,s("typing")),this.#u(),this.#f(),s("scroll").addEventListener("scroll",()=>{this.#n.takeScroll()?this.draw():this.#w(),
this.#a?.markSoon()});let o=new ResizeObserver(()=>this.draw());o.observe(s("scroll"));let r=new ResizeObserver(()=>this.#n.keepEnd());r.observe(s("messages")),t.listen(document,"fullscreenchange",t.redraw),t.atEnd(()=>{o.disconnect(),r.disconnect(),this.#m()})}get hasInbox(){return this.#e!==null}get sender(){return this.thread?this.open:this.#t.place}get#p(){return this.thread??this.open}#u(){let t=this.#t,e=(o,r)=>t.part(o).addEventListener("click",t.guarded(r)),s=()=>t.emit("back",{conversation:this.
open,thread:this.thread},!0);e("back",()=>s()&&this.leave()),e("close-thread",()=>s()&&this.closeThread()),e("follow",()=>this.thread?.follow(!this.thread.isFollowed)),e("threads",async()=>{let{open:o}=this;await(await _(t,import("./followed-LYVOJA2Q.js"))).offerFollowed(t,this,o)}),e("newest",()=>this.toEnd()),e("show-details",()=>this.open&&nn(t,this.open,this.#e))}#f(){let t=this.#t,e=({threadRoot:s})=>s===(this.thread?.sequence??0);t.on("message",({conversation:s,message:o})=>{o.sender!==
t.chat.uid&&s===this.open&&e(o)&&!this.#n.isFollowing&&(this.#d+=1)}),t.on("failed",({conversation:s,message:o})=>{if((s===this.open?e(o):!this.#e)||!o.problem)return;let r=$(t,o.problem,t.chat.files?.bytesMax);t.toast(`${T(t,s)} · ${t.say("failed",{problem:r})}`,"bad")})}choose(t,e){return this.choices+=1,this.show(t,e)}chooseThread({conversation:t,sequence:e},s){return this.choose(t,{...s,root:e})}async show(t,{focus:e=!0,root:s=0}={}){let o=this.#t;if(o.signal.aborted)return;this.thread=s?t.
thread(s):null,this.open=t,this.#m(t,this.thread);let r=this.thread??t,i=r.open(),a=o.place=ne.has(r)?r.fork():r;ne.add(a),this.#l.push(()=>a===r?ne.delete(a):a.showNewest()),this.#a=new At(o,a,this.#n,this.#s),this.#r.open(t,this.thread),this.#b();let c=this.#e?.isNarrow||matchMedia("(pointer: coarse)").matches;e&&o.part(c?"talk-name":"text").focus(),o.emit("open",{conversation:t,thread:this.thread}),en(),await i}closeThread(){if(!this.thread)return;let{conversation:t,sequence:e}=this.thread,s=this.
choose(t);return this.draw(this.#g(e)),s}leave(){let t=this.#t,e=t.part("talk").contains(t.root.activeElement),s=this.open;this.choices+=1,this.open=this.thread=null,this.#m(),this.#r.close(),this.#o.clear(),t.redraw(),e&&this.#e?.focusRow(s),t.emit("open",{conversation:null,thread:null})}#m(...t){this.#a?.end(),this.#a=null;for(let s of this.#t.root.querySelectorAll("dialog"))s.matches(".menu, .viewer, .threads, .reactor-names")&&s.close();let e=this.#l;this.#t.place=void 0,this.#l=t.filter(s=>s!==
null).map(W);for(let s of e)s()}insertText(t){this.open&&this.#r.insertText(t)}takeMove(){this.#n.restore()}toEnd(){this.#a?.takeMove(),this.#t.place?.showNewest(),this.#b()}#b(){let{place:t}=this.#t;t?.hasNewer&&t.showNewest(),this.#n.toEnd(),this.#t.redraw()}#g(t){return Qt(this.#t.place).find(e=>e.sequence===t)}async#w(){let{place:t}=this.#t,e=t?.isLoaded&&this.#h!==t&&this.#n.wantedOf(t);if(!e)return;this.#h=t;let s=()=>this.#h===t&&(this.#h=null);try{await(e==="older"?t.loadOlder():t.loadNewer()),
s()}catch(o){this.#t.tell(o),this.#t.later(s,_o)}}async jump(t){let{open:e,thread:s}=this;if(!e)return;let o=++this.#c,r=this.#p,i=t===s?.sequence&&!this.#t.place?.hasOlder,a=i?s:await e.threads?.locate(t);if(r!==this.#p||o!==this.#c)return;let c=a??e;c!==r&&this.choose(e,{focus:!1,root:a?.sequence}).catch(this.#t.tell);let h=this.#t.place;if(h&&!i&&await this.#a?.during(h.jumpTo(t)),c!==this.#p||o!==this.#c)return;let d=this.#g(t);d||this.#t.toast(this.#t.say("gone")),this.draw(d),this.#o.highlight(
d)}draw(t){let{open:e,thread:s}=this,o=this.#t;if(o.signal.aborted||(o.part("talk").hidden=!e,o.part("panes").toggleAttribute("data-open",!!e),!e))return;this.#y(e),this.#r.draw();let r=Qt(o.place),{hasNewer:i}=o.place??e,a=this.#a,c=(w,f)=>{this.#o.draw(e,s,r,{start:w,end:f,divider:a?.divider??0})};t&&a?.takeMove(),this.#n.draw(r,{hasNewer:i,target:t},c);let h=a?.divider,d=a?.settle(r);(d||h!==a?.divider)&&this.#n.draw(r,{hasNewer:i,target:d,atTop:!0},c),d&&a?.settle(r);let{isFollowing:p}=this.#n;
p&&(this.#d=0),o.part("newest").hidden=p;let m=s?s.isUnread&&this.#d:e.unread;o.part("newest").textContent=m?o.say("newMessages",{count:m}):o.say("toNewest"),this.#w()}#y(t){let{thread:e}=this,s=this.#t,{part:o,say:r,chat:i}=s;o("talk").toggleAttribute("data-thread",e!==null),o("talk-name").textContent=e?r("thread"):T(s,t),o("talk-about").textContent=e?T(s,t):ko(s,t),I(o("talk-face"),z(s,t)),o("add-members").hidden=!this.#e?.mayAddTo(t),o("show-details").hidden=!this.#e&&!tn(s,t),o("composer").hidden=
t.isDisbanded||e!==null&&!i.hasThreads,o("close-thread").hidden=!e,o("follow").hidden=!e?.isFollowed&&!(e?.root&&i.hasThreads),o("follow").textContent=r(e?.isFollowed?"unfollow":"follow"),o("typing").textContent=De(s,t),Mn(s,o("threads"),e?void 0:t.threads),this.#i(t.pins)}};function ko(n,{type:t,id:e,members:s,isOnline:o,lastSeen:r,onlineUids:i,isDisbanded:a}){if(o)return n.say("online");if(a)return n.say("disbanded");if(t===v)return n.host.people?.aboutOf?.(e)||sn(n,r);let c=n.listed(s.map(({uid:h})=>A(
n,h,n.chat.uid)));return i.length?n.say("membersOnline",{count:i.length+1,names:c}):c}function Dn(n){let t=s=>({"aria-label":n.say(s)});return l("div",{id:"talk",...{class:"talk",part:"conversation",role:"group","aria-labelledby":"talk-name",hidden:!0}},l("div",{class:"talk-head",part:"header"},S(n,"back","back","back"),S(n,"close-thread","back","closeThread"),l("span",{id:"talk-face"}),l("div",{class:"talk-title"},l("h2",{id:"talk-name",class:"truncate",tabindex:-1}),l("p",{id:"talk-about",class:"muted small truncate"})),l("button",{id:"follow",class:"button small"}),S(n,"add-me\
mbers","people","addMembers"),S(n,"show-details","more","details"),l("slot",{name:"header"})),l("button",{id:"pins",class:"pins",hidden:!0}),l("button",{id:"threads",class:"pins","aria-haspopup":"dialog",hidden:!0}),l("div",{id:"scroll",class:"scroll-area",tabindex:0,role:"log",...t("messages")},l("ol",{id:"messages",part:"messages"})),l("div",{class:"below-messages"},l("p",{id:"typing",class:"typing small muted",role:"status"}),l("button",{id:"newest",class:"newest button small",dir:"auto",hidden:!0})),
l("div",{id:"subject",class:"subject",hidden:!0},l("p",{class:"quote"},l("strong",{id:"subject-title",class:"truncate"}),l("span",{id:"subject-text",class:"truncate",dir:"auto"})),S(n,"end-subject","close","cancel")),l("ul",{id:"tray",class:"tray",hidden:!0,...t("filesToSend")}),So(n),l("p",{id:"drop",class:"drop",hidden:!0},n.say("dropHere")))}function So(n){let t={id:"text",rows:1,dir:"auto","aria-autocomplete":"list","aria-controls":"offers"},e=S(n,"add-emoji","smile","emoji");return e.setAttribute(
"part","emoji-button"),e.setAttribute("aria-haspopup","dialog"),l("form",{id:"composer",class:"composer",part:"composer"},l("ul",{id:"offers",class:"offers",role:"listbox","aria-label":n.say("people"),hidden:!0}),l("input",{id:"file",type:"file",multiple:!0,hidden:!0}),S(n,"add-file","clip","addFile"),S(n,"add-picture","picture","addPicture"),e,l("slot",{name:"tools"}),l("textarea",{...t,"aria-label":n.say("writeHere")}),S(n,"record","microphone","record"),S(n,"drop-note","close","dropNote"),l("\
p",{id:"note",class:"voice-note",hidden:!0},l("span",{id:"note-state",class:"truncate"}),l("span",{id:"note-length",role:"timer"})),l("button",{id:"send",class:"send","aria-label":n.say("send"),title:n.say("send")},x("send")))}var Nt=class{#t;#e;#r=null;#n=null;constructor(t){this.#t=t,this.#e=new lt(t,Dn(t)),this.talk=new Rt(t,null),Qe(t,e=>e.kind!=="requests"&&e.channel_id===this.#r?.id)}showProblem(t){this.#e.showProblem(t)}takeMove(){this.talk.takeMove()}draw(){let{host:t,chat:e,isReady:s}=this.#t,o=s&&t.channel?e.conversation({id:t.channel,type:t.type??F}):null,r=this.#n===!1&&this.#o;o!==this.#r||r?this.#i(o):this.talk.open?.isGone&&this.#s(),this.talk.draw(),this.#e.drawIdle(this.talk.open?null:this.#r?"notMemb\
er":"")}get#o(){let t=this.#r;return t!==null&&!t.isGone&&this.#t.chat.conversations.includes(t)}async#i(t){if(this.#r=t,this.#n=null,!t)return this.talk.leave();try{await this.talk.show(t,{focus:!1})}catch(e){let s=e;if(t!==this.#r||s.code==="ended"||this.#t.signal.aborted)return;let o="Check the attributes channel and type, and let your backend add the user to the channel.";console.error(`zmqim: cannot open ${t.id}: ${s.message}. ${o}`),this.#t.emit("error",{error:s,code:s.code,hint:o}),this.#s()}}#s(){
this.#n=this.#o,this.talk.leave()}};var P=class extends M{constructor(){super(),this.renderers,this.markdown,this.usesMarkdown,this.people,this.messageMenu,this.backButton}get conversation(){return this.view?.talk?.open??null}insertText(t){this.view?.talk?.insertText(t)}showWithoutClient({say:t},e){let s=l("p",{class:"idle",role:"status"},t(e?"unavailable":"connecting"));this.shadowRoot?.replaceChildren(l("div",{class:"frame",part:"frame"},s))}};M.addAttributes(P,{backButton:Boolean});M.addProperties(P,["renderers","markdown","use\
sMarkdown","people","messageMenu"]);var se=class extends P{static observedAttributes=[...P.observedAttributes,"channel","type","watch"];static styles=[st,Ve,Je,Ke];constructor(){super(),this.channel,this.type,this.watch}createView(t){return this.watch?Xe(t):new Nt(t)}};P.addAttributes(se,{channel:String,type:Number,watch:Boolean});export{l as a,x as b,st as c,Dt as d,nt as e,xe as f,ve as g,$n as h,cr as i,Re as j,_ as k,K as l,I as m,O as n,S as o,q as p,lt as q,T as r,H as s,Yt as t,z as u,Z as v,$ as w,ze as x,U as y,Rr as z,De as A,Dr as B,L as C,R as D,A as E,Pe as F,ms as G,ht as H,Fr as I,ws as J,Br as K,qr as L,Hr as M,$r as N,Ur as O,Ie as P,wt as Q,Cs as R,ln as S,vt as T,si as U,oi as V,ri as W,ut as X,ft as Y,Ge as Z,Ls as _,Ve as $,Ke as aa,Je as ba,Qe as ca,Mi as da,Kt as ea,ks as fa,Rt as ga,Dn as ha,P as ia,
se as ja};
