"""The audit log: who deleted, banned, muted, erased or changed a role."""
