import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { SimulatedInternet } from './internet.ts'

const DNSMASQ = '/usr/sbin/dnsmasq'
const WEBSITE = fileURLToPath(new URL('website.ts', import.meta.url))
const HOST = 'public2'
const ADDRESS = '20.0.0.2'
const MAX_STRING = 255

/** A test domain's DNS records. `address` defaults to the web server's address, and `texts` are the TXT records. */
export interface DnsZone {
  readonly address?: string
  readonly texts?: readonly string[]
}

/**
 * Domains in the simulated internet: a DNS server (dnsmasq) and a web server on `public2`, and a certificate authority.
 * No query leaves the simulated network.
 */
export class DnsAndWebServers {
  readonly #directory = mkdtempSync(join(tmpdir(), 'askee-names-'))
  readonly #zones = new Map<string, DnsZone>()
  #server: ChildProcess | undefined
  #website: ChildProcess | undefined

  /** Returns why the DNS server cannot run here, or undefined if it can. */
  static skipReason(): string | undefined {
    return existsSync(DNSMASQ) ? undefined : 'dnsmasq is not installed'
  }

  /** @param domains the names in the web server's certificate */
  constructor(domains: readonly string[]) {
    writeFileSync(this.resolver, `nameserver ${ADDRESS}\n`)
    const certificate = [
      'req',
      '-x509',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:prime256v1',
      '-nodes',
    ]
    const at = (name: string): string => join(this.#directory, name)
    const openssl = (...args: string[]): void => {
      execFileSync('openssl', [...certificate, '-days', '2', ...args], { stdio: 'pipe' })
    }
    openssl('-subj', '/CN=authority', '-keyout', at('authority.key'), '-out', this.authority)
    openssl(
      ...[
        '-subj',
        '/CN=website',
        '-addext',
        `subjectAltName=${domains.map((name) => `DNS:${name}`).join(',')}`,
      ],
      ...[
        '-CA',
        this.authority,
        '-CAkey',
        at('authority.key'),
        '-keyout',
        at('site.key'),
        '-out',
        at('site.pem'),
      ],
    )
  }

  /** Path of the resolv.conf to pass to `SimulatedInternet`. */
  get resolver(): string {
    return join(this.#directory, 'resolv.conf')
  }

  /** Certificate of the authority, for NODE_EXTRA_CA_CERTS. */
  get authority(): string {
    return join(this.#directory, 'authority.pem')
  }

  /** Sets each domain's DNS records and the file on its website. */
  async publish(
    net: SimulatedInternet,
    zones: Readonly<Record<string, DnsZone & { readonly file?: string }>>,
  ): Promise<void> {
    for (const [domain, { file, ...zone }] of Object.entries(zones)) {
      this.#zones.set(domain, zone)
      if (file !== undefined) writeFileSync(join(this.#directory, `${domain}.txt`), file)
    }
    const lines = [...this.#zones].flatMap(([domain, { address = ADDRESS, texts = [] }]) => [
      `host-record=${domain},${address}`,
      ...texts.map((text) => `txt-record=_askee.${domain},${quoted(text)}`),
    ])
    const configuration = join(this.#directory, 'dnsmasq.conf')
    writeFileSync(configuration, ['local=/example/', ...lines, ''].join('\n'))
    await end(this.#server)
    const options = [
      '--keep-in-foreground',
      '--no-resolv',
      '--no-hosts',
      '--user=root',
      '--pid-file',
      '--log-facility=-',
    ]
    this.#server = start(net, DNSMASQ, [...options, `--conf-file=${configuration}`])
    await waitForOutput(this.#server.stderr, 'started')
    if (this.#website !== undefined) return
    this.#website = start(net, process.execPath, [WEBSITE, this.#directory])
    await waitForOutput(this.#website.stdout, 'ready')
  }

  async remove(): Promise<void> {
    await Promise.all([end(this.#server), end(this.#website)])
    rmSync(this.#directory, { recursive: true, force: true })
  }
}

function quoted(text: string): string {
  return (text.match(new RegExp(`.{1,${MAX_STRING}}`, 'g')) ?? []).map((part) => `"${part}"`).join(',')
}

function start(net: SimulatedInternet, program: string, args: readonly string[]): ChildProcess {
  const [first = '', ...before] = net.on(HOST)
  return spawn(first, [...before, program, ...args], { stdio: ['ignore', 'pipe', 'pipe'] })
}

async function end(child: ChildProcess | undefined): Promise<void> {
  if (child === undefined || child.exitCode !== null) return
  const exited = new Promise((resolve) => child.once('exit', resolve))
  child.kill('SIGKILL')
  await exited
}

function waitForOutput(stream: ChildProcess['stdout'], word: string): Promise<void> {
  return new Promise((resolve, reject) => {
    let text = ''
    stream?.on('data', (chunk) => {
      text += chunk
      if (text.includes(word)) resolve()
    })
    stream?.once('end', () => reject(new Error(`it did not start: ${text}`)))
  })
}
