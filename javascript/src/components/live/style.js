// The look of a live room. Its rows are lines without bubbles, so that many fit beside a video.

export const LIVE_STYLE = `
.live { background: var(--_surface); }
.live .talk-head { min-height: 48px; padding-block: 4px; padding-inline: 12px; }
#viewers { font-variant-numeric: tabular-nums; }
.live-pin, .live-pin:hover { padding: 6px 12px; background: var(--_accent-soft); }
.live-pin > * { pointer-events: auto; }
.live-pin > span { flex: none; }
.live-pin p { flex: 1; min-width: 0; max-height: 4.5em; overflow: hidden auto; overflow-wrap: anywhere; }
.live-pin .icon-button { height: 28px; }
.live-closed { padding: 6px 12px; border-bottom: 1px solid var(--_line); }
.live-older { display: flex; margin: 4px auto; }
#heart:disabled { opacity: 0.4; cursor: default; }
.live-list { position: relative; display: flex; flex: 1; flex-direction: column; min-height: 0; }
.live .scroll-area { padding: 4px 0; overscroll-behavior: contain; }
.live #messages { max-width: none; }
.live .newest { bottom: 8px; font-variant-numeric: tabular-nums; }
.live-row { display: flex; align-items: flex-start; gap: 8px; padding-block: 3px; padding-inline: 12px 4px; font-size: calc(0.9375 * var(--_size)); }
/* Piled accents must not cover other rows. */
.live-row > p { flex: 1; min-width: 0; padding-top: 1px; overflow: hidden; overflow-wrap: anywhere; }
.live-row .face { width: 24px; height: 24px; font-size: calc(0.75 * var(--_size)); }
.live-row.sending { color: var(--_muted); }
.live-row.own { background: var(--_hover); }
.live-row.of-host { background: var(--_accent-soft); }
.live-row.of-host .live-text { white-space: pre-line; }
.live-file .attachment { margin-block: 4px; }
.stuck { position: sticky; z-index: 1; top: -4px; }
.live-row.failed { background: var(--_bad-soft); }
.live-name { display: inline-block; max-width: 60%; margin-inline-end: 2px; overflow: hidden; color: var(--_muted); font-weight: 600; text-overflow: ellipsis; vertical-align: bottom; white-space: nowrap; }
.of-host .live-name { color: var(--_accent); }
.badge.host { margin-inline-end: 6px; padding: 0 8px; background: var(--_accent); color: var(--_on-accent); font-size: calc(0.75 * var(--_size)); }
.live-more { width: 32px; height: 24px; opacity: 0; }
.live-row:hover .live-more, .live-more:focus-visible { opacity: 1; outline-offset: -2px; }
.live .failure { padding-inline: 12px 4px; }
.skipped { display: flex; align-items: center; gap: 8px; padding: 2px 12px; color: var(--_muted); font-size: calc(0.75 * var(--_size)); }
.skipped::before, .skipped::after { content: ""; flex: 1; border-top: 1px dashed var(--_line-strong); }
.live-foot { border-top: 1px solid var(--_line); }
.live-rule:not(:empty) { padding: 6px 12px 0; font-variant-numeric: tabular-nums; }
.live .composer { align-items: center; gap: 6px; max-width: none; padding: 8px 12px max(8px, env(safe-area-inset-bottom)); }
.live .composer input { min-width: 0; min-height: 44px; padding-inline: 16px; border-radius: min(22px, var(--_radius) * 2); }
.live .send:disabled { opacity: 0.4; cursor: default; }
.restriction { flex: 1; }
.restriction:empty { position: absolute; }
.heart { position: relative; display: flex; }
#heart { width: 44px; color: #e0245e; font-size: calc(1.25 * var(--_size)); touch-action: manipulation; }
.heart-count { position: absolute; inset: auto 0 -6px; color: var(--_muted); font-size: calc(0.6875 * var(--_size)); font-weight: 600; text-align: center; pointer-events: none; }
.hearts { position: absolute; z-index: 1; inset-inline-end: 46px; bottom: 84px; pointer-events: none; }
.hearts span { position: absolute; color: #e0245e; font-size: calc(1.25 * var(--_size)); opacity: 0; }
.menu > .quote { grid-template-columns: minmax(0, 1fr); }
.menu-item svg { flex: none; }
`;
