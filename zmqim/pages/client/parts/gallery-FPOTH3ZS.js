// Built from javascript/src. Do not edit.
import{C as f,a as r,b as u,e as w}from"./chunk-PDT6ND6N.js";import{c as d}from"./chunk-FQQTATB2.js";var b=10,v=50,y=`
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
`,k=({file:n,state:t})=>t==="sent"&&n?.kind==="picture"&&(!!d(n.url)||/^data:/i.test(n.url)),g=class{#r;#i;#s;#o="";#c=!1;#t;#w=r("strong",{class:"truncate",role:"status"});#n=r("p",{class:"viewer-caption",dir:"auto",tabindex:0});#e;#a;#h;#d=r("img");constructor(t,e,i){this.#r=t,this.#s=e;let{conversation:s}=t.host,o=e.threadRoot&&!s?.messages.includes(e);this.#i=o?s?.thread(e):s;let h=(a,p="")=>({class:`icon-button ${p}`,"aria-label":t.say(a),title:t.say(a)}),l=(a,p,x)=>r("button",{...h(p,x),onclick:()=>this.#x(
a)},u("back"));this.#h=[l(-1,"previousPicture","viewer-previous"),l(1,"nextPicture","viewer-next")],this.#e=r("button",{class:"viewer-picture","aria-label":t.say("zoom"),onclick:()=>this.#f(!this.#u)}),this.#a=r("a",{...h("download"),download:!0},u("download"));let c={...h("close","viewer-close"),autofocus:!0,onclick:()=>this.#t.close()};this.#t=r("dialog",{class:"viewer",onkeydown:a=>this.#v(a)},r("div",{class:"viewer-head"},this.#w,this.#a,r("button",c,u("close"))),this.#e,this.#h,this.#n),this.#y();
let m=t.on("change",()=>this.#m());this.#t.addEventListener("close",()=>{m(),this.#t.remove()}),w(t.root,y),t.showDialog(this.#t),this.#g(e,i)}get#u(){return this.#e.getAttribute("aria-pressed")==="true"}#f(t){this.#e.setAttribute("aria-pressed",String(t))}#g(t,e){let i=this.#r;this.#s=t,this.#o=t.file?.url??"";let s=i.personName(t.sender),o=i.say("pictureOf",{name:s});this.#w.textContent=s,this.#t.setAttribute("aria-label",o);let h=e?.src||i.chat.fileAddress(this.#o,{thumbnail:!!d(this.#o)}),l=e?.
naturalWidth?A(e,o):r("img",{alt:o,src:h||null}),c=r("img",{alt:o,onload:()=>l.replaceWith(c)});this.#d=c,this.#e.replaceChildren(l),this.#f(!1),this.#m()}#m(){let{chat:t}=this.#r,e=this.#o;if(this.#s.file?.url!==e)return this.#t.close();this.#n.textContent=f(this.#s),this.#n.hidden=!this.#n.textContent,this.#h[0].setAttribute("aria-disabled",String(!this.#l(-1)&&!this.#p(-1))),this.#h[1].setAttribute("aria-disabled",String(!this.#l(1)&&!this.#p(1)));let i=t.fileAddress(e,{download:!0});this.#a.
hidden=!i,i&&(this.#a.href=i,!this.#d.src&&d(e)&&(this.#d.src=t.fileAddress(e)??""))}#l(t){let e=this.#s.sequence||1/0,i=o=>Math.sign(o.sequence-e)===t&&k(o),s=this.#i?.messages??[];return t<0?s.findLast(i):s.find(i)}#p(t){return t<0?this.#i?.hasOlder:this.#i?.hasNewer}async#x(t){if(!this.#c){this.#c=!0;try{for(let i=0;i<b&&!(this.#l(t)||!this.#p(t)||!this.#t.open);i++)await(t<0?this.#i?.loadOlder():this.#i?.loadNewer());let e=this.#l(t);e&&this.#g(e)}catch(e){this.#r.tell(e)}this.#c=!1}}#b(t){this.#x(
t===(getComputedStyle(this.#t).direction==="ltr")?1:-1)}#v(t){this.#u||t.altKey||!["ArrowLeft","ArrowRight"].includes(t.key)||(t.preventDefault(),this.#b(t.key==="ArrowRight"))}#y(){let t=null;this.#e.addEventListener("pointerdown",e=>{t=e.isPrimary&&e.pointerType!=="mouse"&&!this.#u?e:null}),this.#e.addEventListener("pointerup",({clientX:e,clientY:i})=>{if(!t)return;let[s,o]=[e-t.clientX,i-t.clientY];t=null,Math.abs(s)>Math.max(v,Math.abs(o))&&this.#b(s<0)})}};function A(n,t){let{naturalWidth:e,
naturalHeight:i}=n,s=r("canvas",{width:e,height:i,role:"img","aria-label":t});return s.getContext("2d")?.drawImage(n,0,0),s}export{g as Gallery};
