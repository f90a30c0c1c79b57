"""`make scale`: one machine plays many hosts, and shows how much more they serve."""
