"""The parts of every call: its declaration, its input, shared types, and refusals."""
