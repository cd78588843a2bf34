/** A record's plain form of real Python values, as the Python package pickles an item and encodes a result. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { JsonFormatter } from '../../../packages/record/src/format/plain/json.ts'
import { readMessage } from '../../../packages/record/src/format/plain/message.ts'
import { readPickles } from '../../../packages/record/src/format/plain/pickle.ts'
import { PYTHON_TESTS_PATH } from '../../fixtures/python-tests.ts'
import { installScientificPython } from '../../fixtures/scientific-python.ts'

/** Released records contain these texts, so none may change. An item's text follows where it differs from a result's. */
const CASES: [expression: string, json: string, asItem?: string][] = [
  [
    '(None, True, "größe\\u2028", -1, 255, 65536, -2**31)',
    '[null,true,"größe\\u2028",-1,255,65536,-2147483648]',
  ],
  ['[2**53 + 1, -2**63, 10**30]', '[9007199254740993,-9223372036854775808,1000000000000000000000000000000]'],
  ['10**5000', '{"$omitted":"int"}'],
  ['[1.0, -0.0, 0.1, 1e21, 1e16, 5e-324]', '[1.0,-0.0,0.1,1e+21,10000000000000000.0,5e-324]'],
  ['[float("nan"), -float("inf")]', '[{"$float":"NaN"},{"$float":"-Infinity"}]'],
  ['{"a": {1}, "b": frozenset()}', '{"a":[1],"b":[]}'],
  ['[{(1, 2): 3}, {"$float": 1}]', '[{"$pairs":[[[1,2],3]]},{"$pairs":[["$float",1]]}]'],
  ['[b"a", bytearray(b"b")]', '[{"$base64":"YQ=="},{"$base64":"Yg=="}]'],
  ['[1j, range(3), Decimal("1.10")]', '[{"$complex":[0.0,1.0]},{"$range":[0,3,1]},{"$decimal":"1.10"}]'],
  ['[Counter("aa"), OrderedDict(a=1), defaultdict(int, a=1), deque([1])]', '[{"a":2},{"a":1},{"a":1},[1]]'],
  ['[date(2024, 2, 29), datetime(2024, 2, 29, 1, 2, 3, 40)]', '["2024-02-29","2024-02-29T01:02:03.000040"]'],
  [
    'datetime(2024, 1, 2, tzinfo=timezone.utc)',
    '{"$datetime":["2024-01-02T00:00:00",{"$timezone":[{"$timedelta":[0,0,0]}]},0]}',
  ],
  ['[Point(1, 2.5), SimpleNamespace(a=1)]', '[{"x":1,"y":2.5},{"a":1}]'],
  ['Pair(1, 2)', '{"a":1,"b":2}', '[1,2]'],
  [
    '[np.float64(2), np.int8(-3), np.bool_(1), np.str_("ä"), np.uint64(2**64 - 1)]',
    '[2.0,-3,true,"ä",18446744073709551615]',
  ],
  [
    '[np.float32(0.1), np.float16(-0.1), np.float16(6e-8)]',
    '[0.10000000149011612,-0.0999755859375,5.960464477539063e-8]',
  ],
  ['np.arange(6).reshape(2, 3)', '[[0,1,2],[3,4,5]]'],
  ['np.asfortranarray(np.arange(8).reshape(2, 2, 2))', '[[[0,1],[2,3]],[[4,5],[6,7]]]'],
  ['[np.array([1, 2], ">i4"), np.zeros((2, 0)), np.array(1.5)]', '[[1,2],[[],[]],1.5]'],
  [
    '[np.array(["a", "bc"]), np.array([1, "a"], object), np.array([2j])]',
    '[["a","bc"],[1,"a"],[{"$complex":[0.0,2.0]}]]',
  ],
  ['np.array(["1970-01-03"], "M8[D]")', '{"$array":["<M8[D]",[2]]}'],
  ['np.array([(1, 2.0)], [("a", "i4"), ("b", "f8")])', '{"a":[1],"b":[2.0]}', '{"$omitted":"unreadable"}'],
  ['pd.Series([1.5], index=[7], name="s")', '{"$series":{"name":"s","index":[7],"values":[1.5]}}'],
  [
    'pd.DataFrame({"n": [1, 2], "s": ["a", "b"]})',
    '{"$frame":{"index":{"$range":[0,2,1]},"columns":["n","s"],"values":[[1,2],["a","b"]]}}',
  ],
]

const PROGRAM = `
import io, json, pickle, sys
from collections import *
from dataclasses import dataclass
from datetime import *
from decimal import Decimal
from types import SimpleNamespace
import numpy as np, pandas as pd
from askee._guest import codec, wire
@dataclass
class Point:
    x: int
    y: float
Pair = namedtuple("Pair", "a b")
class Pickler(pickle.Pickler):
    def reducer_override(self, value):
        return (codec.loads, (codec.dumps(value),)) if isinstance(value, (pd.Series, pd.DataFrame)) else NotImplemented
for expression in json.load(sys.stdin):
    value, file = eval(expression), io.BytesIO()
    Pickler(file, wire.PICKLE_PROTOCOL).dump(value)
    print(codec.dumps(value).hex(), file.getvalue().hex())`

let encoded: Buffer[][]

beforeAll(() => {
  const bin = installScientificPython()
  const env = { PYTHONPATH: join(PYTHON_TESTS_PATH, '../src'), PYTHONPYCACHEPREFIX: join(bin, '../bytecode') }
  const input = JSON.stringify(CASES.map(([expression]) => expression))
  const lines = execFileSync(join(bin, 'python3'), ['-c', PROGRAM], { env, input, encoding: 'utf8' })
  encoded = lines.split('\n').map((line) => line.split(' ').map((hex) => Buffer.from(hex, 'hex')))
}, 600_000)

it.for(CASES.map((one, index) => [...one.slice(0, 1), index] as [string, number]))(
  'CMP-24 a record has the plain form of %s',
  ([, index]) => {
    const [, json, asItem = json] = CASES[index]!
    const [message, pickled] = encoded[index]!
    expect(new JsonFormatter(1e6).format(readMessage(message!))).toBe(json)
    expect(new JsonFormatter(1e6, new Map()).format(readPickles(pickled!)[0]!)).toBe(asItem)
  },
)
