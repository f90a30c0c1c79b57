// Keeps the open conversation over a reload.

export const PHONE = matchMedia("(max-width: 719px)");

/** Return what this tab had open before a reload: { type, id, root }, or null. */
export const openBefore = () => JSON.parse(sessionStorage.getItem("open") ?? "null");

/** Follow the element `view`. `moved()` is called when the browser goes back or forward. */
export function watchNavigation(view, moved) {
  view.addEventListener("zmqim-open", ({ detail: { conversation, thread } }) => {
    if (!conversation) return sessionStorage.removeItem("open");
    const { type, id } = conversation;
    sessionStorage.setItem("open", JSON.stringify({ type, id, root: thread?.sequence }));
  });
  addEventListener("popstate", () => PHONE.matches && moved());
}
