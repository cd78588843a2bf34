import { AskeeError, type NodeId, systemClock } from '@askee/core'
import type { IdentityRevocationReason } from '@askee/keys'
import { Command, Option } from 'commander'
import { printJson, printNote, printToStdout } from '../../../terminal/output.ts'
import { type AgentClientOptions, addAgentClientOptions } from '../../consent/options.ts'
import { readFileArgument } from '../../files.ts'
import { collectOptionValues, createClientFromOptions } from '../../options.ts'
import { readRootAdoptions, writeNewPrivateFile } from './share-files.ts'
import { addShareOption, recoverRootFromShares, type SharesOptions } from './shares.ts'

interface VoidOptions extends SharesOptions {
  node?: string
  adoption: string[]
  reason: IdentityRevocationReason
  json?: boolean
}

/** `askee keys root void`: signs an identity revocation. It needs no agent, so it works offline. */
export function createRevokeIdentityCommand(): Command {
  return addShareOption(new Command('void'))
    .description('declare a node permanently void, for instance when its machine is lost; needs no agent')
    .argument('<file>', 'file to create, for askee keys root publish')
    .option('--node <id>', 'the node to void, if the root has several')
    .option(
      '--adoption <file>',
      'the file that certify wrote; not needed for the first node, whose adoption is in the share files',
      collectOptionValues,
      [],
    )
    .addOption(
      new Option('--reason <reason>', 'why').choices(['lost', 'compromised', 'ended']).default('lost'),
    )
    .option('--json', 'print one JSON value and nothing else on standard output')
    .action(async (file: string, options: VoidOptions) => {
      const { signIdentityVoid } = await import('@askee/keys')
      const { root, adoptions } = await recoverRootFromShares(options)
      const named = (await Promise.all(options.adoption.map(readRootAdoptions))).flat()
      const { node, adoption } = await choose(root.id, [...adoptions, ...named], options.node)
      const { reason } = options
      await writeNewPrivateFile(file, signIdentityVoid(root, adoption, { at: systemClock.now(), reason }))
      if (options.json === true) return printJson({ node, root: root.id, reason, file })
      printToStdout(`${node} is declared void in ${file}`)
      printNote(
        'The mesh does not know yet. To tell it, run askee keys root publish on any node. That cannot be undone.',
      )
    })
}

/**
 * Selects the statement by which the given node adopted the owner root. If no node is given, there must be exactly one such
 * statement.
 */
async function choose(
  root: NodeId,
  adoptions: readonly Uint8Array[],
  node: string | undefined,
): Promise<{ node: NodeId; adoption: Uint8Array }> {
  const { verifyAdoption } = await import('@askee/keys')
  const found = new Map<NodeId, Uint8Array>()
  for (const adoption of adoptions) {
    const adopted = verifyAdoption(adoption)
    if (adopted.root === root) found.set(adopted.node, adoption)
  }
  const meant = [...found].filter(([id]) => node === undefined || id === node)
  const [only] = meant
  if (only !== undefined && meant.length === 1) return { node: only[0], adoption: only[1] }
  const known = [...found.keys()].join(', ')
  if (meant.length > 1) throw new AskeeError('cli/usage', `name one with --node: ${known}`)
  throw new AskeeError(
    'keys/not-adopted',
    `no adoption by ${node ?? 'any node'} allows the root ${root} to declare it void; adoptions found: ${known === '' ? 'none' : known}. Name the file that certify wrote with --adoption.`,
  )
}

/** `askee keys root publish`: hands an identity revocation to any agent, which keeps rebroadcasting it. */
export function createRootPublishCommand(): Command {
  return addAgentClientOptions(new Command('publish'))
    .description('tell the mesh that a node is void; this agent keeps announcing it')
    .argument('<file>', 'written by askee keys root void')
    .action(async (file: string, options: AgentClientOptions) => {
      const found = await createClientFromOptions(options).publishVoid(await readFileArgument(file))
      if (options.json === true) return printJson(found)
      printToStdout(`${found.node} is void (${found.reason}); announced to the mesh`)
    })
}
