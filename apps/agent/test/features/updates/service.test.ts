import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger, systemClock, systemRandom, systemTimers } from '@askee/core'
import { agentPaths, openSecrets } from '@askee/data-directory'
import { afterAll, expect, it, vi } from 'vitest'
import { openUpdateService } from '../../../src/features/updates/service.ts'
import type { AgentContext } from '../../../src/runtime/context.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-releases-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/** The callbacks of the update commands that were started. */
const commands = vi.hoisted((): ((error: null, stdout: string) => void)[] => [])
vi.mock('node:child_process', async (original) => ({
  ...(await original<object>()),
  execFile(_program: string, _args: string[], _options: object, onExit: (typeof commands)[number]) {
    commands.push(onExit)
    return { unref() {} }
  },
}))

it('UPD-1 discards the result of a running update check when the user turns checks off', async () => {
  const releases = openUpdateService({
    init: { dataDirectory: folder, updater: ['askee', 'update'] },
    paths: agentPaths(folder),
    secrets: await openSecrets({ provider: 'software' }, agentPaths(folder), systemRandom),
    clock: systemClock,
    timers: systemTimers,
    random: systemRandom,
    logger: silentLogger,
  } as unknown as AgentContext)
  const output = JSON.stringify({ newest: '99.0.0', isNewer: true, notes: '', installs: false })
  releases.set('daily')
  commands[0]?.(null, output)
  expect(releases.view().newest?.version).toBe('99.0.0')

  releases.set('daily')
  releases.set('never')
  expect(commands).toHaveLength(2)
  commands[1]?.(null, output)
  expect(releases.view()).toMatchObject({ look: 'never', newest: null })
})
