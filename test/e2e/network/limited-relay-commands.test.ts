import { spawn } from 'node:child_process'
import { expect, it } from 'vitest'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'
import { createIPv4Internet } from '../../fixtures/internet/homes.ts'
import { SimulatedInternet } from '../../fixtures/internet/internet.ts'
import { findKubo, startKubo } from '../../fixtures/internet/kubo.ts'
import { waitForCondition } from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'

const HASH = /(?<=--accept-terms )[0-9a-f]{64}/
const REMEDY = /Tasks cannot pass.*must name a STUN server/

it.skipIf(SimulatedInternet.skipReason())(
  'NET-9 join, lend and a waiting job name the remedy if Kubo yields no direct path',
  async (test) => {
    const command = findKubo() ?? test.skip('Kubo is not installed')
    const at = createIPv4Internet(test)
    const kubo = await startKubo(test, at, command)
    const [{ client }] = await Promise.all([
      at.start('home1', ['--bootstrap', kubo.address]),
      at.start('home2', []),
    ])
    await waitForCondition('a reservation', async () =>
      (await client.status()).addresses.some((one) => one.includes('/p2p-circuit')),
    )
    /** Runs a command until it prints the pattern, and returns the match. */
    const expectOutput = async (host: string, args: string[], pattern: RegExp): Promise<string> => {
      const [program = '', ...onHost] = at.net.on(host)
      const child = spawn(program, [...onHost, process.execPath, ASKEE_BIN_PATH, ...args], {
        env: { ...process.env, HTTPS_PROXY: '', https_proxy: '' },
      })
      test.onTestFinished(() => void child.kill())
      let output = ''
      child.stderr.on('data', (chunk) => {
        output += chunk
      })
      await expect.poll(() => output, { timeout: 90_000 }).toMatch(pattern)
      return pattern.exec(output)?.[0] ?? ''
    }

    const { link, code } = await client.createInvitation({
      purpose: 'corals',
      kinds: ['scientific-compute'],
      private: { site: 'campus' },
    })
    for (const args of [
      ['join', code, '--data', at.dataOf('home2')],
      ['lend', link, '--idle', '10s'],
    ])
      await expectOutput(
        'home2',
        [...args, '--accept-terms', await expectOutput('home2', args, HASH)],
        REMEDY,
      )
    const modules = await compileModules(['echo'])
    test.onTestFinished(() => modules.remove())
    const echo = modules.path('echo')
    await expectOutput(
      'home1',
      ['submit', echo, '--input', echo, '--wait', '--data', at.dataOf('home1')],
      REMEDY,
    )
  },
)
