import { type ControlClient, createBrowserClient, type NodeStatusView } from '@askee/client'
import { AskeeError, errorCode } from '@askee/core'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import {
  fetchReloginCredential,
  forgetSessionToken,
  logIn,
  type ReloginCredential,
  readSessionToken,
  resumeSession,
  takeLoginCodeFromUrl,
} from './session.ts'

export type ConnectionState =
  | { readonly kind: 'connecting' }
  | { readonly kind: 'up' }
  /** The agent has been unreachable since `since`. */
  | { readonly kind: 'gone'; readonly since: number; readonly error: unknown }
  /** The user stopped the agent from this window. */
  | { readonly kind: 'stopped' }
  | { readonly kind: 'logged-out' }

const RETRY_MS = 3000
/** How long rendering waits to collect further events, because events arrive in bursts. */
const BATCH_MS = 200
/** The pause between two fetches, as a multiple of the time that the first took. This limits the load on the agent. */
export const PAUSE_FACTOR = 4
/** The longest that this pause may delay the display of an event. */
const MAX_PAUSE_MS = 3000

let connection: ConnectionState = { kind: 'connecting' }
let agent: ControlClient | undefined
let resumeSecret: ReloginCredential | null = null
let isStopped = false
/** Counts the batches of events, so that queries notice when to fetch again. */
let eventBatches = 0
const listeners = new Set<() => void>()

function notify(next: ConnectionState = connection): void {
  connection = next
  for (const listener of listeners) listener()
}

export function sleep(milliseconds: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, milliseconds))
}

/** The control API client. Available only while connected. */
export function getControlClient(): ControlClient {
  if (agent === undefined) throw new Error('not connected')
  return agent
}

/** Maintains the connection to the agent. The event stream is open only while the window is visible. */
export async function connectToAgent(): Promise<void> {
  const code = takeLoginCodeFromUrl()
  if (code !== undefined) await logIn(code).catch(() => undefined)
  addEventListener('hashchange', openAgain)
  for (;;) {
    await whenVisible()
    const hidden = new AbortController()
    const hide = (): void => {
      if (document.hidden) hidden.abort()
    }
    document.addEventListener('visibilitychange', hide)
    await follow(hidden.signal).catch((error: unknown) => {
      if (!hidden.signal.aborted) notify(lost(error))
    })
    document.removeEventListener('visibilitychange', hide)
    if (connection.kind === 'logged-out') return
    if (!hidden.signal.aborted) await sleep(RETRY_MS)
  }
}

/** Called when the tray or `askee ui` opens this window again. Shows the requested screen, and logs in if necessary. */
function openAgain(): void {
  const code = takeLoginCodeFromUrl()
  if (code === undefined || connection.kind === 'up') return
  logIn(code).then(
    () => location.reload(),
    () => undefined,
  )
}

export async function stopAgent(): Promise<void> {
  isStopped = true
  await getControlClient()
    .stop()
    .catch((error: unknown) => {
      // The agent may exit before its response arrives.
      if (!(error instanceof AskeeError) || error.code === 'client/unreachable') return
      isStopped = false
      throw error
    })
}

/** Returns the URL at which this window can reach the agent with a valid login, or null if the window is logged out. */
async function findLogin(token: string | null): Promise<URL | Location | null> {
  if (resumeSecret !== null) return resumeSession(resumeSecret)
  resumeSecret = token === null ? null : await fetchReloginCredential(token)
  return resumeSecret === null ? null : location
}

/** Follows events until the agent disconnects or the window is hidden. */
async function follow(signal: AbortSignal): Promise<void> {
  const token = readSessionToken()
  const found = await findLogin(token)
  if (token === null || found === null) {
    forgetSessionToken()
    notify({ kind: 'logged-out' })
    return
  }
  if (found.origin !== location.origin) {
    // The agent restarted, so log in at its new address. The desktop app does this itself.
    location.replace(`${found.href}&to=${encodeURIComponent(location.hash.slice(1))}`)
    return
  }
  agent ??= createBrowserClient(token)
  const events = agent.events(signal, undefined, 'sampled')
  const first = events.next()
  // Avoid an unhandled rejection; the code below handles the outcome.
  first.catch(() => undefined)
  await agent.status(signal, 0)
  eventBatches++
  isStopped = false
  notify({ kind: 'up' })
  let isBatching = false
  for (let next = await first; next.done !== true; next = await events.next()) {
    if (isBatching) continue
    isBatching = true
    setTimeout(() => {
      isBatching = false
      eventBatches++
      notify()
    }, BATCH_MS)
  }
  throw new AskeeError('client/unreachable', 'the agent ended')
}

function lost(error: unknown): ConnectionState {
  if (errorCode(error) === 'browser/login') return { kind: 'logged-out' }
  if (isStopped) return { kind: 'stopped' }
  const since = connection.kind === 'gone' ? connection.since : Date.now()
  return { kind: 'gone', since, error }
}

async function whenVisible(): Promise<void> {
  while (document.hidden)
    await new Promise((resolve) => document.addEventListener('visibilitychange', resolve, { once: true }))
}

/** Returns the state of the connection, and renders the component again after each batch of events. */
export function useConnection(): ConnectionState {
  const [, draw] = useState(0)
  // Subscribe before the first paint, because a page without a token changes its state at once.
  useLayoutEffect(() => {
    const listener = (): void => draw((count) => count + 1)
    listeners.add(listener)
    return () => void listeners.delete(listener)
  }, [])
  return connection
}

export interface AgentQuery<T> {
  /** The latest response. It stays available while the next one loads. */
  readonly value: T | undefined
  readonly error: unknown
  /** Fetches again, for example after a user action. */
  reload(): void
}

/**
 * Fetches data from the agent, and fetches it again after agent events and whenever `key` changes. Events that arrive during a
 * fetch or the pause after it cause one more fetch.
 */
export function useAgentQuery<T>(load: (agent: ControlClient) => Promise<T>, key = ''): AgentQuery<T> {
  useConnection()
  const [loaded, setLoaded] = useState<{ key: string; value?: T; error?: unknown }>({ key })
  const [asked, setAsked] = useState(0)
  const latestLoad = useRef(load)
  latestLoad.current = load
  useEffect(() => {
    let isWanted = true
    let isBusy = false
    let fetchedBatch = -1
    const refresh = async (): Promise<void> => {
      if (isBusy) return
      isBusy = true
      while (isWanted && agent !== undefined && connection.kind === 'up' && fetchedBatch !== eventBatches) {
        fetchedBatch = eventBatches
        const started = performance.now()
        const answer = await latestLoad.current(agent).then(
          (value) => ({ value }),
          (error: unknown) => ({ error }),
        )
        if (isWanted) setLoaded({ key, ...answer })
        await sleep(Math.min(MAX_PAUSE_MS, PAUSE_FACTOR * (performance.now() - started)))
      }
      isBusy = false
    }
    listeners.add(refresh)
    void refresh()
    return () => {
      isWanted = false
      listeners.delete(refresh)
    }
  }, [key, asked])
  const current = loaded.key === key ? loaded : undefined
  return { value: current?.value, error: current?.error, reload: () => setAsked((count) => count + 1) }
}

/** The agent's status without the list of peers, which can have thousands of entries. */
export function useStatus(): AgentQuery<NodeStatusView> {
  return useAgentQuery((agent) => agent.status(undefined, 0))
}
