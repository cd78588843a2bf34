import { AskeeError, errorCode, errorText } from '@askee/core'
import { type PauseReason, watchConditions } from './conditions.ts'
import type { TabAgreement, TabCommand, TabEvent, TabStatus } from './protocol.ts'
import { eraseStorage, installIsolation, readSettings, type TabSettings, writeSettings } from './storage.ts'
import { hostWorkers } from './worker-host.ts'

/** A node that has not confirmed the revocation by then is terminated anyway. */
const REVOKE_TIMEOUT_MS = 5000
const LOCK_RETRY_MS = 1000
/** Failures that a retry cannot mend. Nothing stays stored after them. */
const FINAL_FAILURES = /^(tab\/(engine|expired|storage|unsupported)|invitation\/.*|consent\/expired)$/
/** Marks a tab that is reloading to become cross-origin isolated, so that it does so only once. Other tabs must not see it. */
const ISOLATING = 'isolating'

export type TabState =
  | { readonly step: 'offer' | 'loading' | 'starting' | 'elsewhere' | 'erasing' | 'erased' }
  | { readonly step: 'review'; readonly terms: string; readonly maxProcessors: number }
  | {
      readonly step: 'helping'
      readonly status: TabStatus
      readonly agreement: TabAgreement
      readonly pause: PauseReason | undefined
    }
  | { readonly step: 'failed'; readonly code: string; readonly message: string; readonly hasData: boolean }

interface TabSessionInit {
  /** The signed manifest of the page's invitation. */
  readonly manifest: string
  readonly peers: readonly string[]
  readonly storage: string
  readonly onChange: (state: TabState) => void
}

/** Starts, resumes and erases the page's node. No method rejects: a failure becomes the state `failed`. */
export class TabSession {
  readonly #init: TabSessionInit
  readonly #ignoredReasons = new Set<PauseReason>()
  #reasons: readonly PauseReason[] = []
  #node: Worker | undefined
  #earlierCompleted = 0
  #terminateWorkers = (): void => {}
  #releaseLock = (): void => {}
  /** Set while the node is being stopped. */
  #onStopped: (() => void) | undefined

  constructor(init: TabSessionInit) {
    this.#init = init
  }

