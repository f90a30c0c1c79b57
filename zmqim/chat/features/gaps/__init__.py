"""The messages in a part of the log whose pushes a gateway may have missed."""
