"""A released import path. The webhooks are in `zmqim.background.webhooks`."""
