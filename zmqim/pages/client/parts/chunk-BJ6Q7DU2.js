// Built from javascript/src. Do not edit.
import{D as v,E as q,F as H,I as we,K as xe,S as K,W as ye,X as ve,_ as _e,b as V,i as ge,m as be,p as F,q as Bt,x as $t,y as D}from"./chunk-2IIUVXVD.js";var ke={mark:"M4 7a3 3 0 0 1 3-3h10a3 3 0 0 1 3 3v7a3 3 0 0 1-3 3h-5l-4.5 4v-4H7a3 3 0 0 1-3-3z M8.5 8.5h7l-7 4.5h7",chat:"M4 6.5A2.5 2.5 0 0 1 6.5 4h11A2.5 2.5 0 0 1 20 6.5v7a2.5 2.5 0 0 1-2.5 2.5H12l-4.5 4v-4h-1A2.5 2.5 0 0 1 4 13.5z",pulse:"M3 12h4l2.5-7 5 14 2.5-7h4",book:"M5 4.5h9a3 3 0 0 1 3 3V20a2.5 2.5 0 0 0-2.5-2H5z M17 7.5V20 M17 18h2.5V6H17",sun:"M12 8a4 4 0 1 0 0 8 4 4 0 0 0 0-8z M12 2.5v2 M12 19.5v2 M2.5 12h2 M19.5 12h2 M5.3 5.3l1.400 1.400 M17.3 17.3l1.400 1.400 M18.700 5.3l-1.400 \
1.400 M6.700 17.3l-1.400 1.400",moon:"M20 14.5A8.5 8.5 0 0 1 9.5 4a8.5 8.5 0 1 0 10.5 10.5z",close:"M6 6l12 12 M18 6L6 18",plus:"M12 5v14 M5 12h14",back:"M15 5l-7 7 7 7",people:"M9 11.5a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7z M3 19.5a6 6 0 0 1 12 0 M18 8v6 M15 11h6",code:"M8 7l-5 5 5 5 M16 7l5 5-5 5",clip:"M19 11.5l-7 7a4.6 4.6 0 0 1-6.5-6.5l7.300-7.300a3.1 3.1 0 0 1 4.4 4.4L10 16.3a1.600 1.600 0 0 1-2.300-2.300l6.500-6.500",picture:"M4 5h16v14H4z M4 16l5-5 4 4 2.5-2.5L20 17 M15.5 9h.01",smile:"M12\
 3.5a8.5 8.5 0 1 0 0 17 8.5 8.5 0 0 0 0-17z M8.5 14a4 4 0 0 0 7 0 M9.3 9.5v.5 M14.7 9.5v.5",microphone:"M9 6.5a3 3 0 0 1 6 0v5a3 3 0 0 1-6 0z M5.5 11.5a6.5 6.5 0 0 0 13 0 M12 18v3",file:"M6 3.5h8L18.5 8v12.5H6z M13.5 3.5v5h5",download:"M12 4v11 M7.5 10.5L12 15l4.5-4.5 M5 19.5h14",link:"M10 5.5H5.5v13h13V14 M14 4.5h5.5V10 M19.5 4.5L11 13",copy:"M9 9h10.5v10.5H9z M15 5.5v-1H4.5V15h1",forward:"M14.5 6L20 11l-5.5 5 M20 11h-9a7 7 0 0 0-7 7",send:"M12 19V5 M6 11l6-6 6 6",clock:"M12 4a8 8 0 1 0 0 16 8 \
8 0 0 0 0-16z M12 8v4.5l3 1.5",person:"M12 11.5a4 4 0 1 0 0-8 4 4 0 0 0 0 8z M4.5 20a7.5 7.5 0 0 1 15 0",search:"M10.5 4a6.500 6.500 0 1 0 0 13 6.500 6.500 0 0 0 0-13z M15.5 15.5L20 20",disk:"M5 7c0-3.300 14-3.300 14 0v10c0 3.300-14 3.300-14 0z M5 7c0 3.300 14 3.300 14 0 M5 12c0 3.300 14 3.300 14 0",tick:"M5 12.5l4.5 4.5L19 7.5",ticks:"M1.5 12.5L6 17l9.5-9.5 M12 16l1 1 9.5-9.5",more:"M5 11.3a.7.7 0 1 0 .01 0z M12 11.3a.7.7 0 1 0 .01 0z M19 11.3a.7.7 0 1 0 .01 0z",reply:"M9.5 6L4 11l5.5 5 M4 11h9\
a7 7 0 0 1 7 7",pin:"M8 4h8 M9.5 4v6L6.5 14.5h11L14.5 10V4 M12 14.5V21",edit:"M4.5 19.5l1-4.5L16 4.5 19.5 8 9 18.5z M13.5 7l3.5 3.5",recall:"M4.5 7h15 M9.5 7V4.5h5V7 M6.5 7l1 12.5h9l1-12.5",mute:"M6.5 10v4L5 17h9 M9 5.3a5.5 5.5 0 0 1 8.5 4.7v3 M10.5 20h3 M4 4l16 16",block:"M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16z M6.5 6.5l11 11",play:"M8.5 6v12l10-6z",pause:"M9 6v12 M15 6v12",warning:"M12 4a8 8 0 1 0 0 16 8 8 0 0 0 0-16z M12 8v4.5 M12 16h.01"};function l(n,t={},...e){let o=document.createElement(n);for(let[r,i]of Object.entries(t))typeof i=="function"?o.addEventListener(r.slice(2),i):i===!0?o.setAttribute(r,""):i!=null&&i!==!1&&o.setAttribute(r,String(i));let s=e.flat().filter(r=>r!=null&&r!==!1);return o.append(...s.map(r=>typeof r=="number"?String(r):r)),o}function w(n){let t="http://www.w3.org/2000/svg",e=document.createElementNS(t,"svg"),o={viewBox:"0 0 24 24",fill:"none",stroke:"currentColor","stroke-width":"1.8","stroke-linecap":"round","stroke-linejoin":"round","aria-hidden":"true"};for(let[r,i]of Object.entries(o))e.setAttribute(r,i);let s=document.createElementNS(t,"path");return s.setAttribute("d",ke[n]),e.append(s),e}var Yn=':host::before { content: ""; position: absolute; color: CanvasText; transition: color 1ms; }',Xn=":host { --_light: initial; --_dark: ; }",Vn=":host { --_light: ; --_dark: initial; }",Se=String.raw`((?:[^(),]|\((?:[^()]|\([^()]*\))*\))+)`,Kn=new RegExp(String.raw`light-dark\(${Se},${Se}\)`,"g"),Me=new Map,Te=()=>CSS.supports("color","light-dark(red, red)"),Jn=n=>n.replace(Kn,"var(--_light,$1) var(--_dark,$2)");function qt(n){let t=Me.get(n);return t||(Me.set(n,t=new CSSStyleSheet),t.replaceSync(
Te()?n:Jn(n))),t}function Ee(n,t){if(n.adoptedStyleSheets=t.map(qt),Te())return()=>{};let e=new CSSStyleSheet;n.adoptedStyleSheets=[...n.adoptedStyleSheets,qt(Yn),e];function o(){let s=getComputedStyle(n.host,"::before").color.match(/\d+/);e.replaceSync(Number(s)>127?Vn:Xn)}return n.host.addEventListener("transitionend",o),new ResizeObserver(o).observe(n.host),o}function rt(n,t){let e=qt(t);n.adoptedStyleSheets.includes(e)||(n.adoptedStyleSheets=[...n.adoptedStyleSheets,e])}var Oe={requests:["Waiting to join","入群申请"],asked:["You have asked to join. An admin will answer.","已提交申请，请等待管理员处理。"],declined:["An admin has declined your request.","管理员拒绝了您的申请。"],somebodyAsks:["Somebody asks to join {name}.","有人申请加入“{name}”。"],refused_link_not_found:["This link does not work any more.","此链接已失效。"],refused_cannot_join:["You cannot join this group.","您无法加入此群聊。"],refused_group_full:[
"This group is full.","群成员已满。"],refused_role_too_low:["Only admins may do this.","仅管理员可以执行此操作。"],off:["Off","关闭"],mute:["Mute","禁言"],youAreMuted:["You cannot write in {name} until {time}.","您在“{name}”中被禁言至 {time}。"],report:["Report","举报"],report_message:["Report this message","举报此消息"],report_user:["Report {name}","举报 {name}"],report_group:["Report this group","举报此群聊"],reason:["Reason","原因"],reason_spam:[
"Spam","垃圾信息"],reason_harassment:["Harassment","骚扰"],reason_inappropriate:["Inappropriate content","不当内容"],reason_illegal:["Illegal content","违法内容"],reason_other:["Something else","其他"],reason_words:["A listed word","敏感词"],comment:["What happened? (optional)","补充说明（可选）"],reported:["Thank you. A moderator will look at it.","感谢举报，我们会尽快处理。"],reports:["Reports","举报记录"],outcome_:["Open","处理中"],outcome_action_taken:[
"Handled","已处理"],outcome_dismissed:["Dismissed","已驳回"],outcome_user_erased:["The account is deleted","账号已注销"],reportResolved:["Your report has an answer: {outcome}","您的举报有了结果：{outcome}"],refused_too_many_requests:["Too many requests. Try again later.","请求过多，请稍后再试。"]};var Ae={thread:["Thread","话题"],replyInThread:["Reply in thread","在话题中回复"],inThread:["In a thread","来自话题"],closeThread:["Back to the conversation","返回会话"],oneReply:["1 reply","1 条回复"],replies:["{count} replies","{count} 条回复"],repliesTitle:["Replies","回复"],noReplies:["No replies yet","还没有回复"],newReplies:["New","新回复"],unsentReply:["Not sent","未发送"],noRoot:["The first message is not available.","无法查看原消息。"],follow:[
"Follow","关注"],unfollow:["Unfollow","取消关注"],followedThreads:["Your threads","关注的话题"],unreadThreads:["Unread threads: {count}","{count} 个话题有新回复"],noThreads:["None of your threads has a reply.","您关注的话题还没有回复。"],readThreads:["Mark all as read","全部标为已读"],closeThreads:["Close","关闭"],refused64:["the first message of this thread is not available","此话题的原消息已不可用"]};var Le={...Oe,...Ae,back:["Back to the conversations","返回会话列表"],messages:["Messages","消息"],writeHere:["Write a message","输入消息"],everybody:["Everybody","所有人"],atAll:["all","所有人"],send:["Send","发送"],addMembers:["Add people","添加成员"],noMessages:["No messages yet. Say hello!","还没有消息，打个招呼吧！"],today:["Today","今天"],yesterday:["Yesterday","昨天"],newMessages:["{count} new","{count} 条新消息"],toNewest:["Newest","最新消息"],
firstUnread:["Unread messages","以下为未读消息"],whoReacted:["Who reacted","查看回应者"],noReactions:["Nobody has reacted.","还没有人回应。"],moreReactions:["Show more","显示更多"],previousPicture:["Previous picture","上一张图片"],nextPicture:["Next picture","下一张图片"],answers:["Answers to choose from","可选的回答"],unread:["{count} unread","{count} 条未读"],typing:["{names} is typing","{names} 正在输入"],otherType:["Message of type {type}","类型为 {t\
ype} 的消息"],deleted:["This message was deleted","此消息已删除"],created:["{name} created the group with {people}","{name} 创建了群聊，成员：{people}"],added:["{name} added {people}","{name} 邀请 {people} 加入群聊"],sending:["Sending","发送中"],sent:["Sent","已发送"],failed:["Not sent: {problem}","未发送：{problem}"],retry:["Try again","重试"],discard:["Delete","删除"],writing:["Still writing","正在书写"],stopAnswer:["Stop","停止"],stoppedBySelf:["You\
 stopped this answer.","您已停止此回答。"],stoppedBy:["{name} stopped this answer.","{name} 已停止此回答。"],sources:["Sources","来源"],interrupted:["The answer was interrupted.","回答被中断。"],lost:["No connection. You can go on writing: your messages are sent as soon as it is back.","连接已断开。您可以继续输入，连接恢复后会自动发送。"],noListener:["The chat has no connection. It tries again by itself.","聊天没有连接，会自动重试。"],
noSecureListener:["The chat has no connection. It tries again by itself.","聊天没有连接，会自动重试。"],noSocket:["The chat has no connection. It tries again by itself.","聊天没有连接，会自动重试。"],loginRefused:["Your login is not valid. Log in again.","您的登录已失效，请重新登录。"],connecting:["Connecting…","正在连接…"],unreachable:["The chat cannot be reached right now. It tries again by itself.","暂时无法连接聊天，会自动重试。"],
unavailable:["The chat is not available.","聊天不可用。"],reconnect:["Try again","重试"],notMember:["You have no access to this conversation.","您无法访问此会话。"],again:["Connected again","已重新连接"],unconfirmed:["The server did not confirm this. Check your connection, and try again.","服务器未确认此操作。请检查网络连接后重试。"],elsewhere:["You were logged out.","您已退出登录。"],banned:["Your account is banned.","您的账号已被封禁。"],
self:["You","你"],system:["System","系统"],online:["online","在线"],membersOnline:["{count} online · {names}","{count} 人在线 · {names}"],seenToday:["last seen today at {time}","最后在线：今天 {time}"],seen:["last seen {time}","最后在线：{time}"],actions:["Reply, react and more","回复、回应及更多"],reply:["Reply","回复"],copyText:["Copy","复制"],copiedText:["Copied","已复制"],notCopied:["The browser does not let this page copy.","浏览器不允许此页面复制内容。"],
forward:["Forward","转发"],forwarded:["Forwarded to {name}","已转发给 {name}"],forwardTo:["Send to","发送给"],forwardedMark:["Forwarded","已转发"],replyTo:["Reply to {name}","回复 {name}"],earlier:["An earlier message","较早的消息"],gone:["This message is no longer in the history.","此消息已不在历史记录中。"],edit:["Edit","编辑"],editing:["Edit the message","编辑消息"],edited:["edited","已编辑"],recall:["Recall","撤回"],recalled:["{name} recalled a messa\
ge","{name} 撤回了一条消息"],pin:["Pin","置顶"],unpin:["Unpin","取消置顶"],pinned:["Pinned","已置顶"],pinOf:["Pinned {number}/{count}","置顶 {number}/{count}"],read:["Read","已读"],readBy:["Read by {count}: {names}","{count} 人已读：{names}"],notRead:["Not read yet","未读"],details:["Settings and members","设置与成员"],notify:["Notify me of","消息提醒"],all:["All messages","所有消息"],mentions:["Only @mentions","仅 @ 我的消息"],none:["Nothing","不提醒"],
muted:["Muted","免打扰"],mentioned:["{count} unread, and you are mentioned","{count} 条未读，有人 @ 你"],keepOnTop:["Keep at the top of the list","置顶聊天"],block:["Block this person","加入黑名单"],blockNow:["Block","加入黑名单"],unblock:["Unblock","移出黑名单"],youBlocked:["You have blocked {name}.","您已将 {name} 加入黑名单。"],deletedAccount:["Deleted account","已注销的账号"],accountGone:["This account was deleted.","此账号已注销。"],onlyAdminsWrite:[
"Only admins may write here.","仅管理员可以发言。"],owner:["Owner","群主"],admin:["Admin","管理员"],member:["Member","成员"],remove:["Remove {name}","移除 {name}"],moreMembers:["More members","更多成员"],deleteChat:["Delete chat","删除聊天"],deleteChatSure:["Delete this chat on all your devices? The others keep it.","确定在你的所有设备上删除此聊天？其他人的记录不受影响。"],disbanded:["This group was disbanded","此群聊已解散"],lastOwner:[
"Make somebody else an owner first.","请先将其他成员设为群主。"],addPicture:["Send a picture","发送图片"],addFile:["Send a picture or file","发送图片或文件"],dropHere:["Drop files here to send them","将文件拖放到此处即可发送"],filesToSend:["Files to send","待发送的文件"],tooManyFiles:["You can send at most {count} files at once.","一次最多发送 {count} 个文件。"],addCaption:["Add a caption","添加图片说明"],zoom:["Enlarge the picture","放大图片"],
picture:["Picture","图片"],record:["Record a voice note","录制语音"],recording:["Recording","正在录音"],voiceNote:["Voice note","语音消息"],play:["Play","播放"],pause:["Pause","暂停"],position:["Position","播放进度"],speed:["Speed {speed}","倍速 {speed}"],dropNote:["Delete the recording","删除录音"],emptyNote:["The recording is too short.","录音时间太短。"],microphoneDenied:["Allow this site to use the microphone in your browser's settings.","请在浏览器设置中允许此网站使用麦克风\
。"],microphoneNeedsHttps:["A browser records only on a page with HTTPS.","浏览器只能在 HTTPS 页面上录音。"],noMicrophone:["The browser cannot record. Check your microphone.","浏览器无法录音，请检查麦克风。"],audio:["Audio","音频"],video:["Video","视频"],file:["File","文件"],pictureOf:["Picture from {name}","{name} 发来的图片"],download:["Download","下载"],uploading:["Uploading","上传中"],cancelUpload:["Cancel the upload","取消上传"],fileGone:["Thi\
s file is not available","此文件不可用"],onlyPictures:["You can send only pictures here.","此处只能发送图片。"],refused_file_lost:["the page was closed before the upload","页面在上传完成前已关闭"],notLoaded:["This part did not load. Check your connection, and reload the page.","此部分未能加载。请检查网络连接，然后刷新页面。"],emoji:["Emoji","表情"],moreEmoji:["More emoji","更多表情"],emoji_faces:["Smileys","笑脸"],emoji_people:["People","人\
物"],emoji_nature:["Animals and nature","动物与自然"],emoji_food:["Food and drink","食物与饮料"],emoji_leisure:["Activities","活动"],emoji_travel:["Travel","旅行"],emoji_objects:["Objects","物品"],emoji_symbols:["Symbols","符号"],skinTone:["Skin tone","肤色"],searchEmoji:["Search emoji","搜索表情"],noEmoji:["No emoji found.","没有找到表情。"],people:["People","成员"],cancel:["Cancel","取消"],change:["Change","更改"],close:["Close","关闭"],refused3:["you ar\
e not a member","您不是成员"],refused4:["you are on the blacklist here","您在此处被列入黑名单"],refused5:["this group does not exist","此群聊不存在"],refused11:["you may not write this here, or must wait","您不能在此发送此消息，或需稍后再试"],refused13:["only admins or listed people may write here","仅管理员或白名单成员可以发言"],refused19:["this conversation is banned","此会话已被封禁"],refused24:["this group was disbanded","此群聊已解散"],
refused25:["you may not write here now","您目前不能在此发言"],refused_user_deleted:["this account was deleted","此账号已注销"],refused_unknown_user:["this person does not use the chat yet","对方尚未使用聊天"],refusedLimit:["you have reached a limit. Try again {when}","已达到使用上限，请于{when}重试"],refused_limit_reached:["this is more than a user may do in a day","超过了每位用户每天的上限"],refused_forbidden_word:["the text has a word that is not \
allowed","内容包含不允许的词语"],refusedSize:["a file can have at most {size}","文件不能超过 {size}"],refused_file_too_large:["the file is too large","文件过大"],refused_proxy_limit:["a proxy refuses a file of this size","文件超过了代理的大小限制"],refused_quota_exceeded:["your space for files is used up","您的文件空间已用完"],refused_store_full:["the server's disk is full","服务器磁盘已满"],refused_files_off:["this server stores no files","此服务器未开启\
文件存储"],refused_unavailable:["the server cannot store files now","服务器暂时无法存储文件"],refused_unreachable:["the connection broke","连接已中断"],refused_upload_too_slow:["the connection is too slow","网络速度过慢"],refused_cancelled:["the upload was cancelled","上传已取消"],refused_unreadable:["the browser cannot read this file or folder","浏览器无法读取此文件或文件夹"],refused_file_not_found:["the file is gone","文件已不存在"],refused_not_a_picture:[
"choose a JPEG, PNG, GIF, WebP, AVIF, HEIC or BMP picture","请选择 JPEG、PNG、GIF、WebP、AVIF、HEIC 或 BMP 图片"],refused_location_not_removed:["the location cannot be removed from this picture. Save it again as JPEG","无法移除此图片的位置信息，请另存为 JPEG 后重试"],refused_channel_not_accessible:["you may not write here","您不能在此发言"]};var Qn=new Map([["ar",()=>import("./ar-P5MS6ZJT.js")],["de",()=>import("./de-BJPGVRI5.js")],["es",()=>import("./es-YJRLZ4GN.js")],["fr",()=>import("./fr-MZQO5KOO.js")],["ja",()=>import("./ja-EGHSBL2Y.js")],["pt",()=>import("./pt-RR2DXOZP.js")],["ru",()=>import("./ru-3EIXXHBL.js")]]),Ht=new Map,Ut=n=>n.split("-")[0],Gt=n=>Ht.get(Ut(n));function Ne(n){let t=Ut(n);if(!Ht.has(t))return Qn.get(t)?.().then(e=>{Ht.set(t,e.default)},console.
warn)}function Wt(n){let t=n.closest("[lang]")?.getAttribute("lang"),{host:e}=n.getRootNode();if(!t&&e)return Wt(e);try{return Intl.getCanonicalLocales((t||navigator.language).replaceAll("_","-"))[0]}catch{return"en"}}function Re(n,t,e={}){let o=/^zh\b/.test(t)?1:0,s=new Intl.PluralRules(t),r=Gt(t);return{isRightToLeft:!!r&&Ut(t)==="ar",has:i=>i in e||i in n,say(i,a={}){let c=e[i]??r?.[i];return((typeof c=="string"?c:c?.[s.select(Number(a.count))]??c?.other)??n[i]?.[o]??i).replace(/\{(\w+)\}/g,(p,u)=>String(
a[u]??p))}}}var it=`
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
`;var Zn=["logged_out","login_failed","no_token"],Yt=new WeakSet,at=class{#t;#e;#r=new AbortController;#n=new Set;#s=new Map;place;foundNames=new Map;#i=l("div",{class:"frame",part:"frame"});#o=l("div",{class:"toasts",role:"status"});#a=l("div",{class:"dialogs"});constructor(t,e,{locale:o,texts:s,redraw:r}){this.#t=e,this.#e=s,this.host=t,this.root=t.shadowRoot,this.chat=e.chat,this.locale=o,this.redraw=()=>this.signal.aborted||r(),this.signal=this.#r.signal}get isReady(){return!this.isLoggedOut&&
this.#t.isReady}get isLoggedOut(){let{chat:t}=this;return t.state==="online"&&Yt.delete(t),t.state==="ended"&&(!t.problem||Zn.includes(t.problem.code))&&Yt.add(t),Yt.has(t)}get unread(){return this.isLoggedOut?0:this.chat.unread}allows=t=>this.chat.features.includes(t);say=(t,e)=>this.#e.say(t,e);hasText=t=>this.#e.has(t);listed=t=>new Intl.ListFormat(this.locale,{type:"conjunction"}).format(t);formatTime(t,e){return this.#s.has(t)||this.#s.set(t,new Intl.DateTimeFormat(this.locale,t)),this.#s.get(
t).format(e)}personName=t=>{if(!t||t===H)return this.say("system");let{name:e,isDeleted:o}=this.chat.profile(t);return o?this.say("deletedAccount"):this.host.people?.nameOf?.(t)||e||this.foundNames.get(t)||this.chat.nameOf(t)};handleOf=t=>this.host.people?.handleOf?.(t)||this.chat.shortId(t);mount(...t){this.#i.append(...t,this.#o,this.#a),this.root.replaceChildren(this.#i)}drawDirection(){let t=this.#e.isRightToLeft&&!this.host.dir?"rtl":"";this.#i.dir!==t&&(this.#i.dir=t)}part=(t=>this.root.getElementById(
t));showDialog(t){this.signal.aborted||(this.#a.append(t),t.showModal())}closeDialogs(){for(let t of this.root.querySelectorAll("dialog"))t.close()}toast=(t,e="")=>{let o=this.#o.appendChild(l("div",{class:`toast ${e}`},t));this.later(()=>o.remove(),3e3+60*t.length)};emit(t,e,o=!1){return this.signal.aborted||lt(this.host,t,e,o)}errorText(t){return t?.code==="message_not_found"?this.say("gone"):t?.code==="last_owner"?this.say("lastOwner"):t?.isTemporary?this.say(t.status===429?"refused_too_many_\
requests":"unconfirmed"):t?.message??String(t)}tell=t=>{t?.code==="ended"||this.signal.aborted||(t instanceof V||console.error(t),this.toast(this.errorText(t),"bad"),this.emit("error",{error:t,code:t?.code??"",hint:t?.hint??""}))};guarded=t=>async(...e)=>{try{await t(...e)}catch(o){this.tell(o)}};on(t,e){if(this.signal.aborted)return()=>{};let o=this.chat.on(t,s=>this.signal.aborted||e(s));return this.atEnd(o),()=>{o(),this.signal.removeEventListener("abort",o)}}listen(t,e,o){t.addEventListener(
e,o,{signal:this.signal})}later(t,e){if(this.signal.aborted)return()=>{};let o=()=>{clearTimeout(s),this.#n.delete(o)},s=setTimeout(()=>{o(),t()},e);return this.#n.add(o),o}atEnd(t){this.signal.addEventListener("abort",t)}end(){this.#r.abort();for(let t of this.#n)t();this.closeDialogs(),this.root.replaceChildren()}},lt=(n,t,e,o=!1)=>n.dispatchEvent(new CustomEvent(`zmqim-${t}`,{detail:e,cancelable:o,bubbles:!0,composed:!0}));function J(){try{return sessionStorage}catch{return}}var ze=({meAddress:n,uid:t})=>`zmqim draft ${JSON.stringify([n,t])} `,ct=class{#t;#e=new Map;constructor(t){this.#t=t}get(t){return this.#r(this.#s(t))}set(t,e){this.#n(this.#s(t),e)}mentioned(t){return JSON.parse(this.#r(this.#s(t,"taken "))||"[]")}setMentioned(t,e){this.#n(this.#s(t,"taken "),e.length?JSON.stringify(e):"")}answered(t){let e=this.#r(this.#s(t,"reply "));return e?we(JSON.parse(e)):void 0}setAnswered(t,e){let o=e?JSON.stringify(e,["id","sequence","sender"]):"";this.#n(this.#s(t,"\
reply "),o)}clear(t){this.set(t,""),this.setMentioned(t,[]),this.setAnswered(t)}#r(t){return this.#e.get(t)??J()?.getItem(t)??""}#n(t,e){try{e?sessionStorage.setItem(t,e):sessionStorage.removeItem(t),this.#e.delete(t)}catch{this.#e.set(t,e)}}#s(t,e=""){let[{type:o,id:s},r]="conversation"in t?[t.conversation,t.sequence]:[t,0];return`${ze(this.#t)}${e}${r} ${o} ${s}`}};function to(n){let t=J();for(let e of Object.keys(t??{}))e.startsWith(ze(n))&&t?.removeItem(e)}var Ce=new WeakSet;function Xt(n){Ce.
has(n)||n.on("logout",()=>to(n)),Ce.add(n)}var eo=15e3,no=/<(!doctype|html|head|body|h1)\b/i,U=n=>n.hasAttribute("watch"),oo=()=>null,dt=n=>n.token??n.tokenUrl??(U(n)?oo:void 0);async function so(n){let t=AbortSignal.timeout(eo),e=await fetch(n,{cache:"no-store",signal:t});if(e.status===401||e.status===403)return null;if(!e.ok)throw new Error(`${n} answers ${e.status}`);return(await e.text()).trim()}async function Vt(n,t){let e;try{if(e=await(typeof n=="string"?so(n):n()),typeof e=="string"&&(!e||no.test(e)))throw new Error("the answer i\
s empty or an error page")}catch(o){let s="Check the call to your backend that gets the token.";throw new V("token_failed",`there is no token: ${o}`,{status:0,hint:s})}if(typeof e!="string")return null;if(t&&!K(e))throw new V("no_uid","the token is no JWT with sub",{status:0});return e}var De=2e3,Pe="@",je=new WeakMap,Q=new Set;function Jt(n,t){let{address:e,uid:o,deviceFlag:s}=n,r=[e,o,s,U(n),!(n.token??n.tokenUrl)];return t??(dt(n)?JSON.stringify(r):null)}function Fe(n,t,e){if(t){let h=je.get(t),p=h?.chat?h:new Bt({chat:t});return Xt(p.start()),{holder:p,renew:()=>!0,end:F(p)}}let o=Ie(n);if(!o)throw new TypeError("token must be a function that returns the user's token");let s=Jt(n),i=[...Q].find(h=>h.login===s&&dt(h.host)===o&&h.host.isConnected&&!h.own.isOutdated)?.own??new Kt(
n,o),a=F(i.holder),c={host:n,login:s,own:i,update:e},d=o;return Q.add(c),{holder:i.holder,renew(){let h=Ie(n);return h&&h!==d&&i.takeSource(d=h),!!h&&!i.isOutdated},end(){Q.delete(c),[...Q].some(h=>h.own===i)||i.endChecks(),a()}}}var Ie=n=>n.token===void 0||typeof n.token=="function"?dt(n):void 0,Kt=class{isOutdated=!1;#t;#e="";#r;#n=!1;#s=0;constructor(t,e){let{address:o="",uid:s,deviceFlag:r,options:i}=t,a=U(t);this.#r=a?Pe:"",this.source=e,this.#t=!!s;let c=i?.offline||a?void 0:J(),d={address:o,
uid:s,deviceFlag:r,watchOnly:a,token:()=>this.#i()},h=be();this.holder=new Bt({threads:ve,lifecycle:h,storage:c,...i,...d});let p=this.holder.start();je.set(p,this.holder),Xt(p)}takeSource(t){t!==this.source&&(this.source=t,this.#n=!this.#t,this.#s||this.#o())}endChecks(){clearTimeout(this.#s),this.#n=!1,this.#s=-1}async#i(){let t=await Vt(this.source,!this.#t||!!this.#e);if(!t&&!this.#r)return"";let e=t?K(t):Pe;return this.#e||=e,this.#t||e===this.#e?t??"":(this.#a(),"")}async#o(){if(this.#s=0,
!this.#n)return;this.#n=!1,this.#s=setTimeout(()=>this.#o(),De);let{source:t}=this;try{let e=K(await Vt(t,!0)??"")||this.#r;this.holder.chat?.state!=="ended"&&(this.#e||=e),e!==this.#e&&this.#a()}catch{if(this.#s===-1)return;this.#n=!0,this.#s||=setTimeout(()=>this.#o(),De)}}#a(){this.isOutdated=!0,this.holder.chat?.close();for(let t of[...Q])t.own===this&&t.update()}};var ro={login_failed:"Check the token, and uid and deviceFlag. A JWT must fit the table [jwt] of the topology.",no_token:"The token function returns no string, or token-url answers 401 or 403.",no_uid:"Check what the token function returns. For a token that is no JWT, set the attribute uid.",not_zmqim:"Set the attribute address to the gateway's HTTP listener that has me or me_only.",no_listener:"Add a ws:// or wss:// listener to the gateway.",no_secure_listener:"Add a wss:// listener, or let the\
 ws:// listener advertise the wss:// address of your proxy.",no_socket:"Check the listener's advertise and certificate, and connect-src of the page's content policy."};function Be(n,t){let{chat:e}=n,o=!1,s=!1,r=null;function i(d){n.signal.aborted||d?.code===r?.code||(r=d,t(d))}async function a(){let d=e.state==="lost"&&await ao(e,o,n.signal);s=!1,d&&e.state==="lost"&&i(d)}function c(){o||=e.state==="online",e.state==="online"?i(null):e.state==="ended"?i(e.problem?Qt(e.problem):io):e.state==="los\
t"&&!s&&(s=!0,n.later(a,1e3))}n.on("state",c),c()}var io={error:null,code:"closed",hint:""};function Qt(n){let t=n.status===404?"not_zmqim":n.code||"refused";return{error:n,code:t,hint:ro[t]??n.hint}}async function ao({problem:n,meAddress:t},e,o){if(!n)return null;let s={error:n,code:"lost",hint:"The client connects again by itself."};if(e&&(n.code==="unreachable"||!navigator.onLine))return s;if(n.code!=="unreachable"&&n.code!=="no_socket")return Qt(n);let r=(c,d)=>lo(new URL(c,`${t}/`),d,o),i=!!await r(
"client/index.js",{mode:"no-cors"});if(n.code==="no_socket")return i&&(await r("../readyz"))?.status!==503?Qt(n):s;if(!i){let c="Check the attribute address, that the gateway runs, and connect-src of the page's content policy.";return{error:n,code:"unreachable",hint:navigator.onLine?c:`The browser says that it is offline. ${c}`}}if(await r("route"))return s;let a=`Add "${location.origin}" to cors_origins of the gateway's listener. If it is there, check the attribute address.`;return{error:n,code:"\
no_cors",hint:a}}function lo(n,t,e){let o=new AbortController;for(let s of[e,AbortSignal.timeout(5e3)])s.addEventListener("abort",()=>o.abort(),{signal:o.signal});return e.aborted&&o.abort(),fetch(n,{...t,cache:"no-store",signal:o.signal}).catch(()=>null)}var co=globalThis.HTMLElement??class{},ho=5e3,po=5e3,$e=["back-button","title-count","sound"];function Tr(n,t){!globalThis.customElements||customElements.get(n)||(customElements.define(n,t),_e())}var M=class extends co{static observedAttributes=["address","uid","device-flag","token-url","lang","dir",...$e];static builtInTexts=Le;static styles=[];#t={};#e=!1;#r=null;#n=null;#s=[];#i=null;#o=null;#a={locale:"",wait:null};#l=null;#c=0;#d=0;#h;#u=new MutationObserver(()=>this.#f());static addProperties(t,e){
for(let o of e)Object.defineProperty(t.prototype,o,{get(){return this.#t[o]},set(s){this.#t[o]=s??void 0,this.#f()}})}static addAttributes(t,e){for(let[o,s]of Object.entries(e)){let r=o.replace(/[A-Z]/g,i=>`-${i.toLowerCase()}`);Object.defineProperty(t.prototype,o,{get(){let i=this.getAttribute(r);return s===Boolean?i!==null:i?s(i):void 0},set(i){s===Boolean?this.toggleAttribute(r,i===""||!!i):i==null?this.removeAttribute(r):this.setAttribute(r,i)}})}}constructor(){super(),this.#h=Ee(this.attachShadow(
{mode:"open"}),this.#p.styles),this.address,this.uid,this.deviceFlag,this.token,this.tokenUrl,this.options,this.theme,this.texts,this.titleCount,this.sound}get#p(){return this.constructor}get chat(){return this.#b(),this.#n?.holder.chat??null}set chat(t){this.#t.chat=t??void 0,this.#f()}get view(){return this.#b(),this.#o}get languageWait(){return this.#b(),this.#a.wait}connectedCallback(){for(let t of Object.keys(this).filter(e=>e in Object.getPrototypeOf(this))){let e=Reflect.get(this,t);Reflect.
deleteProperty(this,t),Reflect.set(this,t,e)}this.#u.observe(document.documentElement,{attributeFilter:["lang"]}),this.#h(),this.#o?.takeMove?.(),this.#f()}disconnectedCallback(){this.#u.disconnect(),this.#f()}attributeChangedCallback(){this.#f()}createView(t,e){return{draw(){}}}showWithoutClient(t,e){}#f(){this.#e=!0,queueMicrotask(()=>this.#b())}#b(){if(!this.#e)return;this.#e=!1;let t=this.isConnected?Jt(this,this.#t.chat):null,e=t===this.#r&&this.#n?.renew()?null:this.#m(t);clearTimeout(this.#d);
let o=Wt(this),s=this.#n?.holder,r=[s,o,Gt(o),JSON.stringify(this.texts),U(this)],i=this.isConnected&&this.#g(o),a=r.every((p,u)=>p===this.#s[u]),c=s===this.#s[0];if(this.#o&&(a||i&&c))return this.#x();let d=c?this.#o?.place:null;if(this.#s=r,this.#i?.end(),this.#i=this.#o=null,!this.isConnected)return;if(i)return this.setAttribute("state","connecting");let h=Re(this.#p.builtInTexts,o,this.texts);s?this.#y(s,o,h,d):this.#w(h,e)}#g(t){if(t===this.#a.locale)return this.#a.wait!==null;let e=this.#a=
{locale:t,wait:null},o=Ne(t);return o?(e.wait=new Promise(s=>{let r=()=>{clearTimeout(i),e.wait=null,this.#f(),s()},i=setTimeout(r,po);o.then(r)}),!0):!1}#m(t){this.#n?.end(),this.#n=null,this.#r=t;try{return t&&(this.#n=Fe(this,this.#t.chat,()=>this.#f())),null}catch(e){return{error:e,code:"wrong_options",hint:"Check the attribute address and the property token."}}}#w(t,e){if(this.setAttribute("state",e?"ended":"connecting"),this.showWithoutClient(t,e),this.#_(0),e)return this.#k(e);let o=()=>console.
warn(`zmqim: <${this.localName}> waits for its attribute token-url, or its property token or chat.`);this.#d=setTimeout(o,ho)}#y(t,e,o,s){let r=this.#i=new at(this,t,{locale:e,texts:o,redraw:()=>this.#x()}),i=this.#o=this.createView(r,s);r.atEnd(t.subscribe(r.redraw)),Be(r,a=>{i.showProblem?.(a),a&&this.#k(a)}),r.redraw()}#x(){let[t,e]=[this.#i,this.#o];if(!t||!e)return;let{state:o}=t.chat;this.getAttribute("state")!==o&&this.setAttribute("state",o),t.drawDirection(),e.draw(),this.#_(t.unread),!(this.#l===
t||!$e.some(s=>this.hasAttribute(s)))&&(this.#l=t,import("./page-7TMXKLXF.js").then(({followPage:s})=>s(t,e),console.warn))}#_(t){t!==this.#c&&(this.#c=t,lt(this,"unread",{count:t}))}#k(t){let{error:e,code:o,hint:s}=t;e&&(console[o==="lost"?"warn":"error"](`zmqim: ${o}: ${e.message}. ${s}`),lt(this,"error",t))}};M.addAttributes(M,{address:String,uid:String,deviceFlag:Number,tokenUrl:String,theme:String,titleCount:Boolean,sound:Boolean});M.addProperties(M,["token","options","texts"]);var uo=`
:host { display: inline-block; vertical-align: middle; }
:host([hidden]) { display: none; }
.unread {
  display: block; box-sizing: border-box; min-width: 20px; padding: 0 6px; border-radius: 10px;
  background: var(--_accent); color: var(--_on-accent); font: 700 12px/20px var(--_font); text-align: center;
}
.unread:empty { display: none; }
`,qe=class extends M{static styles=[it,uo];createView(t){let e=l("span",{class:"unread",part:"badge",role:"img"});return t.root.replaceChildren(e),{draw(){let o=t.unread;e.textContent=o>99?"99+":String(o||""),e.setAttribute("aria-label",t.say("unread",{count:o}))}}}};var k=(n,t)=>t.catch(e=>Promise.reject(new Error(n.say("notLoaded"),{cause:e})));function T(n){let t;return async e=>{await e(t??=await n())}}function Z(n,t,e){let o=n.say(e);return l("span",{class:`state is-${e}`,role:"img","aria-label":o,title:o},w(t))}function B(n,...t){t.some((e,o)=>!e.isEqualNode(n.children[o]))&&n.replaceChildren(...t)}function A(n,t){let e=t.filter(i=>!!i),o=n.getRootNode(),s=o.activeElement,r=new Set(e);for(let i of[...n.children])r.has(i)||i.remove();e.forEach((i,a)=>{n.children[a]!==i&&n.insertBefore(i,n.children[a]??null)}),s!==o.activeElement&&s?.isConnected&&s.focus({preventScroll:!0})}function S(n,t,e,o){
let s=n.say(o);return l("button",{id:t,type:"button",class:"icon-button","aria-label":s,title:s},w(e))}var G=n=>n.isComposing||n.keyCode===229;function Zt(n,t){let e=new Date().getDate();t&&e!==t&&n.redraw(),n.later(()=>Zt(n,e),5e3)}function He(n){let t=!1,e=0,o=performance.now();async function s(){t||document.hidden||!n.isReady||(t=!0,e=performance.now(),await n.chat.readPresence({all:!1}).catch(n.tell),t=!1)}function r(){let a=performance.now();(a-o<6e4||a-e>=6e4)&&s(),n.later(r,5e3)}n.later(r,5e3);let i=()=>o=performance.now();for(let a of["keydown","pointerdown","pointermove","visibilitychange"])n.listen(a==="keydown"?n.root:document,a,i);n.on("message",i),n.listen(document,"visibilitychange",s),n.on("state",s),n.chat.ready.
then(s,()=>{})}var fo={banned:"banned",logged_out:"elsewhere",closed:"elsewhere",login_failed:"loginRefused",no_token:"loginRefused",no_uid:"loginRefused",no_listener:"noListener",no_secure_listener:"noSecureListener",no_socket:"noSocket"},mo=["talk-face","talk-name","talk-about","typing"],ht=class{#t;#e=l("p",{id:"connection",class:"connection",part:"connection",role:"status",hidden:!0});#r=l("p",{class:"idle"});constructor(t,...e){this.#t=t,t.mount(this.#e,l("div",{id:"panes",class:"panes"},e,this.#r)),go(t),
t.listen(t.root,"click",o=>{let s=o.target.closest?.("a[target=_blank]")?.href;s&&!t.emit("link",{href:s},!0)&&o.preventDefault()}),t.on("error",o=>(!("status"in o&&o.status===0)||t.chat.state==="online")&&t.tell(o)),t.listen(window,"beforeunload",o=>t.chat.hasUnsavedWork&&o.preventDefault()),He(t),Zt(t)}drawIdle(t){let{isReady:e,say:o}=this.#t;if(this.#t.isLoggedOut)for(let r of mo)this.#t.part(r)?.replaceChildren();this.#r.hidden=t===null;let s=e?t:this.#e.hidden&&"connecting";this.#r.textContent=
s?o(s):""}showProblem(t){let e=this.#t;if(!t&&!this.#e.hidden&&e.toast(e.say("again")),this.#e.hidden=!t,e.isLoggedOut&&e.closeDialogs(),t){let o=e.chat.state==="ended",{message:s="",hint:r=""}=t.error??{},i=o?"unavailable":e.isReady?"lost":"unreachable",a=e.say(fo[t.code]??i,{name:e.chat.uid,why:s,address:r}),c=()=>this.#n();this.#e.replaceChildren(l("bdi",{},a),o?l("button",{class:"button small",onclick:c},e.say("reconnect")):"")}e.redraw()}#n(){this.#t.emit("reconnect",{},!0)&&this.#t.chat.connect().
catch(()=>{})}};function go(n){for(let t of["keydown","keypress","keyup"])n.listen(n.root,t,e=>{let{target:o,key:s,ctrlKey:r,metaKey:i}=e;if(o.getRootNode()!==n.root||s==="Tab")return;let a=(r||i)&&!e.getModifierState("AltGraph");(o.matches("input, textarea, select")&&!a&&s!=="Escape"||e.defaultPrevented||G(e)||o.closest("dialog"))&&e.stopPropagation()})}var bo=6,wo=6e4,pt=new Map,E=(n,t)=>t.type===v?n.personName(t.id):t.title??t.id,xo={ø:"o",ł:"l",đ:"d",ı:"i",æ:"ae",œ:"oe",ħ:"h",ð:"d",ß:"ss",ς:"σ"},$=n=>n.normalize("NFKD").replace(new RegExp("\\p{M}","gu"),"").toLowerCase().replace(/[^ -~]/g,t=>xo[t]??t),W=(n,t)=>$(n).includes($(t));function te(n,t){let{avatar:e=""}=t.type===v?n.chat.profile(t.id):t;return D(e)?n.chat.avatarAddress(e):null}function P(n,t,e=t.isOnline,o=E(n,t)){let s=n.handleOf(o),r=[...t.id].reduce((p,u)=>(31*p+(u.codePointAt(
0)??0))%9973,0),i=`face ${t.type===q?"group":""} colour-${r%bo+1}`,a=e&&l("span",{class:"online"}),c=te(n,t);function d({target:p}){pt.set(c,performance.now()),p.remove()}performance.now()-pt.get(c)>wo&&pt.delete(c);let h=c&&!pt.has(c)&&l("img",{src:c,alt:"",onerror:d});return l("span",{class:i,part:"face","aria-hidden":"true"},[...s][0]?.toUpperCase(),h,a)}var tt={hour:"numeric",minute:"2-digit"},yo={weekday:"short"},vo={day:"numeric",month:"short"};function Y(n,{reason:t,code:e,message:o,retryAfter:s},r=0){if(s)return n.say("refusedLimit",{when:_o(n,s)});if(e==="file_too_large"&&r)return n.say("refusedSize",{size:I(n,r)});let i=[`refused_${e}`,`refused${t}`].find(a=>n.hasText(a));return i?n.say(i):o}function _o(n,t){let[e,o]=t<120?[1,"second"]:t<7200?[60,"minute"]:[3600,"hour"];return new Intl.RelativeTimeFormat(n.locale).format(Math.ceil(t/e),o)}
var Ue=["B","KB","MB","GB"];function I(n,t){let e=Math.max(0,Ue.findLastIndex((o,s)=>t>=1024**s));return`${(t/1024**e).toLocaleString(n.locale,{maximumFractionDigits:1})} ${Ue[e]}`}var Ge=n=>`${Math.floor(n/60)}:${String(Math.floor(n%60)).padStart(2,"0")}`,X=(n,{name:t,kind:e})=>t||n.say(e);function Xr(n,t){let e=(new Date().setHours(0,0,0,0)-new Date(t).setHours(0,0,0,0))/864e5;return e<1?n.formatTime(tt,t):n.formatTime(e<7?yo:vo,t)}var ko=200,So=400,We=(n,{typers:t})=>t.length?n.say("typing",{names:n.listed(t.map(n.personName))}):"",ut=({payload:n})=>typeof n.type=="number"?n.type:"?",O=n=>Number(ut(n))>=1e3||n.isDeleted;function Mo({payload:n}){return(Array.isArray(n.extra)?n.extra.slice(0,ko):[]).map(e=>e?.uid).filter(e=>e&&typeof e=="string")}function Qr(n,{type:t,last:e},o){if(!e)return"";let s=C(n,e,o).slice(0,200);return O(e)?s:e.sender===o?n.say("you",{text:s}):t!==v?n.say("says",{name:L(n,e.sender,o),text:s}):s}var N=({
text:n,file:t})=>t?t.caption:n,To=n=>n.slice(0,So).replace(/\*\*|~~|`+|^(?:#+|>|[-*]) /gm,"").replace(/!?\[([^[\]]*)\]\([^\s()]*\)/g,"$1").replace(/\B\*([^\s*][^\n*]*)\*\B/g,"$1"),ee=({host:n},t)=>!!(t.stream||t.text)&&!!(n.usesMarkdown?.(t)??t.stream);function C(n,t,e){let{payload:o,stream:s,sender:r,text:i,file:a}=t;if(s||i)return(ee(n,t)?To(i):i)||"…";if(t.revoker)return n.say("recalled",{name:L(n,t.revoker,e)});if(t.isDeleted)return n.say("deleted");if(n.hasText(`type${ut(t)}`))return n.say(
`type${ut(t)}`);if(a?.kind==="audio"&&o.recorded===!0&&!a.caption)return n.say("voiceNote");if(a)return[a.kind==="file"?X(n,a):n.say(a.kind),N(t)].filter(Boolean).join(" · ");if(o.type===1001||o.type===1002){let c=Mo(t).map(h=>L(n,h,e)),d=L(n,r,e);return n.say(o.type===1001?"created":"added",{name:d,people:n.listed(c)})}return o.type===1?"":n.say("otherType",{type:ut(t)})}var L=(n,t,e)=>t===e?n.say("self"):n.personName(t);var Ye=3600,Eo=24*Ye,Oo=50,Ao={dateStyle:"medium",timeStyle:"short"},ft=(n,t)=>n.formatTime(Ao,t);function ni(n,t){let e=[[Eo,"day"],[Ye,"hour"],[60,"minute"],[1,"second"]],[o,s]=e.find(([r])=>t%r===0)??[1,"second"];return new Intl.NumberFormat(n.locale,{style:"unit",unit:s,unitDisplay:"long"}).format(t/o)}var Lo=(n,t)=>t.isTemporary?n.errorText(t):Y(n,t);function No(n){let t=0;return function e(o){if(clearTimeout(t),n.querySelector(":is(button, label):active")){t=setTimeout(e,Oo,o);return}let s=n.
getRootNode(),r=s.activeElement?.id;n.replaceChildren(...o.filter(i=>i instanceof Node)),r&&s.getElementById(r)?.focus()}}function oi(n,t,e,o=""){let s=l("div",{class:"stack"}),r=l("p",{class:"hint bad",role:"alert"}),i={class:"icon-button close-panel","aria-label":n.say("close"),onclick:()=>d.close()},a=l("h2",{class:"truncate grows"},t),c=l("div",{class:"line"},a,l("button",i,w("close"))),d=l("dialog",{class:"dialog details panel","aria-label":t},c,s,r),h=f=>r.textContent=Lo(n,f),p=No(s),u=0;async function y(){
let f=++u,b=await e(m);f===u&&p(b.flat())}let m=f=>async({target:b})=>{r.textContent="";try{await f(b,d)}catch(_){d.open?h(_):n.tell(_)}d.open&&await y().catch(h)},x=n.on("event",({type:f,data:b})=>{f.endsWith(".updated")&&b.channel_id===o&&y().catch(h)});d.addEventListener("close",()=>{x(),d.remove()}),n.showDialog(d),y().catch(h)}var si=(n,t,e,o="")=>l("button",{type:"button",class:`button small ${o}`,"data-action":t,onclick:e},n.say(t)),ri=(...n)=>l("div",{class:"row end"},n),ii=(n,t,e)=>l("l\
abel",{class:"line"},l("span",{class:"grows"},n.say(t)),e),ai=(n,t,e,o,s)=>l("select",{id:n,onchange:s},t.map(r=>l("option",{value:r,selected:r===e},o(r))));function Xe(n,t){let e=n.root.querySelectorAll("audio, video");for(let o of e)o!==t&&o.pause()}var Ve=new WeakMap,et=(n,t)=>n.role!=="member"||Ve.get(n)?.rights[t]!=="admin";function ne({chat:n},t){return t.isDisbanded?"disbanded":t.type===v&&n.profile(t.id).isDeleted?"accountGone":et(t,"send")?Number(Ve.get(t)?.mutedUntil)>Date.now()?"youAreMuted":"":"onlyAdminsWrite"}var R=(n,t)=>!ne(n,t);var Ro=`
.people-offers { max-height: min(198px, 30dvh); overflow-y: auto; contain: inline-size; }
.people-offers button {
  display: flex; align-items: center; gap: 10px; width: 100%; min-height: 44px; padding: 0 8px; border: 0;
  border-radius: var(--_radius-small); background: none; outline-offset: -2px;
}
.people-offers button:hover { background: var(--_hover); }
`,Co=20,zo=1500,Ke=20,Do=200,Je=/[,，、،;\n]/,Qe=(n,t)=>t!==n.chat.uid&&t!==H&&(n.host.people?.isOffered?.(t)??!0);async function Ze(n,t){let{conversations:e}=n.chat,o=new Map;function s(a){for(let{uid:c,name:d}of a)Qe(n,c)&&o.set(c,d||n.foundNames.get(c)||n.chat.shortId(c));t()}s(e.flatMap(a=>a.type!==v?a.members:R(n,a)?[{uid:a.id,name:n.personName(a.id)}]:[]));let r=e.filter(a=>a.type!==v&&!a.isDisbanded&&n.allows("members")),i=async a=>s((await n.chat.call("/channel/members",xe(a))).members);
return await ge(zo,Promise.allSettled(r.slice(0,Co).map(i))),o}var mt=n=>n.split(Je).map(t=>t.trim()).filter(Boolean);function tn(n,t,e){let[o,s]=oe(n,t,e);if(s)throw new Error(n.say("unclearName",{name:t}));if(!o&&$(t)===$(n.personName(n.chat.uid)))return n.chat.uid;if(o)return o;if(n.host.findPeople)throw new Error(n.say("unknownName",{name:t}));let r=n.host.people?.uidFor?.(t)??t;if(!ye.test(r))throw new Error(n.say("wrongName",{name:r}));return n.chat.wholeUid(r)}function oe(n,t,e){return e.
has(t)?[t]:[...e.keys()].filter(o=>[e.get(o)??o,n.handleOf(o)].map($).includes($(t)))}function en(n,t,e,o){rt(n.root,Ro);let s=l("div",{class:"people-offers",role:"group","aria-label":n.say("knownPeople")}),r=()=>t.value.split(Je).at(-1)??"",i=()=>mt(t.value.slice(0,t.value.length-r().length)),a={words:null,uids:[]},c=()=>{};async function d(){let m=r().trim();if(!t.isConnected||m===a.words)return;let x=(await n.host.findPeople?.(m)??[]).filter(({uid:f})=>Qe(n,f)).slice(0,Ke);if(m===r().trim()){
for(let{uid:f,name:b}of x)e.set(f,b||n.chat.shortId(f));a={words:m,uids:x.map(({uid:f})=>f)},y()}}function h(){c(),n.host.findPeople&&(c=n.later(n.guarded(d),Do))}function p(m){let x=e.get(m)??m,f=mt(x)[0]===x&&String(oe(n,x,e))===m;t.value=[...i(),f?x:m,""].join(", "),t.dispatchEvent(new Event("input")),t.focus()}let u=([m,x])=>l("button",{type:"button",onclick:()=>p(m)},P(n,{type:v,id:m},!1,x),l("span",{class:"truncate"},x),x!==n.chat.shortId(m)&&l("span",{class:"truncate muted small"},n.chat.
shortId(m)));function y(){let m=r().trim(),x=new Set([...o,...i().flatMap(_=>oe(n,_,e))]),f=(_,g)=>a.words===m&&a.uids.includes(_)||W(g,m)||W(n.handleOf(_),n.handleOf(m)),b=[...e].filter(([_,g])=>!x.has(_)&&f(_,g));s.replaceChildren(...b.slice(0,Ke).map(u)),s.hidden=b.length===0}return t.addEventListener("input",y),t.addEventListener("input",h),y(),h(),s}async function ki(n,{title:t,button:e,members:o}){let s=l("input",{id:"people",required:!0,autocomplete:"off"}),r=await Ze(n,()=>s.dispatchEvent(new Event("input")));if(n.root.querySelector("dialog[open]"))return null;let i=l("input",{id:"group-name",autocomplete:"off",maxlength:60}),a=n.allows("groups"),c=()=>[...new Set(mt(s.value))],d=gt(n,"group-name","groupName",i);d.hidden=!0,s.addEventListener("input",()=>{d.hidden=!!o||!a||c().length<2,i.placeholder=[...n.listed(c())].slice(0,50).join("")});
let h=en(n,s,r,o?.map(({uid:p})=>p)??[]);return bt(n,{title:t,button:e,fields:[gt(n,"people","people",s,a?"peopleHint":"personHint"),h,d],read(){let p=[...new Set(c().map(u=>tn(n,u,r)))];if(p.length>1&&!a)throw new Error(n.say("onlyOnePerson"));return p.length?{people:p,known:r,name:i.value.trim()||i.placeholder}:null}})}function Si(n,t,e,o,s=null){let r=l("input",{id:"new-name",value:o,autocomplete:"off",maxlength:128}),i=[...[s].flat(),gt(n,"new-name",e,r)],a=bt(n,{title:n.say(t),button:n.say(
"change"),fields:i,read:()=>r.value.trim()});return r.focus(),r.select(),a}function nn(n,t){let e=l("select",{id:"target"},t.map(s=>l("option",{},E(n,s)))),o=[gt(n,"target","forwardTo",e)];return import("./extras-4557AQEZ.js").then(({checkTarget:s})=>s(n,e,t),()=>{}),bt(n,{title:n.say("forward"),button:n.say("send"),fields:o,read:()=>t[e.selectedIndex]})}var Mi=(n,t,e)=>bt(n,{title:t,button:e,fields:[],read:()=>!0});function gt(n,t,e,o,s){return s&&o.setAttribute("aria-describedby",`${t}-hi\
nt`),l("div",{class:"field"},l("label",{for:t},n.say(e)),o,s&&l("p",{class:"hint",id:`${t}-hint`},n.say(s)))}function bt(n,{title:t,button:e,fields:o,read:s}){let r=l("p",{class:"hint bad",role:"alert",hidden:!0}),i=l("form",{},l("h2",{id:"dialog-title"},t),o,r,l("div",{class:"row end"},l("button",{type:"button",class:"button",onclick:()=>a.close()},n.say("cancel")),l("button",{class:"button primary"},e))),a=l("dialog",{class:"dialog","aria-labelledby":"dialog-title"},i);return n.showDialog(a),new Promise(
c=>{function d(h){a.close(),a.remove(),c(h)}i.addEventListener("submit",h=>{h.preventDefault();try{d(s())}catch(p){r.textContent=p.message,r.hidden=!1}}),a.addEventListener("close",()=>d(null))})}var on=n=>k(n,import("./dialogs-D643JQWF.js"));var se=T(()=>import("./details-X7TOYAWA.js")),sn=(n,{type:t})=>(t===v?["settings","blocks","reports"]:["settings","members","reports"]).some(n.allows),rn=()=>{se(()=>{}).catch(console.warn)};function an(n,t,e){let o=se(({showDetails:s})=>n.root.querySelector("dialog[open]")||s(n,t,e));return k(n,o)}function wt(n,t){k(n,se(({showPerson:e})=>e(n,t))).catch(n.tell)}function xt(n,t,e,o=n.personName(t)){if(!t||t===H)return l("span",e,o);let s=()=>wt(n,t);function r(i){i.key!=="Enter"&&i.key!==" "||(i.preventDefault(),s())}return l("span",{...e,role:"button",tabindex:0,onclick:s,onkeydown:r},o)}async function yt(n,t,e){let{showPicker:o}=await k(n,import("./picker-IX2VT5C2.js"));t.isConnected&&o(n,t,e)}var Po=["👍","❤️","😂","😮","🎉","🙏"],Io=10,vt=8,jo={thread:"chat",report:"warning",reactors:"person"},ln=({time:n},t)=>Date.now()-n<1e3*t,re=({uid:n,timeLimits:t},e)=>e.sender===n&&!e.stream&&!!(e.id&&(e.text||e.file))&&ln(e,t.edit),ie=(n,t)=>[...n.chat.conversations.filter(e=>e!==t),t].filter(e=>R(n,e));function Fo(n,{conversation:t,thread:e},o,s){let r=o.sender===n.chat.uid,i=R(n,t),a=t.role!=="member"&&n.allows("groups")||r&&ln(o,n.chat.timeLimits.recall),c=(d,h=d)=>({name:d,text:n.
say(h),run:()=>s[d](o)});return[i&&{name:"react"},i&&c("reply"),i&&n.chat.hasThreads&&!!t.threads&&!e&&c("thread","replyInThread"),!!N(o)&&c("copy","copyText"),o.reactions.length>0&&c("reactors","whoReacted"),ie(n,t).length>0&&c("forward"),i&&et(t,"pin")&&c("pin",o.isPinned?"unpin":"pin"),i&&re(n.chat,o)&&c("edit"),a&&c("recall"),!r&&n.allows("reports")&&c("report"),r&&{name:"readers"}].filter(d=>d!==!1)}function cn(n,t,e,o,s){let{conversation:r}=e,i=Fo(n,e,o,s),a=i.map(({name:f})=>f),c=n.host.messageMenu?.(
i,{message:o,conversation:r})??i,d=f=>n.guarded(()=>(x.close(),f()));function h({name:f="",text:b,run:_}){let g=a.includes(f);return g&&f==="react"?l("div",{class:"menu-emojis"},p,u):g&&f==="readers"?$o(n,r,o):_?l("button",{class:`menu-item ${g?f:"of-app"}`,onclick:d(_)},g&&w(jo[f]??f),b):null}let p=Po.map(f=>{let b=!!o.reactions?.some(g=>g.emoji===f&&g.mine),_=d(()=>s.react(o,f,!b));return l("button",{"aria-pressed":String(b),onclick:_},f)}),u=S(n,"more-emoji","plus","moreEmoji"),y=()=>yt(n,t,f=>s.
react(o,f,!0));u.addEventListener("click",d(y));let m=c.map(h).filter(f=>f!==null);if(!m.length)return;let x=Bo(n,t,n.say("actions"),m)}function Bo(n,t,e,o){let s=l("dialog",{class:"menu","aria-label":e},o);return s.addEventListener("click",r=>r.target===s&&s.close()),s.addEventListener("close",()=>s.remove()),n.showDialog(s),qo(s,t.getBoundingClientRect()),s}function $o(n,t,e){let o=l("p",{class:"menu-readers muted small truncate"},"…");return t.readers(e,Io).then(({count:s,uids:r})=>{o.textContent=
s?n.say("readBy",{count:s,names:n.listed(r.map(n.personName))}):n.say("notRead"),o.title=o.textContent},()=>o.remove()),o}function qo(n,{left:t,top:e,bottom:o}){let{offsetWidth:s,offsetHeight:r}=n,i=Math.max(vt,Math.min(t,innerWidth-s-vt)),a=o+r+vt<innerHeight?o:e-r;n.style.setProperty("--left",`${i}px`),n.style.setProperty("--top",`${Math.max(vt,a)}px`)}var ae=(n,t)=>n.say(["noReplies","oneReply"][t]??"replies",{count:t}),Ho=(n,{isUnread:t,isMentioned:e})=>t?`${e?"@ ":""}${n.say("newReplies")}`:"";function dn(n,t,e,o){let s=o.some(({sequence:i})=>i===t.sequence);return!t.thread&&!t.threadRoot&&!s?null:{text:t.thread?ae(n,t.thread.count):n.say(t.threadRoot?"inThread":"thread"),hasUnsent:s,news:Ho(n,e.thread(t))}}function hn(n,t,{text:e,news:o,hasUnsent:s},r){return t??=l("div",{class:"thread-row"},l("button",{class:"thread-link",onclick:r})),t.children[0].
replaceChildren(w("chat"),l("span",{},e),o&&l("span",{class:"unread"},o),s?l("span",{class:"unread quiet"},n.say("unsentReply")):""),t}function pn(n){let t=l("p",{class:"idle",role:"status"},n.say("connecting")),e=null,o={draw(){},showProblem:s=>e=s};return n.mount(t),k(n,import("./view-ZQDZX22Q.js")).then(({showLiveRoom:s})=>{n.signal.aborted||(t.remove(),Object.assign(o,s(n)).showProblem(e))},s=>t.textContent=s.message),o}var un=`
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

:is(#back, #close-thread, .menu-item.reply, .menu-item.forward, .forwarded, .viewer-previous, .viewer-next) svg { scale: var(--_mirror, 1) 1; }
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
`;var fn=`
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
[role="button"], .message .face { cursor: pointer; }
[role="button"]:hover { text-decoration: underline; }
.mention { padding: 0 3px; border-radius: 4px; background: var(--_accent-soft); color: var(--_accent); font-weight: 600; }
.own:not(.failed) .mention { background: #0003; color: inherit; }
.for-me .bubble { box-shadow: 0 0 0 1.5px var(--_accent); }
.forwarded { display: flex; align-items: center; gap: 4px; font-size: calc(0.8125 * var(--_size)); font-style: italic; }
.message:not(.own) .forwarded { color: var(--_muted); }
.sender { display: block; width: fit-content; margin-bottom: 2px; color: var(--_accent); font-size: calc(0.8125 * var(--_size)); font-weight: 600; }
.text { display: inline; white-space: pre-wrap; }
.emoji { display: block; font-size: calc(2.25 * var(--_size)); line-height: 1.2; }
.when {
  float: right; float: inline-end; display: inline-flex; align-items: center; gap: 4px; margin-block: 6px -2px; margin-inline: 12px 0;
  font-size: calc(0.75 * var(--_size)); color: var(--_muted); font-variant-numeric: tabular-nums;
}
.own:not(.failed) .when { color: inherit; }
.state svg, .forwarded svg { width: 14px; height: 14px; }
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
.bubble:has(.attachment) :is(.sender, .forwarded) { padding: 4px 8px 2px; }
.bubble:has(.attachment) .quote { width: 0; min-width: 100%; }
.attachment :is(img, video, audio) { display: block; max-width: 100%; border-radius: var(--_radius); }
.attachment img { object-fit: cover; background: var(--_sunken); color: var(--_muted); }
.attachment video { background: #000; }
.audio { width: 300px; max-width: 100%; min-height: 52px; }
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
`;var mn=`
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
`;function gn(n,t){n.on("event",({type:e,data:o})=>{let s=e==="report.resolved"?n.say("reportResolved",{outcome:n.say(`outcome_${o.outcome}`)}):Uo(n,o);s&&t(o)&&n.toast(s)})}function Uo(n,{kind:t,channel_id:e,uids:o,until:s}){return t==="declined"?n.say("declined"):t==="requests"&&!n.root.querySelector(".panel")?n.say("somebodyAsks",{name:n.chat.group(e).title}):t==="mute"&&o.includes(n.chat.uid)&&s>Date.now()?n.say("youAreMuted",{name:n.chat.group(e).title,time:ft(n,s)}):""}function bn(n,t){return t?new Date(t).toDateString()===new Date().toDateString()?n.say("seenToday",{time:n.formatTime(tt,t)}):n.say("seen",{time:ft(n,t)}):""}function oa(n){if(!n.allows("last_seen"))return null;let t=l("p",{class:"hint bad",role:"alert"}),e=l("input",{id:"hide-last-seen",type:"checkbox",onchange:()=>o(e.checked)});async function o(r){e.disabled=!0;try{r!==void 0&&await n.chat.hideLastSeen(r),e.checked=r??(await n.chat.call("/user/last_seen")).hidden,t.textContent=""}catch(i){e.checked=
r===!1,t.textContent=n.errorText(i),r!==void 0&&!e.isConnected&&n.tell(i)}e.disabled=!1}o();let s=l("label",{class:"line"},l("span",{class:"grows"},n.say("hideLastSeen")),e);return l("div",{},s,t)}async function _t(n,t){(navigator.clipboard?await navigator.clipboard.writeText(t).then(()=>!0,()=>!1):Go(n,t))?n.toast(n.say("copiedText")):n.toast(n.say("notCopied"),"bad")}function Go(n,t){let e=n.root.activeElement,o=l("textarea",{class:"visually-hidden",readonly:!0},t);n.root.append(o),o.select();let s=document.execCommand("copy");return o.remove(),e instanceof HTMLElement&&e.focus(),s}function wn(n,t,e){async function o(h){let{open:p}=t;if(!p)return;let u=await nn(n,ie(n,p));if(!u)return;let y=u.forward(h);if(t.hasInbox)return t.choose(u);t.forwarded.add(y.number),n.chat.state!=="online"&&n.toast(`${E(n,u)} · ${n.say("sending")}`)}let s=n.guarded;function r(h,p){t.open&&cn(n,h,{conversation:t.open,thread:t.thread},p,d)}let i=(h,p,u)=>t.open?.react(h,p,u);function a(h,p){t.sender?.press(h,p)?.threadRoot===(t.thread?.sequence??0)&&t.toEnd()}async function c(h){let{open:p}=t,{showReactors:u}=await k(
n,import("./reactors-EQMM73NM.js"));p&&await u(n,p,h)}let d={jump:n.guarded(h=>t.jump(h)),retry:s(h=>t.sender?.retry(h)),discard:s(h=>t.open?.discard(h)),menu:n.guarded(r),thread:s(h=>t.open&&t.chooseThread(t.open.thread(h))),reply:s(h=>e.reply(h)),copy:s(h=>_t(n,N(h))),forward:s(o),edit:s(h=>e.edit(h)),recall:s(h=>t.open?.recall(h)),stop:s(h=>t.open?.stop(h)),report:s(async h=>{let{open:p}=t;p&&await(await on(n)).askReport(n,p,h)}),react:n.guarded(i),pin:s(h=>t.open?.pin(h,!h.isPinned)),reactors:s(
c),press:n.guarded(a)};return d}var Wo=/^https?:\/\//i;function xn(n){try{return Wo.test(n)?new URL(n):null}catch{return null}}var Yo=10,Xo=200,yn=n=>$t(n).slice(0,Xo),vn=({stream:n,sender:t,payload:e},{type:o,role:s},r)=>!!n?.isOpen&&(o===v||[t,e.asker].includes(r)||["owner","admin"].includes(s));function _n(n,t,e,{stop:o}){let s=()=>l("button",{class:"button small",onclick:()=>o(e)},n.say("stopAnswer"));return t.stop??=l("div",{class:"stop-answer"},s())}function kn({stream:n}){let t=n?.isOpen?n.lanes.status:null,e=t?.status==="open"&&yn(t.snapshot?.text);return e?l("p",{class:"answer-status small muted",dir:"auto"},e):
null}function Sn(n,{stream:t}){let e=t?.lanes.sources?.snapshot?.items,o=Array.isArray(e)?e.slice(0,Yo).map(Vo).filter(Boolean):[];return o.length?l("ol",{class:"sources small","aria-label":n.say("sources")},o):null}function Vo(n){let[t,e]=[$t(n?.url),yn(n?.title)],o=xn(t)?.host;if(!o)return e&&l("li",{},e);let s=l("a",{href:t,target:"_blank",rel:"noopener noreferrer",dir:"auto"},e||o);return l("li",{},s,e&&l("span",{class:"muted"},` ${o}`))}function Mn(n,{stream:t,sender:e},o){if(!t||["open","c\
losed"].includes(t.status))return null;let s=t.stoppedBy,i=!["","____system",e].includes(s)?n.say(s===o?"stoppedBySelf":"stoppedBy",{name:n.personName(s)}):n.say("interrupted");return l("p",{class:"answer-end small muted"},i)}var Tn=T(()=>import("./gallery-VKSGWYHQ.js")),En=()=>{Tn(()=>{}).catch(console.warn)};function On(n,t,e){let o=Tn(({Gallery:s})=>e.isConnected&&new s(n,t,e));k(n,o).catch(n.tell)}var Ko=420,Jo=320,Qo=48,Zo=5e3,ts=T(()=>import("./audio_player-NIWRNYON.js")),kt=class{#t;#e;#r;#n=l("div",{class:"attachment"});#s="";#i;#o=null;#a=null;#l=null;#c=0;constructor(t,e,o){this.#t=t,this.#e=e,this.#r=o}draw(){let{file:t}=this.#e;if(!t)return this.#n;let e=this.#d(t),o=`${e} ${e==="audio"||e==="video"?t.url:this.#e.version}`;if(o!==this.#s){let{content:s,renew:r}=this.#h(e,t);this.#s=o,this.#i=r,this.#n.replaceChildren(s)}return this.#i?.(),this.#n}#d({kind:t,url:e}){if(this.#e.progress!==
null)return"upload";let o=/^data:/i.test(e);return!o&&this.#e.state!=="sent"?"unsent":e===this.#a||this.#t.chat.fileAddress(e)===null?"gone":o?t==="picture"&&e!==this.#o?t:"gone":D(e)?e===this.#o?"file":t:es(e)?"foreign":"gone"}#h(t,e){let o=this.#e,s=()=>this.#u(e.url);if(t==="upload")return ns(this.#t,o,e,()=>this.#r.discard(o));if(t==="picture")return ss(this.#t,o,e,s);if(t==="audio"||t==="video")return is(this.#t,o,e,s);if(t==="file")return os(this.#t,e);if(t==="unsent")return{content:nt(this.#t,
"div","file",e,I(this.#t,e.size))};if(t==="gone")return{content:nt(this.#t,"div","warning",e,this.#t.say("fileGone"))};let{href:r,host:i}=new URL(e.url);return{content:Object.assign(nt(this.#t,"a","link",e,i),{href:r,target:"_blank",rel:"noopener noreferrer"})}}async#u(t){let e=D(t)&&this.#t.chat.fileAddress(t),o=e?await fetch(e,{method:"HEAD"}).catch(()=>null):null;if(o?.status===404)this.#a=t;else if(e&&(!o?.ok||this.#l&&!this.#c++))return this.#p();this.#o=t,this.draw()}#p(){this.#l?.(),this.#l=
this.#t.later(()=>{this.#s="",this.#n.isConnected&&this.#e.file&&this.#t.chat.state==="online"&&this.draw()},Zo)}};function es(n){try{return!!new URL(n)}catch{return!1}}var nt=(n,t,e,o,...s)=>l(t,{class:"file-card"},l("span",{class:"file-icon"},w(e)),l("span",{class:"file-about"},l("strong",{},X(n,o)),l("span",{class:"small"},s)));function St(n,t,e){e&&n.getAttribute(t)!==e&&n.setAttribute(t,e)}function ns(n,t,e,o){let s=l("progress",{"aria-label":n.say("uploading")}),r=l("span",{"aria-hidden":"\
true"}),i=nt(n,"div","file",e,s,r),a=n.say("cancelUpload");i.append(l("button",{class:"icon-button","aria-label":a,title:a,onclick:o},w("close")));function c(){s.value=t.progress??1,r.textContent=`${Math.floor(100*(t.progress??1))}% · ${I(n,e.size)}`}return{content:i,renew:c}}function os(n,t){let e=nt(n,"a","download",t,t.size?I(n,t.size):n.say("download"));return e.download="",{content:e,renew:()=>St(e,"href",n.chat.fileAddress(t.url,{download:!0}))}}function ss(n,t,e,o){let s=n.say("pictureOf",
{name:n.personName(t.sender)}),r=!!D(e.url)&&!/\.gif$/i.test(e.name),i=()=>On(n,t,a),a=An(l("img",{alt:s,loading:"lazy"}),{...e,...rs(e)}),c=l("button",{class:"picture","aria-haspopup":"dialog",onclick:i},a);function d(){a.naturalWidth||St(a,"src",n.chat.fileAddress(e.url,{thumbnail:r}))}return a.addEventListener("error",()=>{r||o(),r=!1,d()}),{content:c,renew:d}}function rs({width:n,height:t}){return t>4*n?{width:n,height:2*n}:{width:n>8*t?2*t:n,height:t}}function is(n,t,e,o){let s=l(e.kind==="\
video"?"video":"audio",{controls:e.kind==="video",playsinline:!0,"aria-label":X(n,e)});s.preload=D(e.cover)?"none":"metadata",s instanceof HTMLVideoElement&&An(s,e);let r=l("a",{class:"media-name small",download:!0},w("download"),l("span",{class:"truncate"},X(n,e))),i=r.appendChild(l("span",{class:"media-length",hidden:!e.seconds},`· ${Ge(e.seconds)}`));s.addEventListener("durationchange",()=>Number.isFinite(s.duration)&&i.remove());let a=!1;function c(){let h=n.chat.fileAddress(e.url);if(St(r,
"href",n.chat.fileAddress(e.url,{download:!0})),!s.hasAttribute("poster")&&D(e.cover)&&St(s,"poster",n.chat.fileAddress(e.cover)),!h||h===s.src||s.src&&!s.error)return;let{currentTime:p}=s;Object.assign(s,{src:h,currentTime:p}),a&&s.play().catch(()=>{})}for(let h of["play","pause"])s.addEventListener(h,()=>a=s.error?a:!s.paused);s.addEventListener("play",()=>s.paused||Xe(n,s)),s.addEventListener("error",()=>n.chat.fileAddress(e.url)===s.src?o():c());let d=l("div",{class:e.kind},s,r);return s.controls||
ts(({addPlayer:h})=>h(n,t,s,r)).catch(()=>s.controls=!0),{content:d,renew:c}}function An(n,t){let[e,o]=t.width&&t.height?[t.width,t.height]:[320,180],s=Math.min(t.kind==="video"?4:1,Ko/e,Jo/o),r=[e,o].map(i=>Math.max(Qo,Math.round(s*i)));return n.width=r[0],n.style.setProperty("aspect-ratio",r.join("/")),n}var Mt,Ln=new WeakSet;function Nn(n){return Mt?rt(n.root,Mt.MARKDOWN_STYLES):Ln.has(n)||(Ln.add(n),import("./markdown-IUGJPWB3.js").then(t=>(Mt=t,n.redraw()),console.warn)),Mt?.Markdown}var Rn="(?![\\u0e00-\\u109f\\u1780-\\u17ff\\u2e80-\\u{10ffff}])[\\p{L}\\p{M}\\p{N}_]",as="(?::/|\\.\\w{2,24})/[^\\s\\u3000-\\uffff]{0,300}",le=new RegExp(`[@＠](?<!(?:${Rn}|${as}).)`,"gu"),ls=new RegExp(`^(?:-|${Rn})`,"u"),cs=50,ds=200,hs=["all","所有人"],Cn=(n,t)=>[n.personName(t),n.handleOf(t),t];function Tt(n,t,e){if(!e.length)return[];let o=ce(n,t,e).flatMap(s=>s.uids);return o.every(s=>s!==null)?[...new Set(o)]:"all"}function ce(n,t,e){let o=e.flatMap(({uid:a,name:c=a})=>[...Cn(n,a),c].
map(d=>({uid:a,name:d})));o.push(...[...hs,n.say("atAll")].map(a=>({uid:null,name:a})));let[s,...r]=t.split(le),i=s.length;return r.slice(0,ds).flatMap(a=>{let c=i;i+=1+a.length;let d=o.filter(({name:u})=>a.slice(0,u.length).toLowerCase()===u.toLowerCase()&&!ls.test(a.slice(u.length))),h=Math.max(...d.map(({name:u})=>u.length)),p=d.filter(({name:u})=>u.length===h).map(({uid:u})=>u);return p.length?[{start:c,end:c+1+h,uids:p}]:[]})}function z(n){let{uids:t}=Object(n.payload.mention);return Array.
isArray(t)?t.filter(e=>typeof e=="string").slice(0,cs):[]}function zn(n,t,e,o,s){let[r,i]=[e,o].map(c=>Tt(n,c,s));if(JSON.stringify(r)===JSON.stringify(i))return;if(i==="all")return i;if(r!=="all"&&Object(t.payload.mention).all)return;let a=z(t).filter(c=>r==="all"||!r.includes(c));return[...new Set([...i,...a])]}function de(n,t,e){let o=s=>{let r=Tt(n,`@${s}`,e);return r.length===1&&r[0]===t};return Cn(n,t).find(o)??t}var ps=/:\/\/|www\.|\S@\S/i,us=T(()=>import("./link_finder-MHPKYIXP.js"));function Et(n){if(!ps.test(n))return n;let t=l("span",{},n);return us(({linksIn:e})=>{let o=0,s=e(n).flatMap(({start:r,end:i,href:a})=>{let c=n.slice(o,r);return o=i,[c,fs(a,n.slice(r,i))]});t.replaceChildren(...s,n.slice(o))}).catch(console.warn),t}var fs=(n,t)=>l("a",{href:n,target:"_blank",rel:"noopener noreferrer",dir:"ltr"},t);function ot(n,t,e){if(!t.payload.mention)return Et(e);let o=z(t).map(i=>({uid:i})),s=0,r=ce(n,e,o).flatMap(({start:i,end:a,uids:[c]})=>{if(!c&&!t.mentions(""))return[];let d=Et(e.slice(s,i));return s=a,[d,xt(n,c??"",{class:"mention",part:"mention",dir:"auto"},e.slice(i,a))]});return l("span",{},r,Et(e.slice(s)))}var ms=new RegExp("^(?:\\p{Extended_Pictographic}[\\u{FE0F}\\u{1F3FB}-\\u{1F3FF}]?(?:\\u{200D}\\p{Extended_Pictographic}\\u{FE0F}?)*){1,3}$","u"),gs=0,Ot=class{#t;#e;#r;#n="";#s=null;#i=null;#o=null;#a=null;constructor(t,e,o){this.#t=t,this.#e=e,this.#r=o}draw(t){let{host:e,chat:o}=this.#t,s=this.#e,{payload:r,stream:i,version:a,isDeleted:c}=s,d=Number.isInteger(r.type)&&e.renderers?.[Number(r.type)],h=ee(this.#t,s),p=s.text||(i||s.file?"":C(this.#t,s,o.uid)),u=h?Nn(this.#t):void 0,y=[!!d,h,!!e.
markdown,!!u],m=z(s).map(this.#t.personName),x=JSON.stringify([p,a,i?.isOpen,c,s.id,y,m]);if(x!==this.#n){this.#n=x;let f=d&&this.#l(()=>d(s,{chat:o,conversation:t}))||h&&e.markdown&&this.#l(()=>e.markdown?.(p,s));f||this.end(),s.file?.kind==="picture"&&En(),this.#s=f?this.#c(f):s.file?null:u?this.#d(p,u):this.#h(p)}return this.#s??(this.#i??=new kt(this.#t,s,this.#r)).draw()}end(){this.#a?.holder.remove(),this.#a=null}#l(t){try{return t()}catch(e){return console.error(e),this.#t.emit("error",{error:e,
code:"renderer_failed",hint:"Any member can send any payload."}),null}}#c(t){if(!this.#a){let s=`zmqim-content-${++gs}`,r=this.#t.host.appendChild(l("div",{slot:s}));this.#a={holder:r,slot:l("slot",{name:s,class:"own-content"})}}let{holder:e,slot:o}=this.#a;return e.firstChild!==t&&e.replaceChildren(t),o}#d(t,e){let o=this.#t,s=!!this.#e.stream?.isOpen;this.#o??=new e({copyLabel:o.say("copyText"),copy:a=>_t(o,a),withLinks:a=>ot(o,this.#e,a)});let r=this.#o.show(t,{isStreaming:s}),i=r.parentElement??
l("div",{class:"text rich"});return A(i,[r,this.#u()]),i}#h(t){if(O(this.#e))return l("span",{},t);let e=`text ${ms.test(t)?"emoji":""}`;return l("div",{class:e,dir:"auto"},ot(this.#t,this.#e,t),this.#u())}#u(){return this.#e.stream?.isOpen&&l("span",{class:"caret",role:"img","aria-label":this.#t.say("writing")})}};function Dn(n,t,e,o){let{item:s,more:r,bubble:i}=t,{payload:a,state:c,problem:d,stream:h}=e,p={type:v,id:e.sender},u=t.content.draw(o.conversation),y=JSON.stringify([o.isFirst,o.isLast,o.mayStop,o.writes,z(e).map(n.personName),c,d,h,a.type,e.isDeleted,o.quote,o.link,o.isRead,e.id,e.version,e.reactions,e.isPinned,n.personName(e.sender),te(n,p)]);if(t.shows===y&&u.parentNode===(O(e)?s:i))return;if(t.shows=y,r.disabled=!e.id,t.link=o.link&&hn(n,t.link,o.link,()=>o.actions.thread(e)),s.dataset.sequence=
String(e.sequence),O(e)){s.className="notice",s.removeAttribute("aria-busy"),A(s,[u,t.link]);return}let m=e.sender===o.me,x=[m&&"own",o.isFirst&&"first",o.isLast&&"last",!m&&e.mentions(o.me)&&"for-me",c];s.className=`message ${x.filter(Boolean).join(" ")}`,s.setAttribute("aria-busy",String(!!h?.isOpen)),i.setAttribute("part",m?"bubble own-bubble":"bubble");let b=[o.isFirst&&!m&&o.inGroup?xt(n,e.sender,{class:"sender"}):l("span",{class:"visually-hidden"},m?n.say("self"):E(n,p)),a.forwarded===!0&&
l("span",{class:"forwarded"},w("forward"),n.say("forwardedMark")),o.quote&&bs(o.quote,o.actions),kn(e),u,u.matches(".attachment")&&ys(n,e),Sn(n,e),Mn(n,e,o.me),ws(e,o),l("span",{class:"when"},e.isPinned&&Z(n,"pin","pinned"),e.version>0&&l("span",{class:"edited"},n.say("edited")),l("bdi",{},n.formatTime(tt,e.time)),m&&vs(n,e,o.isRead))];A(i,b);let _=[r,!m&&o.inGroup&&(o.isLast?Object.assign(P(n,p),{onclick:()=>wt(n,p.id)}):l("span",{class:"face none"})),i,xs(n,t,e,o),t.link,o.mayStop&&_n(n,t,e,o.
actions),c==="failed"&&d&&_s(n,e,d,o)];A(s,_)}function Pn(n,t,{menu:e}){let o=r=>e(r.currentTarget,t),s={class:"icon-button more","aria-label":n.say("actions"),"aria-haspopup":"dialog"};return l("button",{...s,onclick:o},w("more"))}var bs=({sequence:n,name:t,text:e},{jump:o})=>l("button",{class:"quote",onclick:()=>o(n)},l("strong",{class:"truncate"},t),l("span",{class:"truncate"},e));function ws(n,{actions:t,writes:e}){if(!n.reactions?.length)return null;let o=n.reactions.map(({emoji:s,count:r,mine:i=!1})=>{
let a=()=>e?t.react(n,s,!i):t.reactors(n);return l("button",{class:"reaction","aria-pressed":String(i),onclick:a},`${s} ${r}`)});return l("span",{class:"reactions"},o)}function xs(n,t,e,{me:o,actions:s,writes:r}){let{buttons:i}=e;if(!i.length)return null;let a=JSON.stringify([i,r]);if(t.buttons?.shows===a)return t.buttons.node;let c=i.map(h=>{let p=y=>y.detail<2&&s.press(e,h),u={class:"button small",part:"answer",dir:"auto",disabled:e.sender===o||!r};return l("button",{...u,onclick:p},l("span",{
class:"truncate"},h.text))}),d=l("div",{class:"answers",role:"group","aria-label":n.say("answers")},c);return t.buttons={shows:a,node:d},d}function ys(n,t){let e=N(t);return e?l("div",{class:"text caption",dir:"auto"},ot(n,t,e)):null}function vs(n,{state:t},e){return t==="failed"?l("span",{class:"state"},w("warning")):t==="sending"?Z(n,"clock","sending"):e?Z(n,"ticks","read"):Z(n,"tick","sent")}function _s(n,t,e,{actions:{retry:o,discard:s},writes:r}){let i=a=>c=>c.detail<2&&a(t);return l("div",
{class:"failure small"},l("span",{},n.say("failed",{problem:Y(n,e,n.chat.files?.bytesMax)})),r&&!["file_too_large","file_lost","user_deleted"].includes(e.code)&&l("button",{class:"button quiet small",onclick:i(o)},n.say("retry")),l("button",{class:"button quiet small",onclick:i(s)},n.say("discard")))}var ks=200,Ss=5*6e4,Ms=864e5,Ts={weekday:"long",day:"numeric",month:"long"},Es={dateStyle:"long"};function he(n){let t=n&&!n.hasOlder&&"root"in n&&n.root;return t?[t,...n.messages]:n?.messages??[]}var At=class{#t;#e;#r;#n=new Map;#s=l("li",{class:"replies-line"});#i;#o;#a;constructor(t,e,o){this.#t=t,this.#e=e,this.#r=o,this.#i=l("li",{class:"notice"},t.say("noRoot")),this.#a=l("li",{class:"divider",part:"divider"},t.say("firstUnread")),this.#o=l("li",{class:"empty"},l("slot",{name:"empty"},t.say(
"noMessages"))),t.atEnd(()=>this.clear())}draw(t,e,o,{start:s,end:r,divider:i}){let a=this.#t,c=a.chat.uid,d=R(a,t),h=a.place?.hasOlder,p=e&&!h&&s===0,u=p?e.root:null,y=t.threads?.unsent,m=i&&o.find(b=>b.sequence>=i&&b.sender!==c),x=m!==o[0]||o[0]?.sequence===i||!h,f=p&&!u&&e.isLoaded?[this.#i]:[];this.#l(new Set(o.slice(s,r)));for(let b=s;b<r;b++){let[_,g,Ft]=[o[b-1],o[b],o[b+1]];(!_||st(_)!==st(g))&&f.push(this.#d(g)),g===m&&x&&f.push(this.#a);let fe=this.#c(g);if(Dn(a,fe,g,{me:c,conversation:t,
actions:this.#r,quote:As(a,g,t,c),link:e||!y?null:dn(a,g,t,y),isRead:g.sender===c&&!g.threadRoot&&g.sequence<=t.readSequence,mayStop:a.allows("stop")&&vn(g,t,c),writes:d,inGroup:t.type!==v,isFirst:_===u||g===m||!In(_,g),isLast:g===u||Ft===m||!In(g,Ft)}),f.push(fe.item),g!==u)continue;let me=u.thread?.count??0;B(this.#s,l("span",{},Ft&&!me?a.say("repliesTitle"):ae(a,me))),f.push(this.#s)}!f.length&&!e&&t.isLoaded&&f.push(this.#o),A(this.#e,f)}highlight(t){this.#e.querySelector("[aria-current]")?.
removeAttribute("aria-current"),t&&this.#n.get(t)?.item.setAttribute("aria-current","true")}clear(){this.#l(new Set),this.#e.replaceChildren()}#l(t){for(let[e,{content:o}]of this.#n)t.has(e)||(o.end(),this.#n.delete(e))}#c(t){let e=this.#n.get(t)??{item:Object.assign(l("li"),{message:t}),more:Pn(this.#t,t,this.#r),bubble:l("div",{class:"bubble"}),content:new Ot(this.#t,t,this.#r)};return this.#n.set(t,e),e}#d(t){let e=this.#c(t);return e.dayLine??=l("li",{class:"day"}),B(e.dayLine,l("span",{},Os(
this.#t,st(t)))),e.dayLine}},st=({time:n})=>new Date(n).setHours(0,0,0,0);function In(n,t){if(!n||!t||O(n)||O(t))return!1;let e=t.time-n.time<Ss;return n.sender===t.sender&&e&&st(n)===st(t)}function Os(n,t){let e=Math.round((new Date().setHours(0,0,0,0)-t)/Ms),o=["today","yesterday"][e];return o?n.say(o):n.formatTime(e<300?Ts:Es,t)}function As(n,t,e,o){let s=t.replyTo;if(!s)return null;let r=e.find(s);if(!r)return{sequence:s,name:n.say("reply"),text:n.say("earlier")};let i=r.isDeleted?n.say("rep\
ly"):L(n,r.sender,o);return{sequence:s,name:i,text:C(n,r,o).slice(0,ks)}}function jn(n,t,e){let o=l("strong"),s=l("span",{class:"truncate"}),r=0,i;return t.append(w("pin"),o,s),t.addEventListener("click",()=>{r+=1,i&&e(i.sequence)}),a=>{let c=a.length;t.hidden=c===0,c<2&&(r=0);let d=c-r%c;i=a[d-1],o.textContent=c>1?n.say("pinOf",{number:d,count:c}):n.say("pinned"),s.textContent=i?C(n,i,n.chat.uid):""}}function Fn(n,t,e){if(t.hidden=!e?.followed.length,t.hidden||!e)return;let o=e.unread.length,s=o?l("strong",{},n.say("unreadThreads",{count:o})):l("span",{},n.say("followedThreads"));B(t,w("chat"),s)}var Bn=({part:n})=>!!(n("add-file").offsetParent??n("add-picture").offsetParent);function $n(n,t){let e=n.part("file"),o=s=>Object.assign(e,{accept:s}).click();n.part("add-file").addEventListener("click",()=>o("")),n.part("add-picture").addEventListener("click",()=>o("image/*")),e.addEventListener("change",()=>{t([...e.files??[]]),e.value=""}),n.part("text").addEventListener("paste",s=>{if(!s.clipboardData||!Bn(n))return;let{files:r,types:i}=s.clipboardData;!r.length||i.includes("text/plain")&&i.
includes("text/html")||(s.preventDefault(),t([...r]))}),Ls(n,t)}function Ls(n,t){let e=()=>Bn(n)&&!n.root.querySelector("dialog[open]"),o=!1;n.listen(window,"dragstart",()=>o=!0),n.listen(window,"dragend",()=>o=!1);for(let s of["dragenter","dragover","drop"])n.listen(n.host,s,r=>{o||!r.dataTransfer.types.includes("Files")||(r.preventDefault(),r.dataTransfer.dropEffect=e()?"copy":"none",n.part("drop").hidden=s==="drop"||!e(),s==="drop"&&e()&&t([...r.dataTransfer.files]))});n.listen(n.host,"dragle\
ave",()=>n.part("drop").hidden=!0)}function qn(n,t,e){if(CSS.supports("field-sizing","content"))return()=>{};function o(){e.style.setProperty("min-height",`${e.offsetHeight}px`),t.style.height="",t.value&&t.scrollHeight>t.clientHeight&&(t.style.height=`${t.scrollHeight+2*t.clientTop}px`),e.style.removeProperty("min-height")}let s=0,r=new ResizeObserver(()=>{s!==t.offsetWidth&&n.later(o,0),s=t.offsetWidth});return r.observe(t),n.atEnd(()=>r.disconnect()),o}var Hn=8,Lt=null,Ns=T(()=>import("./member_finder-XPOMS4WP.js")),Nt=class{#t;#e;#r;#n=null;#s=[];#i=0;#o="";#a=null;#l=!1;#c=null;#d=[];#h;constructor(t,e,o,s){this.#h=s,this.#t=t,this.#e=e,this.#r=o,e.addEventListener("compositionstart",()=>this.#l=!0),e.addEventListener("compositionend",()=>this.#l=!1);for(let r of["input","keyup","click","focus","blur"])e.addEventListener(r,()=>this.draw());o.addEventListener("mousedown",r=>r.preventDefault())}open(t,e){this.#n=t,this.#a=null,this.#c?.stop(),this.#c=
null,this.#d=e;for(let{uid:o}of e)this.#t.personName(o)}get members(){let t=(this.#n?.members??[]).map(({uid:s})=>({uid:s})),e=(this.#c?.uids??[]).map(s=>({uid:s})),o=[...t,...e,...this.#d];return t.length?[...new Map(o.map(s=>[s.uid,s])).values()]:[]}takeKey(t){let e=this.#s.length;if(!e||G(t)||t.shiftKey)return!1;let o={ArrowDown:1,ArrowUp:e-1}[t.key];if(o!==void 0)this.#g((this.#i+o)%e);else if(t.key==="Enter"||t.key==="Tab")this.#m(this.#s[this.#i]);else if(t.key==="Escape")this.#a=this.#u()?.
before??null;else return!1;return t.preventDefault(),this.draw(),!0}draw(){let t=this.#t.root.activeElement===this.#e?this.#u():null;t?.before!==this.#a&&(this.#a=null),this.#s=t&&this.#a===null?this.#p(t.words):[];let e=JSON.stringify(this.#s.map(o=>o&&[o,this.#t.personName(o)]));e!==this.#o&&(this.#o=e,this.#r.replaceChildren(...this.#s.map((o,s)=>this.#b(o,s))),this.#r.hidden=this.#s.length===0,this.#g(0))}#u(){let{value:t,selectionEnd:e}=this.#e,o=[...t.slice(0,e).matchAll(le)].at(-1);return o?
{before:t.slice(0,o.index),words:t.slice(o.index+1,e)}:null}#p(t){let{members:e}=this;if(!e.length||/^\s|\s$|\n/.test(t))return[];let o=e.map(({uid:d})=>d),s=d=>W(this.#t.personName(d),t)||W(this.#t.handleOf(d),t),r=d=>this.#c?.words===t&&this.#c.uids.includes(d),i=o.filter(d=>d!==this.#t.chat.uid&&(s(d)||r(d)));i.length<Hn&&this.#f(t);let a=[this.#t.say("atAll"),"all"].some(d=>d.startsWith(t.toLowerCase())),c=this.#n&&et(this.#n,"mentionAll");return[...i.slice(0,Hn),...a&&c?[Lt]:[]]}#f(t){let e=this.#n;
if(this.#t.chat.state!=="online"||!e?.hasMoreMembers)return;let o=({uid:s})=>t.startsWith(`${de(this.#t,s,this.members)} `);this.#d.some(o)||Ns(({MemberFinder:s})=>{e===this.#n&&(this.#c??=new s(e,()=>this.draw())).want(t)}).catch(console.warn)}#b(t,e){let o=t!==Lt,s=o?this.#t.personName(t):this.#t.say("everybody"),r=o?this.#t.chat.shortId(t):s;return l("li",{id:`offer-${e}`,role:"option",onclick:()=>this.#m(t)},o?P(this.#t,{type:v,id:t}):l("span",{class:"face colour-1","aria-hidden":"true"},"@"),
l("span",{class:"truncate"},s),s!==r&&l("span",{class:"truncate muted small"},r))}#g(t){this.#i=t;let e=[...this.#r.children];e.forEach((o,s)=>o.setAttribute("aria-selected",String(s===t))),e[t]?.scrollIntoView({block:"nearest"}),e[t]?this.#e.setAttribute("aria-activedescendant",e[t].id):this.#e.removeAttribute("aria-activedescendant")}#m(t){let e=this.#e;this.#l&&e.blur(),e.focus();let o=this.#u();if(!o)return;let s=t===Lt?this.#t.say("atAll"):de(this.#t,t,this.members);t!==Lt&&(this.#d=[...this.#d.
filter(r=>r.uid!==t),{uid:t,name:s}],this.#h(this.#d)),e.setRangeText(`@${s} `,o.before.length,e.selectionEnd,"end"),e.dispatchEvent(new Event("input"))}};var Un=100,Rt=({type:n,name:t})=>n.startsWith("image/")||/\.hei[cf]$/i.test(t),Ct=class{#t;#e;#r;#n=new Map;#s=null;constructor(t,e,o){this.#t=t,this.#e=e,this.#r=o,t.listen(window,"beforeunload",s=>this.#n.size&&s.preventDefault()),t.atEnd(()=>[...this.#n.values()].flat().forEach(({address:s})=>URL.revokeObjectURL(s)))}get files(){return this.#o.map(({file:t})=>t)}open(t){this.#s=t,this.#a(this.#o)}add(t){t=t.filter(o=>this.#i(o));let e=Un-this.#o.length;t.length>e&&this.#t.toast(this.#t.say("t\
ooManyFiles",{count:Un}),"bad"),this.#a([...this.#o,...t.slice(0,e).map(o=>this.#l(o))])}#i(t){let{chat:e,say:o,toast:s}=this.#t;if(e.files?t.size<=e.files.bytesMax:Rt(t))return!0;let r=e.files&&I(this.#t,e.files.bytesMax),i=r?o("failed",{problem:o("refusedSize",{size:r})}):o("onlyPictures");return s(`${t.name} · ${i}`,"bad"),!1}take(){let{files:t}=this;return this.#a([]),t}get#o(){return this.#n.get(this.#s)??[]}#a(t){for(let e of this.#o)t.includes(e)||URL.revokeObjectURL(e.address);t.length?
this.#n.set(this.#s,t):this.#n.delete(this.#s),A(this.#e,t.map(({item:e})=>e)),this.#e.hidden=t.length===0}#l(t){let e=Rt(t)?URL.createObjectURL(t):"",o=l("span",{class:"tray-file small",title:t.name},w("file"),l("span",{class:"truncate",dir:"auto"},t.name),l("bdi",{class:"muted"},I(this.#t,t.size))),s=({target:a})=>a.replaceWith(o),r=()=>{this.#a(this.#o.filter(a=>a.item!==i)),this.#r()},i=l("li",{},e?l("img",{alt:t.name,loading:"lazy",onerror:s,src:e}):o,l("button",{class:"icon-button","aria-l\
abel":this.#t.say("remove",{name:t.name}),onclick:r},w("close")));return{file:t,item:i,address:e}}};var zt=class{#t;#e;#r;#n;#s;#i=null;#o=null;#a=new Map;#l=[];#c;#d;#h=null;#u=!1;constructor(t,e){let{part:o,guarded:s}=t;this.#t=t,this.#e=o("text"),this.#r=qn(t,this.#e,o("composer")),this.#n=new ct(t.chat),this.#c=new Nt(t,this.#e,o("offers"),a=>{this.#o?this.#l=a:this.#i&&this.#n.setMentioned(this.#i.place,a)}),this.#d=new Ct(t,o("tray"),()=>this.#_()),this.#s=e;let r=s(a=>this.#M(a)),i=(a,c)=>o(a).addEventListener("click",s(c));o("composer").addEventListener("submit",r),i("end-subject",()=>this.#k()),
i("record",async()=>(await this.#x()).start()),i("add-emoji",()=>yt(t,o("add-emoji"),a=>this.insertText(a))),this.#e.addEventListener("input",()=>{this.#r(),!(!this.#i||this.#o)&&(this.#n.set(this.#i.place,this.#e.value),this.#e.value&&this.#i.conversation.typing())}),this.#e.addEventListener("keydown",a=>{G(a)||this.#c.takeKey(a)||(Rs(a)&&r(a),a.key==="ArrowUp"&&this.#b(a),a.key==="Escape"&&this.#m&&(a.preventDefault(),this.#k()))}),t.listen(window,"beforeunload",a=>(this.#o||this.#a.size)&&a.preventDefault()),
$n(t,a=>{this.#d.add(a),this.#_()})}open(t,e){let o=e??t;this.#f(),this.#i={conversation:t,place:o},this.#d.open(o),this.#h?.open(o);let s=this.#a.get(o);this.#a.delete(o),s&&!s.message.isDeleted?this.#v(s.message,s):this.#v(null)}#p(t){return t===this.#i?.place&&this.#t.place||t}#f(){let t=this.#o;!this.#i||!t||this.#e.readOnly||this.#a.set(this.#i.place,{message:t,text:this.#e.value,taken:this.#l})}close(){this.#f(),this.#i=null,this.#h?.open(null)}reply(t){this.#i&&this.#n.setAnswered(this.#i.
place,t),this.#S(null)}edit(t){this.#S(t)}insertText(t){this.#e.setRangeText(t,this.#e.selectionStart,this.#e.selectionEnd,"end"),this.#e.focus(),this.#e.dispatchEvent(new Event("input"))}#b(t){let e=t.altKey||t.ctrlKey||t.metaKey||t.shiftKey,o=!this.#e.value&&!this.#m&&!this.#d.files.length;if(!this.#i||!o||e)return;let{chat:s}=this.#t,{messages:r,hasNewer:i}=this.#p(this.#i.place),a=r.findLast(d=>d.sender===s.uid&&!O(d)),c=R(this.#t,this.#i.conversation);i||!a||!c||!re(s,a)||(t.preventDefault(),
this.edit(a))}draw(){if(!this.#i)return;let{part:t,say:e,chat:o}=this.#t,{conversation:s,place:r}=this.#i,i=this.#o!==null;this.#c.draw(),(i||t("composer").hidden)&&this.#h?.stop();let a=this.#w;t("note").hidden=t("drop-note").hidden=!a,this.#e.hidden=t("add-emoji").hidden=a;let c=R(this.#t,s);t("send").hidden=!c;let d=c&&!a&&!i,h=this.#d.files.length>0;t("add-file").hidden=t("record").hidden=!d||!o.files,t("add-picture").hidden=!d||!!o.files,t("tray").hidden=!d||!h;let p=r===s?"writeHere":"repl\
yInThread",u=this.#o?this.#o.file:h;this.#e.placeholder=e(u?"addCaption":p),this.#g(s,r),this.#y()}#g(t,e){let o=this.#t,s=this.#m,r=s&&(t.find(s.sequence)??this.#p(e).messages.find(({id:d})=>d===s.id)),i=this.#o??r,a=i?C(o,i,o.chat.uid):o.say("earlier");if(o.part("subject").hidden=!s,o.part("subject-text").textContent=s?a:"",!s)return;let c=L(o,s.sender,o.chat.uid);o.part("subject-title").textContent=o.say(this.#o?"editing":"replyTo",{name:c})}get#m(){return this.#o??(this.#i&&this.#n.answered(
this.#i.place))}get#w(){return!!this.#h?.hasNote&&!this.#o}#y(){let{chat:t,isReady:e}=this.#t;this.#u||!e||t.state!=="online"||(this.#u=!0,(t.files?this.#x():import("./pictures-XDPAD2EC.js")).catch(()=>{}))}async#x(){let{Recorder:t}=await k(this.#t,import("./recorder-NBADPSJE.js"));return this.#h??=new t(this.#t,()=>this.draw()),this.#h.open(this.#i?.place??null),this.#h}#_(){this.draw(),this.#e.focus()}#k(){this.#o?this.#S(null):this.reply()}#S(t){this.#v(t),this.#e.focus()}#v(t,e){if(!this.#i)
return;let{conversation:o,place:s}=this.#i;this.#o=t,t&&(this.#l=e?.taken??z(t).map(r=>({uid:r}))),this.#c.open(o,t?this.#l:this.#n.mentioned(s)),this.#e.value=e?.text??(t?N(t):this.#n.get(s)),this.draw(),this.#r()}#M(t){if(t.preventDefault(),!this.#i)return;let{conversation:e,place:o}=this.#i;if(this.#w)return this.#h?.send(this.#p(o),this.#n,()=>this.#s(o));this.#e.focus();let s=this.#e.value.trim(),r=this.#o;if(r)return(s||r.file)&&this.#T(e,r,s);let i=this.#d.take();if(!s&&!i.length)return;let a=this.#n.
answered(o),c=Tt(this.#t,s,this.#c.members);if(this.#n.clear(o),this.#v(null),i.length)return this.#E(o,i,a,Cs(s,c));this.#p(o).send(s,{replyTo:a,mention:c}),this.#s(o)}async#T(t,e,o){if(this.#e.readOnly)return;let s=N(e),r=zn(this.#t,e,s,o,this.#c.members);this.#e.readOnly=!0;try{o!==s&&await t.edit(e,o,{mention:r}),this.#o===e&&this.#v(null)}finally{this.#e.readOnly=!1}}async#E(t,e,o,s){let r=Math.max(0,e.findIndex(Rt));for(let[i,a]of e.entries()){let c=i===r?s:{};if(this.#t.chat.files)this.#p(
t).sendFile(a,{replyTo:o,fields:c});else{let d=await this.#O(a,c).catch(this.#t.tell);d?this.#p(t).send(d,{replyTo:o}):c.content&&this.#A(t,c.content,o)}this.#s(t)}}async#O(t,e){let o=this.#t,{picturePayload:s}=await k(o,import("./pictures-XDPAD2EC.js"));return s(t,e).catch(()=>o.toast(o.say("onlyPictures"),"bad"))}#A(t,e,o){this.#n.set(t,`${e} ${this.#n.get(t)}`.trim()),this.#n.setAnswered(t,this.#n.answered(t)??o),t===this.#i?.place&&!this.#o&&this.#v(null)}},Rs=({key:n,shiftKey:t,ctrlKey:e,
metaKey:o})=>n==="Enter"&&!t&&(e||o||!matchMedia("(pointer: coarse)").matches);function Cs(n,t){return t.length?{content:n,mention:t==="all"?{all:1}:{uids:t}}:n?{content:n}:{}}var Dt=class{divider;#t;#e;#r;#n;#s=!1;#i=!1;#o="no";#a=0;#l=0;#c=!1;constructor(t,e,o,s){this.#t=t,this.#e=e,this.#r=o,this.#n=s,this.divider=e.firstUnread}end(){this.#s=!0}takeMove(){this.#i=!0,this.#o="no"}async during(t){this.takeMove(),this.#l+=1,await t.finally(()=>this.#l-=1)}settle(t){let[e,o]=[this.#e,this.#r];if(!o.isLaidOut||this.#o==="loading"||this.#l)return;let s=e.firstUnread,r=s?t.find(({sequence:a})=>a>=s):void 0;if(this.#o==="loaded")return this.takeMove(),r??t.at(-1);if(!o.isFollowing)
return this.#i=!0,void this.markSoon();let i=this.#n();if(s&&!this.#i){if(i||(this.divider=s),e.hasOlder&&s!==this.#a&&!(t[0]?.sequence<=s)){e.isLoaded&&this.#d(s);return}if(r&&o.isAbove(r,this.divider===s?"start":"end"))return this.divider=s,this.takeMove(),r}i&&e.markRead(),e.isLoaded&&(this.#i=!1)}markSoon(){this.#c||!this.#e.firstUnread||(this.#c=!0,this.#t.later(()=>{if(this.#c=!1,this.#s||this.#o!=="no"||this.#r.isFollowing)return;let t=this.#n()&&this.#r.lastSeen;t&&this.#e.markRead(t)},500))}async#d(t){
this.divider=t,this.#o="loading";let e=o=>{this.#s||this.#o!=="loading"||(this.#o=o,this.#t.redraw())};try{await this.#e.jumpTo(t),this.#a=t,e("loaded")}catch(o){if(this.#s)return;this.#t.tell(o),this.#t.later(()=>e("no"),5e3)}}};var Pt=class{isFollowing=!0;#t;#e;#r;#n=!1;#s=!1;#i=!1;#o=0;#a=!1;#l="";constructor(t,e){this.#t=t,this.#e=e}wantedOf({hasOlder:t,hasNewer:e}){return this.isLaidOut?t&&!this.#n&&this.#t.scrollTop<320?"older":e&&!this.#s&&this.#g<320?"newer":null:null}get lastSeen(){let t=this.#t.scrollTop+this.#t.clientHeight+1;return this.#p.findLast(e=>e.message.sequence&&e.offsetTop+e.offsetHeight<=t)?.message}isAbove(t,e){let o=this.#f(t);return o?o.offsetTop+(e==="end"?o.offsetHeight:0)<this.#t.scrollTop:!0}toEnd(){
this.isFollowing=!0,this.isLaidOut&&(this.#o=this.#t.scrollTop)}keepEnd(){this.#c(),!(!this.isFollowing||!this.isLaidOut)&&(this.#t.scrollTop=this.#t.scrollHeight,this.#o=this.#t.scrollTop)}restore(){this.#a=!0}takeScroll(){let{isFollowing:t}=this;return this.#c(),t!==this.isFollowing||this.#b(this.#n,this.#s)}draw(t,{hasNewer:e,target:o,atTop:s},r){this.#c(),(o||e)&&(this.isFollowing=!1);let i=this.isFollowing||o?null:this.#h(),a=this.#d(t,o,i),c=Math.min(t.length,a+140);if(r(a,c),this.#r=t[a],
this.#n=a>0,this.#s=c<t.length,this.#i=e,!this.isLaidOut)return;let d=this.#t,h=o&&this.#f(o);if(h&&s)d.scrollTop=h.offsetTop-Math.min(72,d.clientHeight/2);else if(h)d.scrollTop=h.offsetTop-Math.max(0,d.clientHeight-h.offsetHeight)/2;else if(this.isFollowing)d.scrollTop=d.scrollHeight;else if(i?.row.isConnected){let p=this.#u(i.row)-i.offset;Math.abs(p)>=.5&&(d.scrollTop+=p)}this.#o=d.scrollTop,this.isFollowing=this.#m(1)}#c(){let t=this.#t,e=this.#a;if(this.#a=!this.isLaidOut,this.#a)return;let o=this.#l;
this.#l=`${t.clientWidth} ${t.clientHeight}`;let s=o!==this.#l;e?t.scrollTop=this.#o:t.scrollTop>this.#o?this.isFollowing=this.#m(80):t.scrollTop<this.#o&&!s&&(this.isFollowing=this.#m(1)),this.#o=t.scrollTop}#d(t,e,o){let s=Math.max(0,t.length-140);if(this.isFollowing)return s;let r=this.#r?t.indexOf(this.#r):-1,i=r<0||this.#b(r>0,r<s),a=e??(i?o?.middle:null),c=a?t.indexOf(a)-140/2:r;return Math.max(0,Math.min(c,s))}#h(){if(!this.isLaidOut)return null;let{scrollTop:t,clientHeight:e}=this.#t,o=a=>a.
offsetTop+a.offsetHeight>t&&a.offsetTop<t+e,s=this.#p,r=s.filter(o);r.length||r.push(...s.filter(a=>a.offsetTop>t).slice(0,1));let i=r.find(a=>a.message!==this.#r)??r[0];return i?{row:i,offset:this.#u(i),middle:r[r.length>>1].message}:null}#u(t){return t.getBoundingClientRect().top-this.#t.getBoundingClientRect().top}get#p(){return[...this.#e.children].filter(t=>"message"in t)}#f(t){return this.#p.find(e=>e.message===t)}#b(t,e){return this.isLaidOut?t&&this.#t.scrollTop<320||e&&this.#g<320:!1}get isLaidOut(){
return this.#t.clientHeight>0}get#g(){return this.#t.scrollHeight-this.#t.scrollTop-this.#t.clientHeight}#m(t){return!this.#i&&!this.#s&&this.#g<=t}};function Gn(n,t){let e=!1,o=()=>{},s=new IntersectionObserver(a=>{e=a[a.length-1].isIntersecting,n.redraw()});s.observe(t),n.atEnd(()=>s.disconnect()),n.listen(document,"visibilitychange",n.redraw);function r(){let{top:a,bottom:c,left:d,right:h}=t.getBoundingClientRect();return c<0||h<0||a>innerHeight||d>innerWidth}function i(){return o(),document.hidden||!e?!1:zs(t)&&!r()?!0:(o=n.later(()=>i()&&n.redraw(),1e3),!1)}return i}function zs(n){for(let t=n;t;t=Ds(t))if(getComputedStyle(t).getPropertyValue(
"opacity")==="0")return!1;return getComputedStyle(n).visibility==="visible"}var Ds=({assignedSlot:n,parentElement:t,parentNode:e})=>n??t??(e instanceof ShadowRoot?e.host:null);var Ps=5e3,pe=new WeakSet,Is=T(()=>import("./extras-4557AQEZ.js")),It=class{open=null;thread=null;choices=0;forwarded=new Set;#t;#e;#r;#n;#s;#i;#o;#a=null;#l=[];#c=0;#d=0;#h=null;#u;constructor(t,e){let{part:o}=t;this.#t=t,this.#e=e,this.#r=new zt(t,i=>i===this.#p?this.toEnd():t.redraw()),this.#n=new Pt(o("scroll"),o("messages")),this.#s=new At(t,o("messages"),wn(t,this,this.#r)),this.#i=jn(t,o("pins"),t.guarded(i=>this.jump(i))),this.#o=Gn(t,o("typing")),this.#f(),this.#b(),o("scroll").addEventListener(
"scroll",()=>{this.#n.takeScroll()?this.draw():this.#y(),this.#a?.markSoon()});let s=new ResizeObserver(()=>this.draw());s.observe(o("scroll"));let r=new ResizeObserver(()=>this.#n.keepEnd());r.observe(o("messages")),t.listen(document,"fullscreenchange",t.redraw),t.listen(t.root,"focusin",()=>this.loadExtras()),t.atEnd(()=>{s.disconnect(),r.disconnect(),this.#g()})}get hasInbox(){return this.#e!==null}get sender(){return this.thread?this.open:this.#t.place}get#p(){return this.thread??this.open}loadExtras(){
Is(({addExtras:t})=>this.#u??=t(this.#t,this)).catch(console.warn)}#f(){let t=this.#t,e=(s,r)=>t.part(s).addEventListener("click",t.guarded(r)),o=()=>t.emit("back",{conversation:this.open,thread:this.thread},!0);e("back",()=>o()&&this.leave()),e("close-thread",()=>o()&&this.closeThread()),e("follow",()=>this.thread?.follow(!this.thread.isFollowed)),e("threads",async()=>{let{open:s}=this;await(await k(t,import("./followed-BJN6QPUX.js"))).offerFollowed(t,this,s)}),e("newest",()=>this.toEnd()),e(
"show-details",()=>this.open&&an(t,this.open,this.#e))}#b(){let t=this.#t,e=({threadRoot:o})=>o===(this.thread?.sequence??0);t.on("message",({conversation:o,message:s})=>{s.sender!==t.chat.uid&&o===this.open&&e(s)&&!this.#n.isFollowing&&(this.#d+=1)}),t.on("sent",({conversation:o,message:s})=>{this.forwarded.delete(s.number)&&t.toast(t.say("forwarded",{name:E(t,o)}))}),t.on("failed",({conversation:o,message:s})=>{let r=s.problem,i=o===this.open,a=this.forwarded.delete(s.number);if(!r||!(i||this.#e||
a))return;let{code:c,hint:d}=r;if(d&&(console.warn(`zmqim: ${c}: ${r.message}. ${d}`),t.emit("error",{error:r,code:c,hint:d})),i&&e(s))return;let h=Y(t,r,t.chat.files?.bytesMax);t.toast(`${E(t,o)} · ${t.say("failed",{problem:h})}`,"bad")})}choose(t,e){return this.choices+=1,this.show(t,e)}chooseThread({conversation:t,sequence:e},o){return this.choose(t,{...o,root:e})}async show(t,{focus:e=!0,root:o=0}={}){let s=this.#t;if(s.signal.aborted)return;this.thread=o?t.thread(o):null,this.open=t,this.#g(
t,this.thread);let r=this.thread??t,i=r.open(),a=s.place=pe.has(r)?r.fork():r;pe.add(a),this.#l.push(()=>a===r?pe.delete(a):a.showNewest()),this.#a=new Dt(s,a,this.#n,this.#o),this.#r.open(t,this.thread),this.#m();let c=this.#e?.isNarrow||matchMedia("(pointer: coarse)").matches;e&&s.part(c?"talk-name":"text").focus(),s.emit("open",{conversation:t,thread:this.thread}),rn(),this.loadExtras(),await i}closeThread(){if(!this.thread)return;let{conversation:t,sequence:e}=this.thread,o=this.choose(t);return this.
draw(this.#w(e)),o}leave(){let t=this.#t,e=t.part("talk").contains(t.root.activeElement),o=this.open;this.choices+=1,this.open=this.thread=null,this.#g(),this.#r.close(),this.#s.clear(),t.redraw(),e&&this.#e?.focusRow(o),t.emit("open",{conversation:null,thread:null})}#g(...t){this.#a?.end(),this.#a=null;for(let o of this.#t.root.querySelectorAll("dialog"))o.matches(".menu, .viewer, .threads, .reactor-names")&&o.close();let e=this.#l;this.#t.place=void 0,this.#l=t.filter(o=>o!==null).map(F);for(let o of e)
o()}insertText(t){this.open&&this.#r.insertText(t)}takeMove(){this.#n.restore()}toEnd(){this.#a?.takeMove(),this.#t.place?.showNewest(),this.#m()}#m(){let{place:t}=this.#t;t?.hasNewer&&t.showNewest(),this.#n.toEnd(),this.#t.redraw()}#w(t){return he(this.#t.place).find(e=>e.sequence===t)}async#y(){let{place:t}=this.#t,e=t?.isLoaded&&this.#h!==t&&this.#n.wantedOf(t);if(!e)return;this.#h=t;let o=()=>this.#h===t&&(this.#h=null);try{await(e==="older"?t.loadOlder():t.loadNewer()),o()}catch(s){this.#t.
tell(s),this.#t.later(o,Ps)}}async jump(t){let{open:e,thread:o}=this;if(!e)return;let s=++this.#c,r=this.#p,i=t===o?.sequence&&!this.#t.place?.hasOlder,a=i?o:await e.threads?.locate(t);if(r!==this.#p||s!==this.#c)return;let c=a??e;c!==r&&this.choose(e,{focus:!1,root:a?.sequence}).catch(this.#t.tell);let d=this.#t.place;if(d&&!i&&await this.#a?.during(d.jumpTo(t)),c!==this.#p||s!==this.#c)return;let h=this.#w(t);h||this.#t.toast(this.#t.say("gone")),this.draw(h),this.#s.highlight(h)}draw(t){let{open:e,
thread:o}=this,s=this.#t;if(s.signal.aborted||(s.part("talk").hidden=!e,s.part("panes").toggleAttribute("data-open",!!e),!e))return;this.#x(e),this.#r.draw();let r=he(s.place),{hasNewer:i}=s.place??e,a=this.#a,c=(y,m)=>{this.#s.draw(e,o,r,{start:y,end:m,divider:a?.divider??0})};t&&a?.takeMove(),this.#n.draw(r,{hasNewer:i,target:t},c);let d=a?.divider,h=a?.settle(r);(h||d!==a?.divider)&&this.#n.draw(r,{hasNewer:i,target:h,atTop:!0},c),h&&a?.settle(r);let{isFollowing:p}=this.#n;p&&(this.#d=0),s.part(
"newest").hidden=p;let u=o?o.isUnread&&this.#d:e.unread;s.part("newest").textContent=u?s.say("newMessages",{count:u}):s.say("toNewest"),this.#y()}#x(t){let{thread:e}=this,o=this.#t,{part:s,say:r,chat:i}=o;s("talk").toggleAttribute("data-thread",e!==null),s("talk-name").textContent=e?r("thread"):E(o,t),s("talk-about").textContent=e?E(o,t):js(o,t),B(s("talk-face"),P(o,t)),s("add-members").hidden=!this.#e?.mayAddTo(t),s("show-details").hidden=!this.#e&&!sn(o,t);let a=!["","youAreMuted"].includes(ne(
o,t));s("composer").hidden=a||e!==null&&!i.hasThreads,s("close-thread").hidden=!e,s("follow").hidden=!e?.isFollowed&&!(e?.root&&i.hasThreads),s("follow").textContent=r(e?.isFollowed?"unfollow":"follow"),s("typing").textContent=We(o,t),Fn(o,s("threads"),e?void 0:t.threads),this.#i(t.pins),this.#u?.()}};function js(n,{type:t,id:e,members:o,isOnline:s,lastSeen:r,onlineUids:i,isDisbanded:a}){if(s)return n.say("online");if(a)return n.say("disbanded");if(t===v)return n.host.people?.aboutOf?.(e)||bn(n,
r);let c=n.listed(o.map(({uid:d})=>L(n,d,n.chat.uid)));return i.length?n.say("membersOnline",{count:i.length+1,names:c}):c}function Wn(n){let t=o=>({"aria-label":n.say(o)});return l("div",{id:"talk",...{class:"talk",part:"conversation",role:"group","aria-labelledby":"talk-name",hidden:!0}},l("div",{class:"talk-head",part:"header"},S(n,"back","back","back"),S(n,"close-thread","back","closeThread"),l("span",{id:"talk-face"}),l("div",{class:"talk-title"},l("h2",{id:"talk-name",class:"truncate",tabindex:-1}),l("p",{id:"talk-about",class:"muted small truncate"})),l("button",{id:"follow",class:"button small"}),S(n,"add-me\
mbers","people","addMembers"),S(n,"show-details","more","details"),l("slot",{name:"header"})),l("button",{id:"pins",class:"pins",hidden:!0}),l("button",{id:"threads",class:"pins","aria-haspopup":"dialog",hidden:!0}),l("div",{id:"scroll",class:"scroll-area",tabindex:0,role:"log",...t("messages")},l("ol",{id:"messages",part:"messages"})),l("div",{class:"below-messages"},l("p",{id:"typing",class:"typing small muted",role:"status"}),l("button",{id:"newest",class:"newest button small",dir:"auto",hidden:!0})),
l("div",{id:"subject",class:"subject",hidden:!0},l("p",{class:"quote"},l("strong",{id:"subject-title",class:"truncate"}),l("span",{id:"subject-text",class:"truncate",dir:"auto"})),S(n,"end-subject","close","cancel")),l("ul",{id:"tray",class:"tray",hidden:!0,...t("filesToSend")}),Fs(n),l("p",{id:"drop",class:"drop",hidden:!0},n.say("dropHere")))}function Fs(n){let t={id:"text",rows:1,dir:"auto","aria-autocomplete":"list","aria-controls":"offers"},e=S(n,"add-emoji","smile","emoji");return e.setAttribute(
"part","emoji-button"),e.setAttribute("aria-haspopup","dialog"),l("form",{id:"composer",class:"composer",part:"composer"},l("ul",{id:"offers",class:"offers",role:"listbox","aria-label":n.say("people"),hidden:!0}),l("input",{id:"file",type:"file",multiple:!0,hidden:!0}),S(n,"add-file","clip","addFile"),S(n,"add-picture","picture","addPicture"),e,l("slot",{name:"tools"}),l("textarea",{...t,"aria-label":n.say("writeHere")}),S(n,"record","microphone","record"),S(n,"drop-note","close","dropNote"),l("\
p",{id:"note",class:"voice-note",hidden:!0},l("span",{id:"note-state",class:"truncate"}),l("span",{id:"note-length",role:"timer"})),l("button",{id:"send",class:"send","aria-label":n.say("send"),title:n.say("send")},w("send")))}var jt=class{#t;#e;#r=null;#n=null;constructor(t){this.#t=t,this.#e=new ht(t,Wn(t)),this.talk=new It(t,null),gn(t,e=>e.kind!=="requests"&&e.channel_id===this.#r?.id)}showProblem(t){this.#e.showProblem(t)}takeMove(){this.talk.takeMove()}draw(){let{host:t,chat:e,isReady:o}=this.#t,s=o&&t.channel?e.conversation({id:t.channel,type:t.type??q}):null,r=this.#n===!1&&this.#s;s!==this.#r||r?this.#i(s):this.talk.open?.isGone&&this.#o(),this.talk.draw(),this.#e.drawIdle(this.talk.open?null:this.#r?"notMemb\
er":"")}get#s(){let t=this.#r;return t!==null&&!t.isGone&&this.#t.chat.conversations.includes(t)}async#i(t){if(this.#r=t,this.#n=null,!t)return this.talk.leave();try{await this.talk.show(t,{focus:!1})}catch(e){let o=e;if(t!==this.#r||o.code==="ended"||this.#t.signal.aborted)return;let s="Check the attributes channel and type, and let your backend add the user to the channel.";console.error(`zmqim: cannot open ${t.id}: ${o.message}. ${s}`),this.#t.emit("error",{error:o,code:o.code,hint:s}),this.#o()}}#o(){
this.#n=this.#s,this.talk.leave()}};var j=class extends M{constructor(){super(),this.renderers,this.markdown,this.usesMarkdown,this.people,this.messageMenu,this.subject,this.subjectPictures,this.backButton}get conversation(){return this.view?.talk?.open??null}insertText(t){this.view?.talk?.insertText(t)}showWithoutClient({say:t},e){let o=l("p",{class:"idle",role:"status"},t(e?"unavailable":"connecting"));this.shadowRoot?.replaceChildren(l("div",{class:"frame",part:"frame"},o))}};M.addAttributes(j,{backButton:Boolean});M.addProperties(
j,["renderers","markdown","usesMarkdown","people","messageMenu","subject","subjectPictures"]);var ue=class extends j{static observedAttributes=[...j.observedAttributes,"channel","type","watch"];static styles=[it,un,mn,fn];constructor(){super(),this.channel,this.type,this.watch}createView(t){return this.watch?pn(t):(t.isReady||Bs(t),new jt(t))}};function Bs(n){function t(){let{channel:o,type:s=q}=n.host;if(!o||n.isReady)return;let r=n.chat.conversation({id:o,type:s}),i=F(r);r.open().catch(()=>{}),n.chat.ready.catch(()=>{}).then(()=>setTimeout(i))}let e=n.on("event",({type:o})=>{o==="messa\
ge_updates.ready"&&(e(),n.later(t,0))})}j.addAttributes(ue,{channel:String,type:Number,watch:Boolean});export{l as a,w as b,it as c,rt as d,Le as e,Re as f,J as g,ze as h,to as i,Tr as j,qe as k,k as l,T as m,Z as n,B as o,A as p,S as q,G as r,ht as s,E as t,$ as u,W as v,te as w,P as x,Et as y,Y as z,Ge as A,X as B,Xr as C,We as D,Qr as E,N as F,C as G,L as H,Ye as I,Eo as J,ft as K,ni as L,Lo as M,No as N,oi as O,si as P,ri as Q,ii as R,ai as S,Xe as T,kt as U,Wo as V,xn as W,Ve as X,ne as Y,R as Z,ki as _,Si as $,Mi as aa,gt as ba,bt as ca,on as da,wt as ea,xt as fa,Ot as ga,Bo as ha,un as ia,
fn as ja,mn as ka,gn as la,oa as ma,ae as na,Ho as oa,It as pa,Wn as qa,j as ra,ue as sa};
