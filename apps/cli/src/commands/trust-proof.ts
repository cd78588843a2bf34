import { join } from 'node:path'
import { shellQuote, silentLogger, systemClock, systemTimers } from '@askee/core'
import type { ExecutorPolicy } from '@askee/sandbox'
import { Command } from 'commander'
import { withNpxPrefix } from '../terminal/hints.ts'
import { escapeTerminalText, printJson, printNote, printToStdout } from '../terminal/output.ts'
import { type AgentClientOptions, addAgentClientOptions } from './consent/options.ts'
import { readFileArgument, writeFileArgument } from './files.ts'
import { withExecutor } from './local-executor.ts'
import { createClientFromOptions, createExecutorOption, defaultDataDirectory } from './options.ts'

export function createExportProofCommand(): Command {
  return addAgentClientOptions(new Command('proof'))
    .description('write a proof, which anybody can check, that a node gave a wrong result')
    .argument('<node>', 'its id, or a unique part of it')
    .argument('<file>', 'where to write it')
    .action(async (node: string, file: string, options: AgentClientOptions) => {
      const proof = await createClientFromOptions(options).fraudProof(node)
      await writeFileArgument(file, proof)
      if (options.json === true) printJson({ file, bytes: proof.byteLength })
      else
        printNote(
          withNpxPrefix(
            `${file}: ${proof.byteLength} bytes. Anybody can check it with: askee trust verify ${shellQuote(file)}`,
          ),
        )
    })
}

interface VerifyOptions {
  readonly data: string
  readonly executor: ExecutorPolicy
  readonly json?: boolean
}

const JSON_START = '{'.charCodeAt(0)

/** `askee trust verify`: checks a fraud proof or a zero-knowledge proof without an agent. */
export function createVerifyProofCommand(): Command {
  return new Command('verify')
    .description(
      'check a proof that a node lied (reruns the disputed step in the local sandbox) or that it knows an answer (submit --prove); needs no agent',
    )
    .argument('<file>', 'file written by `askee trust proof`, or a result of a campaign with --prove')
    .option('--data <directory>', 'data directory in which o1js was installed', defaultDataDirectory())
    .addOption(createExecutorOption())
    .option('--json', 'print one object')
    .action(async (file: string, options: VerifyOptions) => {
      const bytes = await readFileArgument(file)
      if (bytes[0] === JSON_START) return verifyAnswer(bytes, options)
      const { verifyFraudProof } = await import('@askee/compute')
      const { node, campaign, input } = await withExecutor(options.executor, (executor) =>
        verifyFraudProof(bytes, executor),
      )
      const { requester, purpose, module } = campaign.manifest
      const found = { node, campaign: campaign.id, requester, purpose, module, input }
      if (options.json === true) printJson(found)
      else {
        printToStdout(`proven    ${node} signed a step that the task does not produce`)
        printToStdout(`campaign  ${campaign.id} "${escapeTerminalText(purpose)}" of ${requester}`)
        printToStdout(`module    ${module}`)
        printToStdout(`input     ${input}`)
      }
    })
}

/**
 * Verifies a zero-knowledge proof. It cannot verify which node made the proof, because only the requester has the node's
 * signature.
 */
async function verifyAnswer(answer: Uint8Array, { data, json }: VerifyOptions): Promise<void> {
  const { readProofClaim, createProver } = await import('@askee/proofs')
  const claim = readProofClaim(answer)
  const components = { clock: systemClock, timers: systemTimers, logger: silentLogger }
  await createProver(components, join(data, 'proofs')).verifyZKProof(
    claim,
    answer,
    new AbortController().signal,
  )
  const { node, campaign, task, deadline } = claim
  const number = Buffer.from(claim.input).toString()
  if (json === true) return printJson({ node, number, campaign, task, deadline })
  printToStdout(
    `proven    whoever made this knew two numbers greater than 1 whose product is ${escapeTerminalText(number)}`,
  )
  printToStdout(`made for  ${escapeTerminalText(node)}`)
  printToStdout(`campaign  ${escapeTerminalText(campaign)}, task ${task}`)
}
