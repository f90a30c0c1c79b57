"""The base of all test machines: each runs commands as root."""

import shlex
import time
from abc import ABC, abstractmethod


class Shell(ABC):
    name: str

    @abstractmethod
    def execute(self, command):
        """Run a command with `sh -e`, in the home folder. Return its exit code and its output."""

    def attempt(self, command):
        """Run a command, and print it for the report of a failed test."""
        began = time.monotonic()
        code, text = self.execute(command)
        ending = f"[exit {code}, {time.monotonic() - began:.0f} s, at {time.strftime('%T')}]"
        print(f"{self.name}$ {command}\n{text}{ending}", flush=True)
        return code, text

    def run(self, command):
        """Run a command that must succeed, and return its output."""
        code, text = self.attempt(command)
        assert code == 0, f"{command}\n{text}"
        return text.strip()

    def write(self, path, text):
        """Write a file, and make its folder."""
        command = f"mkdir -p $(dirname {path}); printf %s {shlex.quote(text)} > {path}"
        assert self.execute(command) == (0, "")
