import type { AlarmAnswer, AlarmKind, AlarmView, ControlClient } from '@askee/client'
import { formatLocalTime, shortNodeId } from '@askee/core/text'
import { describeAlarm, findByCode } from '@askee/dashboard/english'
import { escapeTerminalText } from '../../terminal/output.ts'

/** How many alarms a command shows beside its own output. */
const MAX_LISTED = 5
const INDENT = ' '.repeat(10)

/** The commands that follow the window's advice. */
const NEXT_COMMANDS = {
  'suspicion-report': 'See: askee help operators/alarms#win-your-volunteers-back',
  'key-use': 'Replace them with: askee keys emergency --reason TEXT',
  backup: 'See them with: askee recovery status',
} satisfies Partial<Record<AlarmKind, string>>

/** An alarm's id with its computer's id shortened, which `askee alarms` accepts. */
export function shortAlarmId({ kind, node }: AlarmView): string {
  return `${kind}-${node.slice(-8)}`
}

/** Formats each alarm: what happened, its evidence, and the commands for both answers. */
export function formatAlarms(alarms: readonly AlarmView[], limit = MAX_LISTED): string[] {
  const more = alarms.length - limit
  return [
    ...alarms.slice(0, limit).flatMap(formatAlarm),
    ...(more > 0 ? [`ALARM     and ${more} more: askee alarms`] : []),
  ]
}

function formatAlarm(alarm: AlarmView): string[] {
  const texts = describeAlarm(alarm)
  const offer = (answer: AlarmAnswer): string =>
    `${texts[answer]}: askee alarms ${answer} ${shortAlarmId(alarm)}`
  const lines = [
    texts.text,
    `Computer ${shortNodeId(alarm.node)}, since ${formatLocalTime(alarm.at)}.`,
    ...alarm.details,
    formatNextStep(alarm),
    ...alarm.answers.map(offer),
  ]
  return [`ALARM     ${texts.title}`, ...lines.filter(Boolean).map((line) => INDENT + line)].map(
    escapeTerminalText,
  )
}

/**
 * Formats the effect of an answer, and the next steps.
 * @param remaining the alarms that are open after the answer
 */
export function formatOutcome(
  alarm: AlarmView,
  answer: AlarmAnswer,
  remaining: readonly AlarmView[],
): string[] {
  // A confirmed audit alarm continues as an alarm about the identity.
  const isOpen = remaining.some((one) => one.id === alarm.id || (isOwn(alarm) && isOwn(one)))
  return [
    isOpen ? 'The alarm stays open.' : 'The alarm is closed.',
    ...(answer === 'real' ? formatStepsAfterConfirming(alarm) : []),
    ...(answer === 'false' && isOwn(alarm)
      ? ['Any consents that you gave are suspended until you resume them. See them with: askee consent list']
      : []),
    ...(remaining.length > Number(isOpen) ? ['Other alarms are open: askee alarms'] : []),
  ]
}

function isOwn({ kind }: AlarmView): boolean {
  return kind === 'own-identity' || kind === 'audit'
}

function formatStepsAfterConfirming({ kind, node }: AlarmView): string[] {
  switch (kind) {
    case 'own-identity':
    case 'audit':
      return [
        'This computer stays stopped, because its identity key cannot be replaced. Keep its data, and continue with a new identity.',
        'As a volunteer: askee help operators/keys#a-computer-or-its-keys-were-stolen',
        'As a project: askee help operators/alarms#win-your-volunteers-back',
      ]
    case 'project-impostor':
      return [
        'Your consent has ended. To help again, get a new invitation from the project in a way that you trust.',
      ]
    case 'volunteer-impostor':
      return [
        `It is blocked. When its owner has joined with a new identity, run: askee volunteers move ${node} NEW`,
      ]
    case 'suspicion-report':
      return [
        'Nothing was stopped. Continue with a new identity: askee help operators/alarms#win-your-volunteers-back',
      ]
    case 'key-use':
      return ['All work is paused. Replace the keys with: askee keys emergency --reason TEXT']
    default:
      return ['What to do next: askee help operators/alarms']
  }
}

function formatNextStep(alarm: AlarmView): string {
  return [describeAlarm(alarm).next, findByCode(NEXT_COMMANDS, alarm.kind)].filter(Boolean).join(' ')
}

/** Explains a paranoid mode that a fleet's operator has ordered. Undefined if there is no such order. */
export async function explainFleetAlert(client: Pick<ControlClient, 'fleet'>): Promise<string | undefined> {
  // The oldest agents know no fleets.
  const { fleet } = await client.fleet().catch(() => ({ fleet: null }))
  if (fleet?.alert?.action !== 'enter') return undefined
  const { at, reason } = fleet.alert
  return escapeTerminalText(
    `The operator of the fleet ${JSON.stringify(fleet.name)} stopped all work at ${formatLocalTime(at)}: ${JSON.stringify(reason)}. It continues when the operator ends the alert.`,
  )
}
