import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE,
} from '../../fixtures/mesh.ts'
import { PythonEnvironment } from './environment.ts'

const GUIDE = readFileSync(new URL('../../../docs/researchers/machine-learning.md', import.meta.url), 'utf8')
/** The guide says that its tokenizer needs Python 3.11. */
const hasTokenizer =
  spawnSync('python3', ['-c', 'import sys; sys.exit(sys.version_info < (3, 11))']).status === 0
const mesh = new AgentMeshFixture()
let python: PythonEnvironment
let requester: InProcessAgent
let liar: InProcessAgent

/** Runs the script under a heading of the guide, and expects the output that the guide shows. */
async function expectExample(heading: string): Promise<void> {
  const [, section = ''] = GUIDE.split(`\n## ${heading}\n`)
  const [, code = '', output] = /```python\n(.*?)```\s+```text\n(.*?)```/s.exec(section) ?? []
  writeFileSync(join(mesh.directory, 'example.py'), code)
  expect(await python.run('-W', 'error:item ', 'example.py')).toBe(output)
}

describe('the guide to machine learning', { timeout: 1_800_000 }, () => {
  beforeAll(async () => {
    const packages = /^pip install (\w.*)/m.exec(GUIDE)?.[1]?.split(' ') ?? []
    python = new PythonEnvironment(mesh.directory, [...(hasTokenizer ? packages : []), 'pillow'], 'science')
    requester = await mesh.host('requester')
    const honest = await Promise.all(['a', 'b'].map((name) => mesh.start(name, requester.addresses)))
    liar = await mesh.hostLiar('liar', requester.addresses)
    for (const volunteer of [...honest, liar])
      await grantTestConsent(volunteer, requester, { ramMbMax: 2048 })
    await requester.client.createInvitation({ purpose: TEST_CONSENT_PURPOSE, kinds: ['scientific-compute'] })
  }, 900_000)
  afterAll(() => mesh.stop())

  // This example runs first, because a liar that has been caught gets no more tasks.
  it('CMP-23 trains by averaging although a volunteer lies', async () => {
    await expectExample('Training by averaging')
    const { client } = requester
    const campaigns = await Promise.all((await client.campaigns()).map(({ id }) => client.overview(id)))
    const nodes = campaigns.flatMap(({ accused }) => accused.map(({ node }) => node))
    expect(new Set(nodes)).toEqual(new Set([liar.node]))
  })

  it('CMP-23 searches parameters, and ends with a usable forest', () => expectExample('A parameter search'))

  it.runIf(hasTokenizer)('CMP-23 computes embeddings with a model that is downloaded by name', () =>
    expectExample('Embeddings'),
  )

  it('CMP-23 gives advice that works in the real sandbox', async () => {
    await expect(python.runTestScripts('learning')).resolves.toBe('')
  })
})
