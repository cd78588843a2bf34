import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { client, useLoaded } from '../agent/connection.ts'
import { ActionButton, useActions } from '../parts/actions.tsx'
import { Command, ErrorAlert, Section } from '../parts/basics.tsx'
import { words } from '../words/index.ts'

/** Polling interval during an installation. */
const POLL_PERIOD_MS = 2000

/** Announces a new version with its notes. It is installed only when the user asks. */
export function NewVersion(): JSX.Element | null {
  const { value, reload } = useLoaded((agent) => agent.updates())
  const act = useActions()
  const isInstalling = value?.isInstalling === true
  useEffect(() => {
    if (!isInstalling) return
    const looking = setInterval(reload, POLL_PERIOD_MS)
    return () => clearInterval(looking)
  }, [isInstalling, reload])
  const newest = value?.newest
  const problem = value?.problem ?? null
  if (newest === undefined || newest === null) return null
  return (
    <Section title={words.now.newVersion(newest.version)}>
      {newest.notes !== '' && <p class="notes">{newest.notes}</p>}
      {problem !== null && <p class="error">{words.now.notInstalled(problem)}</p>}
      {isInstalling && <p role="status">{words.now.installing}</p>}
      {!isInstalling && newest.installs && (
        <div class="acts">
          <ActionButton class="plain" actions={act} act={() => client().installUpdate().then(reload)}>
            {words.now.install}
          </ActionButton>
        </div>
      )}
      {!newest.installs && (
        <>
          <p>{words.now.installByHand}</p>
          <Command>askee update</Command>
        </>
      )}
      <ErrorAlert error={act.error} />
    </Section>
  )
}
