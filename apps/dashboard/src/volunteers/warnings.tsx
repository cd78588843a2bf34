import type { VolunteerWarningsView } from '@askee/client'
import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Icon } from '../components/basics.tsx'
import { messages, shortId } from '../i18n/index.ts'

const POLL_MS = 3000

/** Other projects' warnings about this project's volunteers, with the offer to follow their issuers. */
export function VolunteerWarnings(): JSX.Element | null {
  const { value, reload } = usePolledQuery((agent) => agent.volunteerWarnings(), '', undefined, POLL_MS)
  const actions = useActionRunner()
  if (value === undefined || value.total === 0) return null
  const text = messages.volunteers.warning
  const more = value.total - value.warnings.length
  return (
    <div class="warnings">
      {value.warnings.map((warning) => (
        <div key={warning.issuer}>
          <Warning warning={warning} />
          <div class="acts">
            {warning.source === 'other' && (
              <ActionButton
                text={text.follow}
                label={`${text.follow}: ${shortId(warning.issuer)}`}
                actions={actions}
                act={(agent) => agent.follow(warning.issuer).then(reload)}
              />
            )}
            <ActionButton
              text={text.dismiss}
              actions={actions}
              act={(agent) => agent.dismissWarnings().then(reload)}
            />
          </div>
        </div>
      ))}
      {more > 0 && (
        <p>
          <a href="#network">{messages.trust.more(more)}</a>
        </p>
      )}
      <ErrorAlert error={actions.error} />
    </div>
  )
}

function Warning({ warning }: { warning: VolunteerWarningsView['warnings'][number] }): JSX.Element {
  const { issuer, name, source, volunteers, count, isWorking } = warning
  const text = messages.volunteers.warning
  return (
    <>
      <p class="clash">
        <Icon name="problem" size={22} />
        <span>
          <b>{text.say(count)}</b>{' '}
          {volunteers.map((node) => (
            <span key={node}>
              <code>{shortId(node)}</code>{' '}
            </span>
          ))}
          {count > volunteers.length && messages.trust.more(count - volunteers.length)}
        </span>
      </p>
      <p>
        {text.issuer} <code>{issuer}</code>
      </p>
      {name !== null && (
        <p>
          {text.name} <bdi>{messages.quoted(name)}</bdi>
        </p>
      )}
      <p>
        {source === 'other' ? `${isWorking ? text.audited : text.excluded} ${text.offer}` : text.followed}
      </p>
    </>
  )
}
