import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { systemRandom } from '@askee/core'
import { createIdentity, createOwnerRoot, signAdoption } from '@askee/keys'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { forgeShare } from '../../../packages/keys/test/support/forge-share.ts'
import { askee, runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import { AgentMeshFixture, waitForCondition } from '../../fixtures/mesh.ts'

const DEADLINE_MS = 1_200_000

let mesh = new AgentMeshFixture()
beforeEach(() => {
  mesh = new AgentMeshFixture()
})
afterEach(() => mesh.stop())

const inMesh = (name: string): string => join(mesh.directory, name)
const root = async (...args: string[]) =>
  JSON.parse((await runAskeeInReusedProcess(['keys', 'root', ...args, '--json'])).stdout)
const given = (...files: string[]) => files.flatMap((file) => ['--share', file])

describe('askee keys root', () => {
  it(
    'KEY-1 revokes a lost node using three of the five shares, after which peers reject the node’s stolen keys',
    async () => {
      const friend = await mesh.start('friend')
      const lost = await mesh.start('lost', friend.addresses)
      const data = ['--data', inMesh('lost')]
      const made = await root('create', inMesh('shares'), ...data)
      expect(made).toMatchObject({ node: lost.node, threshold: 3 })
      const files: string[] = made.files
      expect(files).toHaveLength(5)
      expect((await lost.client.keys()).root).toMatchObject({ root: made.root })
      expect((await askee(['keys', 'list', ...data])).stderr).toContain(made.root)
      expect((await root('create', inMesh('shares'), ...data)).error.code).toBe('cli/usage')
      const adopted = (await lost.client.auditLog()).entries.find(
        ({ action }) => action === 'key.root-adopted',
      )
      expect(adopted?.content).toEqual({ root: made.root })

      // The machine and all its data are lost.
      await lost.stop()
      const document = inMesh('void')
      const sign = (...shares: string[]) => root('void', document, ...given(...shares))
      expect((await sign(files[0]!, files[1]!)).error.code).toBe('keys/shares-too-few')
      const typed = inMesh('typed')
      const text = /^share (.+)$/m.exec(readFileSync(files[4]!, 'utf8'))?.[1] as string
      writeFileSync(
        typed,
        text.replace(/^./, (first) => (first === 'Z' ? 'Y' : 'Z')),
      )
      expect((await sign(files[0]!, files[1]!, typed)).error.code).toBe('keys/share-damaged')
      writeFileSync(typed, `${text.toLowerCase().replaceAll('-', ' ')}\n`)
      expect(await sign(files[0]!, files[2]!, typed)).toMatchObject({ node: lost.node, reason: 'lost' })

      const other = await mesh.start('other', friend.addresses)
      await waitForCondition('met', async () => (await other.client.status()).peers.includes(friend.node))
      const published = await root('publish', document, '--data', inMesh('friend'))
      expect(published).toMatchObject({ node: lost.node, root: made.root })
      const refused = async () =>
        (await other.client.peerKeys(lost.node, 'known')).keys.map(({ code }) => code)
      await waitForCondition('told', async () =>
        (await refused()).every((code) => code === 'keys/identity-revoked'),
      )

      // A thief starts an agent from the stolen disk. The node's former peers reject it.
      const thief = await mesh.start('lost', [...friend.addresses, ...other.addresses])
      expect(thief.node).toBe(lost.node)
      const asked = await other.client.peerKeys(lost.node, 'ask').catch(() => undefined)
      expect(new Set(asked?.keys.map(({ code }) => code) ?? [])).not.toContain(null)
      expect(new Set(await refused())).toEqual(new Set(['keys/identity-revoked']))
      // A node that has received the revocation stores it, so no other peer needs to repeat it.
      await friend.stop()
      await other.stop()
      const again = await mesh.start('other')
      const known = await again.client.peerKeys(lost.node, 'known')
      expect(new Set(known.keys.map(({ code }) => code))).toEqual(new Set(['keys/identity-revoked']))
    },
    DEADLINE_MS,
  )

  it(
    'KEY-1 adds a second node under the root, and rejects mismatched shares',
    async () => {
      const [one, two] = [await mesh.start('one'), await mesh.start('two')]
      const first = await root('create', inMesh('a'), '--data', inMesh('one'))
      const twoOfTwo = ['--shares', '2', '--threshold', '2', '--data', inMesh('two')]
      expect((await root('create', ...twoOfTwo)).error.code).toBe('cli/usage')
      // With --print the shares are not written to disk.
      const another = await root('create', '--print', ...twoOfTwo)
      writeFileSync(inMesh('other-share'), another.shares[0])
      const [a, b, c] = first.files as [string, string, string]
      const certify = (...shares: string[]) =>
        root('certify', inMesh('adopted'), ...given(...shares), '--data', inMesh('two'))
      expect((await certify(a, b, inMesh('other-share'))).error.code).toBe('keys/shares-mixed')
      expect((await two.client.keys()).root?.root).toBe(another.root)
      expect(await certify(a, b, c)).toMatchObject({ root: first.root, node: two.node })
      expect((await two.client.keys()).root?.root).toBe(first.root)

      const sign = (...more: string[]) => root('void', inMesh('void'), ...given(a, b, c), ...more)
      expect((await sign('--node', two.node)).error.code).toBe('keys/not-adopted')
      const both = ['--adoption', inMesh('adopted')]
      expect((await sign(...both)).error.message).toContain('--node')
      expect(await sign(...both, '--node', two.node)).toMatchObject({ node: two.node })
      // By default the node that the shares name is revoked.
      rmSync(inMesh('void'))
      expect(await sign()).toMatchObject({ node: one.node })
    },
    DEADLINE_MS,
  )

  it(
    'KEY-1 identifies a forged share when more shares than the threshold are given',
    async () => {
      const owner = createIdentity(systemRandom)
      const split = await createOwnerRoot({ total: 5, threshold: 3 }, systemRandom)
      const adoption = Buffer.from(signAdoption(owner, split.root.id, Date.now())).toString('base64')
      const files = split.shares.map((share, i) => {
        const file = inMesh(`share-${i + 1}`)
        writeFileSync(
          file,
          `share ${i === 1 ? forgeShare(share, (body) => (body[30]! ^= 1)) : share}\nadoption ${adoption}\n`,
        )
        return file
      })
      const [a, wrong, c, d] = files as [string, string, string, string]
      expect((await root('void', inMesh('void'), ...given(a, wrong, c))).error.code).toBe('keys/shares-wrong')
      const { stdout, stderr } = await askee([
        'keys',
        'root',
        'void',
        inMesh('void'),
        ...given(a, wrong, c, d),
      ])
      expect(stdout).toContain(owner.id)
      expect(stderr).toContain(`${wrong} is forged`)
    },
    DEADLINE_MS,
  )
})
