/**
 * Gets the facts about a script and its modules from `_shipping/scripts` of the Python package, which uses Python's own parser:
 * docs/internals/execution.md, "Analyzing a script".
 */
import { MINUTE } from '@askee/core/units'
import { z } from 'zod'
import type { JobContext } from '../events.ts'
import { findNativeProgram } from '../program/native-program.ts'
import type { PythonLimits } from './limits.ts'
import type { InterpreterRuntime } from './runtime.ts'
import { createProgramError, parseAnswer, runNatively } from './shipping.ts'

/** The time limit of one request. It only ends an interpreter that hangs. */
const TIMEOUT = 5 * MINUTE
const MAX_ITEMS = 100_000

const text = z.string().max(10_000)
const listOf = <Item extends z.ZodType>(item: Item) => z.array(item).max(MAX_ITEMS)

const checksSchema = z.object({
  /** Those of the table's `methods` that the file calls. */
  methods: listOf(text),
  /** The top-level modules whose failed import the file handles. */
  fallbacks: listOf(text),
  pitfalls: listOf(z.object({ line: text, advice: text })),
  /** Whether the file may end the script early, or replace a function that fails in a task. */
  mayAvoidCalls: z.boolean(),
  /** For each of the table's `unsupported`: a call that every run reaches, and one anywhere. Empty for a module. */
  failingCalls: listOf(z.object({ certain: text.nullable(), possible: text.nullable() })),
})

const factsSchema = z.object({
  /** In the order of the source. The name from `from a import b` may be no module. A nested import may never run. */
  imports: listOf(z.object({ name: text, isNested: z.boolean() })),
  /** The literal arguments of `import_module` and `__import__`. */
  importsByName: listOf(text),
  /** The names in relative import statements, such as `.a.b` for `from .a import b`. */
  relativeImports: listOf(text),
  /** The names that the code may compute. They may be relative, and a final `*` stands for any rest. */
  guesses: listOf(text),
  /** Null if the file could not be parsed. */
  checks: checksSchema.nullable(),
  /** Why the file could not be parsed, or with `checks` the size that kept it from being parsed. Its import statements were then parsed one by one. */
  error: text.nullable(),
})

export interface SourceFacts extends z.infer<typeof factsSchema> {
  /** Whether the volunteers' own interpreter has found a syntax error, so that no task can run the file. */
  readonly isRejected?: boolean
}

export interface SourceFile {
  readonly bytes: Uint8Array
  /** Whether it is the script, and not a module. */
  readonly isScript: boolean
}

export interface AnalysisSetting {
  readonly limits: PythonLimits
  readonly runtime: InterpreterRuntime
  /** The researcher's interpreter, if it is not the one on the PATH. */
  readonly python?: string | undefined
}

interface Interpreter {
  /** Its name in messages. */
  readonly label: string
  /** Whether it is the interpreter that tasks use. */
  readonly isRuntime: boolean
  /** Runs the analysis, and returns its standard output. */
  readonly run: (request: object) => Promise<string>
}

/** Asks the researcher's Python, and then the job's runtime about the files that the former could not parse. */
export class SourceAnalyzer {
  /** Why each interpreter that has failed did so. It is not asked again. */
  readonly failures: string[] = []
  readonly #interpreters = new Set<Interpreter>()
  readonly #limits: PythonLimits
  readonly #signal: AbortSignal | undefined

  constructor({ limits, runtime, python }: AnalysisSetting, context: JobContext) {
    this.#limits = limits
    this.#signal = context.signal
    const executable = findNativeProgram(python)
    if (executable === undefined) this.failures.push(`there is no ${python ?? 'python3 on the PATH'}`)
    else this.#interpreters.add(createNativeInterpreter(executable, context))
    this.#interpreters.add(createSandboxedInterpreter(runtime, context))
  }

  /** Returns the facts about each file. A file has none if every interpreter has failed. */
  async analyze(files: readonly SourceFile[]): Promise<Map<SourceFile, SourceFacts>> {
    const facts = new Map<SourceFile, SourceFacts>()
    for (const interpreter of this.#interpreters) {
      const unparsed = files.filter((file) => !facts.get(file)?.checks)
      if (unparsed.length === 0) break
      const answers = await this.#ask(interpreter, unparsed)
      for (const [index, answer] of answers.entries()) {
        // Only a syntax error has a line. A task may have more memory than the analysis.
        const isRejected =
          interpreter.isRuntime && answer.checks === null && /^line \d/.test(answer.error ?? '')
        facts.set(unparsed[index] as SourceFile, { ...answer, isRejected })
      }
    }
    return facts
  }

  /** Returns an answer for each file, or none at all. */
  async #ask(interpreter: Interpreter, files: readonly SourceFile[]): Promise<SourceFacts[]> {
    const encoded = files.map(({ bytes, isScript }) => ({
      base64: Buffer.from(bytes).toString('base64'),
      isScript,
    }))
    try {
      const stdout = await interpreter.run({ files: encoded, limits: this.#limits })
      const answer = z.array(factsSchema).length(files.length).safeParse(parseAnswer(stdout))
      if (!answer.success) throw createProgramError()
      return answer.data
    } catch (error) {
      this.#signal?.throwIfAborted()
      this.#interpreters.delete(interpreter)
      this.failures.push(`${interpreter.label} failed: ${(error as Error).message.split('\n', 1)[0]}`)
      return []
    }
  }
}

function createNativeInterpreter(executable: string, { signal }: JobContext): Interpreter {
  const options = { isIsolated: true, timeout: TIMEOUT, signal }
  return {
    label: executable,
    isRuntime: false,
    run: (request) => runNatively(executable, 'scripts', request, options),
  }
}

/** Preparing the runtime takes seconds, so it waits for the first request. */
function createSandboxedInterpreter(runtime: InterpreterRuntime, context: JobContext): Interpreter {
  let prepared: Interpreter['run'] | undefined
  const run = async (request: object): Promise<string> => {
    const { prepareSandboxedAnalysis } = await import('./sandbox.ts')
    prepared ??= await prepareSandboxedAnalysis(runtime, TIMEOUT, context)
    return prepared(request)
  }
  return { label: "the volunteers' Python", isRuntime: true, run }
}
