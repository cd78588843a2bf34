import type { LastingFragmentView, PersonalityView } from '@askee/client'
import type { JSX } from 'preact'
import { computerName, messages } from '../i18n/index.ts'

type Placement = Pick<PersonalityView['fragments']['own'][number], 'holders' | 'shortage'>

/** The names of a fragment's holders, and why there are too few. */
export function describeHolders({ holders, shortage }: Placement, nameOf: (node: string) => string): string {
  const reason =
    shortage && messages.node.shortage({ reason: shortage.reason.replace(/-/g, ''), found: shortage.found })
  return [holders.map(nameOf).join(', '), reason].filter(Boolean).join(' · ')
}

export function createNameOf({ names }: LastingFragmentView): (node: string) => string {
  return (node) => computerName(node, names?.[node] && messages.quoted(names[node]))
}

/** Warns if the recovery code depends on one machine, or a replaced code still works somewhere. */
export function CodeWarnings({ fragment }: { fragment: LastingFragmentView }): JSX.Element {
  const { dependsOn, oldCode } = fragment
  const nameOf = createNameOf(fragment)
  const pending = [...new Set([...(oldCode?.projects ?? []), ...(oldCode?.holders ?? [])])]
  const validIn = oldCode?.validIn ?? []
  const text = messages.recoveryCode
  return (
    <>
      {dependsOn && <p>{text.dependsOn(`${nameOf(dependsOn.node)} (${dependsOn.host})`)}</p>}
      {pending.length > 0 && <p>{text.oldCode(pending.map(nameOf).join(', '))}</p>}
      {validIn.length > 0 && <p>{text.staysValid(validIn.map(nameOf).join(', '))}</p>}
    </>
  )
}
