import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { tryWithoutData } from '../src/install/trial.ts'

it.each([
  ['store/system-too-old', '--version agent doctor agent'],
  ['store/damaged', '--version agent'],
])('OPS-5 a new version whose agent fails with %s is run as: %s', async (code, commands) => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-trial-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const [bin, log] = [join(folder, 'lib/apps/cli/bin'), join(folder, 'log')]
  const script = `#!/usr/bin/env node
    require('node:fs').appendFileSync(${JSON.stringify(log)}, process.argv[2] + ' ')
    if (process.argv[2] === 'agent') console.error('askee: ${code}: no')
    else console.log('1.0.0')`
  mkdirSync(bin, { recursive: true })
  writeFileSync(join(bin, 'askee.js'), script, { mode: 0o755 })
  await expect(tryWithoutData(folder, '1.0.0')).rejects.toThrow(code)
  expect(readFileSync(log, 'utf8').trim()).toBe(commands)
})
