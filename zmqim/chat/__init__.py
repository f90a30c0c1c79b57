"""The rules of chat: channels, members, messages, users and permissions. All code
here is pure and deterministic.

The modules of this folder are the vocabulary that gateways, routers and storages share: operations,
queries, results and notices. `machine` is the state machine that storages run. It applies the
`rules` and gives the `answers` of the `features`.
"""
