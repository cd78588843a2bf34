/** What no stand-in can imitate: processes, threads, the network and GPUs. Reports it in a script, and explains a task's failure. */
import { escapeTerminalText } from '@askee/core/text'
import { usageError } from '../errors.ts'
import { type Emit, warning } from '../events.ts'

export interface Unsupported {
  /** The functions that always fail. */
  readonly calls: readonly string[]
  /** The classes whose method `start` always fails. */
  readonly starts: readonly string[]
  /** A pattern for the exceptions that they raise. It must be valid in Python too. */
  readonly error: string
  readonly advice: string
}

/** What the analysis of a source file has found out about such calls. */
interface CallChecks {
  readonly mayAvoidCalls: boolean
  readonly failingCalls: readonly { readonly certain: string | null; readonly possible: string | null }[]
}

const { raw } = String
const GUIDE = 'askee help researchers/python#pools-and-numba'
/** Matches the first line of a traceback that is in a package from the researcher's Python. */
const SENT_PACKAGE = /^ {2}File "[^"\n]*\/askee-packages\/(\w{1,100})/m
const LACKS_MODULE = /^(?:ImportError|ModuleNotFoundError|AttributeError: module)\b/m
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
    calls: [],
    starts: [],
    error: raw`too large to convert to C (?:long|ssize_t)\b(?! long)|invalid dims: array size|dimensions are too large`,
    advice:
      "Lengths, shapes and a library's index arrays have 32 bits in a task. Convert such an array with a.astype(np.int64), and compute larger positions with * and divmod",
  },
  {
    calls: [],
    starts: [],
    error: raw`Buffer dtype mismatch, expected '[\w ]{0,20}intp(?:tr)?_t' but got 'long long'`,
    advice: 'This compiled function needs 32-bit indices in a task. Pass a.astype(np.int32)',
  },
  {
    calls: [],
    starts: [],
    error: raw`ValueError: lam value too large`,
    advice: 'RandomState cannot draw beyond 2147483647 in a task. Use np.random.default_rng()',
  },
]

/** Whether a module of the researcher, at this path below the script's folder, hides one whose calls fail. */
export function hidesUnsupported(path: string): boolean {
  const [top] = path.split(/[\\/.]/)
  return UNSUPPORTED.some(({ calls, starts }) =>
    [...calls, ...starts].some((name) => name.startsWith(`${top}.`)),
  )
}

/**
 * Warns about a script's calls that fail in a task.
 * @param checks those of the script, followed by those of the modules that are sent with it
 * @throws AskeeError `cli/usage` if every run of the script would reach such a call
 */
export function checkUnsupported(
  label: string,
  checks: readonly (CallChecks | null)[],
  { mayFail, wantsAdvice }: { readonly mayFail: boolean; readonly wantsAdvice: boolean },
  emit: Emit,
): void {
  // A file that could not be parsed may do anything.
  const isUncertain = mayFail || checks.some((file) => file === null || file.mayAvoidCalls)
  for (const [index, { advice }] of UNSUPPORTED.entries()) {
    const { certain, possible } = checks[0]?.failingCalls[index] ?? {}
    if (certain && !isUncertain)
      throw usageError(`${label} runs \`${escapeTerminalText(certain)}\`. ${advice}. Nothing was sent.`)
    if (possible && wantsAdvice)
      emit(warning('advice', `${label} has \`${escapeTerminalText(possible)}\`. ${advice}`))
  }
}

const endOf = (stderr: Uint8Array): string => Buffer.from(stderr.subarray(-8192)).toString()

/** Returns advice if the end of a failed task's standard error shows that it used something unsupported. */
export function adviseOnUnsupported(stderr: Uint8Array): string | undefined {
  const end = endOf(stderr)
  const advice = UNSUPPORTED.find(({ error }) => end.match(error))?.advice
  const sent = advice !== undefined || LACKS_MODULE.test(end) ? SENT_PACKAGE.exec(end)?.[1] : undefined
  if (sent === undefined) return advice
  const exclusion = `If your code can do without ${sent}, add the line "# askee: exclude_modules=${sent}" to the script`
  return advice === undefined ? exclusion : `${advice}. ${exclusion}`
}

/** Whether Python has ended with an exception, so that the exit code is no answer. */
export function hasTraceback(stderr: Uint8Array): boolean {
  return /^ {2}File ".*", line \d+/m.test(endOf(stderr))
}
