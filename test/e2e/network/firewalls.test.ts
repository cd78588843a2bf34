import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process'
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import { measureTaskRoundTrip, SimulatedInternetAgents } from '../../fixtures/internet/agents.ts'
import { SimulatedInternet } from '../../fixtures/internet/internet.ts'
import { type RunningAgent, TEST_CONSENT_PURPOSE, waitForCondition } from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'

const LIMIT_SECONDS = 120
const missing = ['nginx', 'tinyproxy', 'openssl'].find(
  (name) => spawnSync('sh', ['-c', `command -v ${name}`]).status !== 0,
)
const skipReason = missing === undefined ? SimulatedInternet.skipReason() : `${missing} is not installed`

/**
 * The hosts of the simulated network:
 * - public1, relay.example: nginx on port 443, which serves the invitation page and forwards WebSockets to a relay.
 * - public2: tinyproxy, which requires a login and tunnels only to port 443.
 * - public3, direct.example: a relay that speaks TLS on port 443 itself.
 * - home1, the volunteer: reaches only the proxy, and resolves no names.
 * - home2, the researcher: reaches only port 443.
 */
describe.skipIf(skipReason !== undefined)(
  `networks with firewalls${skipReason ? ` (${skipReason})` : ''}`,
  () => {
    const servers: ChildProcess[] = []
    let directory: string
    let at: SimulatedInternetAgents
    let relay: RunningAgent
    let researcher: RunningAgent
    let volunteer: RunningAgent
    const path = (name: string): string => join(directory, name)
    const write = (name: string, text: string): string => {
      writeFileSync(path(name), text)
      return path(name)
    }
    const askeeOn = (host: string, ...args: string[]) =>
      runAskeeInReusedProcess([...args, '--data', at.dataOf(host)])
    const serve = (host: string, ...command: string[]): void => {
      const [program = '', ...args] = [...at.net.on(host), ...command]
      servers.push(spawn(program, args, { stdio: ['ignore', 'ignore', 'inherit'] }))
    }

    beforeAll(async () => {
      directory = mkdtempSync(join(tmpdir(), 'askee-firewalls-'))
      chmodSync(directory, 0o755)
      const [cert, key] = [path('cert.pem'), path('key.pem')]
      const request =
        'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=relay'
      const names = 'subjectAltName=DNS:relay.example,DNS:direct.example'
      execFileSync('openssl', [...request.split(' '), '-addext', names, '-keyout', key, '-out', cert], {
        stdio: 'pipe',
      })
      const hosts = write('hosts', '20.0.0.1 relay.example\n20.0.0.3 direct.example\n')
      at = new SimulatedInternetAgents(
        { hosts: 3, routers: 'symmetric', hostsFiles: { public2: hosts, home2: hosts } },
        { NODE_EXTRA_CA_CERTS: cert },
      )
      at.net.allowOnly(1, 'ip daddr 20.0.0.2 tcp dport 3128')
      at.net.allowOnly(2, 'tcp dport 443')

      const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
        (kind) => `${kind}_temp_path ${path(kind)};`,
      )
      const nginx = `daemon off; master_process off; pid ${path('nginx.pid')}; events {}
      http { access_log off; ${temporary.join(' ')}
        server {
          listen 443 ssl; ssl_certificate ${cert}; ssl_certificate_key ${key};
          location /help { root ${directory}; }
          location = / {
            proxy_pass http://127.0.0.1:4002;
            proxy_http_version 1.1;
            proxy_set_header Upgrade $http_upgrade;
            proxy_set_header Connection upgrade;
            proxy_set_header X-Forwarded-For $remote_addr;
          }
        }
      }`
      serve('public1', 'nginx', '-e', 'stderr', '-c', write('nginx.conf', nginx))
      const tinyproxy = `Port 3128\nConnectPort 443\nBasicAuth ada secret\nLogLevel Connect\nLogFile "${path('proxy.log')}"\n`
      serve('public2', 'tinyproxy', '-d', '-c', write('tinyproxy.conf', tinyproxy))

      // Port 4001 is announced too, as most relays would. Both firewalls drop it.
      const listen = ['--listen', '/ip4/127.0.0.1/tcp/4002/ws', '--listen', '/ip4/0.0.0.0/tcp/4001']
      const announced = '/dns4/relay.example/tcp/443/tls/ws'
      relay = await at.start('public1', ['--relay', ...listen, '--announce', announced])
      ;[researcher, volunteer] = await Promise.all([
        at.start('home2', ['--bootstrap', `${announced}/p2p/${relay.node}`]),
        at.start('home1', [], { HTTPS_PROXY: 'http://ada:secret@20.0.0.2:3128' }),
      ])
      await waitForCondition('a reservation on the relay', async () =>
        (await researcher.client.status()).addresses.some((one) => one.includes('p2p-circuit')),
      )
    })

    afterAll(async () => {
      for (const server of servers) server.kill('SIGKILL')
      await at?.remove()
      rmSync(directory, { recursive: true, force: true })
    })

    it('NET-1 DIS-4 a volunteer behind a proxy computes for a researcher who can reach only port 443', async () => {
      const page = ['--page', path('help'), '--url', 'https://relay.example/help/']
      const created = await askeeOn(
        'home2',
        'invite',
        'create',
        '--purpose',
        TEST_CONSENT_PURPOSE,
        '--name',
        'Reef Atlas',
        ...page,
      )
      expect(created.stderr).not.toContain('you need a relay')
      // The address that the poster prints, which nginx redirects, and then its code.
      const read = await askeeOn('home1', 'join', 'https://relay.example/help')
      const hash = /--accept-terms ([0-9a-f]{64})/.exec(read.stderr)?.[1] ?? read.stderr
      expect(await askeeOn('home1', 'join', path('help/code.png'), '--accept-terms', hash)).toMatchObject({
        code: 0,
      })

      const modules = await compileModules(['echo'])
      const echo = readFileSync(modules.path('echo'))
      modules.remove()
      const seconds = await measureTaskRoundTrip(researcher, echo, TEST_CONSENT_PURPOSE, LIMIT_SECONDS)
      process.stderr.write(`through both proxies: ${seconds.toFixed(1)} s to the result\n`)
      expect((await volunteer.client.status()).worker.completed).toBe(1)
      expect(readFileSync(path('proxy.log'), 'utf8')).toContain('CONNECT relay.example:443')
    })

    it('NET-1 a relay listens on port 443 with its own certificate', async () => {
      const announced = '/dns4/direct.example/tcp/443/tls/ws'
      const tls = ['--tls-cert', path('cert.pem'), '--tls-key', path('key.pem')]
      const direct = await at.start('public3', [
        '--relay',
        '--listen',
        '/ip4/0.0.0.0/tcp/443/tls/ws',
        '--announce',
        announced,
        ...tls,
      ])
      const address = `${announced}/p2p/${direct.node}`
      expect(direct.addresses).toEqual([address])
      await expect(researcher.client.dial(`/ip4/20.0.0.3/tcp/443/tls/ws/p2p/${direct.node}`)).rejects.toThrow(
        'certificate is not valid',
      )
      expect(await volunteer.client.dial(address)).toEqual({ node: direct.node })
    })

    it('NET-4 askee status and askee doctor name a bootstrap peer that a firewall or proxy blocks, and suggest a remedy', async () => {
      const id = '12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN'
      const address = `/ip4/20.0.0.1/tcp/4001/p2p/${id}`
      await Promise.allSettled([researcher, volunteer].map(({ client }) => client.dial(address)))
      const lines = (error: string) =>
        new RegExp(`first peer ${address}\n +cannot be reached: ${error}\n.*relay on port 443`)
      expect((await askeeOn('home2', 'doctor')).stdout).toMatch(lines('no answer in time'))
      expect((await askeeOn('home1', 'status')).stdout).toMatch(
        lines('the proxy 20.0.0.2:3128 does not allow .*'),
      )
      const absent = `/dns4/relay.example/tcp/443/tls/ws/p2p/${relay.node}/p2p-circuit/p2p/${id}`
      await expect(volunteer.client.dial(absent)).rejects.toThrow('the peer is not connected to it')
    })
  },
)
