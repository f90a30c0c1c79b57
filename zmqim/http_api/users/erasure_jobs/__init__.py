"""Purges and erasures that go on after a crash (ADR 0053): the call, the runner and one run."""
