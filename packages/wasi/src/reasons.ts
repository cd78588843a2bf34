import type { ModuleSurvey } from '@askee/wasm'
import { STUBBED_IMPORTS, WASI_IMPORT_MODULE_NAME } from './adapter.ts'

/** Maximum number of names listed for each problem. */
const MAX_LISTED_NAMES = 5

const HOW =
  'askee cc, clang --target=wasm32-wasi, cargo build --target wasm32-wasip1, or GOOS=wasip1 GOARCH=wasm go build'

/** Toolchains recognized by their imports, with advice for each. The first match wins. */
const TOOLCHAINS: readonly {
  readonly matches: (module: string, name: string) => boolean
  readonly advice: string
}[] = [
  {
    matches: (module) => module === 'wasi_unstable',
    advice: 'It is a program for an old WASI (wasi_unstable). Build it with a newer compiler, for preview 1',
  },
  {
    matches: (module) => module === 'wasi' || module === 'wasi_thread',
    advice:
      'It starts threads, but a task has only one. Build it with askee cc, whose threads take turns, or not for wasm32-wasi-threads',
  },
  {
    matches: (module) => module === 'gojs' || module === 'go',
    advice: 'It is a Go program for a browser. Build it with GOOS=wasip1 GOARCH=wasm go build',
  },
  {
    matches: (module) => module === 'wbg' || module.startsWith('__wbindgen'),
    advice:
      'It is made for a browser (wasm-bindgen). Build a program with cargo build --target wasm32-wasip1',
  },
  {
    matches: (module, name) =>
      module === 'env' &&
      /^(?:emscripten_|_emscripten|invoke_|__syscall_|__cxa_|_embind|_abort_js)/.test(name),
    advice: 'It was built by Emscripten for a web page. Build it with askee cc',
  },
  {
    matches: (module, name) => module === 'env' && (name === 'abort' || name === 'seed'),
    advice:
      'It needs functions of a web page, as AssemblyScript does by default. Build that with asc --use abort= and without JavaScript random numbers; link C or C++ with its library',
  },
  {
    matches: (module) => module === 'env',
    advice: 'It declares functions that are not defined. Link the library that has them',
  },
]

const OTHERS = 'It needs functions that no computer provides'

/** Lists the problems in a module's format, imports and memory that prevent it from running, each with a remedy. */
export function reasonsToRefuse({ form, imports, exports, sharedMemory }: ModuleSurvey): readonly string[] {
  if (form === 'component') {
    return [`It is a component (WASI 0.2). Build a module for WASI 0.1 (preview 1) instead: ${HOW}.`]
  }
  // Only a WASI program is linked with the adapter, which has the stubs.
  const stubs = imports.some(({ module }) => module === WASI_IMPORT_MODULE_NAME) ? STUBBED_IMPORTS : []
  const foreign = imports.filter(
    ({ module, name }) =>
      module !== 'askee' && module !== WASI_IMPORT_MODULE_NAME && !stubs.includes(`${module}.${name}`),
  )
  const byReason = Map.groupBy(
    foreign.filter(({ name }) => name !== 'memory'),
    ({ module, name }) => TOOLCHAINS.find(({ matches }) => matches(module, name))?.advice ?? OTHERS,
  )
  const reasons = [...byReason].map(([advice, group]) => {
    const names = group.slice(0, MAX_LISTED_NAMES).map(({ module, name }) => `${module}.${name}`)
    const more = group.length > MAX_LISTED_NAMES ? ` and ${group.length - MAX_LISTED_NAMES} more` : ''
    return `${advice} (it imports ${names.join(', ')}${more}).`
  })
  const startsThreads = foreign.some(({ module }) => module.startsWith('wasi') && module !== 'wasi_unstable')
  if (sharedMemory && !startsThreads) {
    reasons.unshift(
      'It was built for threads (shared memory). Build it for one: without -pthread and -matomics.',
    )
  }
  const isTask = exports.includes('run') || exports.includes('step')
  if (imports.length === 0 && exports.includes('_start') && !isTask)
    reasons.push(
      `It exports _start, but imports nothing from WASI, so it cannot write a result. Build it for WASI: ${HOW}.`,
    )
  return reasons
}
