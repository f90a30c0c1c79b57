"""One folder for each feature of a partition (docs/internals/add-a-feature.md).

- `model.py` declares the feature's rows, operations, queries and results.
- `apply.py` has its rules. It is a file of its own, because mypyc compiles no tagged struct.
- `rows.py` reads and writes the rows that other features use too.
"""
