"""A released import path. The notifications are in `zmqim.background.notifications`."""
