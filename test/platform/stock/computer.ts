import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { extractSync } from 'tar'
import { runNpm } from '../../../scripts/npm.ts'
import { bootstrapDebian, ROOT } from '../cluster/machine.ts'

export interface Versions {
  readonly node: string
  readonly npm: string
}

const HOME = '/home/user'
const CHECKOUT = `${HOME}/my projects/askee`
const CERTIFICATES = '/etc/ssl/certs/ca-certificates.crt'
/** It uses pivot_root, because a process under chroot may not create user namespaces. */
const ENTER = `set -e; mount --bind "$1" "$1"; cd "$1"; shift
mount -t proc proc proc; mount --rbind /sys sys; mount --rbind /dev dev; mount -t tmpfs tmpfs dev/shm
pivot_root . mnt; cd /; umount -l /mnt
setpriv --reuid user --regid user --clear-groups "$@"; exit`

/** Returns the cached archive of the system, without Node. */
export function bootstrapStockSystem(): Promise<string> {
  return bootstrapDebian('stock.tar', 'git ca-certificates libstdc++6 libatomic1 mount passwd procps')
}

/** A minimal Debian with git, Node and npm, whose ordinary user has cloned this checkout's last commit. */
export class StockComputer implements Disposable {
  readonly #root: string = mkdtempSync(join(tmpdir(), 'askee-stock-'))

  async install({ node, npm }: Versions): Promise<void> {
    const root = this.#root
    const system = await bootstrapStockSystem()
    execFileSync('tar', ['-xf', system, '-C', root, '--exclude=./dev/*'])
    chmodSync(root, 0o755)
    this.#unpack(`node-linux-${process.arch}@${node}`, 'usr/local')
    this.#unpack(`npm@${npm}`, 'usr/local/lib/node_modules/npm')
    for (const name of ['npm', 'npx'])
      symlinkSync(`../lib/node_modules/npm/bin/${name}-cli.js`, join(root, 'usr/local/bin', name))
    for (const file of ['/etc/hosts', '/etc/resolv.conf', CERTIFICATES])
      cpSync(file, join(root, file), { dereference: true })
    execFileSync('chroot', [root, 'useradd', '--create-home', 'user'])
    const registry = runNpm(ROOT, 'config', 'get', 'registry').trim()
    writeFileSync(
      join(root, HOME, '.npmrc'),
      `registry=${registry}\ncafile=${CERTIFICATES}\naudit=false\nupdate-notifier=false\n`,
    )
    execFileSync('git', ['clone', '--quiet', '--no-hardlinks', ROOT, join(root, CHECKOUT)], { stdio: 'pipe' })
    execFileSync('chroot', [root, 'chown', '-R', 'user:', HOME])
  }

  /**
   * Runs a bash script as the user, in the clone. All processes that it starts end with it.
   * @param network `host` is for npm's downloads. Otherwise there is only a loopback interface
   */
  run(script: string, network: 'own' | 'host', timeout: number): { isOk: boolean; output: string } {
    const namespaces = ['--mount', '--pid', '--kill-child', ...(network === 'own' ? ['--net'] : [])]
    const enter = network === 'own' ? `ip link set lo up; ${ENTER}` : ENTER
    const variables = [
      `HOME=${HOME}`,
      'USER=user',
      'LANG=C.UTF-8',
      `PATH=${HOME}/.local/bin:/usr/local/bin:/usr/bin`,
    ]
    const shell = [
      'env',
      '-i',
      '-C',
      CHECKOUT,
      ...variables,
      'bash',
      '-eo',
      'pipefail',
      '-c',
      `exec 2>&1\n${script}`,
    ]
    const { status, stdout, stderr, error } = spawnSync(
      'unshare',
      [...namespaces, 'bash', '-c', enter, 'bash', this.#root, ...shell],
      {
        encoding: 'utf8',
        stdio: ['ignore', 'pipe', 'pipe'],
        maxBuffer: 2 ** 26,
        timeout,
        killSignal: 'SIGKILL',
      },
    )
    return { isOk: status === 0, output: `${stdout}${stderr}${error ?? ''}` }
  }

  [Symbol.dispose](): void {
    rmSync(this.#root, { recursive: true, force: true })
  }

  #unpack(spec: string, folder: string): void {
    const [cwd, downloads] = [join(this.#root, folder), join(this.#root, 'opt')]
    mkdirSync(cwd, { recursive: true })
    const name = runNpm(downloads, 'pack', '--loglevel=error', '--prefer-offline', spec).trim()
    extractSync({ file: join(downloads, name), cwd, strip: 1, preserveOwner: false })
  }
}
