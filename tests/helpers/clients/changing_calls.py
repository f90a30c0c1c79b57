"""The calls after which a running JavaScript client must equal a new one."""

from zmqim.http_api.me.own_calls import OWN_ROUTES
from zmqim.http_api.routes import ROUTES
from zmqim.http_api.scopes import Scope

WITHOUT_SCENE = {
    "/group/links": "only reads",
    "/webhook/forget": "concerns no user",
    "/cluster/dead_letters/replay": "concerns no user",
    "/cluster/dead_letters/drop": "concerns no user",
    "/notifications/renew": "only replaces the address of a browser's push service",
}


def changing_calls() -> list[str]:
    """Return the path of each call that needs a scene, for backends and under /me/."""
    of_users = [*OWN_ROUTES, *[one for one in ROUTES if one.for_users]]
    return [
        prefix + one.path
        for prefix, routes in (("", ROUTES), ("/me", of_users))
        for one in routes
        if one.scope is not Scope.READ and one.path not in WITHOUT_SCENE
    ]
