import type { ProjectView } from '@askee/client'
import type { JSX } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { count, span } from '../../i18n/index.ts'
import type { Manifest } from '../../invitation/manifest.ts'
import { tabMessages as text } from '../messages.ts'
import type { VerifiedInvitation } from '../verify.ts'
import type * as ContributionModule from './contribution-module.tsx'
import type { TabStatus } from './protocol.ts'

interface Props {
  status: TabStatus
  manifest: Manifest
  isLive: boolean
  /** The page's invitation, if it is still open. */
  invitation: VerifiedInvitation | undefined
}

let loading: Promise<typeof ContributionModule> | undefined

async function loadModule(): Promise<typeof ContributionModule> {
  const module: typeof ContributionModule = await import(new URL('tab-contribution.js', location.href).href)
  await module.load()
  return module
}

export function describeTotals({ completed, cpuTime }: TabStatus): string {
  return `${text.completed}: ${count(completed)} · ${span(cpuTime)}`
}

/** Shows what the tab has given. If the script for that cannot be loaded, it shows only the totals. */
export function TabContribution(props: Props): JSX.Element {
  const parent = useRef<HTMLDivElement>(null)
  const [module, setModule] = useState<typeof ContributionModule | 'failed'>()
  useEffect(() => {
    loading ??= loadModule()
    loading.then(setModule, () => setModule('failed'))
  }, [])
  useLayoutEffect(() => {
    if (typeof module !== 'object' || parent.current === null) return
    module.show(
      { project: toProject(props), picture: props.invitation?.profile?.picture ?? undefined },
      parent.current,
    )
  })
  return module === 'failed' ? <p class="part">{describeTotals(props.status)}</p> : <div ref={parent} />
}

function toProject({ status, manifest, isLive, invitation }: Props): ProjectView {
  const { jobs, since, completed, cpuTime } = status
  // A project does not know the address of its static page.
  const isPublicPage =
    location.protocol === 'https:' && invitation !== undefined && invitation.secret === undefined
  const code =
    isPublicPage && !status.code?.startsWith('https://') ? location.origin + location.pathname : status.code
  return {
    node: manifest.iss,
    name: manifest.name ?? null,
    consent: null,
    live: isLive,
    profile: null,
    news: [],
    jobs,
    code,
    totals: { tasks: completed, cpuTimeMs: cpuTime, since },
  }
}
