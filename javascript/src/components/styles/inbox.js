// The list of conversations, and its place beside the open one.

/** Up to this width, an element shows either the list or the conversation. */
export const NARROW_PX_MAX = 719;

export const INBOX_STYLE = `
.people {
  display: flex; flex: none; flex-direction: column; width: clamp(240px, 34%, 320px); min-height: 0;
  background: var(--_surface); border-inline-end: 1px solid var(--_line);
}
.me { display: flex; align-items: center; gap: 4px; padding-block: 12px 12px; padding-inline: 16px 12px; }
.me-name { display: grid; flex: 1; grid-template-columns: minmax(0, 1fr); min-width: 0; margin-inline-start: 6px; }
#conversations, #hits { contain: size; flex: 1; overflow-y: auto; padding: 0 8px; list-style: none; }
.conversation { outline-offset: -2px; }
.preview { justify-self: start; max-width: 100%; }
.badges { display: flex; justify-self: end; gap: 4px; }
.badges .unread:has(svg) { display: flex; align-items: center; gap: 3px; }
.badges svg { width: 13px; height: 13px; stroke-width: 2.6; }

.search { padding: 0 12px 8px; }
#search { min-height: 38px; padding: 6px 14px; border-color: var(--_line); border-radius: min(19px, var(--_radius) * 2); background: var(--_page); }
#hits:not([hidden]) ~ :is(#conversations, #no-chats) { display: none; }
.named { min-height: 56px; }
.named .face { grid-row: auto; }
#hits .button { width: 100%; }
.hits-note { padding: 4px 8px; }
.hit-author { color: var(--_text); }
.hit-line { grid-column: span 2; max-height: 3em; overflow: hidden; overflow-wrap: anywhere; }
.hit mark { border-radius: 3px; background: light-dark(#ffe9a3, #5c4a12); color: var(--_text); }

@container frame (max-width: ${NARROW_PX_MAX}px) {
  .panes[data-open] .people, .idle { display: none; }
  .people { width: 100%; border-inline-end: 0; }
  #back { display: grid; }
  .talk-head { padding-inline-start: 8px; }
}
`;
