"""The machines of `make test-deploy`. No suite collects this folder."""

import shutil
from contextlib import ExitStack, closing

import pytest
from helpers.deployments.machine import Machine


@pytest.fixture
def new_machine(tmp_path):
    """A function that starts a machine for one test: `new_machine(name, hosts="")`."""
    with ExitStack() as stack:

        def start(name, hosts=""):
            stack.callback(shutil.rmtree, tmp_path / name / "var/lib/containers", True)
            return stack.enter_context(closing(Machine(tmp_path, name, hosts)))

        yield start
