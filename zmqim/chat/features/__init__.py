"""One folder for the data of each feature of a partition (docs/internals/add-a-feature.md).

- `model.py` declares the feature's rows, operations, queries and results. mypyc compiles no tagged
  struct, so this file has no code that must be fast.
- `rows.py` reads and writes the rows.

`zmqim.chat.rules` applies the operations, and `zmqim.chat.answers` answers the queries. A feature
imports only the features below it. `setup.cfg` has their order.
"""
