"""Keeps a restore from bringing back erased users, revoked links and ended logins (ADR 0089).

`later_rows` finds the newest rows of the old cluster, `comparison` finds what has ended in them,
and `reapplication` ends the same things in the new cluster, before its first start.
"""
