"""
Gives `time` and `datetime` the researcher's time zone. The sandbox's C library knows only UTC.

The zone's rules are loaded when code first needs them, because that would slow down the start of every task.
"""

from __future__ import annotations

import functools
import io
import math
import time
from _datetime import date, datetime, timedelta, timezone  # type: ignore[import-not-found]

from .replacements import replace_class_method, replace_function

# Importing `typing` would slow down the start of a small script.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from .replacements import Function

_VARIABLES = ("altzone", "daylight", "timezone", "tzname")
#: The header and data of a zone file (RFC 9636) that has one unused type, and no transitions.
_EMPTY_ZONE = b"TZif2" + bytes(31) + b"\0\0\0\1" * 2 + bytes(7)

_name = "UTC"


def use_zone(name: str) -> None:
    """:param name: a value of the variable `TZ`, such as `Europe/Berlin` or `CET-1CEST,M3.5.0,M10.5.0/3`"""
    global _name
    _name = name.removeprefix(":").rpartition("zoneinfo/")[2]
    if _name in ("", "UTC", "Etc/UTC"):
        return
    for variable in _VARIABLES:
        delattr(time, variable)
    vars(time)["__getattr__"] = _read_variable
    replace_function(time, "localtime", _localtime)
    replace_function(time, "mktime", _mktime)
    replace_function(time, "ctime", lambda _, seconds=None: time.asctime(time.localtime(seconds)))
    replace_function(time, "asctime", lambda asctime, *when: asctime(*when or [time.localtime()]))
    replace_function(time, "strftime", lambda write, form, *when: write(form, *when or [time.localtime()]))
    replace_class_method(date, "today", lambda _, cls: cls.fromtimestamp(time.time()))
    replace_class_method(date, "fromtimestamp", lambda _, cls, seconds: cls(*time.localtime(seconds)[:3]))
    replace_class_method(datetime, "now", _now)
    replace_class_method(datetime, "fromtimestamp", _fromtimestamp)
    replace_class_method(datetime, "astimezone", _astimezone)
    replace_class_method(datetime, "timestamp", lambda timestamp, self: timestamp(_as_aware(self)))


@functools.cache
def _zone() -> Any:
    import zoneinfo

    try:
        return zoneinfo.ZoneInfo(_name)
    except (zoneinfo.ZoneInfoNotFoundError, ValueError):
        # A zone file ends with a rule in the other syntax of `TZ`.
        return zoneinfo.ZoneInfo.from_file(io.BytesIO(2 * _EMPTY_ZONE + f"\n{_name}\n".encode()))


def _read_variable(name: str) -> object:
    if name not in _VARIABLES:
        raise AttributeError(f"module 'time' has no attribute {name!r}")
    year = time.gmtime().tm_year
    seasons = (datetime(year, month, 1, tzinfo=_zone()) for month in (1, 7))
    winter, summer = sorted(seasons, key=datetime.utcoffset)
    standard, shifted = (-int(one.utcoffset().total_seconds()) for one in (winter, summer))
    names = winter.tzname(), summer.tzname()
    return dict(zip(_VARIABLES, (shifted, int(standard != shifted), standard, names)))[name]


def _localtime(_: Function, seconds: float | None = None) -> time.struct_time:
    local = datetime.fromtimestamp(math.floor(time.time() if seconds is None else seconds), _zone())
    return time.struct_time((*local.timetuple(), local.tzname(), int(local.utcoffset().total_seconds())))


def _mktime(mktime: Function, fields: tuple[int, ...]) -> float:
    # The original normalizes fields such as a 32nd day.
    as_utc: float = mktime((*fields[:8], 0))
    wall = datetime.fromtimestamp(as_utc, timezone.utc).replace(tzinfo=_zone())
    # If the fields state whether summer time applies, a time nearby for which that is true has the offset.
    nearby = (wall, wall.replace(fold=1), *(wall + timedelta(days) for days in (-91, 91, -182, 182)))
    fitting = (one for one in nearby if fields[8] < 0 or bool(one.dst()) == bool(fields[8]))
    return as_utc - float(next(fitting, wall).utcoffset().total_seconds())


def _now(now: Function, cls: type, tz: object = None) -> Any:
    return now(cls, _zone()).replace(tzinfo=None) if tz is None else now(cls, tz)


def _fromtimestamp(convert: Function, cls: type, timestamp: float, tz: object = None) -> Any:
    if tz is None:
        return convert(cls, timestamp, _zone()).replace(tzinfo=None)
    return convert(cls, timestamp, tz)


def _astimezone(convert: Function, self: Any, tz: object = None) -> Any:
    if tz is not None:
        return convert(_as_aware(self), tz)
    local = convert(convert(_as_aware(self), timezone.utc), _zone())
    return convert(local, timezone(local.utcoffset(), local.tzname()))


def _as_aware(when: Any) -> Any:
    return when.replace(tzinfo=_zone()) if when.utcoffset() is None else when
