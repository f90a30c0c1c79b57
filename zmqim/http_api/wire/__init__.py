"""HTTP/1.1 on a connection: requests and responses, their parser, and the time limits."""
