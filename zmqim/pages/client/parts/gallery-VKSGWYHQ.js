// Built from javascript/src. Do not edit.
import{F as w,a as r,b as c,d as p}from"./chunk-BJ6Q7DU2.js";import{y as l}from"./chunk-2IIUVXVD.js";var m=10,x=50,b=`
.viewer { width: 100%; max-width: none; height: 100%; max-height: none; padding: 0; border: 0; background: #0a0e0d; color-scheme: dark; color: var(--_text); }
.viewer[open] { display: flex; flex-direction: column; }
.viewer-head { display: flex; align-items: center; gap: 4px; padding-block: 8px 8px; padding-inline: 16px 8px; }
.viewer-head strong { flex: 1; }
.viewer .icon-button { width: 44px; height: 44px; color: inherit; }
.viewer-picture { display: flex; flex: 1; min-height: 0; padding: 0; overflow: auto; border: 0; background: none; outline-offset: -2px; cursor: zoom-in; }
.viewer-picture > * { flex: none; width: 100%; height: 100%; margin: auto; object-fit: scale-down; }
.viewer-picture[aria-pressed="true"] { cursor: zoom-out; }
.viewer-picture[aria-pressed="true"] > * { width: auto; max-width: 200%; height: auto; }
.viewer-picture[aria-pressed="false"] { touch-action: pan-y pinch-zoom; }
.viewer > .icon-button { position: absolute; top: 50%; border-radius: 50%; background: #000a; color: #fff; }
.viewer > [aria-disabled="true"] { opacity: 0.3; cursor: default; }
.viewer-previous { inset-inline-start: 8px; }
.viewer-next { inset-inline-end: 8px; }
.viewer-next svg { rotate: 180deg; }
.viewer-caption { flex: none; max-height: 25%; padding: 12px 16px 20px; overflow-y: auto; text-align: center; white-space: pre-wrap; overflow-wrap: anywhere; }
`,v=({file:n,state:t})=>t==="sent"&&n?.kind==="picture"&&(!!l(n.url)||/^data:/i.test(n.url)),f=class{#r;#i;#s;#o="";#c=!1;#t;#w=r("strong",{class:"truncate",role:"status"});#a=r("p",{class:"viewer-caption",dir:"auto",tabindex:0});#e;#n;#h;#d=r("img");constructor(t,e,i){this.#r=t,this.#s=e,this.#i=t.place;let s=(a,u="")=>({class:`icon-button ${u}`,"aria-label":t.say(a),title:t.say(a)}),o=(a,u,g)=>r("button",{...s(u,g),onclick:()=>this.#x(a)},c("back"));this.#h=[o(-1,"previousPicture","viewer-prev\
ious"),o(1,"nextPicture","viewer-next")],this.#e=r("button",{class:"viewer-picture","aria-label":t.say("zoom"),onclick:()=>this.#f(!this.#u)}),this.#n=r("a",{...s("download"),download:!0},c("download"));let d={...s("close","viewer-close"),autofocus:!0,onclick:()=>this.#t.close()};this.#t=r("dialog",{class:"viewer",onkeydown:a=>this.#v(a)},r("div",{class:"viewer-head"},this.#w,this.#n,r("button",d,c("close"))),this.#e,this.#h,this.#a),this.#y();let h=t.on("change",()=>this.#m());this.#t.addEventListener(
"close",()=>{h(),this.#t.remove()}),p(t.root,b),t.showDialog(this.#t),this.#g(e,i)}get#u(){return this.#e.getAttribute("aria-pressed")==="true"}#f(t){this.#e.setAttribute("aria-pressed",String(t))}#g(t,e){let i=this.#r;this.#s=t,this.#o=t.file?.url??"";let s=i.personName(t.sender),o=i.say("pictureOf",{name:s});this.#w.textContent=s,this.#t.setAttribute("aria-label",o);let d=e?.src||i.chat.fileAddress(this.#o,{thumbnail:!!l(this.#o)}),h=e?.naturalWidth?y(e,o):r("img",{alt:o,src:d||null}),a=r("img",
{alt:o,onload:()=>h.replaceWith(a)});this.#d=a,this.#e.replaceChildren(h),this.#f(!1),this.#m()}#m(){let{chat:t}=this.#r,e=this.#o;if(this.#s.file?.url!==e)return this.#t.close();this.#a.textContent=w(this.#s),this.#a.hidden=!this.#a.textContent,this.#h[0].setAttribute("aria-disabled",String(!this.#l(-1)&&!this.#p(-1))),this.#h[1].setAttribute("aria-disabled",String(!this.#l(1)&&!this.#p(1)));let i=t.fileAddress(e,{download:!0});this.#n.hidden=!i,i&&(this.#n.href=i,!this.#d.src&&l(e)&&(this.#d.src=
t.fileAddress(e)??""))}#l(t){let e=this.#s.sequence||1/0,i=o=>Math.sign(o.sequence-e)===t&&v(o),s=this.#i?.messages??[];return t<0?s.findLast(i):s.find(i)}#p(t){return t<0?this.#i?.hasOlder:this.#i?.hasNewer}async#x(t){if(!this.#c){this.#c=!0;try{for(let i=0;i<m&&!(this.#l(t)||!this.#p(t)||!this.#t.open);i++)await(t<0?this.#i?.loadOlder():this.#i?.loadNewer());let e=this.#l(t);e&&this.#g(e)}catch(e){this.#r.tell(e)}this.#c=!1}}#b(t){this.#x(t===(getComputedStyle(this.#t).direction==="ltr")?1:-1)}#v(t){
this.#u||t.altKey||!["ArrowLeft","ArrowRight"].includes(t.key)||(t.preventDefault(),this.#b(t.key==="ArrowRight"))}#y(){let t=null;this.#e.addEventListener("pointerdown",e=>{t=e.isPrimary&&e.pointerType!=="mouse"&&!this.#u?e:null}),this.#e.addEventListener("pointerup",({clientX:e,clientY:i})=>{if(!t)return;let[s,o]=[e-t.clientX,i-t.clientY];t=null,Math.abs(s)>Math.max(x,Math.abs(o))&&this.#b(s<0)})}};function y(n,t){let{naturalWidth:e,naturalHeight:i}=n,s=r("canvas",{width:e,height:i,role:"img",
"aria-label":t});return s.getContext("2d")?.drawImage(n,0,0),s}export{f as Gallery};
