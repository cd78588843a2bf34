/** A Debian 13 machine in namespaces of its own, with the packed `askee`. It shares the host's kernel and devices. */

import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type ControlClient, createControlClient } from '@askee/client'
import { toolchainCachePath } from '@askee/toolchain/cache'
import { type FinishedCommand, waitForCommandExit } from '../../fixtures/askee.ts'
import { waitForCondition } from '../../fixtures/mesh.ts'
import { packPackage } from '../../fixtures/package.ts'
import { runTool } from '../programs/debian.ts'

export const ROOT = join(import.meta.dirname, '../../..')
/** Caches the Debian systems. */
const BUILD = join(toolchainCachePath(), 'debian-13')
const PACKAGES =
  'slurmctld slurmd slurm-client munge condor podman podman-compose aardvark-dns nftables buildah crun uidmap catatonit iproute2 libatomic1'

export const canStartMachine = process.getuid?.() === 0 && spawnSync('mmdebstrap', ['--version']).status === 0

/** The cgroups' folder is empty, so that no daemon changes those of the host. */
const BOOT = `set -e; cd "$1"; mkdir upper work root
mount -t overlay overlay -o "lowerdir=$2,upperdir=upper,workdir=work" root
mkdir -p "root$1/home"; mount --bind home "root$1/home"
mount -t proc proc root/proc; mount -t sysfs -o ro sysfs root/sys; mount --rbind /dev root/dev
mount -t tmpfs tmpfs root/sys/fs/cgroup
tar -xzf askee.tgz -C root/opt; cp "$3" root/usr/local/bin/node
ln -s /opt/package/lib/apps/cli/bin/askee.js root/usr/local/bin/askee
cp /etc/hosts /etc/resolv.conf root/etc; cd root; pivot_root . mnt; cd /; umount -l /mnt
hostname localhost; useradd --create-home --home-dir "$1/home/lab" lab
echo ready; exec catatonit -- cat`

/** Builds a minimal Debian 13 with these packages as a folder or a `.tar`, once. mmdebstrap starts no daemon. */
export async function bootstrapDebian(name: string, packages: string, ...options: string[]): Promise<string> {
  const file = `${hash('sha256', packages).slice(0, 8)}-${name}`
  const [path, partial] = [join(BUILD, file), join(BUILD, `${process.pid}-${file}`)]
  if (existsSync(path)) return path
  mkdirSync(BUILD, { recursive: true })
  const namespaces = ['--mount', '--pid', '--fork', '--mount-proc']
  const args = ['--variant=essential', `--include=${packages}`, ...options, 'trixie', partial]
  await runTool('unshare', [...namespaces, 'mmdebstrap', ...args], BUILD)
  renameSync(partial, path)
  return path
}

export class Machine {
  readonly folder = mkdtempSync(join(tmpdir(), 'askee-cluster-'))
  /** The home of the user `lab`. It has the same path inside and outside. */
  readonly home = join(this.folder, 'home/lab')
  #process: ChildProcess | undefined

  get pid(): number {
    if (this.#process?.pid === undefined) throw new Error('the machine is not started')
    return this.#process.pid
  }

  /** @param network `host` is for downloads. Otherwise the machine has only its own loopback interface */
  async start(network: 'own' | 'host' = 'own'): Promise<void> {
    const system = await bootstrapDebian('machine', PACKAGES)
    chmodSync(this.folder, 0o755)
    mkdirSync(join(this.folder, 'home'))
    cpSync(packPackage(), join(this.folder, 'askee.tgz'))
    const namespaces = ['--mount', '--pid', '--uts', '--ipc', ...(network === 'own' ? ['--net'] : [])]
    const boot = ['sh', '-c', network === 'own' ? `ip link set lo up; ${BOOT}` : BOOT, 'boot']
    // The machine ends with its standard input, and so with the test.
    this.#process = spawn(
      'unshare',
      [...namespaces, '--fork', '--kill-child', ...boot, this.folder, system, process.execPath],
      {
        stdio: ['pipe', 'pipe', 'inherit'],
      },
    )
    const [line] = await Promise.race([once(this.#process.stdout!, 'data'), once(this.#process, 'exit')])
    if (String(line) !== 'ready\n') throw new Error('the machine did not start')
  }

  /** Runs a shell script in the home folder, whatever its exit code. */
  try(script: string, user: 'lab' | 'root' = 'lab'): Promise<FinishedCommand> {
    const [init] = childrenOf(this.pid)
    const become = ['setpriv', `--reuid=${user}`, `--regid=${user}`, '--init-groups']
    const args = [
      '--target',
      `${init}`,
      '--mount',
      '--pid',
      '--uts',
      '--ipc',
      '--net',
      ...become,
      'sh',
      '-ec',
      `cd; ${script}`,
    ]
    const env = { PATH: '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', HOME: this.home, USER: user }
    return waitForCommandExit(spawn('nsenter', args, { env, stdio: ['ignore', 'pipe', 'pipe'] }))
  }

  /** Returns the script's standard output. */
  async run(script: string, user: 'lab' | 'root' = 'lab'): Promise<string> {
    const { code, stdout, stderr } = await this.try(script, user)
    if (code !== 0) throw new Error(`${script}: exit code ${code}\n${stderr}`)
    return stdout
  }

  /** Starts an agent with the data directory `~/name`. */
  async startAgent(name: string): Promise<ControlClient> {
    const options = '--network local --no-mdns --listen /ip4/127.0.0.1/tcp/0 --unattended --slots 1'
    await this.run(`askee agent --data ${name} ${options} > ${name}.log 2>&1 &`)
    const client = createControlClient(join(this.home, name, 'control.sock'))
    await waitForCondition(name, () => client.status().then(Boolean, () => false))
    return client
  }

  /** Runs a command that prints terms and asks to accept them, and returns their hash. */
  async readTerms(command: string): Promise<string> {
    const { stderr } = await this.try(command)
    const [, hash] = /Hash of these terms: (\w+)/.exec(stderr) ?? []
    if (hash === undefined) throw new Error(stderr)
    return hash
  }

  /** The host's process ids of the running `askee lend` commands. */
  listNodes(): number[] {
    return descendantsOf(this.pid).filter((pid) =>
      /^\S*node\0(--disable-sigusr1\0)?\S*askee(\.js)?\0lend\0/.test(readProcess(pid, 'cmdline')),
    )
  }

  async stop(): Promise<void> {
    this.#process?.stdin?.end()
    if (this.#process?.exitCode === null) await once(this.#process, 'exit')
    rmSync(this.folder, { recursive: true, force: true })
  }
}

/** Reads a file of `/proc/PID`. It is empty if the process has ended. */
export function readProcess(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8')
  } catch {
    return ''
  }
}

function childrenOf(pid: number): number[] {
  try {
    const lists = readdirSync(`/proc/${pid}/task`).map((task) => readProcess(pid, `task/${task}/children`))
    return lists.join(' ').split(' ').filter(Boolean).map(Number)
  } catch {
    return []
  }
}

export function descendantsOf(pid: number): number[] {
  return childrenOf(pid).flatMap((child) => [child, ...descendantsOf(child)])
}
