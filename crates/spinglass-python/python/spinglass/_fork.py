"""Releases the seed's address in a forked child, so that its parent can still give that up."""

import os
import socket
import stat
from contextlib import suppress

# The abstract socket at which a node takes requests for an address: see `borrowed_port.rs`.
_LOAN_PREFIX = b"\0spinglass/port/"


def release_borrowed_ports() -> None:
    """Close this process's copies of the sockets for addresses that nodes have borrowed."""
    names = _datagram_sockets()
    loans = {name for name in names.values() if name.startswith(_LOAN_PREFIX)}
    for descriptor, name in names.items():
        if name in loans or _LOAN_PREFIX + name in loans:
            # The number stays taken, since the inherited node still owns it.
            with open(os.devnull, "rb") as nothing:
                os.dup2(nothing.fileno(), descriptor, inheritable=False)


def _datagram_sockets() -> dict[int, bytes]:
    """Return the local addresses of the open datagram sockets, as Rust prints them."""
    names = {}
    with suppress(OSError):
        for descriptor in map(int, os.listdir("/proc/self/fd")):
            with suppress(OSError):
                if stat.S_ISSOCK(os.fstat(descriptor).st_mode) and (name := _name(descriptor)):
                    names[descriptor] = name
    return names


def _name(descriptor: int) -> bytes | None:
    # `socket.socket` would apply a default timeout, and so make the parent's socket non-blocking.
    timeout = socket.getdefaulttimeout()
    socket.setdefaulttimeout(None)
    try:
        with socket.socket(fileno=os.dup(descriptor)) as copy:
            kind, family, name = copy.type, copy.family, copy.getsockname()
    finally:
        socket.setdefaulttimeout(timeout)
    if kind != socket.SOCK_DGRAM:
        return None
    if family == socket.AF_INET:
        return f"{name[0]}:{name[1]}".encode()
    if family == socket.AF_INET6:
        return f"[{name[0]}]:{name[1]}".encode()
    return name if isinstance(name, bytes) else None
