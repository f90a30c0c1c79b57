"""Starts a cluster from saved data: a backup, a copied folder, or the storages that are left."""
