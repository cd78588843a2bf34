import { execSync } from 'node:child_process'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { expect, it, onTestFinished } from 'vitest'
import { compileForWasi } from '../../../packages/wasi/test/programs/compile.ts'
import { SimulatedInternet } from '../../fixtures/internet/internet.ts'
import { Machines } from '../../fixtures/internet/machines.ts'
import { grantTestConsent, waitForCondition } from '../../fixtures/mesh.ts'
import { packPackage } from '../../fixtures/package.ts'

const ROOT = join(import.meta.dirname, '../../..')
const GUIDE = readFileSync(join(ROOT, 'docs/install.md'), 'utf8')
const RECIPE = /^## Use your lab's computers$(.*?)^## /ms.exec(GUIDE)?.[1] ?? ''
const COMMANDS = [...RECIPE.matchAll(/^```sh\n(.*?)\n```$/gms)].flatMap(([, block = '']) => block.split('\n'))
const HOSTS = { researcher: 'public1', a: 'public2', b: 'public3', c: 'public4', unknown: 'public5' } as const
const OWN = ['a', 'b', 'c'] as const
const ALL = ['researcher', ...OWN, 'unknown'] as const
const TASKS = 48

/** Five computers on one switch, with private addresses and no router. */
class LabMachines extends Machines<keyof typeof HOSTS> {
  readonly net = new SimulatedInternet({ hosts: 5, homes: 0 })

  async connect(): Promise<void> {
    for (const [i, machine] of ALL.entries()) {
      const address = `ip addr flush dev eth0; ip addr add 192.168.7.${i + 1}/24 dev eth0`
      await this.run(machine, `${address}; ip route add default dev eth0`)
    }
  }

  clientOf(machine: keyof typeof HOSTS) {
    return createControlClient(this.path(`${machine}/.local/share/askee/control.sock`))
  }
}

it.skipIf(SimulatedInternet.skipReason())(
  "CMP-16 CMP-17 the lab page's six commands run a private job on three machines",
  async ({ skip }) => {
    expect(COMMANDS).toHaveLength(6)
    const [install = '', ownAgent = '', invite = '', agent = '', joinLab = '', run = ''] = COMMANDS
    const program = compileForWasi('words.c') ?? skip('there is no C compiler for WASI')
    const at = new LabMachines(HOSTS)
    onTestFinished(async () => {
      await Promise.allSettled(ALL.map((machine) => at.run(machine, 'askee stop')))
      await at.remove()
    })
    await at.connect()
    writeFileSync(at.path('researcher/count.wasm'), program)
    for (let i = 0; i < TASKS; i++) at.write(`researcher/data/${i}.txt`, `sample${i}\n`)
    cpSync(packPackage(), at.path('askee-test.tgz'))
    // npm needs its registry, so it runs outside the namespaces. All machines share this installation.
    execSync(`${install} --prefer-offline --prefix ${at.path('prefix')}`, { cwd: at.folder })

    await at.run('researcher', ownAgent)
    expect(await at.run('researcher', invite)).toContain('This link is a secret')
    for (const machine of OWN) {
      await at.run(machine, agent)
      cpSync(at.path('researcher/lab.png'), at.path(`${machine}/lab.png`))
      const joining = at.start(machine, `script -qec '${joinLab}' /dev/null`)
      await joining.prints(/Type yes/)
      joining.child.stdin?.write('yes\n')
      expect(await joining.ended).toMatchObject({ code: 0 })
    }
    // A neighbor without the invitation signs a consent for itself.
    const researcher = await at.clientOf('researcher').status()
    const address = researcher.addresses.find((one) => /^\/ip4\/192\.168\.7\.1\/tcp\/\d+\/p2p/.test(one))
    await at.run('unknown', `${agent} --bootstrap ${address}`)
    const client = at.clientOf('unknown')
    await grantTestConsent(
      { client },
      { node: researcher.node, client: null },
      { purpose: 'lab analyses', ramMbMax: 2048 },
    )
    const isRefused = async () => (await client.participation()).projects[0]?.status === 'invitation-needed'
    await waitForCondition('the neighbor is refused', isRefused)

    expect(await at.run('researcher', run)).toMatch(/44 results rest on one of your own computers alone/)
    for (let i = 0; i < TASKS; i++)
      expect(readFileSync(at.path(`researcher/results/${i}.txt.out`), 'utf8')).toBe(`1 sample${i} 1\n`)
    const completed = await Promise.all(
      OWN.map(async (one) => (await at.clientOf(one).status()).worker.completed),
    )
    expect(completed.reduce((sum, count) => sum + count)).toBeLessThan(1.25 * TASKS)
    expect((await client.status()).worker).toMatchObject({ completed: 0, leases: [] })

    const strict = await at.run('researcher', run.replace(' -- ', ' --assurance strict -- '))
    expect(strict).toMatch(/stricter verification.*: 44 tasks, f = 1.*48 of 48 results/s)
  },
)
