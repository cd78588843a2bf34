/** Types for the parts of the WebAssembly API that the tests use. TypeScript ships them only with the DOM library. */
interface WebAssemblyInterface {
  readonly Module: {
    new (bytes: Uint8Array): WasmModule
    imports(module: WasmModule): readonly { module: string; name: string; kind: string }[]
    exports(module: WasmModule): readonly { name: string; kind: string }[]
  }
  readonly Instance: new (
    module: WasmModule,
    imports: Readonly<Record<string, Readonly<Record<string, (...args: number[]) => number | undefined>>>>,
  ) => { readonly exports: Readonly<Record<string, unknown>> }
  readonly RuntimeError: ErrorConstructor
}

declare const moduleBrand: unique symbol
export interface WasmModule {
  readonly [moduleBrand]: true
}

export const WebAssembly = (globalThis as unknown as { WebAssembly: WebAssemblyInterface }).WebAssembly

/** What a stepwise task exports. */
export interface TaskExports {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): number }
  readonly step: () => number
  /** A checker exports this instead of `step`. */
  readonly run?: () => void
}
