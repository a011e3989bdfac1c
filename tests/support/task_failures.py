"""Lets a test in virtual time go on after a failure that the test has planted."""

import asyncio


def tolerate(kind: type[Exception]) -> None:
    """Keep exceptions of this class from ending the running virtual loop, as they don't end a real one."""
    loop = asyncio.get_running_loop()
    handle = loop.call_exception_handler

    def handle_others(context):
        if not isinstance(context.get("exception"), kind):
            handle(context)

    loop.call_exception_handler = handle_others  # type: ignore[method-assign]
