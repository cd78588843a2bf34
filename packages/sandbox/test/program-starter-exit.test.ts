import { spawn, spawnSync } from 'node:child_process'
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, vi } from 'vitest'

describe.runIf(process.platform === 'linux')('a program started by the helper process', () => {
  it('SBX-5 exits if the process that requested it is killed, even while the program is starting', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'askee-starter-'))
    const program = join(folder, 'cat')
    copyFileSync('/bin/cat', program)
    const source = new URL('../src/native/program-starter.ts', import.meta.url)
    const text = `
      import { ProgramStarter } from '${source}'
      const starter = new ProgramStarter()
      for (let count = 0; count < 4; count++) starter.start('${program}', { onStart() {}, onExit() {} })
      setInterval(() => {}, 1000)`
    const isThere = (): boolean => spawnSync('pgrep', ['-f', program]).status === 0
    for (let turn = 0; turn < 12; turn++) {
      const child = spawn(process.execPath, ['--input-type=module', '--eval', text], { stdio: 'ignore' })
      await vi.waitFor(() => expect(spawnSync('pgrep', ['-x', '-f', program]).status).toBe(0), 60_000)
      await new Promise((resolve) => setTimeout(resolve, turn))
      child.kill('SIGKILL')
    }
    await expect.poll(isThere).toBe(false)
    rmSync(folder, { recursive: true })
  })
})
