import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { silentLogger, systemClock, systemRandom, systemTimers } from '@askee/core'
import { agentPaths } from '@askee/data-directory'
import { afterAll, expect, it } from 'vitest'
import { openUpdateService } from '../../../src/features/updates/service.ts'
import type { AgentContext } from '../../../src/runtime/context.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-releases-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/** A fake updater. It reports a new version once the file `go` exists, and creates the file `ended` when it exits. */
const UPDATER = `
const { existsSync, writeFileSync } = require('node:fs')
const looking = setInterval(() => {
  if (!existsSync('go')) return
  clearInterval(looking)
  console.log(JSON.stringify({ newest: '99.0.0', isNewer: true, notes: '', installs: false }))
}, 10)
process.once('exit', () => writeFileSync('ended', ''))
`

it('UPD-1 discards the result of a running update check when the user turns checks off', async () => {
  const program = `process.chdir(${JSON.stringify(folder)});${UPDATER}`
  const releases = openUpdateService({
    init: { dataDirectory: folder, updater: [process.execPath, '-e', program, '--'] },
    paths: agentPaths(folder),
    secrets: { sealing: { key: systemRandom.bytes(32) } },
    clock: systemClock,
    timers: systemTimers,
    random: systemRandom,
    logger: silentLogger,
  } as unknown as AgentContext)
  releases.set('daily')
  releases.set('never')
  writeFileSync(join(folder, 'go'), '')
  await expect.poll(() => existsSync(join(folder, 'ended'))).toBe(true)
  await setTimeout(500)
  expect(releases.view()).toMatchObject({ look: 'never', newest: null })
})
