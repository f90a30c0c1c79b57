// The rows of messages.
//
// A comment inside the text would reach each browser, so the reasons of some rules stand here.
// - `.rich:has(> .markdown > p:last-child) > .caret`: While a paragraph grows, its last line shows
//   the caret.

export const MESSAGE_STYLE = `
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
`;
