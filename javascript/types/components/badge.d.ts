export { BadgeElement };
import { BadgeElement } from "./elements/badge_element.js";
