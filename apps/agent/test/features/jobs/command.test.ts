import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { type AskeeRunOutcome, spawnAskeeRun } from '../../../src/features/jobs/command.ts'
import { JobFolder } from '../../../src/features/jobs/folder.ts'

let folder: JobFolder
beforeEach(async () => {
  folder = new JobFolder(mkdtempSync(join(tmpdir(), 'askee-job-')))
  await folder.add('program', 'task.py', Readable.from([]))
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(folder.path, { recursive: true, maxRetries: 5 })
})

/** Runs a script in place of `askee run`. */
function run(script: string, signal = new AbortController().signal): Promise<AskeeRunOutcome> {
  const runner = [process.execPath, '--eval', script, '--']
  return spawnAskeeRun({ runner, folder, outputDir: 'trial', options: [], args: [], signal })
}

describe('the askee run process of a job', () => {
  it('DSH-1 is configured to exit with the agent', async () => {
    vi.stubEnv('ASKEE_ENDS_WITH_STARTER', undefined)
    expect(await run('console.log(process.env.ASKEE_ENDS_WITH_STARTER)')).toMatchObject({ output: '1\n' })
  })

  it('DSH-1 stops without waiting for a child process that is still downloading', async () => {
    const server = createServer().listen(0, '127.0.0.1')
    await once(server, 'listening')
    const download = `net.connect(${(server.address() as AddressInfo).port}, '127.0.0.1').resume()`
    const abort = new AbortController()
    const outcome = run(
      `child_process.spawn(process.execPath, ['--eval', ${JSON.stringify(download)}], { stdio: 'inherit' })`,
      abort.signal,
    )
    const [socket] = (await once(server, 'connection')) as [Socket]
    socket.on('error', () => undefined)
    onTestFinished(() => {
      socket.destroy()
      server.close()
    })
    abort.abort()
    expect(await outcome).toMatchObject({ succeeded: false })
  })
})

describe('the results of a job', () => {
  it.skipIf(process.platform === 'win32')(
    'DSH-1 can be archived even if a file name starts like a Windows drive letter',
    async () => {
      mkdirSync(join(folder.path, 'results'))
      writeFileSync(join(folder.path, 'results', 'a:1.csv.out'), 'result')
      expect((await buffer(await folder.archive())).includes('a%3A1.csv.out')).toBe(true)
    },
  )
})
