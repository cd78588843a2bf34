import type { ControlClient } from '@askee/client'
import { Command } from 'commander'
import { usageError } from '../exit.ts'
import { count } from '../terminal/count.ts'
import { agentOptionsOf } from '../terminal/hints.ts'
import { printData, printJson, printNote } from '../terminal/output.ts'
import {
  assuranceOf,
  type CampaignOptions,
  campaignOptions,
  readChecker,
  requestOf,
} from './campaign-options.ts'
import { readInputs, sendInputs } from './inputs.ts'
import { invitedWork } from './invited-work.ts'
import { limitsOf } from './limits.ts'
import { controlClient } from './options.ts'
import { OutputFolder } from './output-folder.ts'
import { showResults } from './results.ts'
import { readTask } from './task-module.ts'

interface SubmitOptions extends CampaignOptions {
  input?: string[]
  outputDir?: string
  wait?: boolean
  json?: boolean
}

/** `askee submit`: one module, many inputs, results that can be trusted. */
export function submitCommand(): Command {
  const submitting = new Command('submit')
    .description('send a campaign: several volunteers run the module on each input')
    .argument(
      '<module>',
      'WebAssembly module: a program for WASI preview 1, or a task as docs/determinism.md says',
    )
    .option('--input <file...>', 'one task per input; without any, one task with an empty input')
    .option('--wait', 'wait for the results')
    .option(
      '--output-dir <directory>',
      'with --wait: write each accepted output to a file, named by its number',
    )
    .option('--json', 'print one object')
    .action(submit)
  return campaignOptions(submitting)
}

async function submit(file: string, options: SubmitOptions): Promise<void> {
  if (options.outputDir !== undefined && options.wait !== true) throw usageError('--output-dir needs --wait')
  const client = controlClient(options)
  const work = await invitedWork(client, options)
  const { memoryBytes } = limitsOf(options)
  const stack = options.deepStack === true ? 'deep' : 'usual'
  const { module, admission } = await readTask(file, { memoryBytes, stack })
  const inputs = options.input === undefined ? null : await readInputs(options.input)
  const folder = options.outputDir === undefined ? undefined : await OutputFolder.open(options.outputDir)

  const checker = await readChecker(options)

  const digest = await client.putBlock(module)
  const tasks = inputs === null ? [{ base64: '' }] : await sendInputs(client, inputs)
  const check = checker && (await client.putBlock(checker))
  const request = requestOf(digest, tasks, work, options, admission)
  const { id } = await client.submit({ ...request, ...(check !== undefined && { check }) })
  await folder?.belongTo(id)
  await tellOfOthers(client, id)
  if (options.wait !== true) {
    if (options.json === true) printJson({ campaign: id })
    else printData(id)
    // Standard output stays the id alone, for scripts.
    printNote(
      `sent. To see its results, or which volunteers it still needs: askee results ${id.slice(0, 12)}${agentOptionsOf(process.argv)}`,
    )
    return
  }
  printNote(`campaign ${id}: ${count(tasks.length, 'task')}, f = ${options.f}`)
  const { f, engines } = options
  const assurance = assuranceOf(options)
  const isProven = options.prove !== undefined
  const awaited = { id, purpose: work.purpose, tasks: tasks.length, f, engines, assurance, isProven }
  await showResults(client, awaited, options, folder)
}

/** Work that nobody waits for any more still takes the volunteers' time, and theirs first. */
async function tellOfOthers(client: ControlClient, id: string): Promise<void> {
  const others = (await client.campaigns()).filter((one) => one.state === 'running' && one.id !== id)
  if (others.length === 0) return
  const options = agentOptionsOf(process.argv)
  printNote(
    `${count(others.length, 'older campaign')} of this node ${others.length === 1 ? 'is' : 'are'} still under way; volunteers who agreed to that work too share their time (askee campaigns${options}, askee campaigns cancel ID${options})`,
  )
}
