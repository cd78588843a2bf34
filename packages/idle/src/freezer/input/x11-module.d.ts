/** Types for the parts of the untyped `x11` package that we use. */
declare module 'x11' {
  import type { EventEmitter } from 'node:events'

  export interface XInput {
    readonly xi2: { readonly majorVersion: number } | null
    readonly AllMasterDevices: number
    /** Replaces the previous event selection. Errors are emitted as the client's `error` event. */
    XISelectEvents(
      window: number,
      events: { readonly deviceId: number; readonly mask: readonly string[] },
    ): void
  }
  /** The XTEST extension, which simulates input for tests and benchmarks. */
  export interface XTest {
    readonly MotionNotify: number
    FakeInput(type: number, detail: number, time: number, window: number, x: number, y: number): void
  }
  export interface XClient extends EventEmitter {
    require(name: 'xinput', done: (error: Error | null, extension: XInput) => void): void
    require(name: 'xtest', done: (error: Error | null, extension: XTest) => void): void
    flush(): Promise<void>
    terminate(): void
  }
  export interface Display {
    readonly client: XClient
    readonly screen: readonly { readonly root: number }[]
  }
  export function createClient(
    options: { readonly display: string; readonly shm: false; readonly disableBigRequests: true },
    done: (error: Error | undefined, display: Display) => void,
  ): XClient
}
