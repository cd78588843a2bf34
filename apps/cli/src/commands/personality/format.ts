import type {
  AnnouncedPersonalityView,
  FragmentExchangeSettingRequest,
  PartnerHistoryView,
  PartnerView,
  PersonalityView,
} from '@askee/client'
import { formatCount } from '../../terminal/count.ts'
import { escapeTerminalText, printJson, printToStdout } from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { formatUtcMinute } from '../../terminal/utc-minute.ts'
import type { AgentClientOptions } from '../consent/options.ts'

export function showPersonality(view: PersonalityView, { json }: AgentClientOptions): void {
  if (json === true) printJson(view)
  else printToStdout(personalityLines(view).join('\n'))
}

const SETTING_EXPLANATIONS: Readonly<Record<FragmentExchangeSettingRequest['setting'], string>> = {
  on: 'your setting',
  off: 'your setting',
  'with-consent': 'this follows your consents',
}

function personalityLines(view: PersonalityView): string[] {
  const { place, traits, quirks, recovery, fragments } = view
  const { others, own, active, setting } = fragments
  const listed = (items: readonly string[]): string => items.join(', ')
  return [
    ...identityLines(view),
    ...(place === null ? [] : [`place        ${escapeTerminalText(place)}`]),
    `traits       ${listed(Object.entries(traits).map(([name, value]) => `${name} ${value.toFixed(2)}`))}`,
    `quirks       ${listed(Object.entries(quirks).map(([name, kind]) => `${escapeTerminalText(name)} ${escapeTerminalText(kind)}`))}`,
    ...(recovery === null
      ? []
      : [`came back    ${formatUtcMinute(recovery.since)}: ${recoveryText(recovery)}`]),
    `fragments    ${active ? 'exchanged' : 'not exchanged'}: ${SETTING_EXPLANATIONS[setting]}`,
    ...own
      .filter(({ at }) => at !== null)
      .map(
        ({ kind, holders, wanted }) =>
          `  ${escapeTerminalText(kind)} is kept by ${holders.length} of ${wanted} computers`,
      ),
    `  ${formatCount(others.count, 'fragment')} of others here: ${Math.ceil(others.bytes / 1024)} KiB of at most ${others.maxBytes / 1024 ** 2} MiB of memory`,
  ]
}

function recoveryText({
  outcome,
  observations,
  confidence,
}: NonNullable<PersonalityView['recovery']>): string {
  const known = `${formatCount(observations, 'interaction')} remembered, confidence ${confidence.toFixed(2)}`
  const meaning = {
    new: 'its partners do not recognize it yet',
    restored: 'its partners recognize it',
    hybrid: 'some of its partners recognize it',
  }
  return `${outcome}, ${meaning[outcome]} (${known})`
}

/** Formats a personality's ID and creation time. */
function identityLines({ id, birth }: Pick<PersonalityView, 'id' | 'birth'>): string[] {
  return [
    `personality  ${escapeTerminalText(id)}`,
    `born         ${birth === null ? 'not known' : formatUtcMinute(birth)}`,
  ]
}

/** Formats the personality that another agent announced. */
export function formatAnnouncedPersonality({
  hash,
  remembers,
  behavior,
  ...named
}: AnnouncedPersonalityView): string[] {
  const known =
    remembers === null
      ? 'nothing, or does not say'
      : `${formatCount(remembers.interactions, 'interaction')} since ${formatUtcMinute(remembers.since)}`
  return [
    ...identityLines(named),
    `hash         ${escapeTerminalText(hash)}`,
    `remembers    ${known}`,
    ...(behavior === null
      ? []
      : [
          `behavior     patience ${behavior.patience}, ${formatCount(behavior.interactions, 'interaction')} in the last half minute`,
        ]),
  ]
}

export function formatPartnerTable(partners: readonly PartnerView[]): string {
  const titles = ['node', 'since', 'seen', 'comfort', 'trust', 'interactions']
  return formatTable(
    titles.map((title) => ({ title, align: 'left' as const })),
    partners.map(({ node, since, seen, comfort, trust, counts }) => [
      node,
      formatUtcMinute(since),
      formatUtcMinute(seen),
      comfort.toFixed(2),
      trust.toFixed(2),
      String(Object.values(counts).reduce((sum, one) => sum + one, 0)),
    ]),
  )
}

export function formatPartnerHistory(partner: PartnerHistoryView): string[] {
  const { node, personality, since, seen, comfort, trust, history } = partner
  return [
    `node         ${node}`,
    `personality  ${personality ?? 'not announced'}`,
    `known        ${formatUtcMinute(since)} to ${formatUtcMinute(seen)}`,
    `comfort      ${comfort.toFixed(2)} of 1`,
    `trust        ${trust.toFixed(2)} of 1`,
    ...history.map(
      ({ at, interaction, count: times }) =>
        `${formatUtcMinute(at)}  ${escapeTerminalText(interaction)} × ${times}`,
    ),
  ]
}
