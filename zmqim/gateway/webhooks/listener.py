"""The entry point of `WebhookListener`, from which plug-ins also import it."""

from zmqim.background.webhooks.listener import WebhookListener

__all__ = ["WebhookListener"]
