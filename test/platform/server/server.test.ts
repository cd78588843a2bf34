import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { waitForCondition } from '../../fixtures/mesh.ts'
import { GUIDE, installRelease, UNEXPECTED_PROBLEM } from './guide.ts'
import { DOMAIN, LOGIN, ProjectMachines } from './machines.ts'

const ROOT = join(import.meta.dirname, '../../..')
const PAGE = readFileSync(join(ROOT, 'docs/operators/server.md'), 'utf8')
const blocks = (language: string): string[] =>
  [...PAGE.matchAll(/^```(\w+)\n(.*?)\n```$/gms)].flatMap(([, name, text = '']) =>
    name === language ? text : [],
  )
const { serve, invite, joinProject, run } = GUIDE

const TASKS = 12
/** There are 148,933 primes below 2,000,000. */
const [LIMIT, PRIMES] = [2_000_000, '148933\n']
const CERTIFICATE_SECONDS = 150
const LIMIT_SECONDS = 400
const skipReason = ProjectMachines.skipReason()

describe.skipIf(skipReason !== undefined)(`a project's server${skipReason ? ` (${skipReason})` : ''}`, () => {
  let at: ProjectMachines
  let firstCertificate: string
  const clientOf = (home: string) => createControlClient(at.path(`${home}/.local/share/askee/control.sock`))
  const completed = async (): Promise<number> => (await clientOf('volunteer').status()).worker.completed
  const get = (path: string, options = '-f'): Promise<string> =>
    at.run('volunteer', `curl -sS ${options} https://${DOMAIN}${path}`)
  const statusOf = (path: string): Promise<string> => get(path, "--path-as-is -o /dev/null -w '%{http_code}'")
  const certificate = (): Promise<string> =>
    at.run(
      'volunteer',
      `openssl s_client -connect ${DOMAIN}:443 < /dev/null 2> /dev/null | openssl x509 -noout -serial -issuer`,
    )
  const results = (folder: string): string[] => {
    const path = at.path(`laptop/${folder}`)
    const names = existsSync(path) ? readdirSync(path).filter((name) => name.endsWith('.out')) : []
    return names.map((name) => readFileSync(join(path, name), 'utf8'))
  }

  beforeAll(async () => {
    at = new ProjectMachines()
    await at.boot(CERTIFICATE_SECONDS)
    const source = join(import.meta.dirname, 'primes.c')
    execFileSync('clang', ['--target=wasm32-wasi', '-O2', source, '-o', at.path('laptop/primes.wasm')])
    for (let i = 0; i < TASKS; i++) at.write(`laptop/inputs/${i}`, `${LIMIT} task ${i}\n`)
  }, 600_000)
  afterAll(() => at?.remove())

  it("OPS-3 the guide's commands lead to a stranger's results, although the laptop disconnects", async () => {
    await installRelease(at)
    expect(await at.onServer(serve)).not.toMatch(UNEXPECTED_PROBLEM)
    firstCertificate = await certificate()
    expect(firstCertificate).toContain('Pebble')
    expect(await at.run('laptop', invite)).toContain(`https://${DOMAIN}/`)

    // The guide's `askee start` would detach the agent, so that the fixture could not end it.
    await at.start('volunteer', 'askee agent').prints(/control socket/)
    const joining = at.start('volunteer', `script -qec '${joinProject}' /dev/null`)
    await joining.prints(/Type yes/)
    joining.child.stdin?.write('yes\n')
    expect(await joining.ended).toEqual({ code: 0, output: expect.not.stringContaining('Nothing confirms') })

    const running = at.start('laptop', run)
    await waitForCondition('the first result', async () => results('results').length > 0, LIMIT_SECONDS)
    at.net.disconnect('router1')
    await at.kill(running)
    expect(await completed()).toBeLessThan(TASKS)
    await waitForCondition('the other tasks', async () => (await completed()) === TASKS, LIMIT_SECONDS)
    at.net.reconnect('router1')
    await at.run('laptop', run)
    expect(results('results')).toEqual(Array(TASKS).fill(PRIMES))
    expect(await completed()).toBe(TASKS)
  })

  it('OPS-3 NET-4 a waiting command notices a silent loss of its network, and reconnects', async () => {
    const running = at.start('laptop', `${run.replace('results', 'again')} --env ROUND=2`)
    await waitForCondition('the first result', async () => results('again').length > 0, LIMIT_SECONDS)
    at.net.disconnect('router1')
    await running.prints(/five minutes/).finally(() => at.net.reconnect('router1'))
    expect(await running.ended).toMatchObject({ code: 0, output: expect.stringContaining('continues there') })
    expect(results('again')).toEqual(Array(TASKS).fill(PRIMES))
  })

  it('OPS-3 ASKEE_HOST points campaigns, results and Python at the server', async () => {
    const remote = (command: string): Promise<string> => at.run('laptop', `ASKEE_HOST=${LOGIN} ${command}`)
    const [{ id }] = JSON.parse(await remote('askee jobs --json'))
    expect(await remote(`askee results ${id}`)).toContain('12 of 12 tasks succeeded')
    at.write(
      'laptop/job.py',
      'import askee\nprint(sorted((r.index, r.stdout) for r in askee.map("primes.wasm", [b"100", b"1000"], f=0)))',
    )
    // The laptop's PATH has only the system's Python, which is too old.
    const python = execFileSync('python3', ['-c', 'import sys; print(sys.executable)']).toString().trim()
    expect(await remote(`PYTHONPATH=${ROOT}/packages/python/src ${python} -B job.py`)).toMatch(
      /'25\\n'.*'168\\n'/,
    )
  })

  it("OPS-3 the window on the laptop logs in to the server's agent, and is closed to the laptop's other users", async () => {
    const ui = at.start('laptop', `askee ui --host ${LOGIN} --json`)
    const { origin, hash } = new URL(await ui.prints(/http:[^"]+(?=")/))
    const token = await at.run('laptop', `curl -sSf -d ${/login=(\w+)/.exec(hash)?.[1]} ${origin}/login`)
    const status = await at.run('laptop', `curl -sSf -H 'authorization: Bearer ${token}' ${origin}/v1/status`)
    expect(status).toContain((await clientOf('lab').status()).node)
    expect(await at.run('laptop', `setpriv --reuid 65534 curl -s -w '%{http_code}' ${origin}/ || true`)).toBe(
      '000',
    )
    await at.kill(ui)
  })

  it('OPS-3 the website has each open invitation with its poster and installers, and nothing private', async () => {
    const [first] = await clientOf('lab').invitations()
    const folder = `/${first?.id.slice(0, 8)}`
    await at.run('laptop', invite.replace('counting', 'listing'))
    await expect.poll(() => get('/poster.html')).toContain('listing primes')
    expect(await get(`${folder}/poster.html`)).toContain('counting primes')
    expect(await get(folder, '-fL')).toContain('installers/askee-test.tgz')
    await get(`${folder}/installers/askee-test.tgz | cmp - ../lab/release/askee-test.tgz`)
    expect(await statusOf(`${folder}/invitation.js`)).toBe('200')
    for (const path of [
      '/v1/status',
      '/metrics',
      '/settings.json',
      '/installers/../acme-account.key',
      '/00000000/',
    ])
      expect(await statusOf(path)).toBe('404')
    const listening = await at.run(
      'server',
      'ss -Hltn | awk \'$4 !~ /^127/ { sub(/.*:/, "", $4); print $4 }\' | sort -nu',
    )
    expect(listening).toBe('22\n443\n4001\n')
  })

  it('OPS-3 the server renews its certificate while it runs', async () => {
    await expect
      .poll(certificate, { interval: 2000, timeout: LIMIT_SECONDS * 1000 })
      .not.toBe(firstCertificate)
    await at.onServer('askee serve --check')
  })

  it('OPS-3 a domain that leads elsewhere fails with the reason from the certificate authority', async () => {
    const output = await at.onServer(serve.replace(DOMAIN, 'elsewhere.example.org'), 1)
    expect(output).toMatch(/failed +certificate: .*20\.0\.0\.2:443/)
  })

  it('OPS-3 the server takes its certificate from files', async () => {
    await at.onServer(`askee serve --domain ${DOMAIN} --tls-cert own.pem --tls-key own.key --install-service`)
    expect(await certificate()).toMatch(/CN ?= ?own/)
  })

  it("OPS-3 the server works behind nginx with the page's configuration", async () => {
    const output = await at.onServer(
      `askee serve --domain ${DOMAIN} --behind-proxy 127.0.0.1:8080 --install-service`,
      1,
    )
    expect(output).toMatch(/failed +website/)
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      (kind) => `${kind}_temp_path ${at.path(kind)};`,
    )
    const configuration = `daemon off; master_process off; pid ${at.path('nginx.pid')}; events {}
      http { access_log off; ${temporary.join(' ')}
        server { listen 443 ssl; ssl_certificate lab/own.pem; ssl_certificate_key lab/own.key; ${blocks('nginx')} } }`
    at.start('server', `nginx -e stderr -c ${at.write('nginx.conf', configuration)}`)
    await expect.poll(() => statusOf('/')).toBe('200')
    await at.onServer('askee serve --check')
    const { node } = await clientOf('lab').status()
    await expect
      .poll(() => clientOf('volunteer').dial(`/dns4/${DOMAIN}/tcp/443/tls/ws/p2p/${node}`))
      .toEqual({ node })
  })
})
