import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { AskeeError } from '@askee/core'
import { Command } from 'commander'
import { EXIT_CODES } from '../../exit.ts'
import type { SelfTestCheck } from '../../self-test/checks.ts'
import {
  escapeTerminalText,
  type JsonOption,
  printNote,
  printResult,
  printToStdout,
} from '../../terminal/output.ts'
import { writeFileArgument } from '../files.ts'

export function createSelfTestCommand(): Command {
  return new Command('self-test')
    .description(
      "check the app's window and tray, the sensors and the sandbox on this computer, and save a report",
    )
    .argument(
      '[command...]',
      'after --, the command line that starts the desktop app (default: the installed app)',
    )
    .option('--output <directory>', 'where to save askee-self-test.html', '.')
    .option('--json', 'print one object')
    .action(selfTest)
}

async function selfTest(given: readonly string[], options: JsonOption & { output: string }): Promise<void> {
  const { locateInstalledApp } = await import('../../self-test/app.ts')
  const { formatCheck, removePersonalData, renderReport, summarize } = await import(
    '../../self-test/report.ts'
  )
  const { runSelfTest } = await import('../../self-test/run.ts')
  // Options alone, such as --no-sandbox, go to the installed app.
  const installed = given[0]?.startsWith('-') === false ? [] : [locateInstalledApp()]
  const words = [...installed, ...given]
  const app = words.every((word) => word !== undefined) ? words : []
  const file = resolve(options.output, 'askee-self-test.html')
  await mkdir(options.output, { recursive: true })
  const interrupted = createInterruptSignal()
  const windows = app.length === 0 ? '' : ' Test windows open and close by themselves; leave them alone.'
  printNote(`This takes up to two minutes.${windows}`)
  const folder = await mkdtemp(join(tmpdir(), 'askee-test-'))
  const checks: SelfTestCheck[] = []
  try {
    for await (const found of runSelfTest(app, folder, interrupted)) {
      interrupted.throwIfAborted()
      const check = { ...found, detail: removePersonalData(found.detail) }
      checks.push(check)
      if (options.json !== true) printToStdout(escapeTerminalText(formatCheck(check)))
    }
    await writeFileArgument(file, await renderReport(checks, folder))
  } finally {
    await rm(folder, { recursive: true, force: true, maxRetries: 10, retryDelay: 200 })
  }
  const passed = checks.every(({ status }) => status === 'passed')
  printResult(
    options,
    { checks, passed, file },
    `\n${summarize(checks)}. The report is ${escapeTerminalText(file)}`,
  )
  process.exitCode = passed ? EXIT_CODES.ok : EXIT_CODES.failure
}

/** Aborts at Ctrl-C or when the terminal closes. Further signals are ignored, so that the test's agents are always stopped. */
function createInterruptSignal(): AbortSignal {
  const controller = new AbortController()
  const interrupt = (): void =>
    controller.abort(new AskeeError('cli/stopped', 'the self-test was interrupted'))
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, interrupt)
  return controller.signal
}
