"""How much of the limits of `[public]` a user has used, for all gateways together."""
