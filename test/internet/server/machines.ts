import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { shellQuote } from '@askee/core'
import { SimulatedInternet } from '../internet.ts'
import { Machines, SYSTEM_PATH } from '../machines.ts'

export const DOMAIN = 'project.example.org'
export const LOGIN = `lab@${DOMAIN}`
const PROGRAMS = 'pebble sshd ssh sudo systemd-analyze dnsmasq nginx curl clang python3'.split(' ')
const HOSTS = { server: 'public1', authority: 'public2', laptop: 'home1', volunteer: 'home2' } as const

/** A server with sshd, a certificate authority with DNS, a laptop, and a volunteer who can reach only port 443 and DNS. */
export class ProjectMachines extends Machines<keyof typeof HOSTS> {
  readonly net: SimulatedInternet

  static skipReason(): string | undefined {
    const env = { PATH: SYSTEM_PATH }
    const missing = PROGRAMS.find(
      (name) => spawnSync('sh', ['-c', `command -v ${name}`], { env }).status !== 0,
    )
    return missing === undefined ? SimulatedInternet.skipReason() : `${missing} is not installed`
  }

  constructor() {
    super(HOSTS)
    mkdirSync(this.path('lab'))
    this.write('hosts', `127.0.0.1 localhost ${hostname()}\n`)
    this.net = new SimulatedInternet({ hosts: 2, names: this.write('resolv.conf', 'nameserver 20.0.0.2\n') })
    this.net.allowOnly(2, 'th dport { 53, 443 }')
  }

  protected override environment(): Record<string, string> {
    return { NODE_EXTRA_CA_CERTS: this.path('roots.pem'), CURL_CA_BUNDLE: this.path('roots.pem') }
  }

  async boot(certificateSeconds: number): Promise<void> {
    const records = `--host-record=${DOMAIN},20.0.0.1 --host-record=acme.example.org,elsewhere.example.org,20.0.0.2`
    await this.start(
      'authority',
      `dnsmasq -d -C /dev/null --no-resolv --no-hosts --local=/#/ ${records}`,
    ).prints(/started/)
    await this.#startPebble(certificateSeconds)
    await this.#startSshd()
  }

  /** Runs a command in the server's account, over a connection that does not depend on the laptop. */
  onServer(command: string, expected = 0): Promise<string> {
    return this.run('authority', `ssh ${LOGIN} ${shellQuote(command)}`, expected)
  }

  async #startPebble(certificateValidityPeriod: number): Promise<void> {
    const [certificate, privateKey] = [this.path('lab/own.pem'), this.path('lab/own.key')]
    const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=own -addext subjectAltName=DNS:acme.example.org,DNS:${DOMAIN}`
    execFileSync('openssl', [...request.split(' '), '-keyout', privateKey, '-out', certificate], {
      stdio: 'pipe',
    })
    const ports = { listenAddress: ':14000', managementListenAddress: ':15000', httpPort: 80, tlsPort: 443 }
    this.write(
      'authority/pebble.json',
      JSON.stringify({ pebble: { ...ports, certificate, privateKey, certificateValidityPeriod } }),
    )
    // Every order is validated again, and without a random delay.
    await this.start(
      'authority',
      'PEBBLE_VA_NOSLEEP=1 PEBBLE_AUTHZREUSE=0 pebble -strict -config pebble.json',
    ).prints(/Listening on/)
    const root = await this.run(
      'authority',
      `curl -sf --retry 9 --retry-connrefused --cacert ${certificate} https://acme.example.org:15000/roots/0`,
    )
    this.write('roots.pem', root + readFileSync(certificate, 'utf8'))
  }

  async #startSshd(): Promise<void> {
    const [hostKey, userKey] = [this.path('host-key'), this.path('user-key')]
    for (const key of [hostKey, userKey])
      execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key])
    const known = this.write('known_hosts', `${DOMAIN} ${readFileSync(`${hostKey}.pub`)}`)
    // ssh ignores HOME, and would read the configuration of the user who runs the test.
    this.write(
      'bin/ssh',
      `#!/bin/sh\nexec /usr/bin/ssh -F none -i ${userKey} -oUserKnownHostsFile=${known} "$@"\n`,
      0o755,
    )
    const settings = [
      `HostKey ${hostKey}`,
      `AuthorizedKeysFile ${userKey}.pub`,
      'AllowUsers lab',
      'AuthenticationMethods publickey',
      'StrictModes no',
      'DisableForwarding yes',
      `SetEnv ASKEE_ACME_DIRECTORY=https://acme.example.org:14000/dir NODE_EXTRA_CA_CERTS=${this.path('roots.pem')}`,
    ]
    this.write('sshd_config', `${settings.join('\n')}\n`)
    const script = shellQuote(join(import.meta.dirname, 'boot.sh'))
    await this.start('server', `unshare --pid --kill-child --mount-proc sh ${script} ${this.folder}`).prints(
      /Server listening/,
    )
  }
}
