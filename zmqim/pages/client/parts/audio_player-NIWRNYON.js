// Built from javascript/src. Do not edit.
import{A as x,a as n,b as d,d as f}from"./chunk-BJ6Q7DU2.js";import"./chunk-2IIUVXVD.js";var y=[1,1.5,2],C=`
.player { --_ink: var(--_accent); --_on-ink: var(--_on-accent); display: flex; align-items: center; gap: 8px; padding: 6px 6px 0; }
.own .player { --_ink: var(--_on-own); --_on-ink: var(--_own); }
.player button { flex: none; padding: 0; border: 0; }
.player .play { display: grid; place-items: center; width: 40px; height: 40px; border-radius: 50%; background: var(--_ink); color: var(--_on-ink); }
.player .play svg { width: 22px; height: 22px; fill: currentcolor; stroke-width: 3; }
.player-track { display: grid; flex: 1; grid-template-columns: minmax(0, 1fr); min-width: 0; font-size: calc(0.75 * var(--_size)); font-variant-numeric: tabular-nums; }
.player .player-track input[type="range"] {
  appearance: none; height: 24px; min-height: 0; margin: 0; padding: 0; border: 0; cursor: pointer;
  background: linear-gradient(90deg, var(--_ink) var(--_played), color-mix(in srgb, currentcolor 28%, transparent) var(--_played)) center / 100% 4px no-repeat;
}
.player ::-webkit-slider-thumb { appearance: none; width: 14px; height: 14px; border-radius: 50%; background: var(--_ink); }
.player ::-moz-range-thumb { width: 14px; height: 14px; border: 0; border-radius: 50%; background: var(--_ink); }
.player .speed { min-width: 40px; height: 28px; border-radius: 14px; background: light-dark(#0000001a, #ffffff1f); font-size: calc(0.8125 * var(--_size)); font-weight: 600; }
.player a { display: grid; place-items: center; flex: none; width: 28px; height: 40px; }
.bubble .attachment:has(.player a) + .when { margin-top: -10px; }
.player a svg { width: 18px; height: 18px; }
@media (forced-colors: active) { .player .player-track input[type="range"] { appearance: auto; } }
`;function O(a,u,e,o){let{name:l="",seconds:m=0}=u.file??{},c=n("button",{class:"play",onclick:_}),r=n("input",{type:"range",step:"any",value:0,"aria-label":a.say("position")}),s=n("span",{"aria-hidden":"true"}),p=n("button",{class:"speed",onclick:S}),v=n("span",{class:"player-track"},r,s),k=l||a.say("voiceNote"),g=n("div",{class:"player",dir:"ltr",role:"group","aria-label":k},c,v,p),w=()=>Number.isFinite(e.duration)?e.duration:m;function _(){e.paused?e.play().catch(()=>{}):e.pause()}function S(){
let t=y[(y.indexOf(e.playbackRate)+1)%y.length];e.playbackRate=e.defaultPlaybackRate=t}function h(){let t=e.paused?"play":"pause";c.replaceChildren(d(t)),c.setAttribute("aria-label",a.say(t)),p.textContent=`${e.playbackRate.toLocaleString(a.locale)}×`,p.setAttribute("aria-label",a.say("speed",{speed:p.textContent}))}function b(){let t=w(),i=e.ended?0:e.currentTime;r.max=String(t),r.value=String(i),r.style.setProperty("--_played",`${t&&100*i/t}%`),s.textContent=(i?[i,t]:[t]).map(x).join(" / "),(e.
paused||!r.matches(":focus"))&&r.setAttribute("aria-valuetext",s.textContent)}r.addEventListener("input",()=>e.currentTime=r.valueAsNumber);for(let t of["play","pause","ratechange","emptied"])e.addEventListener(t,h);for(let t of["timeupdate","durationchange","seeking","ended"])e.addEventListener(t,b);o.querySelector(".media-length")?.remove(),(!l||u.payload.recorded===!0||l.startsWith(`${a.say("voiceNote")}.`))&&(o.className="",o.setAttribute("aria-label",a.say("download")),o.replaceChildren(d("\
download")),g.append(o)),f(a.root,C),e.before(g),h(),b()}export{O as addPlayer};
