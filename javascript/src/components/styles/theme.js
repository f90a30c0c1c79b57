// The variables that an app can set, with their defaults. The names with an underscore are
// internal. They keep clear of the app's own variables, which its slotted nodes inherit through here.
//
// A comment inside the text would reach each browser, so the reasons of some rules stand here.
// - `--_size`: Some pages set their rem to 10px.

export const THEME = `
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
`;
