// The scopes of this tab's key. The console shows only the views and buttons that the key opens.

import { call } from "../calls.js";
import "../login.js";

const key = await call("/key").catch(() => ({}));
/** Null if the gateway cannot tell them. The console then offers all, and each view names its refusal. */
const scopes = key.scopes ?? null;

/** Empty in a cluster without tenants. */
export const tenantSeparator = key.tenant_separator ?? "";

/** Return true if the key has one of these scopes. */
export const hasScope = (...wanted) => scopes === null || wanted.some((one) => scopes.includes(one));
