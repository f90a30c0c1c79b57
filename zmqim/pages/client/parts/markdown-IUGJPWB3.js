// Built from javascript/src. Do not edit.
import{V as M,W as k,a as c}from"./chunk-BJ6Q7DU2.js";import"./chunk-2IIUVXVD.js";var O=/\s/,C=/[\p{P}\p{S}]/u,G=/[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}]/u;function R(i,t,e){let n=[...i.slice(Math.max(0,t-2),t)].at(-1)??" ",[s=" "]=i.slice(e,e+2),[r,l]=[I(s,n),I(n,s)],o=i[t],a=r&&(o!=="_"||!l||C.test(n)),h=l&&(o!=="_"||!r||C.test(s));return{text:i.slice(t,e),mark:o,length:e-t,canOpen:a,canClose:h,opens:[],closeCount:0}}function $(i,t){let e=[],n=new Map;for(let s of i){let r=`${s.mark}${s.canOpen}${s.length%3}`;for(;s.canClose&&x(s);){let l=n.get(r)??0,o=e.length-
1;for(;o>=l&&!z(e[o],s);)o-=1;if(o<l){n.set(r,e.length);break}let a=e[o];s.text=s.text.slice(P(a,s.text.length)),s.closeCount+=1,e.length=x(a)?o+1:o;for(let[h,p]of n)n.set(h,Math.min(p,e.length))}s.canOpen&&x(s)&&e.push(s)}for(let s of t?e:[])for(;!s.canClose&&x(s);)P(s,2)}function I(i,t){return O.test(i)?!1:!C.test(i)||O.test(t)||C.test(t)||G.test(t)}var x=({text:i,mark:t})=>i.length>=(t==="~"?2:1);function z(i,t){return i.mark!==t.mark?!1:!(i.mark!=="~"&&(i.canClose||t.canOpen))||(i.length+t.length)%
3!==0||t.length%3===0}function P(i,t){let e=Math.min(2,t,i.text.length);return i.opens.push(i.mark==="~"?"s":e===2?"strong":"em"),i.text=i.text.slice(e),e}var U=12,q=/\\[!-/:-@[-`{-~\n]|\n|<br ?\/?>|`+|\*+|_+|~{2,}|!?\[|\]|<https?:\/\/[^\s<>]+>|\bhttps?:\/\/|&#?\w{1,8};/gi,F=/\(\s*(?:<([^<>\n]*)>|((?:[^\s()]|\([^\s()]*\))+))(?:\s+(?:"[^"]*"|'[^']*'))?\s*\)/y,K=/(?:\((?:[^\s()]|\([^\s()]*(?:\)|$))*(?: "[^"]*"?)?)?$/y,j=/[^\s<>"“”`\]\p{C}\u3000-\u303f\uff00-\uff65]*/uy,X=new Map(Object.entries({amp:"&",lt:"<",gt:">",quot:'"',apos:"'",nbsp:" ",copy:"©",reg:"®",deg:"°",times:"×",ndash:"–",mdash:"—",hellip:"…",larr:"←",rarr:"→"}));function E(i,t,e){
let n=i.length;for(;t&&n&&"*_~`\\[ \n".includes(i[n-1]);)n-=1;let s=Y(new L(i.slice(0,n),t).pieces);return e&&!t&&(s.normalize(),H(s,e)),s}function H(i,t){for(let e of[...i.childNodes])e instanceof Text?e.replaceWith(t(e.data)):["EM","STRONG","S"].includes(e.nodeName)&&H(e,t)}var L=class{pieces=[];#s;#n;#t=0;#e=[];#i=[];#l=new Map;constructor(t,e){this.#s=t,this.#n=e;for(let{0:{length:n},index:s}of[...t.matchAll(/`+/g)].reverse())this.#l.has(n)||this.#l.set(n,[]),this.#l.get(n)?.push(s);for(let n;n=
this.#r(q);)this.pieces.push({text:t.slice(this.#t,n.index)}),this.#t=n.index+n[0].length,this.pieces.push(this.#a(n[0]));this.pieces.push({text:t.slice(this.#t)}),$(this.#e,e)}#r(t){return t.lastIndex=this.#t,t.exec(this.#s)}#a(t){if(t.endsWith(`
`)||/^<b/i.test(t))return{node:c("br")};switch(t[0]){case"\\":return{text:t[1]};case"&":return{text:S(t)};case"`":return this.#h(t);case"<":return{text:t.slice(1,-1),address:k(t.slice(1,-1))};case"]":return this.#d();case"!":case"[":return this.#i.push({piece:{text:t},runCount:this.#e.length}),this.#i[this.#i.length-1].piece;case"*":case"_":case"~":return this.#e.push(R(this.#s,this.#t-t.length,this.#t)),this.#e[this.#e.length-1];default:return this.#c(t)}}#h(t){let e=this.#l.get(t.length)??[];for(;e[e.
length-1]<this.#t;)e.pop();if(!e.length&&!this.#n)return{text:t};let n=e.pop()??this.#s.length,s=this.#s.slice(this.#t,n).replaceAll(`
`," ");this.#t=n+t.length;let r=s.startsWith(" ")&&s.endsWith(" ")&&s.trim();return{node:c("code",{},r?s.slice(1,-1):s)}}#d(){let{piece:t,runCount:e=0}=this.#i.pop()??{},n=t&&this.#r(F),s=n&&k(J(n[1]??n[2]));return t&&n&&s?(this.#t+=n[0].length,Object.assign(t,{text:"",opensLink:s}),$(this.#e.splice(e),!1),{closesLink:!0}):!t||!this.#n||!this.#r(K)?{text:"]"}:(this.#t=this.#s.length,t.text="",{text:""})}#c(t){let e=t+(this.#r(j)?.[0]??""),n=this.#t-t.length,s=this.#n&&n+e.length===this.#s.length,
r=e.length,l=e.split(")").length-e.split("(").length;for(;".,;:!?'*_~".includes(e[r-1])||e[r-1]===")"&&l-- >0;)r-=1;this.#t=n+r;let o=e.slice(0,r);return{text:o,address:s?null:k(o)}}};function Y(i){let t=document.createDocumentFragment(),e=[t],n=null,s=o=>{let a=e[e.length-1];e.push(o&&e.length<=U?a.appendChild(o):a)},r=o=>{let a=n?null:c("a",{href:o.href,target:"_blank",rel:"noopener noreferrer"});s(a),a?.parentNode&&(n={node:a,address:o})},l=()=>{let o=e.pop();!n||o!==n.node||e.at(-1)===n.node||
(B(n.node,n.address),n=null)};for(let{text:o,node:a,address:h,opensLink:p,closesLink:b,opens:v=[],closeCount:A=0}of i){for(let w=0;w<A;w+=1)l();let[m,y]=[h??p,a??o];m&&r(m),y&&e[e.length-1].append(y),(h||b)&&l();for(let w of v.reverse())s(c(w))}return t}function B(i,{host:t,href:e}){i.textContent.trim()||i.replaceChildren(e);let[n]=i.textContent.replace(M,"").split(/[/?#]/,1);n.toLowerCase()!==t&&i.after(c("span",{class:"md-host",dir:"ltr"},` (${t})`))}var J=i=>i.replace(/\\([!-/:-@[-`{-~])|&#?\w{1,8};/g,
(t,e)=>e??S(t));function S(i){let t=i.slice(1,-1);if(!/^#(?:\d+|x[\da-f]+)$/i.test(t))return X.get(t)??i;let e=+`0${t.slice(1)}`;return e>=32&&e<=1114111?String.fromCodePoint(e):i}var Q=12,u=4,V=/^(?:(`{3,})(?!`)([^`]*)|(~{3,})(?!~)(.*))$/s,Z=/^(#{1,6})(?:[ \t]|$)/,D=/^(?:[-+*]|(\d{1,9})[.)])(?=[ \t]|$)/,tt=/^(?:-{3,}|\*{3,}|_{3,})$/,et=/^(?:=+|-+)$/,nt=/^(:?)-+(:?)$/,st={":-":"md-left","-:":"md-right",":-:":"md-center"},g=class{#s;#n;#t=[];#e=null;#i=null;#l=new WeakMap;#r=!1;constructor(t,e){this.#s=t,this.#n=e}preview(t,e){let[n,s]=[[...this.#t],this.#e];this.#i=[()=>[this.#t,this.#e]=[n,s]],this.#r=e,t&&this.read(t),e&&this.#e?.kind==="paragraph"&&this.#e.line.startsWith(
"|")&&this.#b(this.#e,N(this.#e.line).map(()=>null)),this.#p(e),this.#r=!1}undoPreview(){for(;this.#i?.length;)this.#i.pop()?.();this.#i=null}read(t){let e=t.endsWith("\r")?t.slice(0,-1):t,n=0;for(let s of this.#t){let r=it(s,e);if(r===null)break;e=r,n+=1}if(!(n===this.#t.length&&this.#a(e))){for(let s;(s=this.#h(e,n))!==null;n+=1)e=s;this.#d(e,n)}}#a(t){let e=this.#e,n=t.trim(),s=f(t)>=u;if(e?.kind==="fenced")return!s&&n.startsWith(e.fence)&&n===e.fence[0].repeat(n.length)?this.#e=null:this.#u(
e,d(t,e.indent)),!0;if(e?.kind==="indented")return n?s&&this.#u(e,d(t,u)):this.#e={...e,gap:`${e.gap}
`},!n||s;if(e?.kind!=="paragraph"||s)return!1;if(et.test(n))return this.#f(e),this.#m(n[0]==="="?1:2,e.before+e.line),!0;let r=N(n).map(o=>nt.exec(o));return!(r.length&&r.every(Boolean)&&e.line.includes("|")&&!D.test(n))||r.length!==N(e.line).length?!1:(this.#b(e,r.map(o=>o&&st[`${o[1]}-${o[2]}`])),!0)}#h(t,e){let n=f(t),s=d(t,n);if(e>=Q||n>=u||_(s))return null;if(s[0]===">")return this.#c(e),this.#t.push({node:this.#o(c("blockquote"))}),d(s.slice(1),1);let[r,l]=D.exec(s)??[];if(!r)return null;let o=s.
slice(r.length),a=!o.trim();if(this.#e?.kind==="paragraph"&&e===this.#t.length&&(a||Number(l??1)!==1))return null;let p=r.at(-1),b=this.#t[e];this.#c(e);let v=Number(l??1)===1?null:Number(l),A=b?.mark===p&&b.node.parentElement||this.#o(c(l?"ol":"ul",{start:v})),m=a||f(o)>u?1:f(o);return this.#t.push({node:this.#o(c("li"),A),mark:p,indent:n+r.length+m}),d(o,m)}#d(t,e){let n=this.#e,s=t.trim(),r=f(t),l=r>=u,[o,a]=[V.exec(s),Z.exec(s)],h=s&&(l||!(o||a||_(s)));if(h&&n?.kind==="paragraph"){this.#e={...n,
before:`${n.before}${n.line}
`,line:s};return}if(h&&!l&&n?.kind==="table"&&e===this.#t.length){this.#w(n.node,"td",s,n.alignments);return}if(this.#c(e),!!s)if(l)this.#u(this.#g({kind:"indented"},""),d(t,u));else if(o){let[p]=(o[2]??o[4]).trim().split(/\s/,1);this.#g({kind:"fenced",fence:o[1]??o[3],indent:r},p)}else a?this.#m(a[1].length,s.slice(a[0].length).replace(/(?:^|\s)#+$/,"")):_(s)?this.#o(c("hr")):this.#e={kind:"paragraph",node:this.#o(c("p")),before:"",line:s}}#c(t){this.#p(!1),this.#e=null,this.#t.length=t}#o(t,e=this.#t.
at(-1)?.node??this.#s){return e.append(t),this.#i?.push(()=>t.remove()),t}#p(t){if(this.#e?.kind!=="paragraph")return;let{node:e,before:n,line:s}=this.#e,r=n+s,l=this.#l.get(e);l?.text===r&&l.isStreaming===t||(this.#l.set(e,{text:r,isStreaming:t}),e.replaceChildren(E(r,t,this.#n.withLinks)))}#f({node:t}){let e=t.parentNode;t.remove(),this.#i?.push(()=>e?.append(t)),this.#e=null}#m(t,e){this.#o(c("p",{class:`md-heading md-h${t}`},E(e.trim(),this.#r,this.#n.withLinks)))}#g(t,e){let{copyLabel:n,copy:s}=this.#n,
r=c("code"),l=c("button",{type:"button",class:"md-copy",onclick:()=>s(r.textContent)},n),o=c("div",{class:"md-bar"},c("span",{},e),l);return this.#o(c("div",{class:"md-code"},o,c("pre",{dir:"ltr",tabindex:0},r))),this.#e={...t,node:r,gap:""}}#u(t,e){this.#o(document.createTextNode(t.gap+e),t.node),this.#e={...t,gap:`
`}}#b(t,e){let{before:n,line:s}=t;n?(this.#e={...t,before:n.slice(0,-1),line:""},this.#p(!1)):this.#f(t);let[r,l]=[c("thead"),c("tbody")];this.#o(c("div",{class:"md-table",tabindex:0},c("table",{},r,l))),this.#w(r,"th",s,e),this.#e={kind:"table",node:l,alignments:e}}#w(t,e,n,s){let r=c("tr"),l=N(n).slice(0,s.length);for(let[o,a]of l.entries()){let h=E(a,this.#r&&o===l.length-1,this.#n.withLinks);r.append(c(a?e:"td",{class:s[o]},h))}this.#o(r,t)}};function it({indent:i},t){let e=f(t);if(i)return e>=
i||!t.trim()?d(t,i):null;let n=d(t,e);return e<u&&n[0]===">"?d(n.slice(1),1):null}var _=i=>tt.test(i.replace(/[ \t]/g,"")),T=i=>i===" "?1:i==="	"?u:0;function f(i){let t=0;for(let e=0;T(i[e]);e+=1)t+=T(i[e]);return t}function d(i,t){let e=0;for(;t>0&&T(i[e]);e+=1)t-=T(i[e]);return i.slice(e)}function N(i){let t=[""];for(let[e]of i.matchAll(/\\\|?|\||[^\\|]+/g))e==="|"?t.push(""):t[t.length-1]+=e==="\\|"?"|":e;return t.slice(t[0]?0:1,t.at(-1)?t.length:-1).map(e=>e.trim())}var ot=`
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
`;var rt=/^[\s\d#*+\-.:=>_`|~)]*$/,lt=new RegExp("^\\P{L}*[\\p{sc=Arabic}\\p{sc=Hebrew}\\p{sc=Syriac}\\p{sc=Thaana}]","u"),ct=32,W=class{node=c("div",{class:"markdown"});#s;#n;#t="";constructor(t){this.#s=t,this.#n=new g(this.node,this.#s)}show(t,{isStreaming:e=!1}={}){this.node.dir=lt.test(t.slice(0,ct))?"rtl":"ltr",this.#n.undoPreview(),t.startsWith(this.#t)||(this.node.replaceChildren(),this.#n=new g(this.node,this.#s),this.#t="");let n=t.slice(this.#t.length).split(`
`),s=n.pop()??"";for(let r of n)this.#n.read(r);return this.#t=t.slice(0,t.length-s.length),this.#n.preview(e&&rt.test(s)?"":s,e),this.node}};export{ot as MARKDOWN_STYLES,W as Markdown};
