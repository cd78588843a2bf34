/**
 * Answers the Python package's questions about the researcher's computer, so that functions follow the same rules as scripts.
 * `_client/helper.py` asks them through `askee python-helper`.
 */
import { existsSync } from 'node:fs'
import { parse } from 'node:path'
import { AskeeError, errorText } from '@askee/core'
import { z } from 'zod'
import { FMA_CAUSE, guessPythonCause, suggestChecks } from '../comparison/causes.ts'
import { formatNotice, type JobContext, type JobEvent } from '../events.ts'
import { CommonFiles } from '../inputs/common-files.ts'
import { withholdFromPackages } from '../inputs/private-files.ts'
import { FUNCTION_WORDING } from '../inputs/wording.ts'
import { findTimeZone } from '../planning/time-zone.ts'
import { UnsentPaths } from '../results/unsent-paths.ts'
import { listUnreachablePackages } from './packages.ts'
import { describeRuntime, findRuntime } from './runtime.ts'
import { SnapshotCache } from './snapshots.ts'

/** How many jobs' files are kept for looking up missed paths. */
const MAX_JOBS = 8

const text = z.string().max(32_768)
const texts = z.array(text)
const pairs = z.array(z.tuple([text, text]))
/** The working directory, and the absolute paths of `files=`. */
const filesSchema = z.object({ root: text, named: texts })
const jobSchema = filesSchema.extend({
  folder: text,
  sent: texts,
  withheld: texts,
  absent: texts,
  /** Whether the tasks run a compiled program, which has its files under their base names. */
  isProgram: z.boolean(),
})

const questionSchema = z.discriminatedUnion('type', [
  z.object({ type: z.literal('runtime'), root: text, path: text.nullable() }),
  z.object({ type: z.literal('zone') }),
  filesSchema.extend({ type: z.literal('files') }),
  z.object({ type: z.literal('packages'), files: pairs, named: texts, guessed: texts.default([]) }),
  /** The answer is null if `job` is needed. Otherwise it has the `explanation`, if there is one. */
  z.object({
    type: z.literal('paths'),
    key: text,
    job: jobSchema.optional(),
    missed: texts,
    listed: texts,
    variables: texts,
    /** The local path of a program's input, and its name in the task. */
    input: text.nullable(),
    own: texts,
    created: texts,
    itemFolders: pairs,
  }),
  z.object({
    type: z.literal('find-snapshot'),
    folder: text,
    code: text,
    imports: texts,
    maySkip: z.boolean(),
  }),
  z.object({
    type: z.literal('cause'),
    names: texts,
    isFma: z.boolean(),
    isTiny: z.boolean(),
  }),
  z.object({ type: z.literal('unreachable'), sources: z.array(z.string()), files: texts }),
  z.object({ type: z.literal('store-snapshot'), path: text, saved: text }),
])
type Question = z.infer<typeof questionSchema>

/** A question gets any number of texts for standard error, and then an answer or an error. */
type Reply =
  | { readonly text: string }
  | { readonly answer: unknown }
  | { readonly error: string; readonly code: unknown }

/**
 * Answers each line of JSON, one at a time. The process leaves its working directory, which Windows would otherwise lock.
 * @param reply sends one reply to the Python package
 */
export async function answerPython(
  lines: AsyncIterable<string>,
  reply: (reply: Reply) => void,
): Promise<void> {
  const helper = new PythonHelper((text) => reply({ text }))
  const neutralFolder = parse(process.cwd()).root
  for await (const line of lines) {
    let last: Reply
    try {
      const { data: question } = questionSchema.safeParse(JSON.parse(line))
      if (question === undefined) throw new Error('install the same version of Askee and its Python package')
      // Settings such as ASKEE_CACHE may be relative.
      if (question.type === 'runtime') process.chdir(question.root)
      last = { answer: (await helper.answer(question)) ?? null }
    } catch (error) {
      last = {
        error: errorText(error),
        code: error instanceof AskeeError ? error.details.pythonCode : undefined,
      }
    }
    process.chdir(neutralFolder)
    reply(last)
  }
}

class PythonHelper {
  readonly #print: (text: string) => void
  readonly #snapshots = new SnapshotCache()
  readonly #jobs = new Map<string, UnsentPaths>()

  constructor(print: (text: string) => void) {
    this.#print = print
  }

  async answer(question: Question): Promise<unknown> {
    switch (question.type) {
      case 'runtime':
        return this.#describeRuntime(question.path ?? undefined)
      case 'zone':
        return findTimeZone()
      case 'files':
        return listFiles(question)
      case 'packages':
        return withholdFromPackages(question, FUNCTION_WORDING)
      case 'paths':
        return this.#explain(question)
      case 'cause':
        return question.isFma ? `Likely cause: ${FMA_CAUSE}` : suggestChecks([guessPythonCause(question)])
      case 'unreachable':
        return listUnreachablePackages(question.sources, question.files)
      case 'find-snapshot':
        return this.#snapshots.find(question)
      case 'store-snapshot':
        return this.#snapshots.store(question.path, question.saved)
    }
  }

  async #describeRuntime(path: string | undefined): Promise<object> {
    const emit = (event: JobEvent): void => {
      if (event.type === 'output') this.#print(Buffer.from(event.bytes).toString())
      else if ('message' in event) this.#print(`${formatNotice(event)}\n`)
    }
    return describeRuntime(await findRuntime(path, { emit, root: '.', usesStdio: false }))
  }

  async #explain({ key, job, itemFolders, input, own, ...report }: Extract<Question, { type: 'paths' }>) {
    if (job !== undefined) {
      const [oldest = ''] = this.#jobs.keys()
      if (this.#jobs.size >= MAX_JOBS) this.#jobs.delete(oldest)
      // The files were checked when they were sent, and some may have been deleted since.
      const init = {
        names: job.named.filter((path) => existsSync(path)),
        isFunction: true,
        hasBaseNames: job.isProgram,
        followLinks: true,
      }
      const common = await CommonFiles.find(init, createContext(job.root))
      this.#jobs.set(
        key,
        new UnsentPaths(
          job.root,
          common,
          { type: job.isProgram ? 'program' : 'function', ...job },
          job.absent,
        ),
      )
    }
    const paths = this.#jobs.get(key)
    const files = { input, own, created: report.created, itemFolders: new Map(itemFolders) }
    if (paths?.isForProgram && report.variables.length > 0) {
      const { LIBRARY_VARIABLE } = await import('@askee/wasi')
      report.variables = report.variables.filter((name) => !LIBRARY_VARIABLE.test(name))
    }
    return paths && { explanation: paths.judge(report, files) }
  }
}

/** Returns the path in a task and here of each file that `files=` sends, and the warnings about those that it does not. */
async function listFiles({ root, named }: z.infer<typeof filesSchema>) {
  const warnings: string[] = []
  const { files, emptyFolders } = await CommonFiles.find(
    { names: named, isFunction: true },
    createContext(root, warnings),
  )
  return { files: files.map(({ path, source }) => [path, source]), folders: emptyFolders, warnings }
}

function createContext(root: string, warnings: string[] = []): JobContext {
  const emit = (event: JobEvent): void => {
    // Python has no option that confirms a link: naming it does.
    if (event.type === 'warning' && event.code !== 'followed-link') warnings.push(event.message)
  }
  return { emit, root, usesStdio: false }
}
