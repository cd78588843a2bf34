"""Tests that askee.map sends the rows of `DataFrame.itertuples` as named tuples."""

import unittest

from support.values import HAS_SCIENCE

from askee._client.runtime import Runtime
from askee._guest import codec, wire
from askee._shipping import Shipment
from askee._shipping.modules import Modules
from askee._shipping.settings import Settings


@unittest.skipUnless(HAS_SCIENCE, "needs pandas")
class Rows(unittest.TestCase):
    def test_a_row_keeps_its_class_s_name_its_methods_and_its_renamed_columns(self):
        import pandas as pd

        table = pd.DataFrame({"count": [3], "sample size": [20], "day": [pd.Timestamp("2020-01-02")]})
        (row,) = table.itertuples(name="Trial")
        modules = frozenset({"builtins", "collections", "functools", "pandas"})
        shipment = Shipment(Modules(Runtime([], [], {}, modules, {}), []), Settings.read())
        parcel = shipment.pack({0: (repr, (row,), {})})

        body = wire.load_body(wire.load_envelope(parcel.pickled).body)
        [(_function, (arrived,), _kwargs)] = body.work.calls
        self.assertEqual(repr(arrived), repr(row))
        self.assertEqual(arrived._asdict(), row._asdict())
        self.assertEqual((arrived._2, arrived._replace(count=4).count), (20, 4))
        # A returned row needs no class, so that `askee.results` can read it in any process.
        self.assertEqual(codec.loads(codec.dumps(arrived)).day, row.day)
