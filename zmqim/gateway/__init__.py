"""The gateway: client connections and their sessions in front of the cluster.

`plugin` is the contract between a gateway and its listeners. `shell` runs the event loop, and
`core` decides what happens.
"""
