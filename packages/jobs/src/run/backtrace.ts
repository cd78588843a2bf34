/**
 * Finds the calls that led to a trap. A task with checkpoints keeps its outer calls as data, which no engine can list. Tasks are
 * deterministic, so a second run without checkpoints traps at the same place.
 */
import { escapeTerminalText, formatCpuTime } from '@askee/core/text'
import { BACKTRACE_SECTION, type ExecutionRequest } from '@askee/sandbox'
import { type Emit, note } from '../events.ts'
import { instrumentForThisMachine } from '../program/prepare.ts'
import { executeOnce } from './executor.ts'

/** A second run that takes longer is announced. */
const LONG_RUN_MS = 5000
const MAX_LINES = 20
/** The functions with which the C library starts a program, and with which the checks of `long` end it. */
const HIDDEN = /^(?:_start|__main_void|__wrap___main_void|askee\.fail)(?:\.|$)/
/** Clang's names for `main`. */
const MAIN = /^__(?:original_main|main_argc_argv)$/

/**
 * Runs a task that has trapped again, and emits its backtrace.
 * @param program the compiler's output, which has the names of the functions
 * @param request its `module` is not instrumented
 */
export async function reportBacktrace(
  program: Uint8Array,
  request: ExecutionRequest,
  cpuTimeMs: number,
  signal: AbortSignal | undefined,
  emit: Emit,
): Promise<void> {
  const { iterateFunctionNames, surveyModule, withCustomSectionRecord } = await import('@askee/wasm')
  // Linking and instrumenting keep the order of the program's functions, and change only the imports before them.
  const shift = surveyModule(request.module).imports.length - surveyModule(program).imports.length
  const names = new Map(iterateFunctionNames(program).map(({ index, name }) => [index + shift, name]))
  if (names.size === 0)
    return emit(note('backtrace', 'For a backtrace, build the program without stripping its function names.'))
  if (cpuTimeMs > LONG_RUN_MS)
    emit(
      note(
        'backtrace',
        `The task runs again for a backtrace, which takes about ${formatCpuTime(cpuTimeMs)}.`,
      ),
    )
  const metering = { maxMemoryBytes: request.limits.memoryBytes, checkpoints: false }
  const { bytes } = await instrumentForThisMachine(request.module, metering, emit)
  const module = withCustomSectionRecord(bytes, BACKTRACE_SECTION, new Uint8Array())
  let lastLine = ''
  const onLog = (line: string): void => {
    lastLine = line
  }
  await executeOnce({ ...request, module, onLog }, signal)
  const [label, ...indices] = lastLine.split(' ')
  const calls = label === BACKTRACE_SECTION ? indices.flatMap((index) => names.get(Number(index)) ?? []) : []
  const lines = formatCalls(
    calls.filter((name) => !HIDDEN.test(name)).map((name) => name.replace(MAIN, 'main')),
  )
  if (lines.length === 0) return
  const heading = 'Backtrace, innermost call first, without inlined functions:'
  emit(note('backtrace', [heading, ...lines].join('\n  ')))
}

/** Returns a line for each call, and one for all the calls of a recursion. */
function formatCalls(calls: readonly string[]): string[] {
  const lines = calls.flatMap((name, index) => {
    if (name === calls[index - 1]) return []
    return escapeTerminalText(demangleRust(name)) + (name === calls[index + 1] ? ' (recursive)' : '')
  })
  return lines.length > MAX_LINES ? [...lines.slice(0, MAX_LINES), '…'] : lines
}

/** Lists the identifiers in a symbol of Rust, each of which follows its length. The linker has demangled those of C++. */
function demangleRust(symbol: string): string {
  if (!/^_(?:R[A-Z]|ZN)/.test(symbol)) return symbol
  const parts: string[] = []
  // The first alternative skips hashes and references to earlier parts.
  const token = /[sB][0-9a-zA-Z]*_|\.llvm.*|(\d+)_?/g
  for (let match = token.exec(symbol); match !== null; match = token.exec(symbol)) {
    const start = token.lastIndex
    token.lastIndex += Number(match[1] ?? 0)
    parts.push(symbol.slice(start, token.lastIndex))
  }
  return parts.filter((part) => !/^(?:h[0-9a-f]{16})?$/.test(part)).join('::')
}
