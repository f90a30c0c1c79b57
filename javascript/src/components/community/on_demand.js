// The dialogs of reports, invite links and moderation. Few users open one, so they load on demand.

import { loaded } from "../loading.js";

/** @import { Context } from "../context.js" */

/** @param {Context} ui */
export const communityDialogs = (ui) => loaded(ui, import("./dialogs.js"));
