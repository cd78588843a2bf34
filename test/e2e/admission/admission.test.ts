import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { runAskeeAndInterrupt, runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import { AgentMeshFixture, type InProcessAgent, waitForCondition } from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'

const mesh = new AgentMeshFixture()
const path = (name: string): string => join(mesh.directory, name)
const at = (name: string, ...args: string[]) => runAskeeInReusedProcess([...args, '--data', path(name)])
const NAME = 'bench "3"\u001b[2J'

let modules: CompiledTestModules
let lab: InProcessAgent
let first: InProcessAgent
let second: InProcessAgent
let link: string
beforeAll(async () => {
  modules = await compileModules(['echo'])
  lab = await mesh.host('lab')
  first = await mesh.host('first')
  second = await mesh.host('second')
})
afterAll(async () => {
  await mesh.stop()
  modules.remove()
})

async function joinAs(name: string, invitation: string, ...more: string[]) {
  const hash = /--accept-terms ([0-9a-f]{64})/.exec((await at(name, 'join', invitation)).stderr)?.[1] ?? ''
  return at(name, 'join', invitation, '--accept-terms', hash, ...more)
}

const invite = (...more: string[]) =>
  at('lab', 'invite', 'create', '--name', 'Lab', '--purpose', 'cohort', ...more)
const untilAnswer = ({ client }: InProcessAgent, status: string) =>
  waitForCondition(status, async () => (await client.participation()).projects[0]?.status === status)

describe('a private project', () => {
  it('CMP-16 invite create says who can read the data', async () => {
    const { stdout, stderr } = await invite()
    expect(stdout).toMatch(/^askee:\/\/join\/1\//)
    expect(stderr).toContain('Whoever has this invitation can join, and so read your programs and data.')
    await lab.client.withdrawInvitation((await lab.client.invitations())[0]?.id ?? '')
  })

  it('CMP-16 admits as many machines as its invitation allows, and gives the next one the reason', async () => {
    const created = await invite('--max-machines', '1', '--domain', 'lab.example.org')
    expect(created.stderr).toContain('This link is a secret')
    link = created.stdout.trim()
    expect(await joinAs('first', link, '--name', NAME)).toMatchObject({ code: 0 })
    const refused = await joinAs('second', link)
    expect(refused).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('has no place left'),
    })
    await waitForCondition('the reason', async () =>
      (await at('second', 'why')).stdout.includes('has no place left'),
    )
    expect((await at('lab', 'invite', 'list')).stdout).toContain('private, 1 of 1 joined')

    writeFileSync(path('input'), 'confidential')
    const submit = ['submit', modules.path('echo'), '--input', path('input'), '--f', '0', '--wait']
    expect(await at('lab', ...submit)).toMatchObject({ code: 0 })
    const completed = [first, second].map(async ({ client }) => (await client.status()).worker.completed)
    expect(await Promise.all(completed)).toEqual([1, 0])
  })

  it('CMP-16 lists a machine’s name as text, and finds the machine by its label but not by that name', async () => {
    await at('lab', 'volunteers', 'label', first.node.slice(-8), 'desk')
    const { stdout } = await at('lab', 'volunteers')
    expect(stdout).toContain(`desk, calls itself ${JSON.stringify(NAME)}`)
    expect(stdout).toMatch(new RegExp(`${second.node} +not-admitted`))
    expect((await at('lab', 'volunteers', 'block', NAME)).code).not.toBe(0)
    expect((await at('lab', 'volunteers', 'block', 'desk')).stdout).toBe(`${first.node} is blocked\n`)
    await untilAnswer(first, 'blocked')
  })

  it('CMP-16 lets a volunteer wait for approval', async () => {
    expect((await at('lab', 'volunteers', 'admit', 'approved')).stderr).toContain('without work: 1 volunteer')
    await untilAnswer(second, 'waiting')
    const submit = ['submit', modules.path('echo'), '--input', path('input'), '--f', '0', '--wait']
    const { stderr } = await runAskeeAndInterrupt([...submit, '--data', path('lab')], 'Still waiting')
    expect(stderr).toContain('1 computer not admitted to this job')
    expect(stderr).toContain('askee jobs why')
    expect((await at('lab', 'jobs', 'why')).stdout).toContain(`${second.node.slice(-8)})\n      To admit one`)
    await at('lab', 'volunteers', 'approve', second.node)
    await waitForCondition('its task', async () => (await second.client.status()).worker.completed === 1)
  })

  it('CMP-16 backs up a decision by itself, so that a restored node has it', async () => {
    mkdirSync(path('disk'))
    await at('lab', 'recovery', 'use', path('disk'))
    writeFileSync(path('paper'), JSON.parse((await at('lab', 'recovery', 'key', '--json')).stdout).key)
    await at('lab', 'volunteers', 'remove', second.node)
    const removed = Date.now()
    await waitForCondition(
      'a backup',
      async () => ((await lab.client.recovery()).places[0]?.last?.at ?? 0) > removed,
    )
    await lab.stop()
    expect(
      await at('restored', 'recovery', 'restore', path('disk'), '--key-file', path('paper')),
    ).toMatchObject({ code: 0 })
    const { client } = await mesh.host('restored')
    expect(await client.admission()).toMatchObject({ mode: 'approved' })
    expect((await client.volunteers({ sort: 'state' })).volunteers).toMatchObject([
      { node: second.node, state: 'removed' },
      { node: first.node, state: 'blocked', label: 'desk' },
    ])
    expect(await client.invitations()).toMatchObject([{ private: { machines: 1, maxMachines: 1 } }])
  })

  it('CMP-16 leaves the secret in no file, and out of what its domain publishes', async () => {
    const secret = link.split('/')[4] as string
    expect(secret).toMatch(/^[A-Z2-7]{26}$/)
    const published = await at('restored', 'announce', 'lab.example.org', '--json')
    expect(published.stdout).toContain('_askee.lab.example.org')
    expect(published.stdout).not.toContain(secret)
    await mesh.stopAgents()
    const files = readdirSync(mesh.directory, { recursive: true, withFileTypes: true }).filter((one) =>
      one.isFile(),
    )
    const leaking = files
      .map(({ parentPath, name }) => join(parentPath, name))
      .filter((file) => readFileSync(file).includes(secret))
    expect(leaking).toEqual([])
  })
})
