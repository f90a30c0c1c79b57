// Registers only <zmqim-badge>, for a smaller bundle.

import { BadgeElement } from "./elements/badge_element.js";
import { define } from "./elements/client_element.js";

export { BadgeElement };

define("zmqim-badge", BadgeElement);
