// The dialogs that on_demand.js loads as one part.

export { openLink, showInvitations } from "./joining.js";
export { showMeasures, showRules } from "./measures.js";
export { askReport, showGroupReports, showOwnReports } from "./reports.js";
