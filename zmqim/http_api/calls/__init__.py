"""The parts of every call: its declaration, shared types, and refusals."""
