import { type ControlClient, formatRecoverySheet, type LastingFragmentView } from '@askee/client'
import { formatLocalTime, shortNodeId } from '@askee/core/text'
import { escapeTerminalText } from '../../terminal/output.ts'

/** Completes a sentence about the code. A computer that is off cannot announce that its copies expire. */
export const CODE_VALIDITY =
  'restores your projects and rules for 30 days after this computer was last online, and your reputation even later.'

interface SheetFacts extends Pick<LastingFragmentView, 'names' | 'dependsOn'> {
  readonly code: string
  readonly computer: { readonly node: string; readonly name: string }
  readonly now: number
}

export async function identifyComputer(client: ControlClient): Promise<SheetFacts['computer']> {
  const { name } = await client.pairing()
  return { node: (await client.status(undefined, 0)).node, name }
}

/** The file of `askee personality code --sheet`. It has the sections of the window's sheet, and names the command. */
export function formatSheetFile({ code, computer, names, dependsOn, now }: SheetFacts): string {
  const projects = Object.values(names).map((name) => `"${escapeTerminalText(name)}"`)
  const sections = [
    {
      heading: 'If you lose this computer',
      items: [
        'Install Askee on the new one.',
        'Choose "Restore from a recovery code", and give it this file. In a terminal, run "askee personality restore --code FILE".',
        'Agree to each project again.',
      ],
    },
    {
      heading: 'Keep this sheet secret',
      items: [
        'Store it away from this computer. Anyone who has it can take your place in your projects.',
        'It also covers projects that you join later.',
        `It ${CODE_VALIDITY}`,
        ...(dependsOn
          ? [`It finds your projects and rules only while the computer at ${dependsOn.host} is on.`]
          : []),
      ],
    },
  ]
  return formatRecoverySheet({
    title: 'Askee recovery sheet',
    subtitle: `For ${escapeTerminalText(computer.name)} (${shortNodeId(computer.node)}), made on ${formatLocalTime(now)}`,
    projects: { heading: 'Its projects', items: projects },
    sections,
    code,
  })
}
