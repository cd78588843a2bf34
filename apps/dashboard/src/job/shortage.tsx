import { findVolunteerShortage, SHORTAGE_PEERS } from '@askee/client'
import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { Button } from '../components/controls.tsx'
import { messages } from '../i18n/index.ts'

/** Says that too few volunteers are connected for the chosen verification, and offers the choices. */
export function ShortageNotice({ f, onLower }: { f: number; onLower(f: number): void }): JSX.Element | null {
  const { value: known } = usePolledQuery(
    (agent) => Promise.all([agent.volunteers({ sort: 'seen' }), agent.status(undefined, SHORTAGE_PEERS)]),
    '',
    () => true,
  )
  const connected = known && findVolunteerShortage(...known, f, true)
  if (connected === undefined) return null
  const text = messages.jobs
  return (
    <div class="shortage">
      <p aria-live="polite">{text.tooFew({ connected, needed: f + 1 })}</p>
      <div class="acts">
        {connected > 0 && (
          <Button text={text.agreements[connected - 1] ?? ''} onClick={() => onLower(connected - 1)} />
        )}
        <a href="#invite">{text.invite}</a>
      </div>
    </div>
  )
}
