import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { AskeeError, assertDiskSpace } from '@askee/core'
import { ensureCachedFolder, toolchainCachePath } from './cache.ts'

/** A release of a Python package, pinned by the hashes of its wheels. */
export interface PinnedWheel {
  readonly name: string
  readonly version: string
  /** SHA-256 of each acceptable wheel, in hexadecimal. Packages with native code have one for each platform. */
  readonly sha256: readonly string[]
  /** The download's name in progress messages, such as `the C compiler (90 MB)`. */
  readonly description: string
  /** The approximate disk space of the unpacked files. */
  readonly diskBytes?: number
}

export interface DownloadListener {
  /** Receives a line that announces the download. */
  readonly note: (text: string) => void
  /** Receives pip's output. If undefined, pip writes to this process's standard error, with a progress bar on a terminal. */
  readonly output?: ((bytes: Uint8Array) => void) | undefined
  /** Ends the download. */
  readonly signal?: AbortSignal | undefined
}

const PIP_COMMANDS = [
  ['python3', '-m', 'pip'],
  ['python', '-m', 'pip'],
  ['py', '-m', 'pip'],
  ['pip3'],
  ['pip'],
]

/**
 * Returns the folder with a wheel's unpacked files, downloading the wheel on first use. The download uses pip, so the user's
 * index, proxy and certificate settings apply. No code from the wheel is run.
 * @throws AskeeError `cli/download` if pip is missing, the download fails or the hash differs
 */
export function fetchWheel(
  { name, version, sha256, description, diskBytes = 0 }: PinnedWheel,
  { note, output, signal }: DownloadListener,
): Promise<string> {
  const download = async (folder: string): Promise<void> => {
    assertDiskSpace(toolchainCachePath(), diskBytes)
    // pip starts in the empty folder: Python would run a `pip.py` of the current one, which may hold uploaded files.
    const [command, ...pip] = PIP_COMMANDS.find((one) => isInstalled(one, folder)) ?? []
    if (command === undefined) {
      const remedy = 'Install Python with pip (Debian, Ubuntu: sudo apt-get install python3-pip).'
      throw new AskeeError('cli/download', `cannot download ${description}: pip is missing. ${remedy}`)
    }
    note(`Downloading ${description} with pip: ${name} ${version}. This happens only once.`)
    const requirements = join(folder, 'requirements.txt')
    const hashes = sha256.map((hash) => `--hash=sha256:${hash}`)
    await writeFile(requirements, `${name}==${version} ${hashes.join(' ')}\n`)
    const args = [
      ...[...pip, 'install', '--require-hashes', '--requirement', requirements, '--target', folder],
      ...['--only-binary', ':all:', '--no-deps', '--no-compile', '--ignore-requires-python'],
    ]
    // These settings concern installations into a Python environment, and would refuse `--target`.
    const env = { ...process.env, PIP_USER: '0', PIP_REQUIRE_VIRTUALENV: '0', PIP_ROOT_USER_ACTION: 'ignore' }
    const target = output === undefined ? 2 : 'pipe'
    const child = spawn(command, args, {
      cwd: folder,
      env,
      signal,
      stdio: ['ignore', target, target],
      windowsHide: output !== undefined,
    })
    for (const pipe of [child.stdout, child.stderr]) pipe?.on('data', (bytes: Buffer) => output?.(bytes))
    const [code] = await once(child, 'close')
    if (code !== 0) {
      const text = `cannot download ${description}: pip could not install ${name} ${version}, for the reason above`
      throw new AskeeError('cli/download', text)
    }
  }
  return ensureCachedFolder(`${name}-${version}`, download, note, signal)
}

function isInstalled([command = '', ...args]: readonly string[], cwd: string): boolean {
  return spawnSync(command, [...args, '--version'], { cwd, stdio: 'ignore' }).status === 0
}
