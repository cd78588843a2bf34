/** Implements `bin/api.d.ts` with the code of `askee run`. */
import { isAbsolute, join, resolve } from 'node:path'
import { type ControlClient, createControlClient, MAX_VOLUNTEER_PAGE } from '@askee/client'
import type * as api from '../bin/api.js'
import { runJob } from './api/job.ts'
import { parseCallOptions, parseConnectOptions } from './api/options.ts'
import { exportJobRecord, verifyRecordFile } from './api/records.ts'
import { defaultDataDirectory } from './commands/options.ts'

/** The longest path of a socket that every system accepts, in bytes. */
const MAX_SOCKET_PATH = 103

/** @public */
export const connect: typeof api.connect = async (options = {}) => {
  const { data, control, signal } = parseConnectOptions(options)
  const socket = toAbsoluteSocket(control || join(data || defaultDataDirectory(), 'control.sock'))
  const call = async <T>(
    given: api.CallOptions,
    request: (client: ControlClient) => Promise<T>,
  ): Promise<T> => {
    const { signal } = parseCallOptions(given)
    return request(createControlClient(socket, signal, warn)).finally(() => signal?.throwIfAborted())
  }
  return {
    node: (await call({ signal }, (client) => client.status(undefined, 0))).node,
    run: (program, given = {}) => runJob(program, given, startFolder(given), socket),
    // The result has a `path` unless `dryRun` is set, which only the overloads express.
    record: ((job: string, given: api.RecordOptions = {}) =>
      call({ signal: given.signal }, (client) => exportJobRecord(client, job, given))) as api.Agent['record'],
    status: (given = {}) => call(given, (client) => client.state()),
    volunteers: async (given = {}) =>
      (await call(given, (client) => client.volunteers({ limit: MAX_VOLUNTEER_PAGE }))).volunteers,
  }
}

/** @public */
export const runLocally: typeof api.runLocally = (program, options = {}) =>
  runJob(program, options, startFolder(options))

/** @public */
export const verify: typeof api.verify = (path, options = {}) => verifyRecordFile(path, options)

function warn(text: string): void {
  process.emitWarning(text, 'AskeeWarning')
}

/** A generator starts with its iteration, by when the working directory may have changed. */
function startFolder(options: api.JobOptions): string {
  return resolve(String(options?.cwd ?? '.'))
}

/** In a deep folder only the relative path reaches the socket. */
function toAbsoluteSocket(path: string): string {
  if (isAbsolute(path)) return path
  return process.platform === 'win32' || Buffer.byteLength(resolve(path)) <= MAX_SOCKET_PATH
    ? resolve(path)
    : path
}
