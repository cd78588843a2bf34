import { execFile, spawn } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { AGENT_VERSION } from '@askee/agent'
import { systemClock, systemRandom } from '@askee/core'
import { chooseCaseCount } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { proposeRelease, proposeRoot, signAndPublish } from '@askee/updates/maintain'
import { loadModule, WORKLOADS } from '@askee/workloads'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { buildReleasedVersion, releasedVersionSkipReason } from '../../fixtures/released.ts'

const run = promisify(execFile)
const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
const TIMEOUT_MS = 600_000
const ROUNDS = chooseCaseCount(4, 20)
/** Whether the campaign hands out no tasks during the updates. Otherwise a short one could end before them. */
const IS_HELD = chooseCaseCount(true, false)
const ROLES = ['root', 'root', 'root', 'targets', 'targets', 'targets', 'snapshot', 'timestamp'] as const
const missing = releasedVersionSkipReason()
const QUOTED_VERSION = new RegExp(`(["'\`])${AGENT_VERSION.replaceAll('.', '[.]')}\\1`, 'g')

/** A version number above this checkout's. */
const newer = (step: number): string => `${Number.parseInt(AGENT_VERSION, 10) + 1}.0.${step}`

/** Submits the same tasks several times. */
async function submit(requester: RunningAgent, times: number): Promise<string> {
  const workload = WORKLOADS.get('primes')!
  const inputs = workload.plan('default').next().value as readonly Uint8Array[]
  const module = await requester.client.putBlock(await loadModule(workload.moduleName))
  const digests = await Promise.all(inputs.map((input) => requester.client.putBlock(input)))
  const { id } = await requester.client.submit({
    purpose: TEST_CONSENT_PURPOSE,
    kind: 'scientific-compute',
    module,
    inputs: Array.from({ length: times }, () => digests).flat(),
    resources: { fuel: '10000000000', memoryBytes: 64 * 1_048_576, outputBytes: 4096, wallTimeMs: 60_000 },
    f: 0,
    deadlineMs: TIMEOUT_MS,
    minReputation: 0,
  })
  return id
}

