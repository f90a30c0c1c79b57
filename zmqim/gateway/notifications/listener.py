"""The entry point of `NotificationsListener`, from which plug-ins also import it."""

from zmqim.background.notifications.listener import NotificationsListener

__all__ = ["NotificationsListener"]
