import { instrument } from '@askee/wasm'
import { runInV8 } from '@askee/wasm/testing'
import { expect, it } from 'vitest'
import { decodeProgramOutput, encodeProgramInput, prepareTask } from '../src/index.ts'
import { compileForWasi } from './programs/compile.ts'

const MEMORY = 64 * 2 ** 20

it.for(['variables.c', 'variables.rs', 'variables.go'])(
  'WSM-12 %s from another compiler reports the variables that it misses',
  async (source, { skip }) => {
    const program = compileForWasi(source) ?? skip('the compiler is missing')
    const { module } = await prepareTask(program, {
      memoryBytes: MEMORY,
      input: 'described',
      isObserved: true,
    })
    const { output, trap } = runInV8(instrument(module, { maxMemoryBytes: MEMORY }).bytes, {
      input: encodeProgramInput({
        args: ['test'],
        env: { A: 'UNSENT=', SENT: '7' },
        seed: new Uint8Array(8),
      }),
      fuel: 10n ** 10n,
      outputBytes: MEMORY,
    })
    expect(trap).toBeNull()
    const { stdout, report } = decodeProgramOutput(output)
    expect([Buffer.from(stdout).toString(), report?.variables]).toEqual(['7 - - - 1 - ', ['SEN', 'UNSENT']])
  },
)
