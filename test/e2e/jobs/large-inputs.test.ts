import { spawn } from 'node:child_process'
import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it, onTestFinished } from 'vitest'
import { raiseNestedSandboxPriority } from '../../../packages/sandbox/test/support/sandbox-priority.ts'
import { ASKEE_BIN_PATH, waitForCommandExit } from '../../fixtures/askee.ts'
import { assertOutputs, buildFifths, writeInputs } from '../../fixtures/fifths.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'

/** Enough data for the first task to get a campaign of its own. */
const [INPUTS, INPUT_BYTES] = [4, 35_000_000]

describe.skipIf(process.platform === 'win32')('a job with large inputs', { timeout: 600_000 }, () => {
  it.for(chooseCaseCount(['requester'], ['command', 'requester', 'volunteer']))(
    'CMP-21 loses nothing and sends no task twice if the %s is killed during a transfer',
    async (victim, { skip }) => {
      const mesh = new AgentMeshFixture()
      onTestFinished(() => mesh.stop())
      onTestFinished(raiseNestedSandboxPriority())
      if (!buildFifths(mesh.directory)) skip('no clang for wasm32-wasi')
      writeInputs(mesh.directory, 0, INPUTS, INPUT_BYTES)
      let requester = await mesh.start('requester')
      const volunteer = await mesh.start('volunteer', requester.addresses)
      await grantTestConsent(volunteer, requester, { ramMbMax: 2048, storageGbMax: 2 })
      await requester.client.createInvitation({
        purpose: TEST_CONSENT_PURPOSE,
        kinds: ['scientific-compute'],
      })
      const start = () => {
        const words = 'run fifths.wasm --data requester --f 0 --output-dir out --each in/* -- 0 {}'.split(' ')
        const child = spawn(process.execPath, [ASKEE_BIN_PATH, ...words], { cwd: mesh.directory })
        onTestFinished(() => void child.kill('SIGKILL'))
        return { child, ended: waitForCommandExit(child) }
      }

      let command = start()
      // The command is sending the other inputs by then.
      await waitForCondition('the first input is being downloaded', async () =>
        (await volunteer.client.status()).worker.leases.some(({ state }) => state === 'fetching'),
      )
      if (victim === 'command') {
        command.child.kill('SIGKILL')
        await command.ended
        command = start()
      } else if (victim === 'requester') {
        await requester.kill()
        requester = await mesh.start('requester', volunteer.addresses)
      } else {
        await volunteer.kill()
        await mesh.start('volunteer', requester.addresses)
      }

      const { code, stderr } = await command.ended
      expect(code, stderr).toBe(0)
      expect(stderr).toContain(`of ${INPUTS} results audited`)
      assertOutputs(mesh.directory, INPUTS)
      const campaigns = await requester.client.campaigns()
      expect(campaigns.reduce((sum, { tasks }) => sum + tasks, 0)).toBe(INPUTS)
      expect(new Set(campaigns.map(({ id, job }) => job?.id ?? id)).size).toBe(1)
    },
  )
})
