// The look of Markdown. All colours derive from the text's colour, so they suit each bubble and theme.

export const MARKDOWN_STYLES = `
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
`;
