import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, join, relative } from 'node:path'
import { AGENT_PROCESS_FILE } from '@askee/client'
import { digestOf, systemRandom } from '@askee/core'
import { createIdentity, publicKeyFromNodeId } from '@askee/keys'
import { locateNativeBinaries } from '@askee/sandbox'
import { loadModule, WORKLOADS } from '@askee/workloads'
import { afterEach, describe, expect, it } from 'vitest'
import { askee } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  waitForCondition,
} from '../../fixtures/mesh.ts'

const mesh = new AgentMeshFixture()
afterEach(() => mesh.stop())

/** Test timeout. It is long because agents and idle-priority tasks run many times slower on a loaded machine. */
const DEADLINE_MS = 900_000
/** Campaign deadline. It is shorter than the test timeout, so that a failing campaign reports its own error. */
const CAMPAIGN_MS = 600_000
const PURPOSE = 'folding of the protein 1ubq'

/** Reads all files under a directory, recursively. */
function filesIn(directory: string): { path: string; bytes: Buffer }[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .map((path) => ({ path, bytes: readFileSync(path) }))
}

/** Returns the runs of at least 24 printable characters, like `strings`. Shorter runs occur by chance in ciphertext. */
function stringsIn(bytes: Buffer): string[] {
  // The name of a file's format is public, and needs only a few printable bytes before it to reach that length.
  const text = bytes.toString('latin1').replaceAll(/askee-[a-z]+-1\n/g, '\n')
  return text.match(/[\x20-\x7e]{24,}/g) ?? []
}

/**
 * Returns the forms in which a node's id and listening ports could appear on disk: as text, and as bytes of a public key or a
 * multiaddr.
 */
function tracesOf({ node, addresses }: RunningAgent): (string | Buffer)[] {
  return [
    node,
    Buffer.from(publicKeyFromNodeId(node)),
    ...addresses.flatMap((address) => {
      const port = Number(address.split('/')[4])
      return [`/tcp/${port}`, Buffer.from([0x04, 127, 0, 0, 1, 0x06, port >> 8, port & 255])]
    }),
  ]
}

async function compute(requester: RunningAgent): Promise<{ outputs: Buffer[]; modules: Buffer[] }> {
  const workload = WORKLOADS.get('primes')!
  const module = Buffer.from(await loadModule(workload.moduleName))
  const inputs = (workload.plan('default').next().value as readonly Uint8Array[]).slice(0, 3)
  const { id } = await requester.client.submit({
    purpose: PURPOSE,
    kind: 'scientific-compute',
    module: await requester.client.putBlock(module),
    inputs: await Promise.all(inputs.map((input) => requester.client.putBlock(input))),
    resources: { fuel: '10000000000', memoryBytes: 64 * 1_048_576, outputBytes: 4096, wallTimeMs: 300_000 },
    f: 0,
    engines: 'any',
    deadlineMs: CAMPAIGN_MS,
    minReputation: 0,
  })
  const { tasks, state } = await requester.client.wait(id)
  expect(state).toBe('finished')
  return { outputs: tasks.map((task) => Buffer.from(task.result!.output, 'base64')), modules: [module] }
}

