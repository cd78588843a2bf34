import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { raiseNestedSandboxPriority } from '../../../packages/sandbox/test/support/sandbox-priority.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE,
} from '../../fixtures/mesh.ts'
import { PythonEnvironment } from './environment.ts'

const GUIDE = readFileSync(new URL('../../../docs/researchers/machine-learning.md', import.meta.url), 'utf8')
const GUIDE_PACKAGES = /^pip install (\w.*)/m.exec(GUIDE)?.[1]?.split(' ') ?? []
/** It has more tokens than the model keeps, and its topic changes after the first 128. */
const LONG_TEXT = 'A cat sleeps on the sofa. '.repeat(20) + 'Interest rates rose again. '.repeat(40)
/** Continues the guide's example. */
const EMBED_LONG_TEXT = `
ids = list(tokenizer.encode("${LONG_TEXT}").ids)
[[vector]] = askee.map(embed, [[ids]], files=["weights.npz"], f=1).values()
Path("vector.json").write_text(json.dumps(vector.tolist()))
`
const mesh = new AgentMeshFixture()
let python: PythonEnvironment
let requester: InProcessAgent
let liar: InProcessAgent

/** Runs the script under a heading of the guide and then `moreCode`, and expects the output that the guide shows. */
async function expectExample(heading: string, moreCode = ''): Promise<void> {
  const [, section = ''] = GUIDE.split(`\n## ${heading}\n`)
  const [, code = '', output] = /```python\n(.*?)```\s+```text\n(.*?)```/s.exec(section) ?? []
  writeFileSync(join(mesh.directory, 'example.py'), code + moreCode)
  expect(await python.run('-W', 'error:item ', 'example.py')).toBe(output)
}

async function embedLongText(): Promise<number[]> {
  await expectExample('Embeddings', EMBED_LONG_TEXT)
  return JSON.parse(readFileSync(join(mesh.directory, 'vector.json'), 'utf8'))
}

// At idle priority, tasks would hardly advance on a busy computer.
beforeAll(() => raiseNestedSandboxPriority(1000))

describe('the guide to machine learning', { timeout: 1_800_000 }, () => {
  beforeAll(async () => {
    python = new PythonEnvironment(mesh.directory, [...GUIDE_PACKAGES, 'pillow'], 'science')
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

  it('CMP-23 embeds a long text as ONNX Runtime does, with the latest tokenizers and one before 1.0', async () => {
    const withLatest = await embedLongText()
    python.install(['transformers', 'onnxruntime', 'tokenizers<1'])
    const withEarlier = await embedLongText()
    const script = join(import.meta.dirname, 'reference_embedding.py')
    const reference: number[] = JSON.parse(await python.run(script, LONG_TEXT))
    const expected = reference.map((value) => expect.closeTo(value, 5))
    expect(withLatest).toEqual(expected)
    expect(withEarlier).toEqual(expected)
  })

  it('CMP-23 gives advice that works in the real sandbox', async () => {
    await expect(python.runTestScripts('learning')).resolves.toBe('')
  })
})
