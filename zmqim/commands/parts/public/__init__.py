"""The checks with which `zmqim doctor` tries the public address as a user would."""
