/** What no stand-in can imitate: processes, threads, the network and GPUs. Finds it in a script, and explains a task's failure. */
import { escapeTerminalText } from '@askee/core/text'
import { usageError } from '../errors.ts'
import { type Emit, note, warning } from '../events.ts'

export interface Unsupported {
  /** The functions that always fail. */
  readonly calls: readonly string[]
  /** The classes whose method `start` always fails. */
  readonly starts: readonly string[]
  /** A pattern for the exceptions that they raise. It must be valid in Python too. */
  readonly error: string
  readonly advice: string
}

const { raw } = String
const GUIDE = 'askee help researchers/python#pools-and-numba'
const within = (module: string, names: string): string[] =>
  names.split(' ').map((name) => `${module}.${name}`)

export const UNSUPPORTED: readonly Unsupported[] = [
  {
    calls: [
      ...within('subprocess', 'run call check_call check_output getoutput getstatusoutput Popen'),
      ...within('os', 'system popen'),
    ],
    starts: [],
    error: raw`wasi does not support processes|module 'os' has no attribute '(?:system|execv|spawn)`,
    advice: 'A task cannot start another program. Run that step on your computer, or as a job of its own',
  },
  {
    calls: ['multiprocessing.Pipe', 'os.fork'],
    starts: ['multiprocessing.Process', 'threading.Thread'],
    error: raw`cannot start processes|can't start new thread|would wait forever|module 'os' has no attribute '(?:fork|pipe)'`,
    advice: `A task cannot run processes or threads side by side. Use a Pool or an executor (${GUIDE})`,
  },
  {
    // No call is certain to fail, because code can supply an event loop of its own. The error is that of the next entry.
    calls: [],
    starts: [],
    error: 'in _make_self_pipe',
    advice: 'A task cannot run asyncio, whose event loop needs sockets. Use ordinary functions',
  },
  {
    calls: [...within('socket', 'socket create_connection create_server'), ...within('requests', 'get post')],
    starts: [],
    error: 'a task has no network',
    advice: 'A task has no network or sockets. Download the data on your computer, and send it as a file',
  },
  {
    calls: within('numba.cuda', 'to_device device_array'),
    starts: [],
    error: 'a task has no GPU',
    advice: 'A task has no GPU. Use numba.njit or NumPy',
  },
]

export const NUMBA_NOTICE = `Note: a task does not compile Numba's functions, so their loops are slow, and Python integers in them do not wrap at 64 bits (${GUIDE})`

/** Matches Python comments and strings. */
export const NOT_CODE = /#.*|("""|''')(?:\\[\s\S]|[^\\])*?\1|(["'])(?:\\.|[^\\\n])*?\2/g
const MAIN_GUARD = /^if __name__ ?== ?""\s*:$/
const ASSIGNMENT = raw`^(?:(\w+)\s*=\s*|with\s+|return\s+)?`
/** Code with one of these may end before a call, or may have replaced the function. */
const MAY_AVOID =
  /\b(?:_?exit|quit|SystemExit|setattr|patch|exec)\b(?!\(\w+\(\)\)\s*$)|\b(?:os|subprocess|socket|threading|multiprocessing|mp)\.[\w.]+\s*=[^=]/

interface Statement {
  readonly text: string
  readonly body: Statement[]
}

/** Splits code without comments and strings into nested statements. */
function parseStatements(code: string): Statement[] {
  const stack = [{ indent: -1, body: [] as Statement[] }]
  let [pending, depth] = ['', 0]
  for (const line of code.split(/\r?\n/)) {
    pending += line.replace(/\\$/, ' ')
    for (const [bracket] of line.matchAll(/[()[\]{}]/g)) depth += '([{'.includes(bracket) ? 1 : -1
    if (depth > 0 || line.endsWith('\\')) continue
    const [indent, statement] = [pending.search(/\S/), { text: pending.trim(), body: [] }]
    pending = ''
    if (indent < 0) continue
    while ((stack.at(-1)?.indent ?? -1) >= indent) stack.pop()
    stack.at(-1)?.body.push(statement)
    stack.push({ indent, body: statement.body })
  }
  return stack[0]?.body ?? []
}

const mentions = ({ text, body }: Statement, pattern: RegExp): boolean =>
  pattern.test(text) || body.some((one) => mentions(one, pattern))

