/** A missing global would otherwise look like an empty text, or like a fault of the network. */
export function checkGlobals(): void;
export function isReactNative(): boolean;
