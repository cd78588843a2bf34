import { type ControlClient, MAX_MACHINE_NAME_LENGTH } from '@askee/client'
import { errorCode } from '@askee/core'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ActionForm } from '../components/actions.tsx'
import { Icon } from '../components/basics.tsx'
import { TextField } from '../components/controls.tsx'
import { lookUp } from '../i18n/index.ts'
import { pairingMessages as text } from '../i18n/pairing.ts'
import { verifyAndParseManifest } from '../invitation/manifest.ts'
import { navigateTo } from '../routes.ts'

/** Takes the other computer's code, and leads to its terms. It grants nothing. */
export function PairingCodeForm(initial: { code: string; name: string }): JSX.Element {
  const [code, setCode] = useState(initial.code)
  const [name, setName] = useState(initial.name)
  const [status, setStatus] = useState<string>()
  const open = async (agent: ControlClient): Promise<void> => {
    setStatus(text.searching)
    try {
      const { link } = await agent.redeemPairingCode({ code, name: name.trim() || undefined })
      const { id, manifest } = await agent.join(link)
      verifyAndParseManifest(manifest)
      navigateTo('consent', id)
    } catch (error) {
      const fault = lookUp(text.faults, errorCode(error) ?? '')
      setStatus(fault)
      if (fault === undefined) throw error
    }
  }
  return (
    <div class="pairing-form">
      <ActionForm submit={text.next} class="plain" act={open}>
        <TextField
          id="pairing-code"
          label={text.code}
          maxLength={64}
          isSecret
          value={code}
          onInput={setCode}
        />
        <TextField
          id="pairing-name"
          label={text.name}
          hint={text.nameHint}
          maxLength={MAX_MACHINE_NAME_LENGTH}
          value={name}
          onInput={setName}
        />
        <div role="status">
          {status === text.searching ? (
            <p>{status}</p>
          ) : (
            status !== undefined && (
              <div class="clash">
                <Icon name="problem" size={22} />
                <p>{status}</p>
              </div>
            )
          )}
        </div>
      </ActionForm>
    </div>
  )
}
