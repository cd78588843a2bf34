import { execFileSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { ProgramStarter } from '../src/native/program-starter.ts'

/** Pipes text through `cat`, and returns its output and how it exited. */
async function cat(starter: ProgramStarter, end: 'input' | 'force') {
  const output = Promise.withResolvers<string>()
  const how = Promise.withResolvers<string>()
  const started = Promise.withResolvers<number>()
  const kill = starter.start('/bin/cat', {
    onStart(pid, stdin, stdout) {
      let text = ''
      stdout.on('data', (chunk: Buffer) => {
        text += chunk
        if (end === 'force') kill()
      })
      stdout.once('close', () => output.resolve(text))
      stdin.write('word')
      if (end === 'input') stdin.end()
      started.resolve(pid)
    },
    onExit: how.resolve,
  })
  return { pid: await started.promise, output: output.promise, how: how.promise }
}

const parentOf = (pid: number): number =>
  Number(execFileSync('ps', ['-o', 'ppid=', '-p', String(pid)], { encoding: 'utf8' }))

describe.runIf(process.platform === 'linux')('a program started by the helper process', () => {
  it('SBX-5 has its own pipes, and its exit is reported however it ends', async () => {
    const starter = new ProgramStarter()
    const both = await Promise.all([cat(starter, 'input'), cat(starter, 'force')])
    expect(await Promise.all(both.map(({ output }) => output))).toEqual(['word', 'word'])
    expect(await Promise.all(both.map(({ how }) => how))).toEqual(['exit code 0', 'signal SIGKILL'])
    const missing = new Promise((resolve) =>
      starter.start('/nowhere', { onStart: () => resolve('started'), onExit: resolve }),
    )
    expect(await missing).toMatch(/ENOENT/)
  })

  it('SBX-5 is reported as ended when the helper dies, and the next program gets a new helper', async () => {
    const starter = new ProgramStarter()
    const started = Promise.withResolvers<number>()
    const given = Promise.withResolvers<string>()
    starter.start('/bin/cat', { onStart: (pid) => started.resolve(pid), onExit: given.resolve })
    const first = parentOf(await started.promise)
    expect(first).not.toBe(process.pid)
    process.kill(first, 'SIGKILL')
    expect(await given.promise).toBe('what started it ended')
    const next = await cat(starter, 'input')
    expect([await next.output, await next.how]).toEqual(['word', 'exit code 0'])
    process.kill(await started.promise)
  })
})
