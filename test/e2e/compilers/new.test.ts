import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { TEMPLATE_BUILD_COMMANDS } from '@askee/jobs'
import { prepareTask } from '@askee/wasi'
import { instrument } from '@askee/wasm'
import { runInV8 } from '@askee/wasm/testing'
import { describe, expect, it } from 'vitest'
import {
  adaptBuildCommand,
  createNewTaskCommand,
  formatNextSteps,
} from '../../../apps/cli/src/commands/programs/new.ts'
import { COMPILER_PATH, findWasiRustc } from '../../../packages/wasi/test/programs/compile.ts'

const BINARIES = fileURLToPath(new URL('../../../node_modules/.bin', import.meta.url))
const MEMORY = { memoryBytes: 64 * 1_048_576 }

describe('askee new', () => {
  it.for(Object.entries(TEMPLATE_BUILD_COMMANDS))(
    'CLI-1 creates a task in %s that compiles and prints the expected output',
    async ([language, build], { skip }) => {
      const folder = mkdtempSync(join(tmpdir(), 'askee-new-'))
      try {
        await createNewTaskCommand().parseAsync([language, join(folder, 'my task')], { from: 'user' })
        const { rustc, target } = findWasiRustc() ?? { rustc: 'rustc', target: 'wasm32-wasip1' }
        const command = adaptBuildCommand('my task', build)
          // build.test.ts covers askee cc.
          .replace('askee cc', 'clang --target=wasm32-wasi')
          .replace('askee c++', 'clang++ --target=wasm32-wasi -fno-exceptions')
          .replace('npx --yes --package assemblyscript asc', `'${BINARIES}/asc'`)
          .replace('rustc -O --target wasm32-wasip1', `${rustc} -O --target ${target}`)
        const env = { ...process.env, PATH: COMPILER_PATH }
        const built = spawnSync('sh', ['-c', command], { cwd: folder, env, encoding: 'utf8' })
        if (built.status === 127 || /can't find crate|file not found/.test(built.stderr)) {
          return skip(`no compiler and library for ${language} here: ${built.stderr.split('\n')[0]}`)
        }
        expect(built.stderr).toBe('')
        const { module } = await prepareTask(readFileSync(join(folder, 'my task/task.wasm')), MEMORY)
        const input = readFileSync(join(folder, 'my task/numbers.txt'))
        const { bytes } = instrument(module, { maxMemoryBytes: MEMORY.memoryBytes })
        const { output, trap } = runInV8(bytes, { input, fuel: 10n ** 9n })
        expect([trap, Buffer.from(output).toString()]).toEqual([
          null,
          '4 numbers, mean 5.937500, deviation 2.906754\n',
        ])
      } finally {
        rmSync(folder, { recursive: true })
      }
    },
  )

  it('CLI-1 prints how to install the compiler', () => {
    expect(formatNextSteps('c', 'my')).toContain('askee cc -O2 -o my/task.wasm my/task.c\n')
    expect(formatNextSteps('rust', 'task')).toContain('rustup target add wasm32-wasip1')
    expect(formatNextSteps('assemblyscript', 'task')).not.toContain('missing')
  })

  it('CLI-1 refuses a folder that is not empty', async () => {
    const create = createNewTaskCommand().parseAsync(
      ['c', fileURLToPath(new URL('../../../apps/cli/test', import.meta.url))],
      {
        from: 'user',
      },
    )
    await expect(create).rejects.toMatchObject({ code: 'cli/usage' })
  })
})
