"""Live rooms: live channels that each user may watch and write in."""
