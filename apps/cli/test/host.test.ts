import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { connect as connectSocket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { createRemoteTransport } from '../../../packages/client/src/http.ts'
import { createProgram } from '../src/program.ts'
import { parseHost } from '../src/remote/host.ts'
import { createSshDialer } from '../src/remote/ssh.ts'

afterAll(() => vi.unstubAllEnvs())

it.each([
  ['lab', { destination: 'lab' }],
  ['me@uni.example@lab.example', { destination: 'me@uni.example@lab.example' }],
  ['ssh://me@[::1]:2222/srv/my data', { destination: 'me@::1', port: '2222', data: '/srv/my data' }],
])('OPS-3 --host accepts %s', (text, host) => {
  expect(parseHost(text)).toEqual(host)
})

it('OPS-3 --host never passes an option or shell syntax to ssh', async () => {
  await fc.assert(
    fc.property(fc.stringMatching(/^[a-z]{0,5}$/), fc.constantFrom(...' ;$`\'"\n|'), (word, character) => {
      for (const text of [`-${word}`, `me@-${word}`, `a${word}${character}b`, `a${character}${word}@b`])
        expect(() => parseHost(text)).toThrow('expected user@server')
    }),
  )
})

it.each([
  [['status'], 'lab'],
  [['status', '--host', 'other'], 'other'],
  [['status', '--data', 'here'], undefined],
  [['leave'], undefined],
])('OPS-3 with ASKEE_HOST=lab, %j uses the host %s', async (args, expected) => {
  vi.stubEnv('ASKEE_HOST', 'lab')
  const program = createProgram()
  const command = program.commands.find((one) => one.name() === args[0])?.action(() => {})
  await program.parseAsync(args, { from: 'user' })
  expect(command?.opts().host).toBe(expected)
})

// A script takes the place of ssh here. test/platform/server/server.test.ts uses OpenSSH.
describe.skipIf(process.platform === 'win32')('the connection to a remote agent', () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-host-'))
  const data = join(folder, "it's $here")
  const askee = fileURLToPath(new URL('../bin/askee.js', import.meta.url))
  const agent = createServer((request, response) =>
    request.url === '/endless' ? response.write('first') : request.pipe(response),
  )
  const logins = (): string[] => readFileSync(join(folder, 'logins'), 'utf8').trim().split('\n')
  const connect = (script: string, directory = data) => {
    writeFileSync(join(folder, 'ssh'), `#!/bin/sh\n${script}`, { mode: 0o755 })
    const dial = createSshDialer(parseHost(`lab${directory}`))
    return createRemoteTransport('lab', () => dial('control'))
  }
  const LOGIN = `echo $$ >> ${folder}/logins; echo Welcome; until [ "$1" = askee ]; do shift; done; shift; exec "${process.execPath}" "${askee}" "$@"`

  beforeAll(async () => {
    mkdirSync(data)
    vi.stubEnv('PATH', folder)
    await once(agent.listen(join(data, 'control.sock')), 'listening')
  })
  afterAll(() => {
    agent.close()
    rmSync(folder, { recursive: true })
  })

  it('OPS-3 carries concurrent large requests over one login, and reports its loss', async () => {
    const send = connect(LOGIN)
    const echo = async (body: Buffer): Promise<boolean> =>
      body.equals(await (await send({ method: 'POST', path: '/', body })).bytes())
    const bodies = Array.from({ length: 24 }, (_, i) => randomBytes(2 ** i))
    expect(await Promise.all(bodies.map(echo))).not.toContain(false)
    expect(logins()).toHaveLength(1)
    const endless = await send({ method: 'GET', path: '/endless' })
    process.kill(Number(logins()[0]), 'SIGKILL')
    await expect(endless.bytes()).rejects.toMatchObject({ code: 'client/cut', details: { host: 'lab' } })
  })

  it('OPS-3 shows login instructions at once, is no master, and keeps the login through Ctrl-C', async () => {
    const [visited, socket] = [join(folder, 'visited'), join(folder, 'tunnel')]
    // Node would restore the default action of SIGINT, so it runs behind a shell that stands in for ssh.
    const remote = `NODE_OPTIONS="--import=data:text/javascript,process.on('SIGINT',()=>{})"`
    connect(
      `echo "Visit a link $*" >&2; until [ -e ${visited} ]; do /bin/sleep 0.05; done; ${LOGIN.replace('exec', remote)}; exit`,
    )
    const tunnel = spawn(process.execPath, [askee, 'tunnel', `lab${data}`, socket], { detached: true })
    const signal = (name: string): void => void process.kill(-(tunnel.pid as number), name)
    onTestFinished(() => signal('SIGKILL'))
    expect(String(await once(tunnel.stderr, 'data'))).toMatch(/Visit a link .*-oControlMaster=no/)
    writeFileSync(visited, '')
    await once(tunnel.stdout, 'data')
    const before = logins()
    signal('SIGINT')
    const send = createRemoteTransport('lab', async () => connectSocket(socket))
    await (await send({ method: 'GET', path: '/' })).bytes()
    expect(logins()).toEqual(before)
  })

  it('OPS-3 reports that no agent runs on the server', async () => {
    await expect(connect(LOGIN, folder)({ method: 'GET', path: '/' })).rejects.toThrow('no agent runs in')
    process.kill(Number(logins().at(-1)))
  })

  it('OPS-3 sends nothing to a control socket that a local command would refuse', async () => {
    const linked = mkdtempSync(join(folder, 'linked-'))
    symlinkSync(join(data, 'control.sock'), join(linked, 'control.sock'))
    // Root trusts every socket.
    const asUser = `export NODE_OPTIONS="--import=data:text/javascript,process.geteuid=()=>1"; ${LOGIN}`
    const sent = connect(asUser, linked)({ method: 'GET', path: '/' })
    await expect(sent).rejects.toMatchObject({ code: 'client/foreign-socket' })
    process.kill(Number(logins().at(-1)))
  })

  it.each([
    ['Permission denied', 'echo Permission denied >&2; exit 255'],
    ['has no askee command', 'exit 127'],
    ['too old', `echo "error: unknown command 'dial-stdio'" >&2; exit 2`],
  ])('OPS-3 explains a failed login: %s', async (text, script) => {
    await expect(connect(script)({ method: 'GET', path: '/' })).rejects.toThrow(text)
  })
})
