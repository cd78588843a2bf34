import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { controlAddress } from '@askee/client'
import { expect, it } from 'vitest'
import { askee } from '../../../test/fixtures/askee.ts'

/** A stored fraud proof in the first format, against a node that reported a result that it did not compute. */
const PROOF = readFileSync(new URL('fixtures/liar.proof', import.meta.url))
const LIAR = '12D3KooWQT34jYm8oH4XXZQKTUuS2Vvxmcw2Rnv4jq8whhwMN1nR'

it('CMP-8 trust verify checks a fraud proof without an agent', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'askee-trust-proof-'))
  const [socket, file] = [join(directory, 'control.sock'), join(directory, 'liar.proof')]
  const agent = createServer(({ url }, answer) =>
    answer.writeHead(url === `/v1/trust/${LIAR}/proof` ? 200 : 404).end(PROOF),
  )
  await new Promise<void>((resolve) => agent.listen(controlAddress(socket), resolve))
  try {
    expect(await askee(['trust', 'proof', LIAR, file, '--control', socket])).toMatchObject({ code: 0 })
    const { stdout } = await askee(['trust', 'verify', file, '--executor', 'portable', '--json'])
    expect(JSON.parse(stdout)).toMatchObject({ node: LIAR, purpose: 'who can be trusted' })
  } finally {
    agent.close()
    rmSync(directory, { recursive: true })
  }
})
