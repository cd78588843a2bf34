import type { ControlClient } from '@askee/client'
import { GIB, MINUTE } from '@askee/core/units'
import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { ErrorAlert, Section } from '../components/basics.tsx'
import { ShareBar } from '../components/share-bar.tsx'
import { messages, span } from '../i18n/index.ts'
import { shareMessages as text } from '../i18n/practice.ts'

/** This computer's hardware, and the share of it that the rules allow. */
export function HardwareShare(): JSX.Element {
  const { value, error } = useAgentQuery((agent) => agent.hardware())
  return (
    <Section title={text.title} note={<a href="#rules">{text.change}</a>}>
      <div class="hardware">
        {value !== undefined ? (
          <Shares {...value} />
        ) : (
          error === undefined && <p class="quiet">{messages.loading}</p>
        )}
        <ErrorAlert error={error} />
      </div>
    </Section>
  )
}

function Shares({
  processors,
  memory,
  awayAfter,
}: Awaited<ReturnType<ControlClient['hardware']>>): JSX.Element {
  const { model, ...counts } = processors
  const toGigabytes = (bytes: number): number => Math.round((10 * bytes) / GIB) / 10
  const cpus = { used: Math.max(counts.away, counts.here), total: counts.total }
  const gigabytes = { used: toGigabytes(memory.allowedBytes), total: toGigabytes(memory.totalBytes) }
  const when = (minutes: number): string =>
    counts.here > 0 ? messages.prompt.terms.processors(counts) : text.away(span(minutes * MINUTE))
  return (
    <>
      <div>
        {text.processors(cpus)}
        <ShareBar {...cpus} />
        <span class="quiet small">{model}</span>
      </div>
      <div>
        {text.memory(gigabytes)}
        <ShareBar used={gigabytes.used / gigabytes.total} total={1} />
        <span class="quiet small">{text.memoryNote}</span>
      </div>
      <p>{awayAfter === null ? text.unattended : when(awayAfter)}</p>
    </>
  )
}
