"""Encodes and decodes payloads."""

import json as _json
from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any, TypeAlias

from ._errors import InvalidArgument

Data: TypeAlias = bytes | bytearray | memoryview | str
Value: TypeAlias = bool | int | float | str | bytes | datetime | Sequence["Value"] | None
Values: TypeAlias = Mapping[str, Value]


def encode(data: Data | None, json: Any) -> bytes:
    """Return the payload. `json` is `...` if it was not given, since None is valid JSON."""
    if json is not ...:
        if data is not None:
            raise InvalidArgument("give either a payload or json=, not both")
        try:
            return _json.dumps(json, separators=(",", ":"), allow_nan=False).encode()
        except ValueError as error:
            raise InvalidArgument(f"invalid JSON value: {error}") from None
    if isinstance(data, (bytes, bytearray, memoryview)):
        return bytes(data)
    if isinstance(data, str):
        return data.encode()
    if data is None:
        return b""
    raise TypeError(f"a payload is bytes or str, not {type(data).__name__}: try json=")


def content(data: Data | None, json: Any, headers: Values | None) -> tuple[bytes, dict[str, Value]]:
    """Return a message in the form that the native module takes."""
    return encode(data, json), {} if headers is None else dict(headers)


class Decodable:
    """An object with a payload."""

    __slots__ = ()
    payload: bytes

    def text(self) -> str:
        """Decode the payload as UTF-8."""
        return self.payload.decode()

    def json(self) -> Any:
        """Decode the payload as JSON."""
        return _json.loads(self.payload)
