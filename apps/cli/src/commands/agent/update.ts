import { join, resolve } from 'node:path'
import { AskeeError, assertDiskSpace, systemClock, systemTimers } from '@askee/core'
import {
  detectInstallation,
  findTufRoot,
  manualInstallCommand,
  releaseFileName,
  storedTufRootPath,
} from '@askee/updates/install'
import { Command } from 'commander'
import { actAsOwner } from '../../background/owner.ts'
import { escapeTerminalText, printJson, printResult, printToStdout } from '../../terminal/output.ts'
import {
  canInstallUpdate,
  installVerifiedUpdate,
  isRootUpdatingOtherUser,
  restartOutdatedAgent,
} from '../../update/install.ts'
import { type ClientOptions, createClient } from '../client.ts'
import { readTextArgument } from '../files.ts'
import { defaultDataDirectory, JSON_OPTION } from '../options.ts'

interface UpdateOptions extends ClientOptions {
  check?: boolean
  from?: string
  root?: string
  data: string
}

export function createUpdateCommand(): Command {
  return new Command('update')
    .description('get the newest version of Askee, verified by the signatures of its maintainers')
    .option('--check', 'only check for a newer version, and show what to do before you install it')
    .option('--from <place>', 'folder or address with the releases (default: the one that the root names)')
    .option('--root <file>', 'root to trust from now on, if this Askee was built without one')
    .option('--data <directory>', 'data directory of the agent', defaultDataDirectory())
    .option('--control <socket>', 'control socket of the agent')
    .option(...JSON_OPTION)
    .action(update)
}

async function update(options: UpdateOptions): Promise<void> {
  const { AGENT_VERSION, agentPaths } = await import('@askee/agent')
  const { compareVersions, describeUpgradeSteps, openReleaseClient } = await import('@askee/updates')
  const { writeDurably } = await import('@askee/store')
  const installation = detectInstallation(process.argv[1] ?? '')
  const { deviceKey } = agentPaths(options.data, options.control)
  // Another user's agent could not read files that root wrote into its directory, so root uses its own.
  const ownData = isRootUpdatingOtherUser(options.data) ? defaultDataDirectory() : options.data
  // Under sudo, even the default directory may be the user's.
  await actAsOwner(ownData)
  const { updates } = agentPaths(ownData, 'control.sock')
  const root = await trustedRoot(options.root ?? findTufRoot(installation.command, ownData))
  const source = { root, place: options.from, memory: join(updates, 'trusted.json') }
  const releases = openReleaseClient(source, { clock: systemClock, timers: systemTimers })
  const release = await releases.newest()
  // Stored only now that it has verified a release, so that a wrong file cannot replace a working root.
  if (options.root !== undefined) writeDurably(storedTufRootPath(ownData), Buffer.from(root))
  const { version, notes } = release
  const agent = { client: createClient(options), data: options.data, deviceKey }
  const isNewer = compareVersions(version, AGENT_VERSION) > 0
  const wanted = releaseFileName(installation, version)
  const file = release.files.find(({ name }) => name === wanted)
  const found = {
    installed: AGENT_VERSION,
    newest: version,
    isNewer,
    notes,
    steps: describeUpgradeSteps(release.steps ?? [], AGENT_VERSION),
    installs: canInstallUpdate(installation, options.data),
    bytes: file?.bytes ?? null,
  }
  if (!isNewer || options.check === true) {
    const hasRestarted =
      options.check !== true && (await restartOutdatedAgent(installation, agent, AGENT_VERSION))
    const upToDate = `Askee ${AGENT_VERSION} is up to date${hasRestarted ? ', and the agent runs it now' : ''}`
    return printResult(options, found, isNewer ? newVersion : upToDate)
  }
  if (wanted !== undefined && file === undefined) {
    throw new AskeeError('update/no-file', `Version ${version} has no ${wanted}. Ask its maintainers for it.`)
  }
  if (options.json !== true) printToStdout(newVersion(found))
  // Absolute: apt and npm read a relative path as a package name.
  const path = resolve(updates, file?.name ?? '')
  if (file !== undefined) {
    assertDiskSpace(updates, file.bytes)
    writeDurably(path, await releases.read(file))
  }
  if (canInstallUpdate(installation, options.data)) {
    await installVerifiedUpdate(installation, { file: path, version }, agent)
    return printResult(options, { ...found, installed: version }, `Askee ${version} is installed`)
  }
  const command = manualInstallCommand(installation, path)
  if (options.json === true) printJson({ ...found, file: file === undefined ? null : path, command })
  else
    printToStdout(
      `Its signatures are valid. Install it, then start the agent again:\n\n  ${command}`,
      'verbatim',
    )
}

function newVersion(found: { newest: string; bytes: number | null; notes: string; steps: string }): string {
  const { newest, bytes } = found
  const notes = `${found.notes}\n\n${found.steps}`.trim()
  const size = bytes === null ? '' : ` (${(bytes / 1e6).toFixed(1)} MB)`
  const lines = notes.split('\n').map((line) => `  ${escapeTerminalText(line)}`.trimEnd())
  return [`Askee ${newest} is ready${size}`, ...(notes === '' ? [] : lines)].join('\n')
}

/** Reads the root metadata of The Update Framework (TUF), against which releases are verified. */
async function trustedRoot(path: string | undefined): Promise<string> {
  if (path !== undefined) return readTextArgument(path)
  throw new AskeeError(
    'update/no-root',
    'This Askee was built without the root that releases are signed under. If its maintainers gave you one: askee update --root FILE',
  )
}
