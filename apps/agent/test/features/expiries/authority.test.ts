import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemRandom } from '@askee/core'
import { HOUR } from '@askee/core/units'
import { createIdentity, type Identity } from '@askee/keys'
import { createCertificateRequest } from '@askee/keys/authority'
import { expect, it, onTestFinished } from 'vitest'
import { runAskeeInReusedProcess } from '../../../../../test/fixtures/askee.ts'
import { listNodeCertificateExpiries } from '../../../src/features/fleet/index.ts'

it("KEY-3 the daily lists warn of a node's certificate, until it is replaced or revoked", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-authority-expiries-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const [directory, request] = [join(folder, 'authority'), join(folder, 'request')]
  const run = (command: string, ...args: string[]) =>
    runAskeeInReusedProcess(['authority', command, directory, ...args, '--device-key', 'software', '--json'])
  const issue = async (node: Identity, hours: number): Promise<string> => {
    writeFileSync(
      request,
      createCertificateRequest(node, { capabilities: ['compute'], hours, now: Date.now() }),
    )
    const { stdout, stderr } = await run('issue', request, join(folder, 'node.pem'), '--allow', 'compute')
    expect(stderr).not.toContain('warning')
    return JSON.parse(stdout).serial
  }
  const [one, other] = [createIdentity(systemRandom), createIdentity(systemRandom)]
  await run('init', '--name', 'University')
  await issue(one, 24)
  const serial = await issue(other, 24)
  const { stderr } = await run('lists')
  for (const { id } of [one, other]) expect(stderr).toContain(`${id} expires on `)
  expect(stderr).toContain('askee keys request FILE --capabilities compute')

  await issue(one, 72)
  await run('revoke', serial, 'ended')
  expect((await run('lists')).stderr).not.toContain('warning')
  const after = (hours: number) => listNodeCertificateExpiries(directory, Date.now() + hours * HOUR)
  expect(await after(31)).toEqual([expect.stringContaining(`${one.id} expires on `)])
  expect(await after(73)).toEqual([expect.stringContaining(`${one.id} expired on `)])
  expect(await after(100)).toEqual([])
})
