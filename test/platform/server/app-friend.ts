import { once } from 'node:events'
import { cpSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Server } from 'node:net'
import { join } from 'node:path'
import { type ControlClient, createControlClient } from '@askee/client'
import { shellQuote } from '@askee/core'
import { DesktopTestMachine } from '../../fixtures/desktop/machine.ts'
import { AppPageDriver } from '../../fixtures/desktop/page.ts'
import type { ProjectMachines } from './machines.ts'

/** Forwards a socket file to a port in the home's network. Its arguments are the file and the port. */
const BRIDGE = `const net = require('node:net')
net.createServer((near) => {
  const far = net.connect(process.argv[2], '127.0.0.1').on('error', () => near.destroy())
  near.on('error', () => far.destroy()).pipe(far).pipe(near)
}).listen(process.argv[1])`

/** A friend's desktop computer, in a home behind a router. */
export class AppFriend {
  readonly machine: DesktopTestMachine
  readonly client: ControlClient
  readonly #at: ProjectMachines
  readonly #debugger: Server

  constructor(at: ProjectMachines) {
    this.#at = at
    this.machine = new DesktopTestMachine(at.on('desktop'))
    this.client = createControlClient(this.path('home/.local/share/askee/control.sock'))
    this.#debugger = createServer((near) => {
      const far = connect(this.path('debugger.sock')).on('error', () => near.destroy())
      near
        .on('error', () => far.destroy())
        .pipe(far)
        .pipe(near)
    })
  }

  path(name: string): string {
    return join(this.machine.shared, name)
  }

  /** Waits for the desktop, and gives it the name server and the certificate authority of the simulated internet. */
  async boot(): Promise<void> {
    await this.machine.waitUntilReady()
    for (const name of ['resolv.conf', 'roots.pem']) cpSync(this.#at.path(name), this.path(name))
    this.machine.run('cp', '--remove-destination', this.path('resolv.conf'), '/etc/resolv.conf')
  }

  /** Starts the installed app with a link, as a browser does, and returns a driver for its window. */
  async open(link: string): Promise<AppPageDriver> {
    await once(this.#debugger.listen(0, '127.0.0.1'), 'listening')
    const { port } = this.#debugger.address() as AddressInfo
    const bridge = [process.execPath, '-e', BRIDGE, this.path('debugger.sock'), String(port)]
    this.#at.start('desktop', bridge.map(shellQuote).join(' '))
    this.machine.start(
      ...['env', '--unset=ASKEE_UNATTENDED', `NODE_EXTRA_CA_CERTS=${this.path('roots.pem')}`],
      ...['askee-desktop', '--no-sandbox', '--disable-gpu', `--remote-debugging-port=${port}`, link],
    )
    return new AppPageDriver(port)
  }

  async remove(): Promise<void> {
    this.#debugger.close()
    await this.machine.stop()
  }
}
