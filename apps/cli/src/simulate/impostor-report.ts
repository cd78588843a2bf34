import type { AttackerKind, ImpostorReport } from '@askee/simulator/scenarios/impostor'
import { formatTable } from '../terminal/table.ts'

const MEANING: Readonly<Record<AttackerKind, string>> = {
  naive: 'has the keys of a session, but does not imitate behavior',
  replay: 'sends recorded messages again',
  mimic: 'imitates 1,000 messages that it could read',
  'stolen-key': 'has the identity key',
  clone: 'has a copy of all files, and both computers are active',
  'changed-workload': 'has everything, and uses it for something else',
}

export function formatImpostorReport({ attackers, messages, falseAlarms, passed }: ImpostorReport): string {
  const columns = [
    { title: 'impostor', align: 'left' },
    { title: 'noticed', align: 'right' },
    { title: 'after messages (median)', align: 'right' },
  ] as const
  const rows = attackers.map(({ kind, trials, detected, medianMessages }) => [
    MEANING[kind],
    `${detected} of ${trials}`,
    String(medianMessages ?? '–'),
  ])
  return [
    formatTable(columns, rows),
    '',
    `Genuine partners sent ${messages.toLocaleString('en')} messages; false alarms: ${falseAlarms}.`,
    passed ? 'As promised.' : 'NOT as promised.',
  ].join('\n')
}
