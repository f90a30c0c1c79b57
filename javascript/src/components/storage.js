// The storage of this tab, which keeps drafts and unsent messages over a reload.

/** Return sessionStorage, or undefined where a browser refuses it, as in a sandboxed frame. */
export function tabStorage() {
  try {
    return sessionStorage;
  } catch {
    return undefined;
  }
}
