import type { ControlClient } from '@askee/client'
import { AskeeError, type NodeId, systemClock, systemRandom } from '@askee/core'
import type { Identity, IdentityRevocationReason } from '@askee/keys'
import { Command, Option } from 'commander'
import { usageError } from '../../exit.ts'
import {
  type JsonOption,
  printJson,
  printNote,
  printResult,
  printToStdout,
  stdoutFailureSignal,
} from '../../terminal/output.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { readFileArgument } from '../files.ts'
import { collectOptionValues, createCommandGroup, createIntegerParser, JSON_OPTION } from '../options.ts'
import {
  addShareOption,
  assertEmptyFolder,
  formatAdoptionLine,
  formatShareFiles,
  readRootAdoptions,
  recoverRootFromShares,
  type SharesOptions,
  type SplitOptions,
  writeNewPrivateFile,
  writeShareFiles,
} from './shares.ts'

export function ownerRootCommand(): Command {
  const description =
    'a recovery key for all your computers, split into shares: certify computers, and void a lost one'
  return createCommandGroup('root', description, [
    createRootCreateCommand(),
    createRootCertifyCommand(),
    createRevokeIdentityCommand(),
    createRootPublishCommand(),
  ])
}

type CreateOptions = SplitOptions & { print?: true }

function createRootCreateCommand(): Command {
  return createClientCommand('create')
    .description('make the root of all your computers, split it into shares, and put this computer under it')
    .argument('[folder]', 'folder for the shares; give each to a different keeper, then delete it here')
    .option('--print', 'print the shares instead, to be copied onto paper; they are not written to disk')
    .option('--shares <n>', 'number of shares', createIntegerParser(2, 16), 5)
    .option('--threshold <n>', 'number of shares needed to recover the root', createIntegerParser(2, 16), 3)
    .action(async (folder: string | undefined, options: CreateOptions) => {
      process.umask(0o077)
      if ((folder === undefined) === (options.print === undefined)) {
        throw usageError('name a folder for the shares, or give --print')
      }
      const client = createClient(options)
      // Fail early if the agent is unreachable or the folder is not empty.
      const { node } = await client.keys()
      if (folder !== undefined) await assertEmptyFolder(folder)
      const { createOwnerRoot } = await import('@askee/keys')
      const { shares: total, threshold } = options
      const split = await createOwnerRoot({ total, threshold }, systemRandom)
      const adoption = await client.adoptRoot(split.root.id)
      // Write the shares first, so that the node never stores a root that cannot be recovered.
      const texts = formatShareFiles(split, threshold, adoption)
      const files = folder === undefined ? [] : await writeShareFiles(folder, texts)
      const root = split.root.id
      const print = (): void => {
        const shares = folder === undefined ? { shares: texts } : { files }
        const lines = [`root ${root}: any ${threshold} of ${total} shares\n`, ...(shares.files ?? texts)]
        printResult(options, { root, node, threshold, ...shares }, lines.join('\n'))
      }
      if (folder === undefined) print()
      if (stdoutFailureSignal.aborted)
        return printNote('The shares could not be printed, so no root was created.')
      await certify(client, split.root, node as NodeId, adoption)
      if (folder !== undefined) print()
      if (options.json === true) return
      printNote('Give each share to a different keeper, leave none here, and test the recovery once.')
    })
}

function createRootCertifyCommand(): Command {
  return addShareOption(createClientCommand('certify'))
    .description('put another computer under the root; keep the resulting file with the shares')
    .argument('<file>', 'file to create; the root needs it to declare this computer void')
    .action(async (file: string, options: ClientOptions & SharesOptions) => {
      const client = createClient(options)
      const { node } = await client.keys()
      const { root } = await recoverRootFromShares(options)
      const adoption = await client.adoptRoot(root.id)
      await writeNewPrivateFile(file, `${formatAdoptionLine(adoption)}\n`)
      await certify(client, root, node as NodeId, adoption)
      if (options.json === true) return printJson({ root: root.id, node, file })
      printToStdout(`${node} is under the root ${root.id}`)
      printNote(`Keep a copy of ${file} with every share. It is not secret.`)
    })
}

async function certify(
  client: ControlClient,
  root: Identity,
  node: NodeId,
  adoption: Uint8Array,
): Promise<void> {
  const { certifyNode } = await import('@askee/keys')
  await client.keepRoot({ certificate: certifyNode(root, node, systemClock.now()), adoption })
}

interface VoidOptions extends SharesOptions, JsonOption {
  node?: string
  adoption: string[]
  reason: IdentityRevocationReason
}

function createRevokeIdentityCommand(): Command {
  return addShareOption(new Command('void'))
    .description('declare a computer permanently void, for instance when it is lost; needs no agent')
    .argument('<file>', 'file to create, for askee keys root publish')
    .option('--node <id>', 'the computer to void, if the root has several')
    .option(
      '--adoption <file>',
      'the file that certify wrote; not needed for the first computer, whose adoption is in the share files',
      collectOptionValues,
      [],
    )
    .addOption(
      new Option('--reason <reason>', 'why').choices(['lost', 'compromised', 'ended']).default('lost'),
    )
    .option(...JSON_OPTION)
    .action(async (file: string, options: VoidOptions) => {
      const { signIdentityRevocation } = await import('@askee/keys')
      const { root, adoptions } = await recoverRootFromShares(options)
      const named = (await Promise.all(options.adoption.map(readRootAdoptions))).flat()
      const { node, adoption } = await choose(root.id, [...adoptions, ...named], options.node)
      const { reason } = options
      await writeNewPrivateFile(
        file,
        signIdentityRevocation(root, adoption, { at: systemClock.now(), reason }),
      )
      if (options.json === true) return printJson({ node, root: root.id, reason, file })
      printToStdout(`${node} is declared void in ${file}`)
      printNote(
        'The mesh does not know yet. To tell it, run askee keys root publish on any computer. That cannot be undone.',
      )
    })
}

/** Selects the statement by which `node` adopted the owner root. Without `node`, exactly one node must have adopted it. */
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
  if (meant.length > 1) throw usageError(`name one with --node: ${known}`)
  throw new AskeeError(
    'keys/not-adopted',
    `no adoption by ${node ?? 'any computer'} allows the root ${root} to declare it void; adoptions found: ${known === '' ? 'none' : known}. Name the file that certify wrote with --adoption.`,
  )
}

function createRootPublishCommand(): Command {
  return createClientCommand('publish')
    .description('tell the mesh that a computer is void; this agent keeps announcing it')
    .argument('<file>', 'written by askee keys root void')
    .action(async (file: string, options: ClientOptions) => {
      const found = await createClient(options).publishVoid(await readFileArgument(file))
      printResult(options, found, `${found.node} is void (${found.reason}); announced to the mesh`)
    })
}