describe.skipIf(missing !== undefined || process.platform === 'win32')(
  `askee update${missing === undefined ? '' : `: ${missing}`}`,
  () => {
    const mesh = new AgentMeshFixture()
    const home = mesh.directory
    const repository = join(home, 'repository')
    const modules = join(home, 'prefix/lib/node_modules')
    const program = join(modules, 'askee/lib/apps/cli/bin/askee.js')
    const keys = ROLES.map((role) => ({ role, identity: createIdentity(systemRandom) }))
    const askee = (...args: string[]) => run(program, args)
    const update = async (name: string) =>
      JSON.parse((await askee('update', '--json', '--data', join(home, name))).stdout)

    /** Publishes a modified copy of this version under another version number. */
    async function publish(
      version: string,
      change: (folder: string) => void = () => undefined,
    ): Promise<void> {
      const folder = join(home, 'next/package')
      cpSync(join(home, 'package'), folder, { recursive: true })
      const programs = join(folder, 'lib/program')
      const named = ['package.json', 'lib/apps/agent/package.json'].map((file) => join(folder, file))
      for (const file of [...named, ...readdirSync(programs).map((name) => join(programs, name))])
        if (/\.(mjs|json)$/.test(file))
          writeFileSync(file, readFileSync(file, 'utf8').replace(QUOTED_VERSION, `$1${version}$1`))
      change(folder)
      const file = join(home, `askee-${version}.tgz`)
      await run('tar', ['--use-compress-program=gzip -1', '-cf', file, '-C', dirname(folder), 'package'])
      offer(version)
    }

    /** Signs a release. Its package is empty unless `publish` has written it. */
    function offer(version: string): void {
      const file = join(home, `askee-${version}.tgz`)
      writeFileSync(file, '', { flag: 'a' })
      const workshop = { folder: repository, keys, now: systemClock.now() }
      proposeRelease(workshop, [file], 'more of everything', [{ version, text: '- Finish your jobs.' }])
      expect(signAndPublish(workshop)).toEqual([])
    }

    beforeAll(async () => {
      const publicKeys = keys.map(({ role, identity }) => ({ role, publicKey: identity.publicKey }))
      const workshop = { folder: repository, keys, now: systemClock.now() }
      proposeRoot(workshop, publicKeys, repository)
      expect(signAndPublish(workshop)).toEqual([])
      const file = join(home, 'askee.tgz')
      const env = { ...process.env, ASKEE_RELEASE_ROOT: join(repository, 'metadata/1.root.json') }
      await run(process.execPath, [join(ROOT, 'scripts/pack.ts'), file], { cwd: ROOT, env })
      // Every update compresses, copies and syncs all files, so leave out those for other systems.
      const foreign = ['darwin', 'linuxmusl', 'win32'].filter((system) => system !== process.platform)
      await run('tar', [
        ...foreign.map((system) => `--exclude=prebuilds/${system}-*`),
        '-xzf',
        file,
        '-C',
        home,
      ])
      mkdirSync(modules, { recursive: true })
      cpSync(join(home, 'package'), join(modules, 'askee'), { recursive: true })
      // Install as npm would, but reuse the local dependencies.
      const dependencies = /^node-\w+-\w+$|^@napi-rs$/
      for (const name of readdirSync(join(ROOT, 'node_modules')).filter((one) => dependencies.test(one)))
        cpSync(join(ROOT, 'node_modules', name), join(modules, 'askee/node_modules', name), {
          recursive: true,
          // Node's thousands of header files.
          filter: (path) => basename(path) !== 'include',
        })
    }, TIMEOUT_MS)
    afterAll(() => mesh.stop())

    it(
      'UPD-1 STO-2 a running campaign continues after an update from the released version',
      async () => {
        const released = await buildReleasedVersion()
        const before = await mesh.start('requester', [], [], released.main)
        const old = await mesh.start('worker', before.addresses, [], released.main)
        await grantTestConsent(old, before)
        // Without an invitation or a job, the project would not know its volunteer after the update.
        await before.client.changeVolunteer(old.node, { decision: 'approved' })
        await Promise.all([before, old].map((agent) => agent.stop()))

        const requester = await mesh.start('requester', [], [], program)
        const worker = await mesh.start('worker', requester.addresses, [], program)
        const other = await mesh.start('other', requester.addresses)
        await grantTestConsent(other, requester)
        await publish(newer(0))
        const campaign = await submit(requester, ROUNDS)
        const accepted = async () =>
          (await requester.client.campaign(campaign)).tasks.filter(({ state }) => state === 'accepted').length
        await waitForCondition('begun', async () => (await accepted()) > 0)

        expect((await requester.client.campaign(campaign)).state).toBe('running')
        await requester.client.scheduleCampaign(campaign, { held: IS_HELD })
        expect(await update('worker')).toMatchObject({ installed: newer(0) })
        expect(await update('requester')).toMatchObject({ installed: newer(0) })
        for (const { client, node } of [worker, requester])
          expect(await client.status()).toMatchObject({ version: newer(0), node })

        if (IS_HELD) await requester.client.scheduleCampaign(campaign, { held: false })
        const { tasks, accused } = await requester.client.wait(campaign)
        const first = tasks.slice(0, tasks.length / ROUNDS).map(({ result }) => result)
        expect(tasks.map(({ state }) => state)).toEqual(tasks.map(() => 'accepted'))
        expect(tasks.map(({ result }) => result)).toEqual(Array.from({ length: ROUNDS }, () => first).flat())
        expect(accused).toEqual([])
      },
      TIMEOUT_MS,
    )

    it(
      'UPD-1 an interrupted update leaves the old version intact and can be retried',
      async () => {
        await publish(newer(1))
        const agent = await mesh.start('killed', [], ['--control', join(home, 'killed.sock')], program)
        const before = (await agent.client.status()).version
        const killed = spawn(program, ['update', '--data', join(home, 'killed')], { stdio: 'ignore' })
        const ended = new Promise((resolve) => killed.once('exit', resolve))
        await waitForCondition('preparing', async () => existsSync(join(modules, '.askee-next-draft/lib')))
        killed.kill('SIGKILL')
        await ended
        expect((await askee('--version')).stdout).toBe(`${before}\n`)
        await agent.client.restart()
        const isAway = () =>
          agent.client.status().then(
            () => false,
            () => true,
          )
        await waitForCondition('away', isAway)
        await waitForCondition('back', async () => !(await isAway()))
        expect(await agent.client.status()).toMatchObject({ version: before, node: agent.node })
        await agent.client.lookForUpdates('daily')
        await waitForCondition('found', async () => (await agent.client.updates()).newest?.installs === true)
        await agent.client.installUpdate()
        const version = () => agent.client.status().then((status) => status.version, String)
        await waitForCondition('installed', async () => (await version()) === newer(1))
        // The agent's files are private to its user, but the installed program must be readable by all.
        expect(statSync(join(modules, 'askee')).mode & 0o777).toBe(0o755)
      },
      TIMEOUT_MS,
    )

    it(
      'UPD-1 refuses to update an agent that belongs to another installation',
      async () => {
        const agent = await mesh.start('foreign')
        const { version } = await agent.client.status()
        await publish(newer(2))
        await expect(update('foreign')).rejects.toMatchObject({
          stdout: expect.stringContaining('update/other-agent'),
        })
        expect(await agent.client.status()).toMatchObject({ version, node: agent.node })
        expect(existsSync(join(modules, '.askee-next'))).toBe(false)
      },
      TIMEOUT_MS,
    )

    it(
      'UPD-1 if the new version cannot open the data, the update keeps the old version and says why',
      async () => {
        const agent = await mesh.start('careful', [], [], program)
        const { version } = await agent.client.status()
        await publish(newer(3), (folder) => {
          const main = join(folder, 'lib/apps/cli/bin/askee.js')
          const broken = "if (process.argv.includes('--try')) throw new Error('compute.db is too old')\n"
          writeFileSync(main, readFileSync(main, 'utf8').replace('*/\n', `*/\n${broken}`))
        })
        await expect(update('careful')).rejects.toMatchObject({
          stdout: expect.stringMatching(/update\/does-not-run.*compute.db is too old/),
        })
        expect(await agent.client.status()).toMatchObject({ version, node: agent.node })
        expect((await askee('--version')).stdout).toBe(`${version}\n`)
      },
      TIMEOUT_MS,
    )

    it(
      'UPD-1 restores the old version and its data if the new one migrates the data and then fails to start',
      async () => {
        const agent = await mesh.start('restored', [], [], program)
        const { version } = await agent.client.status()
        const { id } = await agent.client.createInvitation({
          purpose: 'primes',
          kinds: ['scientific-compute'],
        })
        const data = JSON.stringify(join(home, 'restored'))
        await publish(newer(4), (folder) => {
          const main = join(folder, 'lib/apps/cli/bin/askee.js')
          const broken = `if (process.argv.includes(${data}) && !process.argv.includes('--try')) {
            process.getBuiltinModule('fs').writeFileSync(${data} + '/consents.db', 'a newer format')
            throw new Error('a bug at start')
          }\n`
          writeFileSync(main, readFileSync(main, 'utf8').replace('*/\n', `*/\n${broken}`))
        })
        await expect(update('restored')).rejects.toMatchObject({
          stdout: expect.stringMatching(/update\/does-not-run.*a bug at start/),
          stderr: expect.stringContaining('restarting the agent'),
        })
        expect(await agent.client.status()).toMatchObject({ version, node: agent.node })
        expect(await agent.client.invitations()).toMatchObject([{ id }])
        expect(readdirSync(modules)).toEqual(['askee'])
        expect(readdirSync(join(home, 'restored/updates'))).not.toContain('before')
      },
      TIMEOUT_MS,
    )

    it(
      'UPD-1 the released command accepts a release with upgrade steps, and shows them',
      async () => {
        offer(newer(5))
        const root = join(repository, 'metadata/1.root.json')
        const args = ['update', '--check', '--root', root, '--data', join(home, 'released')]
        const { stdout } = await run(process.execPath, [(await buildReleasedVersion()).main, ...args])
        expect(stdout).toMatch(/is ready.*Before you upgrade to 1\.0\.5:\n +- Finish your jobs/s)
      },
      TIMEOUT_MS,
    )
  },
)
