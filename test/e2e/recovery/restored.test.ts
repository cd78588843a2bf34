import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, describe, expect, it } from 'vitest'
import { askee, runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import { AgentMeshFixture, grantTestConsent } from '../../fixtures/mesh.ts'

const mesh = new AgentMeshFixture()
afterEach(() => mesh.stop())

const DEADLINE_MS = 300_000

describe('askee data accept-restored', () => {
  it(
    'STO-1 CON-5 lets an agent start on restored data, with all consents inactive',
    async () => {
      const requester = await mesh.host('requester')
      const first = await mesh.host('back')
      await grantTestConsent(first, requester)
      await first.stop()
      const data = join(mesh.directory, 'back')
      copyFileSync(join(data, 'consents.db'), join(mesh.directory, 'copy'))
      const second = await mesh.host('back')
      await second.client.revokeAll('no longer wanted')
      await second.stop()
      copyFileSync(join(mesh.directory, 'copy'), join(data, 'consents.db'))

      const accept = ['data', 'accept-restored', '--data', data, '--json']
      const unasked = await runAskeeInReusedProcess(accept)
      expect([unasked.code, unasked.stderr]).toEqual([2, expect.stringContaining('repeat with --yes')])
      expect(unasked.stderr).toContain('consents.db is older than the version last seen here')
      const accepted = await askee([...accept, '--yes', '--reason', 'a new disk'])
      expect(JSON.parse(accepted.stdout)).toMatchObject({
        node: first.node,
        databases: [{ name: 'consents.db', finding: 'older' }],
        suspended: [expect.any(String)],
      })
      const third = await mesh.host('back')
      expect(await third.client.consents()).toMatchObject([{ phase: 'suspended', live: false }])
      // The old log's checkpoints refer to newer consents, so a new log is started.
      expect((await third.client.status()).audit).toMatchObject({
        alarms: [],
        began: { reason: 'its owner restored older databases' },
      })
      const { entries } = await third.client.auditLog({ limit: 1000 })
      const own = entries.find(({ action }) => action === 'state.accepted')
      expect(own).toMatchObject({ content: { reason: 'a new disk', found: 'consents.db older' } })
      // The command fails while an agent is using the directory.
      expect(JSON.parse((await runAskeeInReusedProcess([...accept, '--yes'])).stdout).error.code).toBe(
        'store/in-use',
      )
    },
    DEADLINE_MS,
  )
})
