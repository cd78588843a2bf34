import { join } from 'node:path'
import { controlAddress } from '@askee/client'
import { AskeeError } from '@askee/core'
import { DATA_ENTRIES, KEY_ENTRIES } from './layout.ts'

/** The longest portable path of a unix socket (sockaddr_un holds 104 bytes on macOS, 108 on Linux). */
const MAX_SOCKET_PATH = 103

export function agentPaths(dataDirectory: string, controlSocket?: string) {
  const socket = controlAddress(controlSocket ?? join(dataDirectory, DATA_ENTRIES.socket.name))
  if (process.platform !== 'win32' && Buffer.byteLength(socket) > MAX_SOCKET_PATH) {
    throw new AskeeError(
      'agent/socket-path',
      `${socket} is longer than the ${MAX_SOCKET_PATH} bytes that a socket's path may have. Choose a shorter one with --control.`,
    )
  }
  const paths = mapValues(DATA_ENTRIES, ({ name }) => join(dataDirectory, name))
  return { directory: dataDirectory, ...paths, ...keyPaths(paths.keys), socket }
}

export function keyPaths(keys: string) {
  return { keys, ...mapValues(KEY_ENTRIES, (name) => join(keys, name)) }
}

function mapValues<T extends object>(table: T, toPath: (row: T[keyof T]) => string): Record<keyof T, string> {
  const entries = Object.entries(table).map(([key, row]) => [key, toPath(row)])
  return Object.fromEntries(entries)
}

export type AgentPaths = ReturnType<typeof agentPaths>
