import { spawn } from 'node:child_process'
import { dirname } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { ASKEE_BIN_PATH, waitForCommandExit } from '../../fixtures/askee.ts'
import { compileModules } from '../../fixtures/modules.ts'

it.skipIf(process.platform === 'win32')(
  'WSM-12 a task that reads a piped input gets it, or fails',
  async () => {
    const modules = await compileModules(['prefix'])
    onTestFinished(modules.remove)
    const cwd = dirname(modules.file('head.txt', Buffer.from('> ')))
    const run = (options: string) => {
      const line = `printf one | "$0" "$1" run prefix.wasm --local --files head.txt ${options} -- head.txt`
      return waitForCommandExit(spawn('sh', ['-c', line, process.execPath, ASKEE_BIN_PATH], { cwd }))
    }
    expect(await run('')).toMatchObject({ code: 1, stderr: expect.stringContaining('add --each /dev/stdin') })
    expect(await run('--each /dev/stdin')).toMatchObject({ code: 0, stdout: '> one' })
  },
)
