import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { useAgentQuery, useConnection } from '../agent/connection.ts'
import { Headline, Loading } from '../components/basics.tsx'
import { messages } from '../i18n/index.ts'
import { practiceMessages } from '../i18n/practice.ts'
import { type Manifest, verifyAndParseManifest } from '../invitation/manifest.ts'
import { PromptOutcome } from './outcome.tsx'
import { useProjectFace } from './project.tsx'
import { PromptReview } from './review.tsx'
import { PromptScan } from './scan.tsx'
import { WindowLink } from './window-link.tsx'

const LINK = 'link/'

/** The small window at the tray. @param id `no-code`, `no-screen`, `link/` and an invitation, or the ID of a consent */
export function Prompt({ id }: { id: string }): JSX.Element {
  const { kind } = useConnection()
  return (
    <main class="prompt" key={id}>
      {kind === 'up' ? (
        <Step id={id} />
      ) : kind === 'connecting' ? (
        <Loading error={undefined} />
      ) : (
        <Headline say={messages.prompt.offline} />
      )}
    </main>
  )
}

function Step({ id }: { id: string }): JSX.Element {
  if (id.startsWith(LINK)) return <PromptScan link={id.slice(LINK.length)} />
  if (id === 'no-screen') return <PromptScan isForbidden />
  if (id === 'no-code') return <PromptScan />
  return <ConsentStep id={id} />
}

function ConsentStep({ id }: { id: string }): JSX.Element {
  const { value: consent, error, reload } = useAgentQuery((agent) => agent.consent(id), id)
  const face = useProjectFace(id)
  const signed = consent?.manifest ?? null
  const checked = useMemo(() => checkManifest(signed), [signed])
  if (consent === undefined) return <Loading error={error} />
  if (signed === null && consent.isPractice)
    return <WindowLink text={practiceMessages.back} screen="practice" />
  if (signed === null) return <PromptOutcome consent={consent} face={face} />
  if (checked.manifest === undefined) return <Loading error={checked.error} />
  return (
    <PromptReview
      id={consent.id}
      manifest={checked.manifest}
      face={face}
      isPractice={consent.isPractice === true}
      onGranted={reload}
    />
  )
}

function checkManifest(signed: string | null): { manifest?: Manifest; error?: unknown } {
  try {
    return signed === null ? {} : { manifest: verifyAndParseManifest(signed) }
  } catch (error) {
    return { error }
  }
}
