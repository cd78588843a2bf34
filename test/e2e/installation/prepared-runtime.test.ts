import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { installPackage } from '../../fixtures/package.ts'

describe.skipIf(process.platform === 'win32')('the installed package', () => {
  it("M-35 keeps Python's preparation valid while Node's compile cache grows", () => {
    const prefix = installPackage()
    const readBuild = (): string =>
      JSON.parse(execFileSync(join(prefix, 'bin/askee'), ['runtime', '--json'], { encoding: 'utf8' })).build
    const before = readBuild()
    const added = mkdtempSync(join(prefix, 'lib/node_modules/askee/lib/program/compiled/entry-'))
    onTestFinished(() => rmSync(added, { recursive: true }))
    expect(before).toMatch(/^[0-9a-f]{64}$/)
    expect(readBuild()).toBe(before)
  })
})
