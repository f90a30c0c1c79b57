// Keeps the open conversation over a reload, and lets the Back button of a phone leave it.

export const PHONE = matchMedia("(max-width: 719px)");

/** Return what this tab had open before a reload: { type, id, root }, or null. */
export const openBefore = () => JSON.parse(sessionStorage.getItem("open") ?? "null");

/** Follow the element `view`. `moved()` is called when the browser goes back or forward. */
export function watchNavigation(view, moved) {
  view.addEventListener("zmqim-open", ({ detail: { conversation, thread } }) => {
    if (conversation) return remember(conversation, thread?.sequence);
    sessionStorage.removeItem("open");
    if (history.state) history.back();
  });
  view.addEventListener("zmqim-back", (event) => {
    if (!PHONE.matches || !(event.detail.thread ? history.state?.root : history.state)) return;
    event.preventDefault();
    history.back();
  });
  addEventListener("popstate", ({ state }) => {
    if (!PHONE.matches) return;
    moved();
    view.open(state, { thread: state?.root });
  });
}

function remember({ type, id }, root) {
  const state = root ? { type, id, root } : { type, id };
  sessionStorage.setItem("open", JSON.stringify(state));
  // On a phone the conversation covers the list, so the browser's Back must return to the list.
  // A thread covers its conversation in the same way.
  if (PHONE.matches && !history.state) history.pushState({ type, id }, "");
  if (PHONE.matches && root && !history.state.root) history.pushState(state, "");
  else if (history.state) history.replaceState(state, "");
}
