"""`make test-released`: the last release's own tests, against today's source.

A change may rewrite each test of today, but it cannot rewrite a test of a release.
"""
