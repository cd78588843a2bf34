/** A minimal client of the warden's protocol, for tests that bypass the executor. */
import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const TARGET = fileURLToPath(new URL('../../native-sandbox/target/', import.meta.url))

/** The programs built by `npx node scripts/build-native.ts --escape`. */
export const NATIVE_BINARY_PATHS = {
  warden: `${TARGET}release/askee-warden`,
  runner: `${TARGET}release/askee-runner`,
  escapeWarden: `${TARGET}escape/release/askee-warden`,
  escape: `${TARGET}escape/release/askee-escape`,
} as const

/** Returns why the native programs cannot run here, or null if they can. */
export function nativeTestSkipReason(): string | null {
  if (process.platform !== 'linux' || process.arch !== 'x64') return 'written for Linux on x86-64'
  const missing = Object.values(NATIVE_BINARY_PATHS).filter((path) => !existsSync(path))
  return missing.length === 0 ? null : 'not built: npx node scripts/build-native.ts --escape'
}

/**
 * Set by `--no-user-namespaces`. Wardens are then asked only for the containment tier `process`, as under the executor policy
 * `best`.
 */
export const NAMESPACES_FORBIDDEN = process.env.ASKEE_ESCAPE_NAMESPACES === 'forbidden'

export const WARDEN_FRAME_TYPES = {
  policy: 64,
  task: 65,
  freeze: 66,
  thaw: 67,
  kill: 68,
  usage: 69,
  report: 80,
  runner: 81,
  credit: 82,
  frozen: 83,
  thawed: 84,
  used: 85,
  exit: 86,
  refused: 87,
} as const

export const EXIT_CAUSES = ['none', 'killed', 'seccomp', 'memory', 'protocol', 'crash', 'not sealed'] as const
const HEADER_BYTES = 8
const CHUNK_BYTES = 64 * 1024

export interface WardenFrame {
  readonly kind: number
  readonly payload: Buffer
}

export function encodeWardenFrame(kind: number, payload: Uint8Array = new Uint8Array(0)): Buffer {
  const header = Buffer.from([0x41, 0x4b, 1, kind, 0, 0, 0, 0])
  header.writeUInt32LE(payload.byteLength, 4)
  return Buffer.concat([header, payload])
}

/** Splits a trusted, well-formed byte stream into frames. */
export class FrameSplitter {
  #bytes = Buffer.alloc(0)

  push(bytes: Buffer): WardenFrame[] {
    this.#bytes = Buffer.concat([this.#bytes, bytes])
    const frames: WardenFrame[] = []
    while (this.#bytes.length >= HEADER_BYTES) {
      const end = HEADER_BYTES + this.#bytes.readUInt32LE(4)
      if (this.#bytes.length < end) break
      frames.push({ kind: this.#bytes[3]!, payload: this.#bytes.subarray(HEADER_BYTES, end) })
      this.#bytes = this.#bytes.subarray(end)
    }
    return frames
  }
}

export interface WardenExit {
  readonly code: number | null
  readonly signal: string | null
}

export class WardenTestDriver {
  readonly child: ChildProcess
  readonly ended: Promise<WardenExit>
  /** Unread frames from the runner. */
  readonly inner: WardenFrame[] = []
  readonly #outer: WardenFrame[] = []
  readonly #splitter = new FrameSplitter()
  readonly #innerSplitter = new FrameSplitter()
  #wake: () => void = () => undefined
  #isEnded = false

  /** `command` is a prefix for the warden's command line, such as `prlimit --data=…`. */
  constructor(policy: string, command: readonly string[] = [], program: string = NATIVE_BINARY_PATHS.warden) {
    const [file, ...args] = [...command, program]
    this.child = spawn(file!, args, { env: {}, cwd: '/', stdio: ['pipe', 'pipe', 'ignore'] })
    this.child.stdin!.on('error', () => undefined)
    this.child.stdout!.on('data', (bytes: Buffer) => {
      for (const frame of this.#splitter.push(bytes)) {
        if (frame.kind === WARDEN_FRAME_TYPES.runner)
          this.inner.push(...this.#innerSplitter.push(frame.payload))
        else this.#outer.push(frame)
      }
      this.#wake()
    })
    this.ended = new Promise((resolve) => {
      this.child.once('error', () => resolve({ code: -1, signal: null }))
      this.child.once('close', (code, signal) => resolve({ code, signal }))
    })
    void this.ended.then(() => {
      this.#isEnded = true
      this.#wake()
    })
    this.send(
      WARDEN_FRAME_TYPES.policy,
      Buffer.from(NAMESPACES_FORBIDDEN ? `tier process\n${policy}`.trim() : policy),
    )
  }

  get pid(): number {
    return this.child.pid ?? -1
  }

  send(kind: number, payload?: Uint8Array): void {
    this.child.stdin!.write(encodeWardenFrame(kind, payload))
  }

  /** Sends bytes of the task stream. It ignores flow control, which small tasks do not need. */
  sendTask(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.byteLength; at += CHUNK_BYTES) {
      this.send(WARDEN_FRAME_TYPES.task, bytes.subarray(at, at + CHUNK_BYTES))
    }
  }

  /** Returns the warden's next frame of one of these kinds, or null if the warden exits first. */
  async until(...kinds: readonly number[]): Promise<WardenFrame | null> {
    for (;;) {
      const at = this.#outer.findIndex((frame) => kinds.includes(frame.kind))
      if (at >= 0) return this.#outer.splice(at, 1)[0]!
      if (this.#isEnded) return null
      await this.#next()
    }
  }

  /**
   * Returns the runner's next frame of one of these kinds, unless the warden's EXIT or REFUSED frame comes first and is returned
   * instead. Returns null if the warden exits without either.
   */
  async untilInner(...kinds: readonly number[]): Promise<WardenFrame | null> {
    for (;;) {
      const at = this.inner.findIndex((frame) => kinds.includes(frame.kind))
      if (at >= 0) return this.inner.splice(at, 1)[0]!
      const last = this.#outer.find(
        ({ kind }) => kind === WARDEN_FRAME_TYPES.exit || kind === WARDEN_FRAME_TYPES.refused,
      )
      if (last !== undefined || this.#isEnded) return last ?? null
      await this.#next()
    }
  }

  /** Returns the task's CPU time in milliseconds, or infinity once it has ended, so that polling loops stop. */
  async cpuTimeMs(): Promise<number> {
    this.send(WARDEN_FRAME_TYPES.usage)
    const used = await this.until(WARDEN_FRAME_TYPES.used)
    return used === null ? Number.POSITIVE_INFINITY : Number(used.payload.readBigUInt64LE(0)) / 1000
  }

  /** Sends a frame of type `kind`, and returns the milliseconds until a frame of type `answer` arrives. */
  async ask(kind: number, answer: number): Promise<number> {
    const start = performance.now()
    this.send(kind)
    await this.until(answer)
    return performance.now() - start
  }

  async close(): Promise<WardenExit> {
    this.child.kill('SIGKILL')
    return this.ended
  }

  #next(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve
    })
  }
}
