import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { createControlClient } from '@askee/client'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { toolchainCachePath } from '../../../packages/toolchain/src/cache.ts'
import { SimulatedInternet } from '../../fixtures/internet/internet.ts'
import { Machines, type Running } from '../../fixtures/internet/machines.ts'
import { grantTestConsent, waitForCondition } from '../../fixtures/mesh.ts'
import { installPackage } from '../../fixtures/package.ts'

const ROOT = join(import.meta.dirname, '../../..')
const README = readFileSync(join(ROOT, 'README.md'), 'utf8')
const GUIDE = readFileSync(join(ROOT, 'docs/install.md'), 'utf8')
const SECTION = /^## Use two computers$(.*?)^## /ms.exec(GUIDE)?.[1] ?? ''
const COMMANDS = SECTION.match(/^askee .*/gm) ?? []
const CODE = /\w{4}-\w{4}-\w{4}/
const HOSTS = { desk: 'public1', attic: 'public2', neighbor: 'public3' } as const
type Machine = keyof typeof HOSTS
const MACHINES = Object.keys(HOSTS) as Machine[]

/** Three computers on one switch, with private addresses and no router. */
class Home extends Machines<Machine> {
  readonly net = new SimulatedInternet({ hosts: 3, homes: 0 })

  protected override environment(): Record<string, string> {
    return { ASKEE_CACHE: toolchainCachePath() }
  }

  /** Starts a command in a terminal of 80 by 24, on a computer with its own host name and the default rules. */
  type(machine: Machine, command: string): Running {
    const shell = `hostname ${machine}; stty cols 80 rows 24; ${command}`
    return this.start(machine, `env -u ASKEE_UNATTENDED unshare --uts script -qec '${shell}' /dev/null`)
  }

  clientOf(machine: Machine) {
    return createControlClient(this.path(`${machine}/.local/share/askee/control.sock`))
  }
}

/** The text that a terminal of 80 by 24 still shows, with all white space collapsed. */
function lastScreen(output: string): string {
  const lines = stripVTControlCharacters(output).split(/\r*\n/)
  const rows = lines.flatMap((line) => line.match(/.{1,80}/gu) ?? [''])
  return rows.slice(-24).join(' ').replace(/\s+/g, ' ')
}

async function answer(running: Running, question: RegExp, text: string): Promise<void> {
  await running.prints(question)
  running.child.stdin?.write(`${text}\n`)
}

async function finish({ ended }: Running, expected = 0): Promise<string> {
  const { code, output } = await ended
  expect(code, output).toBe(expected)
  return lastScreen(output)
}

