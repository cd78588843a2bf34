"""Tests that a process in UTC, like the sandbox, computes the local times of a zone (WSM-12)."""

import os
import subprocess
import sys
import time
import unittest

PROBE = """
import sys, time
from datetime import date, datetime, timezone
if sys.argv[1:]:
    from askee._guest.observation import observer
    from askee._guest.time_zone import use_zone
    observer.install()
    use_zone(sys.argv[1])
print(time.tzname, time.timezone, time.altzone, time.daylight, time.strftime("%z %Z"))
print(round((datetime.now() - datetime.now(timezone.utc).replace(tzinfo=None)).total_seconds() / 900))
print(date.today() == datetime.today().date() == datetime.now().date())
# The hours around Europe's changes of 2024.
for stamp in (start + 1800 * n + 0.5 for start in (1711836000, 1729980000) for n in range(10)):
    local, fields = datetime.fromtimestamp(stamp), time.localtime(stamp)
    print(repr(local), local.timestamp(), repr(local.astimezone()), local.astimezone(timezone.utc))
    print(date.fromtimestamp(stamp), time.ctime(stamp), fields, fields.tm_zone, time.mktime(fields))
print(datetime(2024, 3, 31, 2, 30).timestamp())
print([time.mktime((2024, 6, 31, 12, 0, 0, 0, 0, is_summer)) for is_summer in (-1, 0)])
"""


def probe(zone: str, *arguments: str) -> list[str]:
    command = [sys.executable, "-c", PROBE, *arguments]
    return subprocess.check_output(command, env={**os.environ, "TZ": zone}, text=True).splitlines()


@unittest.skipUnless(hasattr(time, "tzset"), "only for Unix")
class TimeZone(unittest.TestCase):
    def test_local_times_are_the_native_ones(self):
        for zone in ("Europe/Berlin", ":Australia/Sydney", "JST-9", "CET-1CEST,M3.5.0,M10.5.0/3"):
            with self.subTest(zone):
                self.assertEqual(probe("UTC", zone), probe(zone))


if __name__ == "__main__":
    unittest.main()
