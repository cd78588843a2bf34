import type { ControlClient } from '@askee/client'
import { type NodeId, systemClock, systemRandom } from '@askee/core'
import type { Identity } from '@askee/keys'
import { Command } from 'commander'
import { usageError } from '../../../exit.ts'
import { printJson, printNote, printToStdout, stdoutFailureSignal } from '../../../terminal/output.ts'
import { type AgentClientOptions, addAgentClientOptions } from '../../consent/options.ts'
import { createClientFromOptions, createIntegerParser } from '../../options.ts'
import {
  assertEmptyFolder,
  formatAdoptionLine,
  formatShareFiles,
  writeNewPrivateFile,
  writeShareFiles,
} from './share-files.ts'
import { addShareOption, recoverRootFromShares, type SharesOptions } from './shares.ts'

interface CreateOptions extends AgentClientOptions {
  shares: number
  threshold: number
  print?: true
}

export function createRootCreateCommand(): Command {
  return addAgentClientOptions(new Command('create'))
    .description('make the root of all your nodes, split it into shares, and put this node under it')
    .argument('[folder]', 'folder for the shares; give each to a different keeper, then delete it here')
    .option('--print', 'print the shares instead, to be copied onto paper; they are not written to disk')
    .option('--shares <n>', 'number of shares', createIntegerParser(2, 16), 5)
    .option('--threshold <n>', 'number of shares needed to recover the root', createIntegerParser(2, 16), 3)
    .action(async (folder: string | undefined, options: CreateOptions) => {
      process.umask(0o077)
      if ((folder === undefined) === (options.print === undefined)) {
        throw usageError('name a folder for the shares, or give --print')
      }
      const client = createClientFromOptions(options)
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
        if (options.json === true) {
          printJson({ root, node, threshold, ...(folder === undefined ? { shares: texts } : { files }) })
          return
        }
        printToStdout(`root ${root}: any ${threshold} of ${total} shares\n`)
        for (const line of folder === undefined ? texts : files) printToStdout(line)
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

export function createRootCertifyCommand(): Command {
  return addShareOption(addAgentClientOptions(new Command('certify')))
    .description('put another node under the root; keep the resulting file with the shares')
    .argument('<file>', 'file to create; the root needs it to declare this node void')
    .action(async (file: string, options: AgentClientOptions & SharesOptions) => {
      const client = createClientFromOptions(options)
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
