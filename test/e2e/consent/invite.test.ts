import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { askee, runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  type InProcessAgent,
  type RunningAgent,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'

const mesh = new AgentMeshFixture()
let modules: CompiledTestModules
let requester: InProcessAgent
let volunteer: InProcessAgent
beforeAll(async () => {
  modules = await compileModules(['endless', 'echo'])
  requester = await mesh.host('requester')
  volunteer = await mesh.host('volunteer')
})
afterAll(async () => {
  await mesh.stop()
  modules.remove()
})

const path = (name: string): string => join(mesh.directory, name)
const at = (name: string, ...args: string[]) => runAskeeInReusedProcess([...args, '--data', path(name)])
const PURPOSE = 'counting "reefs", no more'

describe('askee invite and askee join', () => {
  it('DIS-4 CON-3 a volunteer consents through a QR code image, and later submissions default to the terms of that consent', async () => {
    // The volunteer knows no peers and gets only the image.
    const created = await askee([
      ...['invite', 'create', '--purpose', PURPOSE, '--kinds', 'data-processing', '--name', 'Reef Atlas'],
      ...['--png', path('code.png'), '--svg', path('code.svg'), '--json', '--data', path('requester')],
    ])
    const invitation = JSON.parse(created.stdout)
    expect(invitation).toEqual({
      link: expect.stringMatching(/^askee:\/\/join\/1\//),
      expires: expect.any(Number),
      png: path('code.png'),
      svg: path('code.svg'),
    })

    const asked = await at('volunteer', 'join', path('code.png'), '--json')
    expect(asked.code).toBe(5)
    expect(asked.stderr).toContain(
      `"Reef Atlas" (a name that nobody checked) asks to use this computer for: "counting 'reefs', no more"`,
    )
    const { error } = JSON.parse(asked.stdout)
    expect(error.code).toBe('cli/consent-required')
    expect(await volunteer.client.consents()).toEqual([])
    const hash = /--accept-terms ([0-9a-f]{64})/.exec(error.message)?.[1] as string
    const accepting = ['join', invitation.link, '--accept-terms', hash, '--json']
    const joined = await askee([...accepting, '--data', path('volunteer')])
    expect(JSON.parse(joined.stdout)).toEqual({
      consent: expect.stringMatching(/^[0-9a-f]{32}$/),
      until: expect.any(Number),
      admission: 'admitted',
      standing: { status: 'admitted', until: null },
    })

    writeFileSync(path('input'), 'reef')
    const done = await at(
      'requester',
      ...[
        'submit',
        modules.path('echo'),
        '--input',
        path('input'),
        '--f',
        '0',
        '--wait',
        '--output-dir',
        path('out'),
      ],
    )
    expect([done.code, done.stderr]).toEqual([0, expect.any(String)])
    expect((await requester.client.campaigns())[0]).toMatchObject({ purpose: PURPOSE, accepted: 1 })

    const other = ['--purpose', 'something else', '--kind', 'data-processing', '--f', '0']
    await at('requester', 'submit', modules.path('echo'), ...other)
    const reason = async () => (await volunteer.client.state()).reasons[0]?.code
    await waitForCondition(
      'the volunteer hears why it gets none of that',
      async () => (await reason()) === 'work/uncovered',
    )
    const wanted = { purpose: 'something else', kinds: ['data-processing' as const], validForMs: 3_600_000 }
    const { id } = await volunteer.client.join((await requester.client.createInvitation(wanted)).link)
    const { textDigest } = await volunteer.client.review(id, {})
    await volunteer.client.agree(id, textDigest)
    expect(await reason()).not.toBe('work/uncovered')
  })

  it('GOV-4 CLI-1 askee pause stops work at once and lasts across a restart, whereas finishing lets running tasks complete', async () => {
    // Stop the earlier volunteer, which would otherwise take the work.
    await volunteer.stop()
    const killable: RunningAgent = await mesh.start('other')
    volunteer = killable
    const { link } = await requester.client.createInvitation({
      purpose: PURPOSE,
      kinds: ['data-processing'],
      validForMs: 3_600_000,
    })
    expect(await volunteer.client.state()).toMatchObject({
      state: 'unused',
      reasons: [{ code: 'consent/none' }],
    })
    const { id } = await volunteer.client.join(link)
    const { textDigest } = await volunteer.client.review(id, {})
    await volunteer.client.agree(id, textDigest)
    const asked = [
      '--purpose',
      PURPOSE,
      '--kind',
      'data-processing',
      '--f',
      '0',
      '--fuel',
      '9000000000000000',
    ]
    await at('requester', 'submit', modules.path('endless'), ...asked)
    const state = async (): Promise<string> => (await volunteer.client.state()).state
    await waitForCondition('a task runs', async () => (await volunteer.client.state()).running.length === 1)
    expect(await volunteer.client.state()).toMatchObject({
      state: 'working',
      reasons: [{ code: 'work/running', action: 'work' }],
      running: [{ requester: requester.node, purpose: PURPOSE, kind: 'data-processing', consent: id }],
    })

    const paused = await at('other', 'pause', '--for', '1h', '--json')
    expect(JSON.parse(paused.stdout)).toMatchObject({
      state: 'paused',
      running: [],
      reasons: [{ code: 'person/paused', source: 'person', action: 'stop' }],
    })
    await killable.kill()
    volunteer = await mesh.host('other')
    const why = await at('other', 'why')
    expect(why.stdout).toMatch(
      /^This computer does no work\. Since .*, until .*\nYou paused it\. Continue with: askee resume/,
    )
    expect((await at('other', 'status')).stdout).toMatch(
      /^WORK +You paused it\. Continue with: askee resume/m,
    )
    expect(await volunteer.client.resumeWork()).toMatchObject({ state: 'waiting' })
    await waitForCondition('it works again', async () => (await state()) === 'working')
    expect(await volunteer.client.finish()).toMatchObject({ state: 'finishing', running: [{ consent: id }] })
  })

  it('DIS-4 CLI-1 an unusable invitation gives an error that says what is wrong and what to do next', async () => {
    const { link, code } = await requester.client.createInvitation({
      purpose: PURPOSE,
      kinds: ['data-processing'],
      validForMs: 3_600_000,
    })
    const soon = await requester.client.createInvitation({
      purpose: 'soon over',
      kinds: ['data-processing'],
      validForMs: 1000,
    })
    const [head, body = '', signature] = link.replace(/^.*\/1\/|\?.*$/g, '').split('.')
    const forged = Buffer.from(body, 'base64url').toString().replace('reefs', 'coins')
    writeFileSync(path('text.txt'), 'Dear all')
    writeFileSync(path('half.png'), readFileSync(new URL('../../../docs/requirements.json', import.meta.url)))
    await waitForCondition('the second one is over', async () => Date.now() > soon.expires + 1000)
    const wrong: readonly [string, string][] = [
      ['https://example.org/?a', 'invitation/not-askee'],
      [link.slice(0, 300), 'invitation/damaged'],
      // A mail program's own file, in quoted-printable.
      [link.replace(/.{75}/g, '$&=\r\n'), 'invitation/damaged'],
      [
        `askee://join/1/${head}.${Buffer.from(forged).toString('base64url')}.${signature}`,
        'invitation/forged',
      ],
      [soon.link, 'invitation/expired'],
      [link.replace('join/1/', 'join/7/'), 'invitation/version'],
      [path('text.txt'), 'invitation/not-a-picture'],
      [path('nothing.png'), 'cli/usage'],
    ]
    for (const [given, expected] of wrong) {
      const { stdout, stderr } = await at('other', 'join', given, '--json')
      expect([given, JSON.parse(stdout).error.code]).toEqual([given, expected])
      expect(stderr).toMatch(/^askee: .*\.\n$/)
    }
    await requester.stop()
    const gone = await at('other', 'join', code, '--json')
    expect(JSON.parse(gone.stdout).error.code).toBe('invitation/unreachable')
  })
})
