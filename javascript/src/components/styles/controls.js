// The frame of an element, and its buttons, fields, dialogs and faces.
//
// A comment inside the text would reach each browser, so the reasons of some rules stand here.
// - `--_mirror`: These icons point along the direction of reading.
// - `:host-context([dir="rtl"]) .frame`: Chrome before 120 has no :dir().
// - `textarea:placeholder-shown`: An empty field with dir="auto" would run from left to right.

export const CONTROLS = `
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
`;
