import { createInterface } from 'node:readline'
import { answerPython } from '@askee/jobs'
import { Command } from 'commander'
import { writeStdout } from '../../terminal/output.ts'

export function createPythonHelperCommand(): Command {
  return new Command('python-helper')
    .description("internal: answer the Python package's questions, until standard input ends")
    .action(async () => {
      // Ctrl-C in a terminal reaches this process too, although the script may go on.
      process.on('SIGINT', () => undefined)
      const lines = createInterface({ input: process.stdin })
      await answerPython(lines, (reply) => writeStdout(`${JSON.stringify(reply)}\n`))
    })
}
