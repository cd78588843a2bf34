import { type ControlClient, MAX_LINK_LENGTH, MAX_MACHINE_NAME_LENGTH } from '@askee/client'
import { errorCode } from '@askee/core'
import { formatPairingCode, listPairingCodes } from '@askee/core/text'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ActionForm } from '../components/actions.tsx'
import { Icon } from '../components/basics.tsx'
import { TextField } from '../components/controls.tsx'
import { lookUp } from '../i18n/index.ts'
import { pairingMessages as text } from '../i18n/pairing.ts'
import { CopyWarnings, invitationWarnings, pairedInvitations } from '../invitation/copy-warnings.tsx'
import { verifyAndParseManifest } from '../invitation/manifest.ts'
import { navigateTo } from '../routes.ts'

/** Reduces a message to its codes, because the field has one line. A damaged code stays, so that the user can correct it. */
function simplify(text: string): string {
  const codes = listPairingCodes(text)
  const isIntact = codes.length > 0 && codes.every(({ warning }) => warning === undefined)
  return isIntact ? codes.map(formatPairingCode).join(', ') : text.replace(/\s+/g, ' ')
}

/** Takes the other computer's code, and leads to its terms. It grants nothing. */
export function PairingCodeForm(initial: { code: string; name: string }): JSX.Element {
  const [code, setCode] = useState(() => simplify(initial.code))
  const [name, setName] = useState(initial.name)
  const [status, setStatus] = useState<string>()
  const warnings = listPairingCodes(code).flatMap(({ warning }) => warning ?? [])
  const open = async (agent: ControlClient): Promise<void> => {
    setStatus(text.searching)
    try {
      const { link } = await agent.redeemPairingCode({ code, name: name.trim() || undefined })
      const { id, manifest } = await agent.join(link)
      verifyAndParseManifest(manifest)
      invitationWarnings.set(id, warnings)
      pairedInvitations.add(id)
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
          maxLength={MAX_LINK_LENGTH}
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
          {status !== undefined && <CopyWarnings warnings={warnings} />}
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