describe.skipIf(SimulatedInternet.skipReason())('two computers in a home', () => {
  let at: Home

  beforeAll(async () => {
    at = new Home(HOSTS)
    for (const [i, machine] of MACHINES.entries())
      await at.run(
        machine,
        `ip addr flush dev eth0; ip addr add 192.168.7.${i + 1}/24 dev eth0; ip route add default dev eth0`,
      )
    // The package and the compiler are downloaded outside the namespaces, which have no internet.
    mkdirSync(at.path('prefix/bin'), { recursive: true })
    symlinkSync(join(installPackage(), 'bin/askee'), at.path('prefix/bin/askee'))
    execFileSync(at.path('prefix/bin/askee'), [
      'cc',
      '-o',
      at.path('warm.wasm'),
      at.write('warm.c', 'int main() {}'),
    ])
  }, 900_000)

  afterAll(async () => {
    await Promise.allSettled(MACHINES.map((machine) => at.run(machine, 'askee stop')))
    await at.remove()
  })

  it('CLI-3 a script, and a user who declines to start the agent, get the error and exit code 3', async () => {
    for (const command of ['askee why > /dev/null', 'askee why --json'])
      expect(await finish(at.type('desk', command), 3)).toMatch(/^askee: .*no agent answers/)
    const asked = at.type('desk', 'askee why')
    await answer(asked, /Start it in the background/, 'n')
    expect(await finish(asked, 3)).toContain('no agent answers')
  })

  it("CLI-3 DSK-9 the guide's six commands run a C program on the other computer, and on no neighbor", async () => {
    expect(COMMANDS).toHaveLength(6)
    const [pair = '', joinDesk = '', resume = '', create = '', compile = '', run = ''] = COMMANDS
    await at.run('neighbor', 'askee start')
    const pairing = at.type('desk', pair)
    await answer(pairing, /Start it in the background/, '')
    const code = await pairing.prints(CODE)
    expect(await at.run('neighbor', `askee join ${code.slice(0, 4)}-0000-0000`, 1)).toContain('mistyped')

    const joining = at.type('attic', joinDesk.replace(CODE, code))
    await answer(joining, /Start it in the background/, '')
    await answer(joining, /Type yes/, 'yes')
    expect(await finish(joining)).toMatch(/"desk" .* asks to use this computer.*there as "attic".*You agreed/)
    await finish(at.type('attic', resume))

    expect(await at.run('neighbor', `askee join ${code}`, 1)).toContain('used')
    const client = at.clientOf('neighbor')
    const { node } = await at.clientOf('desk').status()
    await grantTestConsent(
      { client },
      { node, client: null },
      {
        purpose: 'My own jobs',
        ramMbMax: 2048,
      },
    )
    const isRefused = async () => (await client.participation()).projects[0]?.status === 'invitation-needed'
    await waitForCondition('the neighbor is refused', isRefused)

    await answer(pairing, /"attic" has joined.*example job/s, '')
    expect(await finish(pairing)).toMatch(/1565927.*There are 5761455 primes/s)
    for (const command of [create, compile]) await finish(at.type('desk', command))
    expect(await finish(at.type('desk', run))).toMatch(/\d+ numbers, mean/)
    await expect
      .poll(async () => (await at.clientOf('attic').status()).worker.completed)
      .toBeGreaterThanOrEqual(5)
    expect((await client.status()).worker).toMatchObject({ completed: 0, leases: [] })
  })

  it('CLI-3 the computers work together again after both were stopped and started', async () => {
    for (const machine of ['desk', 'attic'] as const) await at.run(machine, 'askee stop && askee start')
    at.write('desk/my-task/numbers.txt', '1 2 3\n')
    expect(await finish(at.type('desk', COMMANDS.at(-1) ?? ''))).toContain('3 numbers, mean 2.0')
  })

  it('DSK-9 Ctrl-C ends the code', async () => {
    const pairing = at.type('desk', 'exec askee pair')
    await answer(pairing, /Ctrl-C ends/, '\x03')
    await finish(pairing, 1)
    expect(await at.run('neighbor', `askee join ${await pairing.prints(CODE)}`, 1)).toContain('expired')
  })

  it("CLI-3 the README's invitation works in one terminal", async () => {
    onTestFinished(
      async () =>
        void (await at.run('neighbor', 'askee stop --data volunteer; askee stop --data researcher')),
    )
    await at.run('neighbor', `ln -s ${ROOT}/packages . && cp ${ROOT}/LICENSE-* .`)
    for (const command of README.match(/^askee .* --data .*/gm) ?? []) {
      const running = at.type('neighbor', command)
      if (command.startsWith('askee join')) await answer(running, /Type yes/, 'yes')
      await finish(running)
    }
    expect(readdirSync(at.path('neighbor/answers'))).toContain('LICENSE-MIT.out')
  })

  it('CLI-1 invite create ends with its warnings, the next step and a link on one screen', async () => {
    const inviting = at.type(
      'desk',
      'askee invite create --private --purpose "counting words" --png code.png',
    )
    await answer(inviting, /Enter for none/, '')
    expect(await finish(inviting)).toMatch(
      /code\.png.*is a secret.*your own network.*askee run.*ASKEE:\/\/JOIN/,
    )
  })
})
