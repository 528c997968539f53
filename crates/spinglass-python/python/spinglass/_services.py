"""Service discovery."""

from __future__ import annotations

from collections.abc import Sequence

from . import _native
from ._handle import Context, Handle, M, Resource, opener, operation
from ._records import Health, Instance, Results


class Services(Handle[M]):
    """The fleet's services."""

    def __init__(self, context: Context[M], native: _native.Services) -> None:
        super().__init__(context)
        self._native = native
        # Without these references, garbage collection would withdraw the services.
        self._offers: set[_native.Offer] = set()

    @opener
    async def offer(
        self,
        name: str,
        port: int,
        *,
        host: str | None = None,
        tags: Sequence[str] = (),
        weight: int = 100,
    ) -> Offer[M]:
        """Announce a service until the offer or the node is closed.

        `host` is an IP address, by default the node's. `weight` is from 1 to 255.
        """
        if isinstance(tags, str):
            raise TypeError(f"tags must be a list, such as [{tags!r}]")
        native = await self._wait(self._native.offer(name, port, host, list(tags), weight))
        self._offers.add(native)
        return Offer(self, native)

    @operation
    async def find(self, name: str) -> Results[Instance]:
        """Return the nearest instances, healthy or not. `v2.web` means `web` with the tag `v2`."""
        instances, complete = await self._wait(self._native.find(name))
        return Results((Instance(*instance) for instance in instances), complete)

    @operation
    async def pick(self, name: str) -> Instance | None:
        """Choose a usable instance by weight, or return None."""
        instance = await self._wait(self._native.pick(name))
        return None if instance is None else Instance(*instance)


class Offer(Resource[M]):
    """A service of this node. Closing withdraws it."""

    def __init__(self, services: Services[M], native: _native.Offer) -> None:
        super().__init__(services._context)
        self._services = services
        self._native = native

    @operation
    async def report(self, health: Health, reason: str = "") -> None:
        """Publish the service's health."""
        await self._wait(self._native.report(health, reason))

    async def _release(self) -> None:
        self._services._offers.discard(self._native)
        self._native.close()
