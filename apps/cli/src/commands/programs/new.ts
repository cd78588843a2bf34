import { copyFile, mkdir, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { shellQuote } from '@askee/core'
import { TEMPLATE_BUILD_COMMANDS } from '@askee/jobs'
import { Argument, Command } from 'commander'
import { usageError } from '../../exit.ts'
import { withNpxPrefix } from '../../terminal/hints.ts'
import { printToStdout } from '../../terminal/output.ts'

const TEMPLATES = fileURLToPath(new URL('../../../templates/', import.meta.url))
const INPUT = 'numbers.txt'

type Language = keyof typeof TEMPLATE_BUILD_COMMANDS

/** How to install each language's compiler. The compilers of the other languages are downloaded on first use. */
const COMPILERS: Readonly<Partial<Record<Language, string>>> = {
  rust: 'rustup target add wasm32-wasip1, with Rust from https://rustup.rs',
  go: 'Go 1.21 or newer, from https://go.dev/dl',
}

export function createNewTaskCommand(): Command {
  return new Command('new')
    .description('make a folder with a small example task, and say how to build and run it')
    .addArgument(new Argument('<language>').choices([...Object.keys(TEMPLATE_BUILD_COMMANDS), 'python']))
    .argument('<directory>', 'a new or empty directory')
    .action(create)
}

/** Rewrites a build command to run from the current folder, because `npx askee` may not work in the task's folder. */
export function adaptBuildCommand(directory: string, command: string): string {
  if (command.startsWith('askee '))
    return command.replace(/task\.\w+/g, (name) => shellQuote(join(directory, name)))
  return `(cd ${shellQuote(directory)} && ${command})`
}

async function create(language: Language | 'python', directory: string): Promise<void> {
  await mkdir(directory, { recursive: true })
  if ((await readdir(directory)).length > 0) throw usageError(`${directory} is not empty`)
  const template = join(TEMPLATES, language)
  for (const name of await readdir(template)) await copyFile(join(template, name), join(directory, name))
  await copyFile(join(TEMPLATES, INPUT), join(directory, INPUT))
  printToStdout(withNpxPrefix(formatNextSteps(language, directory)))
}

/** The commands that build and try the new task. */
export function formatNextSteps(language: Language | 'python', directory: string): string {
  if (language === 'python') return pythonIntroduction(directory)
  const [task, input] = ['task.wasm', INPUT].map((name) => shellQuote(join(directory, name)))
  const compiler = COMPILERS[language]
  return `${directory} has a task that reads numbers. Build it, and run it in the sandbox of this computer:

  ${adaptBuildCommand(directory, TEMPLATE_BUILD_COMMANDS[language])}
  askee run ${task} --local --each ${input}
${compiler === undefined ? '' : `\nIf the compiler is missing: ${compiler}\n`}
Then on your other computer, which askee pair adds, or on your volunteers':

  askee run ${task} --each ${input}

Or on seven simulated computers, two of which cheat:

  askee simulate --module ${task} --input ${input} --faulty 2`
}

function pythonIntroduction(directory: string): string {
  const [task, input] = ['task.py', INPUT].map((name) => shellQuote(join(directory, name)))
  return `${directory} has a script that reads numbers. Run it in the sandbox of this computer; the first run downloads Python with NumPy:

  askee run ${task} --local --each ${input}

Then on the computers of your volunteers:

  askee run ${task} --each ${input}`
}
