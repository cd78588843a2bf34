/**
 * Runs a module twice, and prints the CPU time of both runs in milliseconds. The second one reuses the compiled code. Arguments:
 * the module, a file with its input as a task, and its arguments as a WASI program.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { WASI } from 'node:wasi'
import { type EngineMemory, WEBASSEMBLY_ENGINE } from '../../packages/wasm/src/testing/engine.ts'

const [modulePath = '', inputPath = '', ...args] = process.argv.slice(2)
const input = readFileSync(inputPath)
const module = new WEBASSEMBLY_ENGINE.Module(readFileSync(modulePath))

function timeRun(): number {
  const folder = mkdtempSync(join(tmpdir(), 'askee-bench-'))
  cpSync('.', folder, { recursive: true })
  const wasi = new WASI({ version: 'preview1', args, preopens: { '/': folder } })
  const askee = {
    input_size: () => input.length,
    input_read(target: number, offset: number, length: number): number {
      const part = input.subarray(offset, offset + length)
      new Uint8Array((instance.exports.memory as EngineMemory).buffer).set(part, target >>> 0)
      return part.length
    },
    output_write() {},
    log() {},
  }
  const before = process.cpuUsage()
  const instance = new WEBASSEMBLY_ENGINE.Instance(module, { askee, ...wasi.getImportObject() })
  const step = (instance.exports.step ?? instance.exports.run) as (() => unknown) | undefined
  if (step === undefined) process.exitCode = wasi.start(instance)
  else while (step());
  const { user, system } = process.cpuUsage(before)
  rmSync(folder, { recursive: true })
  return (user + system) / 1000
}

console.log(`\n${timeRun()} ${timeRun()}`)
