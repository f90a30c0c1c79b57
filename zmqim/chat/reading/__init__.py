"""Decides what a person sees and has not read. The modules of `zmqim.chat.answers` ask here.

The rules of operations must not import this package. A storage applies old log entries again, and
a change for readers must not change their results.
"""
