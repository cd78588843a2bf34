import { writeFile } from 'node:fs/promises'
import { readAndPrepareModule, readModule } from '@askee/jobs'
import type { PreparedTask } from '@askee/wasi'
import { Command } from 'commander'
import { formatCount } from '../../terminal/count.ts'
import { type JsonOption, printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { createTerminalContext } from '../jobs/job-events.ts'
import { createIntegerParser } from '../options.ts'

type WasmOptions = JsonOption & { readonly abi: boolean; readonly memoryMb: number }

function addWasmOptions(command: Command): Command {
  const memory = 'memory of the task, for modules that declare no maximum'
  return command
    .option('--no-abi', 'do not require the imports and exports of a task')
    .option('--memory-mb <MiB>', memory, createIntegerParser(1, 4096), 256)
    .option('--json', 'print one object')
}

/** Instruments a module as it would be sent, and runs the admission check on it. */
async function prepareAndCheck(
  file: string,
  { abi, memoryMb }: WasmOptions,
): Promise<Pick<PreparedTask, 'module' | 'admission'>> {
  if (abi)
    return readAndPrepareModule(file, { memoryBytes: memoryMb * 1_048_576 }, createTerminalContext().emit)
  const { checkAdmissible } = await import('@askee/wasm')
  const module = await readModule(file)
  return { module, admission: checkAdmissible(module, { abi: 'none' }) }
}

export function createWasmCommand(): Command {
  const wasm = new Command('wasm').description(
    'check and instrument WebAssembly modules (askee help reference/determinism)',
  )
  addWasmOptions(wasm.command('check <file>'))
    .description('say whether computers accept a module; if not, what is wrong and at which byte')
    .action(async (file: string, options: WasmOptions) => {
      const { admission } = await prepareAndCheck(file, options)
      if (options.json === true) return printJson({ admitted: true, ...admission })
      const { entry, functions, memory } = admission
      const pages = memory === null ? 'no memory' : `memory ${memory.min} to ${memory.max ?? '∞'} pages`
      printToStdout(
        `${file}: admitted (${entry ?? 'no entry'}, ${formatCount(functions, 'function')}, ${pages})`,
      )
    })
  addWasmOptions(wasm.command('instrument <input> <output>'))
    .description('write the module as computers run it: with fuel, a stack limit and canonical NaN')
    .action(async (input: string, output: string, options: WasmOptions) => {
      const { instrument } = await import('@askee/wasm')
      const { module: original } = await prepareAndCheck(input, options)
      const { bytes, admission } = instrument(original, { abi: options.abi ? 'askee' : 'none' })
      await writeFile(output, bytes)
      if (options.json === true)
        printJson({ ...admission, bytesBefore: original.byteLength, bytesAfter: bytes.byteLength })
      else printNote(`${output}: ${original.byteLength} → ${bytes.byteLength} bytes`)
    })
  return wasm
}
