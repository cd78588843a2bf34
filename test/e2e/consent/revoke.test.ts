import { expect, it } from 'vitest'
import { askee } from '../../fixtures/askee.ts'

it('CON-5 askee simulate --scenario revoke reports that revoked tasks leave no files or processes behind', async () => {
  const args = ['simulate', '--scenario', 'revoke', '--nodes', '2', '--rounds', '3', '--json']
  const { stdout, stderr } = await askee(args)
  expect(stdout.trim().split('\n'), stderr).toHaveLength(1)
  const report = JSON.parse(stdout)
  // Check only that the latency is measured; its value needs a quiet machine.
  expect(report).toMatchObject({ scenario: 'revoke', nodes: 2, rounds: 3, recorded: 3, accused: 0 })
  expect(report).toMatchObject({ leftFiles: 0, leftTraces: 0, control: { nodesAccepting: 3 } })
  expect(report.control.files).toBeGreaterThan(0)
  expect(report.killMs.p99).toBeGreaterThan(0)
  expect(report.meshMs.max).toBeGreaterThan(0)
  expect(Object.keys(report.lostLeases)).toContain('consent/revoked')
  if (process.platform === 'linux') expect(report).toMatchObject({ leftProcesses: 0 })
})