describe('the data directory', () => {
  it(
    'STO-1 holds no purpose, name, program, result, key, peer or address in plaintext, while the agent runs or after it is killed',
    async () => {
      const requester = await mesh.start('requester')
      const worker = await mesh.start('a', requester.addresses)
      await grantTestConsent(worker, requester, { purpose: PURPOSE })
      const { modules } = await compute(requester)
      const module = modules[0]!
      // Peer records are written after a short delay.
      const nodes = ['requester', 'a']
      const hasPeers = (name: string) => existsSync(join(mesh.directory, name, 'peers', 'mesh.sealed'))
      await waitForCondition('peers written', async () => nodes.every(hasPeers))
      const secrets = [
        PURPOSE,
        'consent.granted',
        'scientific-compute',
        'SQLite format 3',
        module.subarray(0, 64),
        'output_write',
        // The start of a 64-bit little-endian ELF file. The first four bytes alone occur by chance in ciphertext.
        '\x7fELF\x02\x01\x01',
        'wasmtime',
        ...[requester, worker].flatMap(tracesOf),
      ]
      const digest = digestOf(module)
      const names = [digest, ...[requester, worker].map(({ node }) => node)]
      const found = (): string[] =>
        nodes.flatMap((name) =>
          filesIn(join(mesh.directory, name)).flatMap(({ path, bytes }) => {
            const file = relative(mesh.directory, path)
            return [
              ...secrets
                .filter((secret) => bytes.includes(secret))
                .map((secret) => secret.toString('latin1')),
              // The record of the process is plain text, and must name no secret either.
              ...(basename(path) === AGENT_PROCESS_FILE ? [] : stringsIn(bytes)),
              ...names.filter((known) => file.includes(known)),
            ].map((clear) => `${file}: ${clear.slice(0, 40)}`)
          }),
        )
      // Suspend the agents, so that no file is replaced during the scan. Windows has no signal for that.
      if (process.platform !== 'win32') {
        const wakes = [requester, worker].map((agent) => agent.sleep())
        expect(found()).toEqual([])
        for (const wake of wakes) wake()
      }
      await Promise.all([requester, worker].map((agent) => agent.kill()))
      expect(found()).toEqual([])
      if ('warden' in locateNativeBinaries())
        expect(readdirSync(join(mesh.directory, 'a', 'compiled'))).toHaveLength(1)
      // Control: the search finds planted plaintext.
      const planted = `${PURPOSE}, and whatever else`
      writeFileSync(join(mesh.directory, 'a', 'planted'), `\0${planted}\0`)
      writeFileSync(join(mesh.directory, 'a', digest), '')
      expect(found().sort()).toEqual([
        `a/${digest}: ${digest.slice(0, 40)}`,
        `a/planted: ${PURPOSE}`,
        `a/planted: ${planted.slice(0, 40)}`,
      ])
    },
    DEADLINE_MS,
  )

  it(
    'KEY-2 migrates the key seeds of an earlier version and leaves none in plaintext',
    async () => {
      const identity = createIdentity(systemRandom)
      const keys = join(mesh.directory, 'old', 'keys')
      mkdirSync(keys, { recursive: true, mode: 0o700 })
      writeFileSync(join(keys, 'node.key'), identity.exportSeed(), { mode: 0o600 })
      const agent = await mesh.start('old')
      expect(agent.node).toBe(identity.id)
      await agent.kill()
      const seed = Buffer.from(identity.exportSeed())
      for (const { bytes } of filesIn(join(mesh.directory, 'old'))) expect(bytes.includes(seed)).toBe(false)
      expect((await mesh.host('old')).node).toBe(identity.id)
    },
    DEADLINE_MS,
  )

  it(
    'KEY-2 can be protected by a passphrase alone',
    async () => {
      mkdirSync(mesh.directory, { recursive: true })
      const file = join(mesh.directory, 'passphrase')
      writeFileSync(file, 'correct horse battery staple\n', { mode: 0o600 })
      const behind = ['--device-key', 'passphrase', '--passphrase-file', file]
      const first = await mesh.start('behind', [], behind)
      await first.kill()
      const deviceKey = { provider: 'passphrase', passphraseFile: file } as const
      expect((await mesh.host('behind', [], { deviceKey })).node).toBe(first.node)
      await mesh.stopAgents()
      const start = [
        'agent',
        '--data',
        join(mesh.directory, 'behind'),
        '--network',
        'local',
        '--no-mdns',
        '--json',
      ]
      writeFileSync(file, 'another\n')
      expect(JSON.parse((await askee([...start, ...behind])).stdout).error.code).toBe('keys/wrong-passphrase')
      if (process.platform !== 'win32') {
        expect(statSync(join(mesh.directory, 'behind', 'keys')).mode & 0o077).toBe(0)
        chmodSync(file, 0o644)
        expect(JSON.parse((await askee([...start, ...behind])).stdout).error.code).toBe('agent/secret-file')
      }
      expect((await askee([...start, '--device-key', 'passphrase'])).code).toBe(2)
    },
    DEADLINE_MS,
  )

  it(
    'STO-1 is refused if one of its databases was replaced by an older copy',
    async () => {
      const startAndStop = async (): Promise<void> => (await mesh.host('back')).stop()
      await startAndStop()
      const file = join(mesh.directory, 'back', 'consents.db')
      const before = readFileSync(file)
      for (let i = 0; i < 2; i++) await startAndStop()
      writeFileSync(file, before)
      await expect(startAndStop()).rejects.toMatchObject({ code: 'store/rolled-back' })
    },
    DEADLINE_MS,
  )
})
