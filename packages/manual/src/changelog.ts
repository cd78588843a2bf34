import { type Content, parsePage, textOf } from './page.ts'

const STEPS_HEADING = 'Before you upgrade'

/** Returns the section "Before you upgrade" of each release in the changelog, with a line for each paragraph and list item. */
export function listUpgradeSteps(changelog: string): { version: string; text: string }[] {
  let version: string | undefined
  return parsePage('changelog', changelog).flatMap(({ level, heading, body }) => {
    if (level === 2) version = /^\d+\.\d+\.\d+/.exec(textOf(heading))?.[0]
    if (version === undefined || textOf(heading) !== STEPS_HEADING) return []
    return { version, text: body.flatMap(toLines).join('\n') }
  })
}

function toLines(block: Content): string[] {
  const isList = typeof block !== 'string' && ['ul', 'ol'].includes(block.tag)
  return isList ? block.children.map((item) => `- ${textOf([item])}`) : [textOf([block])]
}
