import { execFileSync } from 'node:child_process'
import { appendFileSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ControlClient } from '@askee/client'
import { digestOf, utf8 } from '@askee/core'
import { afterAll, describe, expect, it } from 'vitest'
import { MAX_INPUT_BYTES, readInputs, sendInputs } from '../src/campaign/inputs.ts'
import { emit } from './context.ts'

const directory = mkdtempSync(join(tmpdir(), 'askee-inputs-'))
afterAll(() => rmSync(directory, { recursive: true }))

function file(name: string, content: string | Uint8Array): string {
  const path = join(directory, name)
  writeFileSync(path, content)
  return path
}

/** A mock agent that stores blocks and reports the given storage limit. */
function agent(maxBytes = 2 ** 30) {
  const blocks = new Map<string, Uint8Array>()
  const client = {
    status: async () => ({ storage: { bytes: 0, maxBytes } }),
    sendBlock: async (digest: string, length: number, pieces: AsyncIterable<Uint8Array>) => {
      const parts: Uint8Array[] = []
      for await (const piece of pieces) parts.push(piece)
      const bytes = Buffer.concat(parts)
      expect([bytes.byteLength, digestOf(bytes)]).toEqual([length, digest])
      blocks.set(digest, bytes)
    },
  }
  return { blocks, client: client as unknown as ControlClient }
}

describe('input files', () => {
  // Windows has no adjustable limit on open files.
  it.skipIf(process.platform === 'win32')('CLI-1 are opened one at a time', () => {
    const paths = Array.from({ length: 300 }, (_, i) => file(`many ${i}`, new Uint8Array(20_000).fill(i)))
    const list = file('list.json', JSON.stringify(paths))
    const module = new URL('../src/campaign/inputs.ts', import.meta.url).href
    const code = `const { readInputs } = await import('${module}')
      const { readFileSync } = await import('node:fs')
      const inputs = await readInputs(JSON.parse(readFileSync(process.argv[1], 'utf8')), () => {})
      console.log(new Set(inputs.map(({ digest }) => digest)).size)`
    const shell = 'ulimit -n 64; exec "$0" --input-type=module -e "$1" "$2"'
    const output = execFileSync('sh', ['-c', shell, process.execPath, code, list], { encoding: 'utf8' })
    expect(output.trim()).toBe('256')
  })

  it('CLI-1 are all checked against the size limit before any of them is read', async () => {
    const small = file('small', 'x')
    const large = file('large one', '')
    truncateSync(large, MAX_INPUT_BYTES + 1)
    await expect(readInputs([small, large], emit)).rejects.toMatchObject({
      code: 'cli/usage',
      message: expect.stringMatching(/large one has 257 MiB; .* is 256 MiB\..* Nothing was sent\./),
    })
    await expect(readInputs([small, directory], emit)).rejects.toThrow(/it is a directory/)
    await expect(readInputs([join(directory, 'none')], emit)).rejects.toThrow(/none: there is no such file/)
  })

  it('CLI-1 are sent inline if small, while identical large files share one upload', async () => {
    const content = new Uint8Array(3_000_000).fill(5)
    const paths = [file('s', 'small'), file('a', content), file('b', content), file('e', '')]
    const { client, blocks } = agent()
    const sent = await sendInputs(client, await readInputs(paths, emit), emit)
    const digest = digestOf(content)
    expect(sent).toEqual([
      { base64: Buffer.from('small').toString('base64') },
      digest,
      digest,
      { base64: '' },
    ])
    expect([...blocks.keys()]).toEqual([digest])
  })

  it('CLI-1 fail to upload if a file shrinks in the meantime or the agent has too little storage', async () => {
    const path = file('changing', new Uint8Array(50_000))
    const inputs = await readInputs([path], emit)
    appendFileSync(path, utf8('more'))
    await sendInputs(agent().client, inputs, emit)
    truncateSync(path, 10)
    await expect(sendInputs(agent().client, inputs, emit)).rejects.toThrow(
      /changing was changed while it was sent/,
    )
    await expect(sendInputs(agent(40_000).client, inputs, emit)).rejects.toThrow(/larger --storage-gb/)
  })
})
