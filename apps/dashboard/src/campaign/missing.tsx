import { errorCode } from '@askee/core'
import type { JSX } from 'preact'
import { Headline, Loading } from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { messages } from '../i18n/index.ts'

/** Stands in for a job's screen while the job loads, or once it has been deleted. */
export function MissingJob({ error }: { error: unknown }): JSX.Element {
  const code = errorCode(error)
  if (code !== 'job/unknown' && code !== 'compute/unknown-campaign') return <Loading error={error} />
  return (
    <>
      <Headline say={messages.jobs.deleted} />
      <div class="acts">
        <LinkButton text={messages.nav.campaigns} href="#campaigns" />
      </div>
    </>
  )
}
