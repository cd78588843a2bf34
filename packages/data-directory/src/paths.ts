import { join } from 'node:path'
import { controlAddress, REPAIR_NEEDED_FILE, REPAIR_REQUESTED_FILE } from '@askee/client'
import { AskeeError } from '@askee/core'

/** The longest portable path of a unix socket (sockaddr_un holds 104 bytes on macOS, 108 on Linux). */
const MAX_SOCKET_PATH = 103

export function agentPaths(dataDirectory: string, controlSocket?: string) {
  const socket = controlAddress(controlSocket ?? join(dataDirectory, 'control.sock'))
  if (process.platform !== 'win32' && Buffer.byteLength(socket) > MAX_SOCKET_PATH) {
    throw new AskeeError(
      'agent/socket-path',
      `${socket} is longer than the ${MAX_SOCKET_PATH} bytes that a socket's path may have. Choose a shorter one with --control.`,
    )
  }
  return {
    directory: dataDirectory,
    ...keyPaths(join(dataDirectory, 'keys')),
    generations: join(dataDirectory, 'generations'),
    compiled: join(dataDirectory, 'compiled'),
    audit: join(dataDirectory, 'audit.db'),
    witness: join(dataDirectory, 'witness.db'),
    consents: join(dataDirectory, 'consents.db'),
    journal: join(dataDirectory, 'compute.db'),
    ledger: join(dataDirectory, 'credit.db'),
    trust: join(dataDirectory, 'trust.db'),
    personality: join(dataDirectory, 'personality.db'),
    blocks: join(dataDirectory, 'blocks'),
    results: join(dataDirectory, 'results'),
    jobs: join(dataDirectory, 'window-jobs'),
    kept: join(dataDirectory, 'kept'),
    drill: join(dataDirectory, 'drill'),
    peers: join(dataDirectory, 'peers'),
    proofs: join(dataDirectory, 'proofs'),
    remembered: join(dataDirectory, 'remembered'),
    updates: join(dataDirectory, 'updates'),
    // Created when the user confirms that no standby runs (see the leader lease in `@askee/recovery`).
    alone: join(dataDirectory, 'alone'),
    // Exists while the agent waits to learn whether its standby has taken over.
    unsure: join(dataDirectory, 'unsure'),
    // The data of a node that this machine shared with others from the same disk image.
    cloned: join(dataDirectory, 'cloned'),
    // The settings, TLS keys and installers of `askee serve`.
    server: join(dataDirectory, 'server'),
    // Every start removes it, so no user's folder may have its name. A longer name would not leave space for its sockets.
    practice: join(dataDirectory, '.askee-try'),
    setAside: join(dataDirectory, 'set-aside'),
    repairNeeded: join(dataDirectory, REPAIR_NEEDED_FILE),
    repairRequested: join(dataDirectory, REPAIR_REQUESTED_FILE),
    runtime: join(dataDirectory, 'runtime.json'),
    socket,
  }
}

export function keyPaths(keys: string) {
  return {
    keys,
    deviceKey: join(keys, 'device.key'),
    passphraseKey: join(keys, 'device.passphrase'),
    secrets: join(keys, 'secrets'),
    storeKey: join(keys, 'store.key'),
    // Plaintext seeds of earlier versions.
    rawNodeKey: join(keys, 'node.key'),
    rawOwnerKey: join(keys, 'owner.key'),
  }
}

export type AgentPaths = ReturnType<typeof agentPaths>
