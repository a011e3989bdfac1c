"""An address of this machine that refuses connections: its port is bound here, so no other program can listen on it."""

import atexit
from socket import socket

_bound = socket()
_bound.bind(("127.0.0.1", 0))
atexit.register(_bound.close)

ADDRESS = f"127.0.0.1:{_bound.getsockname()[1]}"
URL = f"http://{ADDRESS}"
