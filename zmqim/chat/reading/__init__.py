"""Decides what a person sees and has not read, and who hears of a message. The modules of
`zmqim.chat.answers` ask here, and so does the leader before it sends an event.

The rules of operations must not import this package. A storage applies old log entries again, and
a change for readers must not change their results.
"""
