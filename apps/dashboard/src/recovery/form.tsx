import {
  type ControlClient,
  MAX_RECOVERY_TEXT_LENGTH,
  type RecoverableView,
  type RestoredView,
} from '@askee/client'
import { errorCode } from '@askee/core'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert } from '../components/basics.tsx'
import { FileButton, LinkButton, TextField } from '../components/controls.tsx'
import { messages, moment, requesterName } from '../i18n/index.ts'
import { CopyWarnings } from '../invitation/copy-warnings.tsx'
import { readCodeFile } from '../invitation/read-code.ts'

/** The first screen's offer to restore a lost computer. */
export function RestoreOffer({ onRestored }: { onRestored: () => void }): JSX.Element {
  return (
    <details class="recovery">
      <summary>{messages.recoveryCode.restoreTitle}</summary>
      <RecoveryCodeForm onRestored={onRestored} />
    </details>
  )
}

/** Checks a recovery code. With `onRestored`, or for this computer's own code, it can also restore from it. */
export function RecoveryCodeForm({ onRestored }: { onRestored?: () => void }): JSX.Element {
  const [code, setCode] = useState('')
  const [found, setFound] = useState<RestoredView>()
  const [checked, setChecked] = useState<RecoverableView>()
  const [isRestored, setRestored] = useState(false)
  const actions = useActionRunner()
  const text = messages.recoveryCode
  const edit = (next: string): void => {
    setCode(next.slice(0, MAX_RECOVERY_TEXT_LENGTH))
    setFound(undefined)
    setChecked(undefined)
  }
  const restore = (withoutFragment: boolean) => async (agent: ControlClient) => {
    setFound(undefined)
    const restored = agent
      .restoreComputer({ code, withoutFragment, widenRules: false })
      .catch((error: unknown) => {
        // A damaged address may be why nothing was found, and an error carries no warnings.
        if (errorCode(error) === 'personality/no-fragment')
          agent.checkRecovery({ code }).then(setChecked, () => {})
        throw error
      })
    setFound(await restored)
    setRestored(true)
    onRestored?.()
  }
  if (isRestored) {
    const wider = found?.widerRules
    return (
      <div role="status">
        <p>
          <b>{found?.fragment ? text.restored : text.restoredStanding}</b>
        </p>
        <CopyWarnings warnings={found?.warnings} />
        {found?.fragment && <Findings fragment={found.fragment} />}
        {wider && (
          <>
            <p>
              {text.widerRules} <b>{wider.names.join(', ')}</b>
            </p>
            <pre>{wider.text}</pre>
          </>
        )}
        <ErrorAlert error={actions.error} />
        <div class="acts">
          {wider && (
            <ActionButton
              text={text.useRules}
              actions={actions}
              act={(agent) =>
                agent.setRules({ rules: wider.rules }).then(() => setFound({ ...found, widerRules: null }))
              }
            />
          )}
          <LinkButton text={text.reviewRules} href="#rules" />
        </div>
      </div>
    )
  }
  const button = { actions, disabled: code.trim() === '' }
  return (
    <div class="fields">
      <TextField
        id="recovery-code"
        label={text.title}
        hint={text.hint}
        rows={4}
        isSecret
        maxLength={MAX_RECOVERY_TEXT_LENGTH}
        value={code}
        onInput={edit}
      />
      <ErrorAlert error={actions.error} />
      <div role="status">
        {found && (
          <p>
            <b>{found.own || onRestored ? text.valid : text.foreign}</b>
          </p>
        )}
        <CopyWarnings warnings={(found ?? checked)?.warnings} />
        {found && <Findings fragment={found.fragment} />}
      </div>
      <div class="acts">
        {(onRestored || found?.own) && (
          <ActionButton class="button" text={text.restore} {...button} act={restore(false)} />
        )}
        <ActionButton
          text={text.check}
          {...button}
          act={(agent) => agent.checkRecovery({ code }).then(setFound)}
        />
        <FileButton
          text={text.choose}
          onFile={(file) =>
            void actions.run(() => readCodeFile(file, (text) => !text.includes('\0')).then(edit))
          }
        />
        {errorCode(actions.error) === 'personality/no-fragment' && (
          <ActionButton text={text.restoreStanding} {...button} act={restore(true)} />
        )}
      </div>
    </div>
  )
}

function Findings({ fragment }: Pick<RecoverableView, 'fragment'>): JSX.Element {
  if (fragment === null) return <p>{messages.formErrors['personality/no-fragment']}</p>
  return (
    <>
      <p>{messages.recoveryCode.stored({ holders: fragment.holders, when: moment(fragment.at) })}</p>
      <ul>
        {fragment.projects.map(({ requester, name, purpose }) => (
          <li key={requester + purpose}>{requesterName(name)}</li>
        ))}
      </ul>
    </>
  )
}
