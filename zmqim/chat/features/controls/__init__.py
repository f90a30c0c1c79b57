"""The controls of a group: rights, slow mode, mutes and hidden history."""
