// Limits the console's views to one tenant. This is a filter and no permission: an API key reads
// all tenants.

import { element } from "../elements.js";
import { tenantSeparator } from "./key.js";
import { say } from "./texts.js";

const STORED = "console-tenant";
/** By channel type, the character that joins the two names in an id, such as "bot@acme:ada". */
const JOINERS = { 1: "@", 3: "|", 11: "@" };

/** Return the chosen tenant, or "" for all. */
export const tenant = () => (tenantSeparator && sessionStorage.getItem(STORED)) || "";

/** Return the start of the chosen tenant's ids, or "". */
export const tenantPrefix = () => tenant() && tenant() + tenantSeparator;

export const showsUser = (uid) => uid.startsWith(tenantPrefix());

export const showsChannel = (type, id) => (JOINERS[type] ? id.split(JOINERS[type]) : [id]).some(showsUser);

/** Return true if the console shows a row of the API that has a channel, or else these uids. */
export const showsRow = (row, ...uids) => (row.channel_id ? showsChannel(row.channel_type, row.channel_id) : !tenant() || uids.some(showsUser));

/** Return the card that stands in the place of another tenant's user, channel or message. */
export const notOfTenant = () => element("p", { class: "card" }, say("otherTenant", { tenant: tenant(), prefix: tenantPrefix() }));

/** Return the field that chooses the tenant and then calls `then`, or null in a cluster without tenants. */
export function tenantField(then) {
  if (!tenantSeparator) return null;
  function onchange({ target }) {
    [target.value] = target.value.trim().split(tenantSeparator);
    sessionStorage.setItem(STORED, target.value);
    then();
  }
  const input = element("input", { id: "tenant", value: tenant(), placeholder: say("allTenants"), autocomplete: "off", size: 10, maxlength: 200, onchange });
  return element("div", { class: "field" }, element("label", { for: "tenant" }, say("tenant")), input);
}