/** Yields the statements that every successful run executes, including those of the functions that they call. */
function* listCertain(
  statements: readonly Statement[],
  functions: Map<string, Statement>,
): Generator<string> {
  for (const [at, statement] of statements.entries()) {
    const { text, body } = statement
    const defined = /^def (\w+)/.exec(text)?.[1]
    if (defined !== undefined) {
      const isPlain = !statements[at - 1]?.text.startsWith('@') && !mentions(statement, /\byield\b/)
      if (isPlain) functions.set(defined, statement)
      continue
    }
    yield text
    const name = new RegExp(raw`${ASSIGNMENT}(?:sys\.exit\()?(\w+)\(`).exec(text)?.[2] ?? ''
    const called = functions.get(name)
    functions.delete(name)
    if (called !== undefined) yield* listCertain(called.body, functions)
    if (MAIN_GUARD.test(text) || /^with (?!.*(?:suppress|raises))/i.test(text))
      yield* listCertain(body, functions)
    if (mentions(statement, /\breturn\b/)) return
  }
}

/** Returns the full name of each name that these statements import. */
function listImportedNames(statements: Iterable<string>): Map<string, string> {
  const names = new Map<string, string>()
  for (const text of statements) {
    const [, from, list = ''] = /^(?:from\s+(\S+)\s+)?import\b(.*)/.exec(text) ?? []
    for (const [, name = '', alias] of list.matchAll(/([\w.]+)(?:\s+as\s+(\w+))?/g))
      names.set(alias ?? name, from === undefined ? name : `${from}.${name}`)
  }
  return names
}

const flatten = (statements: readonly Statement[]): string[] =>
  statements.flatMap(({ text, body }) => [text, ...flatten(body)])

/** Returns the first statement that has a failing call. With `isWhole`, the call must be the statement's outermost expression. */
function findFailure(statements: readonly string[], { calls, starts }: Unsupported, isWhole: boolean) {
  const imported = listImportedNames(statements)
  const pattern = new RegExp(raw`${isWhole ? ASSIGNMENT : raw`()(?<![\w.])`}([\w]+)([\w.]*)\(`, 'g')
  const unstarted = new Set<string>()
  return statements.find((text) => {
    if (unstarted.has(text)) return true
    if (isWhole && /\b(?:if|lambda)\b/.test(text)) return false
    return text.matchAll(pattern).some(([, variable, head = '', rest]) => {
      const name = `${imported.get(head)}${rest}`
      if (!starts.includes(name)) return calls.includes(name)
      unstarted.add(`${variable}.start()`)
      return !isWhole || text.endsWith('.start()')
    })
  })
}

/**
 * Warns about a script's calls that fail in a task, and says if it uses Numba.
 * @param sources the script, followed by the modules that are sent with it
 * @throws AskeeError `cli/usage` if every run of the script would reach such a call
 */
export function checkUnsupported(
  label: string,
  sources: readonly string[],
  { mayFail, wantsAdvice }: { readonly mayFail: boolean; readonly wantsAdvice: boolean },
  emit: Emit,
): void {
  const codes = sources.map((text) => text.replace(NOT_CODE, (found) => (found[0] === '#' ? '' : '""')))
  const statements = parseStatements(codes[0] ?? '')
  const isUncertain = mayFail || codes.some((code) => MAY_AVOID.test(code))
  const [certain, all] = [isUncertain ? [] : [...listCertain(statements, new Map())], flatten(statements)]
  const quote = (text: string): string => escapeTerminalText(text.replaceAll('""', '"…"').slice(0, 120))
  for (const kind of UNSUPPORTED) {
    const failing = findFailure(certain, kind, true)
    if (failing) throw usageError(`${label} runs \`${quote(failing)}\`. ${kind.advice}. Nothing was sent.`)
    const possible = wantsAdvice && findFailure(all, kind, false)
    if (possible) emit(warning('advice', `${label} has \`${quote(possible)}\`. ${kind.advice}`))
  }
  const usesNumba = codes.some((code) => /(?<!try:\s*)^[ \t]*(?:from|import) numba\b/m.test(code))
  if (wantsAdvice && usesNumba) emit(note('advice', NUMBA_NOTICE))
}

const endOf = (stderr: Uint8Array): string => Buffer.from(stderr.subarray(-8192)).toString()

/** Returns advice if the end of a failed task's standard error shows that it used something unsupported. */
export function adviseOnUnsupported(stderr: Uint8Array): string | undefined {
  const end = endOf(stderr)
  return UNSUPPORTED.find(({ error }) => end.match(error))?.advice
}

/** Whether Python has ended with an exception, so that the exit code is no answer. */
export function hasTraceback(stderr: Uint8Array): boolean {
  return /^ {2}File ".*", line \d+/m.test(endOf(stderr))
}
