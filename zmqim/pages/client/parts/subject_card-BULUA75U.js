// Built from javascript/src. Do not edit.
import{a as i,b,d as x}from"./chunk-BJ6Q7DU2.js";import{r as m,x as u,y as h}from"./chunk-2IIUVXVD.js";var j=`
.subject-card {
  display: flex; flex: none; align-items: center; gap: 12px; min-width: 0; padding: 10px 20px; border-bottom: 1px solid var(--_line);
  background: var(--_surface); color: inherit; text-decoration: none; outline-offset: -2px;
}
a.subject-card:hover { background: var(--_hover); color: inherit; }
.subject-card img { flex: none; width: 52px; height: 52px; border-radius: var(--_radius-small); background: var(--_sunken); object-fit: cover; }
.subject-card > span { display: grid; flex: 1; grid-template-columns: minmax(0, 1fr); justify-items: start; line-height: 1.4; }
.subject-card > span > * { max-width: 100%; }
.subject-card svg { flex: none; width: 18px; height: 18px; color: var(--_muted); }
.subject-host { font-size: calc(0.8125 * var(--_size)); overflow-wrap: anywhere; }
@container talk (max-width: 559px) { .subject-card { padding: 8px 12px; } }
`;function A(t){let r=null,n="";return x(t.root,j),(o,s)=>{let e=Object(o),[a,c]=[e.title,e.text].map(g=>m(u(g))),l=v(t,u(e.picture),s),p=d(u(e.link)),f=JSON.stringify([a,c,l,p]);f!==n&&(n=f,r?.remove(),r=a?w(a,c,l,p):null,r&&t.part("pins").before(r))}}function d(t){try{let r=new URL(t,document.baseURI);return t&&/^https?:$/.test(r.protocol)&&!r.username&&!r.password?r:null}catch{return null}}function v({chat:t,host:r},n,o){let s=d(n);if(h(n))return t.avatarAddress(n);if(!s||o)return s?.href;let e=d(
r.subjectPictures??"");return e&&s.href.startsWith(e.href)&&!/%2f|%5c/i.test(s.pathname)?s.href:null}function w(t,r,n,o){let s=({target:l})=>l.remove(),e={id:"subject-card",class:"subject-card",part:"subject"},a=[n?i("img",{alt:"",referrerpolicy:"no-referrer",src:n,onerror:s}):null,i("span",{},i("strong",{class:"truncate",dir:"auto"},t),r?i("span",{class:"truncate muted small",dir:"auto"},r):null,o&&o.origin!==location.origin&&i("span",{class:"subject-host muted",dir:"ltr"},o.host))];if(!o)return i(
"div",e,a);let c={href:o.href,target:"_blank",rel:"noopener noreferrer"};return i("a",{...e,...c},a,b("link"))}export{A as subjectCard};
