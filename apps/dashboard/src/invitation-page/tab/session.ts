import { AskeeError, errorCode, errorText } from '@askee/core'
import { type PauseReason, watchConditions } from './conditions.ts'
import { readEarlierChoice, rememberChoice } from './earlier.ts'
import type { TabAgreement, TabCommand, TabEvent, TabStatus, TabTerms } from './protocol.ts'
import {
  eraseStorage,
  hasEnded,
  hasStorage,
  installIsolation,
  markEnded,
  readSettings,
  type TabSettings,
  writeSettings,
} from './storage.ts'
import { hostWorkers } from './worker-host.ts'

/** A node that has not confirmed the revocation by then is terminated anyway. */
const REVOKE_TIMEOUT_MS = 5000
const LOCK_RETRY_MS = 1000
/** Failures that a retry cannot mend. Nothing stays stored after them. */
const FINAL_FAILURES = /^(tab\/(engine|expired|storage|unsupported)|invitation\/.*|consent\/expired)$/
/** Marks a tab that is reloading to become cross-origin isolated, so that it does so only once. Other tabs must not see it. */
const ISOLATING = 'isolating'

/** What the visitor agreed to, and what the tab has done since. */
export interface Contributed {
  readonly status: TabStatus
  readonly agreement: TabAgreement
}

export type TabState =
  | { readonly step: 'offer' | 'loading' | 'starting' | 'elsewhere' | 'erasing' }
  | { readonly step: 'erased'; readonly last: Contributed | undefined }
  | ({ readonly step: 'review' } & TabTerms)
  | (Contributed & {
      readonly step: 'helping'
      readonly pause: PauseReason | 'paused' | undefined
      readonly worksOnBattery: boolean
    })
  | {
      readonly step: 'failed'
      readonly code: string
      readonly message: string
      readonly hasData: boolean
      /** What the visitor had agreed to before the failure. */
      readonly agreement: TabAgreement | undefined
      readonly last: Contributed | undefined
    }

interface TabSessionInit {
  readonly peers: readonly string[]
  readonly storage: string
  /** The secret in the page's address. It replaces the stored one, which the project may have refused. */
  readonly secret: string | undefined
  readonly onChange: (state: TabState) => void
}

/** Starts, pauses and erases the page's node. No method rejects: a failure becomes the state `failed`. */
export class TabSession {
  readonly #init: TabSessionInit
  readonly #ignoredReasons = new Set<PauseReason>()
  #reasons: readonly PauseReason[] = []
  #node: Worker | undefined
  #earlierCompleted = 0
  /** The latest status, for the farewell. It is only in memory. */
  #last: Contributed | undefined
  #terminateWorkers = (): void => {}
  #releaseLock = (): void => {}
  #hasLock = false
  /** Set from the moment that the consent is being ended. */
  #ending: Promise<void> | undefined
  #onRevoked = (): void => {}

  constructor(init: TabSessionInit) {
    this.#init = init
    addEventListener('storage', () => {
      if (this.#hasLock && hasEnded(init.storage)) void this.end()
    })
    document.addEventListener('visibilitychange', () => this.#sendPolicy())
  }

  /** Downloads the node and shows the terms. Nothing is stored, and no peer is contacted. */
  review(manifest: string, isDomainConfirmed: boolean): Promise<void> {
    return this.#attempt('loading', async () => {
      await this.#load()
      this.#send({ type: 'review', manifest, isDomainConfirmed, earlier: readEarlierChoice()?.manifest })
    })
  }

  decline(): void {
    this.#terminate()
    this.#init.onChange({ step: 'offer' })
  }

