/** Runs a Python runtime on Node's own WASI, without metering: bare-runtime.ts MODULE ROOT ARGUMENT… */
import { readFileSync } from 'node:fs'
import { WASI } from 'node:wasi'
import { WEBASSEMBLY_ENGINE } from '../../../packages/wasm/src/testing/engine.ts'

const [module = '', root = '', ...args] = process.argv.slice(2)
const wasi = new WASI({
  version: 'preview1',
  args: ['/usr/local/bin/python.wasm', ...args],
  env: { HOME: '/tmp', MPLBACKEND: 'agg', PYTHONDONTWRITEBYTECODE: '1' },
  preopens: { '/': root },
})
const imports = { ...wasi.getImportObject(), host: { call: () => -1 } }
const instance = new WEBASSEMBLY_ENGINE.Instance(new WEBASSEMBLY_ENGINE.Module(readFileSync(module)), imports)
wasi.initialize(instance)
process.exit((instance.exports.run as () => number)())
