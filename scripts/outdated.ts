/** Checks the checkout's pins with npm, cargo and pip, each of which uses the registry that it is configured for. */
import { execFile } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  findPins,
  type PatchReport,
  PINNING_FILES,
  type Pin,
  releaseLineOf,
  reportNewerPatches,
} from './pins.ts'
import { listProjectFiles } from './test-names.ts'

const TIMEOUT_MS = 60_000

export async function checkPinnedDependencies(): Promise<PatchReport> {
  const paths = listProjectFiles().filter((path) => PINNING_FILES.test(path) && existsSync(path))
  const pins = findPins(new Map(paths.map((path) => [path, readFileSync(path, 'utf8')])))
  const scratch = mkdtempSync(join(tmpdir(), 'askee-outdated-'))
  try {
    return await reportNewerPatches(pins, (pin) => listVersions(pin, scratch))
  } finally {
    rmSync(scratch, { recursive: true, force: true })
  }
}

async function listVersions({ ecosystem, name, version }: Pin, scratch: string): Promise<string[]> {
  if (ecosystem === 'npm') {
    // With its usual cache, npm would return old data when the registry cannot be reached.
    const options = ['--json', '--fetch-retries=0', `--cache=${scratch}`]
    return [JSON.parse(await run('.', 'npm', 'view', name, 'versions', ...options))].flat()
  }
  if (ecosystem === 'Cargo') {
    // Within the workspace, cargo would describe the locked version.
    const info = await run(scratch, 'cargo', 'info', '--color=never', `${name}@${releaseLineOf(version)}`)
    return /^version: (\S+)/m.exec(info)?.slice(1) ?? []
  }
  const options = ['--ignore-requires-python', '--retries=0', '--disable-pip-version-check']
  const listing = await run('.', 'python3', '-m', 'pip', 'index', 'versions', name, ...options)
  return /^Available versions: (.*)/m.exec(listing)?.[1]?.split(', ') ?? []
}

/** Returns a command's output, or throws its first line that reports an error. */
function run(cwd: string, command: string, ...args: readonly string[]): Promise<string> {
  // On Windows npm is a batch file, which only a shell can run.
  const shell = process.platform === 'win32' && command === 'npm'
  const quoted = shell ? args.map((arg) => `"${arg}"`) : args
  return new Promise((resolve, reject) => {
    execFile(command, quoted, { cwd, shell, timeout: TIMEOUT_MS }, (error, stdout, stderr) => {
      if (error === null) resolve(stdout)
      else reject(new Error(/^.*\berror\b.*/im.exec(stderr)?.[0] ?? error.message.split('\n')[0]))
    })
  })
}
