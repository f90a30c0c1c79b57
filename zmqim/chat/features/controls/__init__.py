"""What admins set for a group: rights, slow mode, mutes and hidden history."""
