import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { ARGUMENT_PRINTER_PROGRAM } from '../../../apps/cli/test/run-command.ts'
import { runAskeeAndInterrupt, startAskee } from '../../fixtures/askee.ts'
import { AgentMeshFixture, TEST_CONSENT_PURPOSE } from '../../fixtures/mesh.ts'

it.skipIf(process.platform === 'win32')(
  'CMP-2 askee run resumes its campaign after it and its agent were killed just before the response arrived',
  { timeout: 120_000 },
  async () => {
    const mesh = new AgentMeshFixture()
    onTestFinished(() => mesh.stop())
    const at = (name: string): string => join(mesh.directory, name)
    const agent = await mesh.start('requester')
    writeFileSync(at('p.wasm'), ARGUMENT_PRINTER_PROGRAM)
    const run = [
      'run',
      at('p.wasm'),
      '--sweep',
      'n=1,2',
      '--purpose',
      TEST_CONSENT_PURPOSE,
      '--output-dir',
      at('out'),
    ]

    // Forwards everything but the response to the submission.
    const withheld = Promise.withResolvers<void>()
    const proxy = createServer((command) => {
      const upstream = connect(at('requester/control.sock'))
      let isSubmitting = false
      command.on('data', (bytes) => {
        isSubmitting ||= bytes.includes('POST /v1/campaigns ')
        upstream.write(bytes)
      })
      upstream.on('data', (bytes) => (isSubmitting ? withheld.resolve() : command.write(bytes)))
      for (const socket of [command, upstream]) socket.on('error', () => undefined)
    })
    await once(proxy.listen(at('proxy.sock')), 'listening')
    onTestFinished(() => void proxy.close())
    const command = startAskee([...run, '--control', at('proxy.sock'), '--', '{n}'])
    onTestFinished(() => void command.kill('SIGKILL'))
    await withheld.promise
    command.kill('SIGKILL')
    await Promise.all([once(command, 'exit'), agent.kill()])

    const { client } = await mesh.start('requester')
    const { stderr } = await runAskeeAndInterrupt([...run, '--data', at('requester'), '--', '{n}'], '2 tasks')
    expect(stderr).toContain('2 of 2 tasks were sent before')
    expect(await client.campaigns()).toHaveLength(1)
  },
)
