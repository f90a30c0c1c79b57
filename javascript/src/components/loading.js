// Rare parts load on demand, and that can fail.

/** @import { Context } from "./context.js" */

/**
 * Return the module of an `import()`. If it does not load, the error has a sentence for the user.
 * @template Module
 * @param {Context} ui
 * @param {Promise<Module>} loading
 */
export const loaded = (ui, loading) =>
  loading.catch((cause) => Promise.reject(new Error(ui.say("notLoaded"), { cause })));
