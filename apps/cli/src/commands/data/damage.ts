import type { DamageView } from '@askee/client'
import { escapeTerminalText } from '../../terminal/output.ts'

const OUTCOMES: Readonly<Record<DamageView['outcome'], string>> = {
  restored: 'It was restored from its second copy, and nothing is lost.',
  rebuilt: 'It was rebuilt.',
  'changes-lost': 'The last changes before a crash or power cut are lost.',
  'turned-off': 'The strictest setting applies until you set it again.',
  'work-stopped': 'Nothing runs until you repair it: askee data repair',
  paused: 'Work was paused. Check your rules with askee rules show, and then: askee resume',
  'consents-suspended':
    'All consents were suspended, because a revocation may be lost. With the agent running, resume those that you still want: askee consent list, then askee consent resume ID',
  'admission-closed':
    'If you run a project, its volunteers now wait for approval, because a block may be lost. Check them and your invitations, and then choose a mode: askee volunteers admit',
  'log-restarted': 'A new audit log has begun, and records this.',
}

/** One line for each damaged file, with what was lost and what the user should do. */
export function formatDamage(damage: readonly DamageView[] = []): string[] {
  return damage.map(({ file, content, outcome, lost }) => {
    let loss = lost.length === 0 ? '' : ` Data is lost from: ${lost.join(', ')}.`
    if (lost.includes('all')) loss = ' Its contents are lost.'
    return escapeTerminalText(
      `${file} (${content}) was damaged, missing or outdated.${loss} ${OUTCOMES[outcome]}`,
    )
  })
}

/** Like `formatDamage`, with the command that clears the lines. */
export function formatDamageNotices(damage: readonly DamageView[] = []): string[] {
  const canClear = damage.some(({ outcome }) => outcome !== 'work-stopped')
  return [...formatDamage(damage), ...(canClear ? ['Once you have read this: askee data acknowledge'] : [])]
}
