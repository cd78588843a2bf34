import type { JSX } from 'preact'
import { ShellCommand } from '../components/basics.tsx'
import { messages } from '../i18n/index.ts'
import { invitingMessages } from '../i18n/inviting.ts'

const AUDIENCES = ['here', 'elsewhere'] as const
/** Where the volunteers are: in this computer's network, or in others. */
export type Audience = (typeof AUDIENCES)[number]

/**
 * Asks where the volunteers are, and shows the next step for the answer.
 * @param isReachable whether this computer's code works from any network, as with a relay
 */
export function AudienceChoice(props: {
  audience: Audience
  isReachable: boolean
  onChange(audience: Audience): void
}): JSX.Element {
  const { audience, isReachable, onChange } = props
  const text = invitingMessages
  return (
    <fieldset class="part">
      <legend class="head">
        <h2>{text.where}</h2>
      </legend>
      <ul class="rows">
        {AUDIENCES.map((one) => (
          <li key={one}>
            <label>
              <input
                type="radio"
                name="audience"
                id={one}
                checked={one === audience}
                onChange={() => onChange(one)}
              />
              <span class="name">{text.audiences[one][0]}</span>
              <span class="quiet">{text.audiences[one][1]}</span>
            </label>
          </li>
        ))}
      </ul>
      <div class="next-step" aria-live="polite">
        {audience === 'here' ? <p>{text.here}</p> : <ServerSteps isReachable={isReachable} />}
      </div>
    </fieldset>
  )
}

function ServerSteps({ isReachable }: { isReachable: boolean }): JSX.Element {
  const text = invitingMessages
  return (
    <>
      <p>
        <b>{isReachable ? text.appOnly : text.needsServer}</b> {text.serve}
      </p>
      <ShellCommand>askee serve --domain project.example.org --install-service</ShellCommand>
      <p>{text.openServer}</p>
      <ShellCommand>askee ui --host you@project.example.org</ShellCommand>
      <p>
        <a href="#help/researchers/inviting">{text.allSteps}</a>
      </p>
      {!isReachable && (
        <p class="quiet small">
          {text.noServer} <a href="#settings/relay">{messages.invite.addRelay}</a>
        </p>
      )}
    </>
  )
}
