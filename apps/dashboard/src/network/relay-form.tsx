import {
  type ControlClient,
  MAX_RELAY_ADDRESS_LENGTH,
  type RelaySettingsView,
  type RelayTestView,
} from '@askee/client'
import { AskeeError, stunServerSchema } from '@askee/core'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { ActionForm } from '../components/actions.tsx'
import { Fold, Icon, ShellCommand } from '../components/basics.tsx'
import { TextField } from '../components/controls.tsx'
import { lookUp, messages } from '../i18n/index.ts'

/** A DNS name, a colon and a port. */
const MAX_STUN_LENGTH = 259

/** Tests a relay and a STUN server, and stores them if the relay works. An empty field removes its setting. */
export function RelayForm({
  stored,
  isFocused,
}: {
  stored: RelaySettingsView
  isFocused: boolean
}): JSX.Element {
  const [relay, setRelay] = useState(stored.relay ?? '')
  const [stun, setStun] = useState(stored.stun ?? '')
  const [test, setTest] = useState<RelayTestView>()
  const text = messages.settings.relay
  useEffect(() => {
    if (isFocused) document.getElementById('relay')?.focus()
  }, [])
  const save = async (agent: ControlClient): Promise<void> => {
    setTest(undefined)
    const settings = { relay: relay.trim() || null, stun: stun.trim().replace(/^stun:(?=.*:)/, '') || null }
    if (!stunServerSchema.nullable().safeParse(settings.stun).success)
      throw new AskeeError('relay/stun', stun)
    const result =
      settings.relay === null ? undefined : await agent.testRelay({ ...settings, relay: settings.relay })
    if (result === undefined || result.state === 'ok') await agent.setRelaySettings(settings)
    setTest(result)
  }
  const edit = (set: (value: string) => void) => (value: string) => {
    set(value)
    setTest(undefined)
  }
  return (
    <Fold title={text.title} isOpen={isFocused}>
      <p class="quiet">{text.intro}</p>
      <ShellCommand>askee agent --relay --listen /ip4/0.0.0.0/tcp/4001</ShellCommand>
      <ActionForm
        submit={text.save}
        class="plain"
        done={relay.trim() === '' ? messages.saved : ''}
        act={save}
      >
        <TextField
          id="relay"
          label={text.address}
          hint={<code>/ip4/203.0.113.5/tcp/4001/p2p/12D3KooW…</code>}
          maxLength={MAX_RELAY_ADDRESS_LENGTH}
          value={relay}
          onInput={edit(setRelay)}
        />
        <TextField
          id="stun"
          label={text.stun}
          hint={text.stunHint}
          maxLength={MAX_STUN_LENGTH}
          value={stun}
          onInput={edit(setStun)}
        />
        <div role="status">{test !== undefined && <TestResult test={test} />}</div>
      </ActionForm>
    </Fold>
  )
}

function TestResult({ test }: { test: RelayTestView }): JSX.Element {
  const text = messages.settings.relay
  if (test.state !== 'ok') {
    const remedy =
      test.state === 'unreachable' && (lookUp(messages.network.first.remedies, test.cause) ?? test.remedy)
    return (
      <div class="clash">
        <Icon name="problem" size={22} />
        <p>
          {text.failures[test.state]} {remedy}
        </p>
      </div>
    )
  }
  const notes = [
    !test.public && text.private,
    test.limited && text.limited,
    !test.stun && (test.limited ? text.needsStun : test.public && text.noStun),
  ]
  return (
    <p>
      <b>{text.works}</b> {notes.filter(Boolean).join(' ')} <a href="#invite">{text.invite}</a>
    </p>
  )
}
