import type { KeysView, PeerKeysView } from '@askee/client'
import { Command } from 'commander'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { escapeTerminalText, printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { type AgentClientOptions, addAgentClientOptions } from '../consent/options.ts'
import { createClientFromOptions } from '../options.ts'

export function createKeysListCommand(): Command {
  return addAgentClientOptions(new Command('list'))
    .description('list the keys of this node with their states, or the known keys of another node')
    .option('--node <id>', 'another node: show the keys that this node would encrypt to now')
    .option('--ask', 'with --node: ask that node first')
    .action(async (options: AgentClientOptions & { node?: string; ask?: boolean }) => {
      const client = createClientFromOptions(options)
      if (options.node === undefined) return printKeys(await client.keys(), options)
      printPeer(await client.peerKeys(options.node, options.ask === true ? 'ask' : 'known'), options)
    })
}

/** Prints this node's keys as a table or as JSON. */
export function printKeys(view: KeysView, options: AgentClientOptions): void {
  if (options.json === true) {
    printJson(view)
    return
  }
  const rows = view.keys.map(({ use, kid, state, notBefore, expires }) => [
    use,
    kid,
    state,
    notBefore === null ? '' : date(notBefore),
    expires === null ? 'never' : date(expires),
    view.deviceKey.provider,
  ])
  const titles = ['use', 'key', 'state', 'not before', 'expires', 'locked by']
  printToStdout(
    formatTable(
      titles.map((title) => ({ title, align: 'left' as const })),
      rows,
    ),
  )
  printNote(
    view.root === null
      ? makeCommandsPasteable('under no owner root (askee keys root create)')
      : `under the owner root ${view.root.root} since ${date(view.root.certifiedAt)}`,
  )
  printNote(`locked by ${view.deviceKey.provider}: ${view.deviceKey.protects}`)
}

function printPeer(view: PeerKeysView, options: AgentClientOptions): void {
  if (options.json === true) {
    printJson(view)
    return
  }
  const rows = view.keys.map(({ use, kid, expires, code }) => [
    use,
    escapeTerminalText(kid ?? '—'),
    code ?? 'usable',
    expires === null ? '' : date(expires),
  ])
  const titles = ['use', 'key', 'state', 'expires']
  printToStdout(
    formatTable(
      titles.map((title) => ({ title, align: 'left' as const })),
      rows,
    ),
  )
}

/** Formats a time in UTC, to the second. */
function date(milliseconds: number): string {
  return `${new Date(milliseconds).toISOString().slice(0, 19)}Z`
}
