"""The HTTP API for backends and users, as a listener of the gateway (`http://`).

Each layer imports only the layers below it. `setup.cfg` has the exact order.

| layer | job |
|---|---|
| `listener`, `app`, `dispatcher` | put the parts together, and find the handler of a request |
| `document` | makes the OpenAPI documents |
| `me` | checks the logins and rights of users |
| `users`, `messages` and the other subjects | have the handlers |
| `serving` | runs a handler |
| `partitions` | sends the operations and queries of a call |
| `admission` | limits the rate, work and memory of calls |
| `workers` | talks to the other workers of the gateway |
| `wire` | reads requests from connections |
| `calls` | has the types that declare or refuse a call |
"""
