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

/**
 * Return a function that gives the module to `use`: at once if it is there, or else when it has come.
 * @template Module
 * @param {() => Promise<Module>} load
 * @returns {(use: (module: Module) => unknown) => Promise<void>}
 */
export function onDemand(load) {
  /** @type {Module | undefined} */
  let module;
  return async (use) => void (await use((module ??= await load())));
}
