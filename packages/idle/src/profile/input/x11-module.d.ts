/** The part of `x11` that is used here; the package has no types. */
declare module 'x11' {
  import type { EventEmitter } from 'node:events'

  export interface ScreenSaver {
    QueryInfo(window: number, answer: (error: unknown, info?: { readonly idle: number }) => void): void
  }
  export interface XClient extends EventEmitter {
    QueryExtension(name: string, answer: (error: unknown, found?: { readonly present: number }) => void): void
    InternAtom(onlyIfExists: boolean, name: string, answer: (error: unknown, atom: number) => void): void
    GetSelectionOwner(atom: number, answer: (error: unknown, window: number) => void): void
    require(extension: 'screen-saver', answer: (error: unknown, found?: ScreenSaver) => void): void
    readonly stream?: { destroy(): void }
    terminate(): void
  }
  export interface XDisplay {
    readonly client: XClient
    readonly screen: readonly { readonly root: number }[]
  }
  export function createClient(
    options: { readonly display: string },
    ready: (error: unknown, display?: XDisplay) => void,
  ): XClient
}
