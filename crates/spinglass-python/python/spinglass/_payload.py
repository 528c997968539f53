"""Encodes and decodes payloads."""

import json as _json
import re
from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any, Protocol, TypeAlias

from ._errors import InvalidArgument

_FIELD_NAME = re.compile(r"[A-Za-z0-9_.&]{1,63}")


class Array(Protocol):
    """An array or a scalar of numpy, or an `array.array`."""

    def tobytes(self) -> bytes:
        """Return the elements' bytes, in C order."""

    def tolist(self) -> Any:
        """Return the elements as Python's own types."""


Data: TypeAlias = bytes | bytearray | memoryview | str | Array
Value: TypeAlias = bool | int | float | str | bytes | datetime | Array | Sequence["Value"] | None
Values: TypeAlias = Mapping[str, Value]


def encode(data: Data | None, json: Any) -> bytes:
    """Return the payload. `json` is `...` if it was not given, since None is valid JSON."""
    if json is not ...:
        if data is not None:
            raise InvalidArgument("give either a payload or json=, not both")
        try:
            text = _json.dumps(json, separators=(",", ":"), allow_nan=False, default=_to_plain)
        except ValueError as error:
            raise InvalidArgument(f"invalid JSON value: {error}") from None
        return text.encode()
    if isinstance(data, (bytes, bytearray, memoryview)):
        return bytes(data)
    if isinstance(data, str):
        return data.encode()
    if data is None:
        return b""
    # The bytes of an array of objects are addresses.
    if hasattr(data, "tobytes") and not getattr(getattr(data, "dtype", None), "hasobject", False):
        return data.tobytes()
    raise TypeError(f"a payload is bytes or str, not {type(data).__name__}: try json=")


def _to_plain(value: Any) -> Any:
    if hasattr(value, "tolist") and type(plain := value.tolist()) is not type(value):
        return plain
    raise TypeError(f"JSON has no form for {type(value).__name__}: convert it first")


def fields_of(payload: bytes) -> dict[str, Value]:
    """Return the members of a JSON object that `spinglass item put` makes fields of."""
    members = _json.loads(payload)
    return {
        name: float(value) if isinstance(value, int) and abs(value) >> 63 else value
        for name, value in (members.items() if isinstance(members, dict) else ())
        if _FIELD_NAME.fullmatch(name) and isinstance(value, (int, float, str))
    }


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
