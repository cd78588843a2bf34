import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { connect } from '../../../apps/cli/src/api.ts'
import { askee } from '../../fixtures/askee.ts'
import { verifyOffline } from '../../fixtures/records.ts'
import { RUN_COMMAND_TIMEOUT_MS, RunCommandFixture } from '../../fixtures/run-fleet.ts'

let fleet: RunCommandFixture

beforeAll(async () => {
  // f = 1: two equal answers decide, so two honest nodes outvote the liar.
  fleet = await RunCommandFixture.start(2, 1)
}, RUN_COMMAND_TIMEOUT_MS)

afterAll(() => fleet?.stop(), RUN_COMMAND_TIMEOUT_MS)

async function expectReplayToCompare(words: readonly string[]): Promise<void> {
  const replay = () => askee(['run', '--local', '--task', 'one.txt', ...words])
  expect(await replay()).toMatchObject({ code: 0 })
  writeFileSync(join(fleet.folder, 'out of words.c/one.txt.files/made/count.txt'), '7')
  expect(await replay()).toMatchObject({ code: 1, stderr: expect.stringContaining('count.txt differs') })
}

async function expectVerifiableRecord(): Promise<void> {
  const { client, node, addresses } = fleet.requester
  const [{ id = '' } = {}] = await client.campaigns()
  const [record, unpacked] = [join(fleet.folder, 'record.zip'), join(fleet.folder, 'unpacked')]
  const invitation = await client.createInvitation({ purpose: 'another', kinds: ['scientific-compute'] })
  expect(await askee(['record', id, '--data', fleet.data, '--output', record])).toMatchObject({ code: 0 })
  const agent = await connect({ data: fleet.data })
  const saved = await agent.record(id, { output: join(fleet.folder, 'small.zip'), maxInputMb: 0 })
  expect(saved).toMatchObject({ tasks: 3, signer: node })
  await fleet.deleteAgents()

  const checked = await verifyOffline(record, '--all', '--signer', node)
  expect(checked, checked.stderr).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/receipts, signed by 2 keys.*all 3 results/s),
  })
  const supplied = await verifyOffline(saved.path, '--inputs', join(fleet.folder, 'texts'))
  expect(supplied, supplied.stdout).toMatchObject({ code: 0 })

  execFileSync('python3', ['-m', 'zipfile', '--extract', record, unpacked])
  const index = readFileSync(join(unpacked, 'index/0001.jsonl'), 'utf8')
  const decoded = [...index.matchAll(/"(?:manifest|document|frame)":"(.*?)"/g)].map(([, text = '']) =>
    atob(text),
  )
  const everything = [readFileSync(record, 'latin1'), ...decoded].join('\n')
  expect(everything).toContain('one.txt')
  for (const secret of [`${tmpdir()}/askee`, '127.0.0.1', '/ip4/', ...addresses, invitation.id])
    expect(everything.includes(secret), secret).toBe(false)

  writeFileSync(join(unpacked, 'results/one.txt.files/made/count.txt'), '7')
  expect(await verifyOffline(unpacked)).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('task one.txt: '),
  })
}

describe('askee run', () => {
  it(
    'CMP-9 CMP-24 gives the same bytes as a local run despite a cheating node, and a record that anybody can verify',
    async ({ skip }) => {
      const words = await fleet.compareWithNative('words.c')
      if (words === undefined) return skip('no compiler for C here')
      // The same command again has nothing left to send.
      const { client } = fleet.requester
      const sent = (await client.campaigns()).length
      expect(await fleet.run(...words)).toMatchObject({ code: 0 })
      expect(await client.campaigns()).toHaveLength(sent)
      await expectReplayToCompare(words)
      await expectVerifiableRecord()
    },
    RUN_COMMAND_TIMEOUT_MS,
  )
})
