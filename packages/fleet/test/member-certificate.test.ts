import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { createCertificateRequest } from '@askee/keys/authority'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { initAuthority, openAuthority } from '../src/authority/index.ts'
import { parseFleetRoot, verifyFleetCertificate } from '../src/member-certificate.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-member-'))
afterAll(() => rmSync(folder, { recursive: true }))
const member = createIdentity(systemRandom)

async function createFleet(name: string) {
  const init = { directory: join(folder, name), deviceKey: { provider: 'software' } } as const
  await initAuthority({ ...init, name: 'University' })
  const issue = (capability: 'compute' | 'relay') => {
    const request = createCertificateRequest(member, {
      capabilities: [capability],
      hours: 24,
      now: Date.now(),
    })
    return openAuthority(init, (authority) => authority.issue(request, [capability]))
  }
  const root = readFileSync(join(init.directory, 'root.pem'), 'utf8')
  return { root, compute: await issue('compute'), relay: await issue('relay') }
}

describe('the certificate of a fleet’s machine', () => {
  let fleet: Awaited<ReturnType<typeof createFleet>>
  let other: typeof fleet
  beforeAll(async () => {
    fleet = await createFleet('fleet')
    other = await createFleet('other')
  })
  const verify = (chain: string, expected: Partial<Parameters<typeof verifyFleetCertificate>[1]> = {}) =>
    verifyFleetCertificate(chain, { root: fleet.root, node: member.id, now: Date.now(), ...expected })
  const partsOf = ({ compute }: typeof fleet): string[] => compute.pem.split(/(?=-----BEGIN)/)

  it('CMP-16 is valid for its node until it expires', () => {
    const { pem, notAfter } = fleet.compute
    expect(verify(pem)).toBe(notAfter)
    expect(verify(pem, { now: notAfter })).toBeUndefined()
    expect(verify(pem, { node: createIdentity(systemRandom).id })).toBeUndefined()
  })

  it('CMP-16 is invalid if it is from another fleet, for another capability, incomplete or damaged', () => {
    const [[leaf = '', intermediate = ''], [foreign = '']] = [partsOf(fleet), partsOf(other)]
    const damaged = fleet.compute.pem.replace(/\n.{64}\n/, '\n')
    const chains = [other.compute.pem, foreign + intermediate, fleet.relay.pem, leaf, damaged, '']
    expect(chains.map((chain) => verify(chain))).toEqual(chains.map(() => undefined))
  })

  it('CMP-16 cannot stand in for the root, nor can the intermediate’s', () => {
    for (const text of [...partsOf(fleet), 'text'])
      expect(() => parseFleetRoot(text)).toThrow('not a root certificate')
  })
})
