"""ASGI middleware.

A request passes these layers, the outermost first. A layer in brackets exists only with its setting.

``uvicorn_config`` (``nodes.api.server.uvicorn_server``) adds what all our servers need:

1. ``Unchunked`` gives a response to HTTP/1.0 its length, because such a client knows no chunks.
2. [``InsistsOnTls``] tells browsers to stay with HTTPS.
3. [``CrossOrigin``] lets the pages of ``--allow-origin`` call the node.

``nodes.runtime.process`` adds what a node's process needs:

4. [``RequestLog``] logs each request with an id.
5. [``RootPath``] removes the path below which a proxy serves the node.
6. [``Traces.app``] makes a span for each request.
7. [``OwnMachineOnly``] keeps other machines from a node without keys, at which every caller may do everything.
8. ``StationEndpoint`` takes the stations' WebSockets, which have passwords in place of tokens.

``create_app`` (``nodes.runtime.application``) adds what virtual nodes have, too:

9. ``CountedResponses`` counts responses for ``/metrics``, including the errors of all inner layers.
10. ``UnexpectedErrors`` answers 500 with a problem.
11. ``ReadRequests`` answers HEAD like GET, and compresses large responses.
12. ``RightPeerOnly`` refuses a peer's request that is meant for another node or cluster.
13. ``JournalDeadline`` ends a caller's wait when the database is locked or stalls.
14. ``Mount`` passes OCPI's requests to their own application, because outside parties have tokens of their own.
15. [``AuthMiddleware``] checks the token, the caller's rate and the permission.
16. ``CsrfProtection`` refuses requests that another site's page has caused.
17. ``BodyLimit`` refuses a large body before the body is read.
18. ``FairShare`` lets expensive requests take turns, caller by caller.
19. ``DirectCalls`` calls simple endpoints itself, because FastAPI's routing takes longer than a reservation.
20. ``IgnoredParameters`` names unknown query parameters. Only requests that FastAPI routes come this far.

A middleware that only passes a request on returns the next application's awaitable, instead of wrapping the awaitable
in another coroutine.
"""