  /** Downloads the node and shows the terms. Nothing is stored, and no peer is contacted. */
  review(): Promise<void> {
    return this.#attempt('loading', async () => {
      await this.#load()
      this.#send({ type: 'review', manifest: this.#init.manifest })
    })
  }

  decline(): void {
    this.#terminate()
    this.#init.onChange({ step: 'offer' })
  }

  agree(terms: string, processors: number): Promise<void> {
    const { storage, manifest } = this.#init
    return this.#attempt('starting', async () => {
      // Another tab may have agreed meanwhile.
      if (readSettings(storage) === undefined)
        writeSettings(storage, {
          agreement: { manifest, terms, processors },
          allowedDownloadBytes: 0,
          completed: 0,
        })
      await this.resume()
    })
  }

  /** Starts the node if the visitor has agreed. While another tab runs it, this one waits to take over. */
  async resume(): Promise<void> {
    const { storage, peers, onChange } = this.#init
    if (readSettings(storage) === undefined) return
    await this.#attempt('starting', async () => {
      if (!(await this.#tryLock())) {
        onChange({ step: 'elsewhere' })
        // Chromium can leave a queued request pending for good when the holder reloads.
        while (!(await this.#tryLock())) await new Promise((resolve) => setTimeout(resolve, LOCK_RETRY_MS))
        onChange({ step: 'starting' })
      }
      const settings = readSettings(storage)
      if (settings === undefined) return this.stop()
      if (!crossOriginIsolated) return this.#reloadIsolated()
      history.replaceState(null, '')
      this.#earlierCompleted = settings.completed
      await this.#load()
      await watchConditions((reasons) => {
        this.#reasons = reasons
        this.#sendPolicy()
      })
      if (this.#onStopped === undefined)
        this.#send({ type: 'start', agreement: settings.agreement, storage, peers })
    })
  }

  /** Works in spite of `reason` until the page is closed. */
  ignore(reason: PauseReason): void {
    this.#ignoredReasons.add(reason)
    this.#sendPolicy()
  }

  allowDownload(allowedDownloadBytes: number): void {
    this.#update({ allowedDownloadBytes })
    this.#sendPolicy()
  }

  /** Revokes the consent and erases all that the tab stored. */
  stop(): Promise<void> {
    return this.#attempt('erasing', async () => {
      await new Promise<void>((resolve) => {
        this.#onStopped = resolve
        this.#send({ type: 'revoke' })
        setTimeout(resolve, this.#node === undefined ? 0 : REVOKE_TIMEOUT_MS)
      })
      await this.#erase()
      this.#init.onChange({ step: 'erased' })
    })
  }

  async #attempt(step: 'loading' | 'starting' | 'erasing', work: () => Promise<void>): Promise<void> {
    this.#init.onChange({ step })
    await work().catch((error: unknown) => this.#fail(errorCode(error) ?? 'tab/internal', errorText(error)))
  }

  async #fail(code: string, message: string): Promise<void> {
    this.#terminate()
    // If the erasure fails, the page offers it again.
    if (FINAL_FAILURES.test(code)) await this.#erase().catch(() => undefined)
    this.#init.onChange({
      step: 'failed',
      code,
      message,
      hasData: readSettings(this.#init.storage) !== undefined,
    })
  }

  async #erase(): Promise<void> {
    this.#terminate()
    await eraseStorage(this.#init.storage)
    this.#releaseLock()
  }

  /** Resolves to whether the lock was granted. It is held until the data is erased or the page is closed. */
  #tryLock(): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const hold = async (lock: Lock | null): Promise<void> => {
        resolve(lock !== null)
        if (lock === null) return
        await new Promise<void>((release) => {
          this.#releaseLock = release
        })
      }
      navigator.locks.request(this.#init.storage, { ifAvailable: true }, hold).catch(reject)
    })
  }

  async #reloadIsolated(): Promise<void> {
    if (history.state === ISOLATING || !('serviceWorker' in navigator))
      throw new AskeeError('tab/unsupported', 'the page is not cross-origin isolated')
    await installIsolation()
    history.replaceState(ISOLATING, '')
    location.reload()
  }

  async #load(): Promise<void> {
    if (this.#node !== undefined) return
    // In a frame, another website could trick the visitor into agreeing.
    if (top !== self) throw new AskeeError('tab/unsupported', 'the page is in a frame')
    if (!crossOriginIsolated && navigator.userAgent.includes('; wv)'))
      throw new AskeeError('tab/unsupported', "Android's in-app browser cannot be cross-origin isolated")
    if (!('locks' in navigator && 'WebAssembly' in self && 'Iterator' in self))
      throw new AskeeError('tab/unsupported', 'expected Web Locks, WebAssembly and iterator helpers')
    const response = await fetch('tab-node.js', { cache: 'no-cache' })
    if (!response.ok) throw new AskeeError('tab/download', `tab-node.js: HTTP ${response.status}`)
    // A worker from a blob inherits the page's content security policy.
    this.#node = new Worker(URL.createObjectURL(await response.blob()), { name: 'tab-node.js' })
    this.#terminateWorkers = hostWorkers(this.#node)
    this.#node.onmessage = ({ data }) => this.#receive(data)
    this.#node.onerror = ({ message }) => this.#receive({ type: 'failed', code: 'tab/internal', message })
    this.#send({ type: 'load', pageUrl: location.href })
  }

  #receive(event: TabEvent): void {
    if (this.#onStopped !== undefined) {
      if (event.type === 'revoked' || event.type === 'failed') this.#onStopped()
    } else if (event.type === 'failed') void this.#fail(event.code, event.message)
    else if (event.type === 'terms') this.#init.onChange({ ...event, step: 'review' })
    else if (event.type === 'status') {
      const completed = this.#earlierCompleted + event.status.completed
      const agreement = this.#update({ completed })?.agreement
      // Clearing the website's data in the browser also ends the consent.
      if (agreement === undefined) void this.stop()
      else
        this.#init.onChange({
          step: 'helping',
          status: { ...event.status, completed },
          agreement,
          pause: this.#pause(),
        })
    }
  }

  /** Changes the stored settings, if there are any, and returns the earlier ones. */
  #update(change: Partial<TabSettings>): TabSettings | undefined {
    const settings = readSettings(this.#init.storage)
    if (settings !== undefined) writeSettings(this.#init.storage, { ...settings, ...change })
    return settings
  }

  #pause(): PauseReason | undefined {
    return this.#reasons.find((reason) => !this.#ignoredReasons.has(reason))
  }

  #sendPolicy(): void {
    const allowedDownloadBytes = readSettings(this.#init.storage)?.allowedDownloadBytes ?? 0
    this.#send({ type: 'policy', policy: { isPaused: this.#pause() !== undefined, allowedDownloadBytes } })
  }

  #send(command: TabCommand): void {
    this.#node?.postMessage(command)
  }

  #terminate(): void {
    this.#node?.terminate()
    this.#terminateWorkers()
    this.#node = undefined
  }
}
