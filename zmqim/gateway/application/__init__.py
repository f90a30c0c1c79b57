"""A gateway's HTTP calls to an application, such as the question before a message is sent."""