  agree(agreement: TabAgreement, worksOnBattery: boolean): Promise<void> {
    const { storage } = this.#init
    return this.#attempt('starting', async () => {
      // Another tab may have agreed meanwhile.
      if (!hasStorage(storage))
        writeSettings(storage, { agreement, worksOnBattery, allowedDownloadBytes: 0, completed: 0 })
      await this.resume()
    })
  }

  /** Starts the node if the visitor has agreed. While another tab runs it, this one waits to take over. */
  async resume(): Promise<void> {
    const { storage, peers, secret, onChange } = this.#init
    if (!hasStorage(storage)) return
    await this.#attempt('starting', async () => {
      await this.#acquireLock(() => this.#ending ?? onChange({ step: 'elsewhere' }))
      const settings = readSettings(storage)
      if (settings === undefined || hasEnded(storage)) return this.end()
      onChange({ step: 'starting' })
      if (!crossOriginIsolated) return this.#reloadIsolated()
      history.replaceState(null, '')
      this.#earlierCompleted = settings.completed
      await this.#load()
      await watchConditions((reasons) => {
        this.#reasons = reasons
        this.#sendPolicy()
      })
      if (this.#ending !== undefined) return this.#terminate()
      const agreement = { ...settings.agreement, secret: secret ?? settings.agreement.secret }
      this.#update({ agreement })
      this.#send({ type: 'start', agreement, storage, peers })
    })
  }

  /** A pause lasts until the visitor resumes, also in later visits. */
  setPaused(isPaused: boolean): void {
    this.#update({ isPaused })
    this.#sendPolicy()
  }

  setWorksOnBattery(worksOnBattery: boolean): void {
    this.#ignoredReasons.delete('battery')
    this.#update({ worksOnBattery })
    this.#sendPolicy()
  }

  renew(): void {
    this.#send({ type: 'renew' })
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

  /** Revokes the consent and erases all that the tab stored. The end is stored first, because the page may close at once. */
  end(): Promise<void> {
    const { storage, onChange } = this.#init
    this.#ending ??= this.#attempt('erasing', async () => {
      this.#rememberChoice()
      markEnded(storage)
      // Another tab that runs the node sees the mark, revokes the consent and releases the lock.
      await this.#acquireLock()
      await new Promise<void>((resolve) => {
        this.#onRevoked = resolve
        this.#send({ type: 'revoke' })
        setTimeout(resolve, this.#node === undefined ? 0 : REVOKE_TIMEOUT_MS)
      })
      await this.#erase()
      onChange({ step: 'erased', last: this.#last })
    })
    return this.#ending
  }

  async #attempt(step: 'loading' | 'starting' | 'erasing', work: () => Promise<void>): Promise<void> {
    this.#init.onChange({ step })
    await work().catch((error: unknown) => {
      if (step !== 'erasing' && this.#ending !== undefined) return
      this.#ending = undefined
      return this.#fail(errorCode(error) ?? 'tab/internal', errorText(error))
    })
  }

  async #fail(code: string, message: string): Promise<void> {
    const { storage, onChange } = this.#init
    const agreement = readSettings(storage)?.agreement
    this.#terminate()
    // If the erasure fails, the page offers it again.
    if (FINAL_FAILURES.test(code)) {
      this.#rememberChoice()
      await this.#erase().catch(() => undefined)
    }
    onChange({ step: 'failed', code, message, hasData: hasStorage(storage), agreement, last: this.#last })
  }

  #rememberChoice(): void {
    const settings = readSettings(this.#init.storage)
    if (settings === undefined) return
    const { manifest, processors } = settings.agreement
    rememberChoice({ manifest, processors, worksOnBattery: settings.worksOnBattery === true })
  }

  async #erase(): Promise<void> {
    this.#terminate()
    await eraseStorage(this.#init.storage)
    this.#releaseLock()
  }

  /** The lock is held until the data is erased or the page is closed. */
  async #acquireLock(onWait?: () => void): Promise<void> {
    // Chromium can leave a queued request pending for good when the holder reloads.
    while (!this.#hasLock && !(await this.#tryLock())) {
      onWait?.()
      await new Promise((resolve) => setTimeout(resolve, LOCK_RETRY_MS))
      if (onWait !== undefined && this.#ending !== undefined) return
    }
  }

  #tryLock(): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const hold = async (lock: Lock | null): Promise<void> => {
        resolve(lock !== null)
        if (lock === null) return
        this.#hasLock = true
        await new Promise<void>((release) => {
          this.#releaseLock = release
        })
        this.#hasLock = false
      }
      navigator.locks.request(this.#init.storage, { ifAvailable: true }, hold).catch(reject)
    })
  }

  async #reloadIsolated(): Promise<void> {
    if (history.state === ISOLATING || !('serviceWorker' in navigator))
      throw new AskeeError('tab/unsupported', 'the page is not cross-origin isolated')
    await installIsolation()
    if (this.#ending !== undefined) return this.#ending.then(() => eraseStorage(this.#init.storage))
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
    if (this.#ending !== undefined) {
      if (event.type === 'revoked' || event.type === 'failed') this.#onRevoked()
    } else if (event.type === 'failed') void this.#fail(event.code, event.message)
    else if (event.type === 'terms') this.#init.onChange({ ...event, step: 'review' })
    else if (event.type === 'status') {
      const completed = this.#earlierCompleted + event.status.completed
      const agreement = this.#update({ completed })?.agreement
      // Clearing the website's data in the browser also ends the consent.
      if (agreement === undefined) void this.end()
      else {
        this.#last = { status: { ...event.status, completed }, agreement }
        const worksOnBattery = this.#isIgnored('battery')
        this.#init.onChange({ step: 'helping', ...this.#last, pause: this.#pause(), worksOnBattery })
      }
    }
  }

  /** Changes the stored settings, if there are any, and returns the earlier ones. */
  #update(change: Partial<TabSettings>): TabSettings | undefined {
    const settings = readSettings(this.#init.storage)
    if (settings !== undefined) writeSettings(this.#init.storage, { ...settings, ...change })
    return settings
  }

  #pause(): PauseReason | 'paused' | undefined {
    if (readSettings(this.#init.storage)?.isPaused) return 'paused'
    return this.#reasons.find((reason) => !this.#isIgnored(reason))
  }

  #isIgnored(reason: PauseReason): boolean {
    const isAllowed = reason === 'battery' && readSettings(this.#init.storage)?.worksOnBattery === true
    return isAllowed || this.#ignoredReasons.has(reason)
  }

  #sendPolicy(): void {
    const allowedDownloadBytes = readSettings(this.#init.storage)?.allowedDownloadBytes ?? 0
    const isPaused = this.#pause() !== undefined
    this.#send({ type: 'policy', policy: { isPaused, isVisible: !document.hidden, allowedDownloadBytes } })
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
