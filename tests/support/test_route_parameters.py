"""Routes really share their analysis with the installed FastAPI."""

from fastapi.routing import APIRoute

from tests.support.route_parameters import share_route_parameters


def test_routes_share_a_parameter_only_where_it_means_the_same(monkeypatch):
    async def endpoint(number: int): ...

    share_route_parameters(monkeypatch)
    first, second, other = (APIRoute(path, endpoint).dependant for path in ("/a/{number}", "/b/{number}", "/c"))
    assert first.path_params[0] is second.path_params[0]
    assert (other.path_params, len(other.query_params)) == ([], 1)
