import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { stopAgent, useAgentQuery } from '../agent/connection.ts'
import { ActionButton, type ActionRunner, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Fold, Headline } from '../components/basics.tsx'
import { Checkbox, Choice, optionsOf } from '../components/controls.tsx'
import { count, language, messages, setLanguage } from '../i18n/index.ts'
import { LANGUAGES } from '../i18n/languages.ts'
import { RelayForm } from '../network/relay-form.tsx'
import { getPreference, setPreference } from '../preferences.ts'
import { type DesktopSettings, type DesktopSettingsChange, desktop } from '../prompt/desktop.ts'
import { RecoveryCodeSection } from '../recovery/code.tsx'
import { MachineNameForm } from '../status/admission.tsx'

type Look = keyof typeof messages.settings.looks
type Asking = keyof typeof messages.settings.askingChoices

/** @param props.id `relay` opens the relay's form for anybody, and moves the focus to it */
export function SettingsScreen({ id }: { id: string }): JSX.Element {
  const [look, setLook] = useState<Look>((getPreference('look') as Look | null) ?? 'system')
  const [asking, setAsking] = useState<Asking>((getPreference('asking') as Asking | null) ?? 'used')
  const hasAsked = useAgentQuery(async (agent) => (await agent.invitations()).length > 0).value === true
  const isResearcher = asking === 'used' ? hasAsked : asking === 'always'
  const personality = useAgentQuery((agent) => agent.personality())
  const updates = useAgentQuery((agent) => agent.updates())
  const relay = useAgentQuery((agent) => agent.relaySettings()).value
  const act = useActionRunner()
  const text = messages.settings
  const chooseLook = (next: Look): void => {
    setLook(next)
    setPreference('look', next === 'system' ? null : next)
    if (next === 'system') delete document.documentElement.dataset.theme
    else document.documentElement.dataset.theme = next
  }
  const chooseAsking = (next: Asking): void => {
    setAsking(next)
    setPreference('asking', next === 'used' ? null : next)
  }
  return (
    <>
      <Headline say={text.say} />
      <ul class="part rows">
        <Choice
          id="language"
          label={text.language}
          value={language}
          options={optionsOf(LANGUAGES).map(([code, { name, machineTranslated }]) => [
            code,
            machineTranslated ? text.machineTranslated(name) : name,
          ])}
          onChange={setLanguage}
        />
        <Choice
          id="look"
          label={text.look}
          value={look}
          options={optionsOf(text.looks)}
          onChange={chooseLook}
        />
        <DesktopSwitches actions={act} />
        <Choice
          id="asking"
          label={text.asking}
          value={asking}
          options={optionsOf(text.askingChoices)}
          onChange={chooseAsking}
        />
      </ul>
      <MachineNameForm />
      <RecoveryCodeSection />
      <div class="part">
        {relay !== undefined && (isResearcher || id === 'relay' || (relay.relay ?? relay.stun) !== null) && (
          <RelayForm stored={relay} isFocused={id === 'relay'} />
        )}
        <Fold title={text.more}>
          <ul class="rows">
            {personality.value !== undefined && (
              <Choice
                id="fragments"
                label={text.fragments({
                  most: `${count(personality.value.fragments.others.maxBytes / 2 ** 20)} MiB`,
                  disk: `${count(personality.value.fragments.lasting.others.maxBytes / 2 ** 20)} MiB`,
                })}
                value={personality.value.fragments.setting}
                options={optionsOf(text.keeping)}
                onChange={(setting) =>
                  act.run((agent) => agent.exchangeFragments({ setting }).then(personality.reload))
                }
              />
            )}
            {updates.value !== undefined && updates.value.look !== null && (
              <Choice
                id="updates"
                label={text.updates}
                value={updates.value.look}
                options={optionsOf(text.looking)}
                onChange={(next) => act.run((agent) => agent.lookForUpdates(next).then(updates.reload))}
              />
            )}
          </ul>
        </Fold>
      </div>
      <div class="part acts">
        <ActionButton text={messages.tray.quit} actions={act} act={stopAgent} />
      </div>
      <p class="quiet">{text.stopNote}</p>
      <ErrorAlert error={act.error} />
    </>
  )
}

/** The settings that only the desktop app has. */
function DesktopSwitches({ actions }: { actions: ActionRunner }): JSX.Element | null {
  const [settings, setSettings] = useState<DesktopSettings>()
  useEffect(() => void desktop?.settings().then(setSettings), [])
  if (settings === undefined) return null
  const change = (next: DesktopSettingsChange) =>
    actions.run(async () => setSettings(await desktop?.setSettings(next)))
  return (
    <>
      {settings.startAtLogin !== null && (
        <li>
          <Checkbox
            id="login"
            label={messages.tray.atLogin}
            checked={settings.startAtLogin}
            onChange={(startAtLogin) => change({ startAtLogin })}
          />
        </li>
      )}
      <li>
        <Checkbox
          id="notifications"
          label={messages.tray.notifications}
          checked={settings.notifications}
          onChange={(notifications) => change({ notifications })}
        />
        {settings.isBlocked && <span class="quiet">{messages.tray.blocked}</span>}
      </li>
    </>
  )
}
