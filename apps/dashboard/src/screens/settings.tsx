import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { getControlClient, stopAgent, useAgentQuery } from '../agent/connection.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, ListRow, ScreenHeadline } from '../components/basics.tsx'
import { Dropdown } from '../components/dropdown.tsx'
import { count } from '../i18n/format.ts'
import { messages } from '../i18n/index.ts'
import { language, setLanguage } from '../i18n/language.ts'
import { LANGUAGES, type Language } from '../i18n/languages.ts'
import { getPreference, setPreference } from '../preferences.ts'

type Look = keyof typeof messages.settings.looks
type Asking = keyof typeof messages.settings.askingChoices
type Keeping = keyof typeof messages.settings.keeping
type Looking = keyof typeof messages.settings.looking

export function SettingsScreen(): JSX.Element {
  const [look, setLook] = useState<Look>((getPreference('look') as Look | null) ?? 'system')
  const [asking, setAsking] = useState<Asking>((getPreference('asking') as Asking | null) ?? 'used')
  const { value } = useAgentQuery((agent) => agent.status())
  const personality = useAgentQuery((agent) => agent.personality())
  const updates = useAgentQuery((agent) => agent.updates())
  const act = useActionRunner()
  const text = messages.settings
  const chooseLook = (next: Look): void => {
    setLook(next)
    setPreference('look', next === 'system' ? null : next)
    if (next === 'system') {
      delete document.documentElement.dataset.theme
    } else {
      document.documentElement.dataset.theme = next
    }
  }
  return (
    <>
      <ScreenHeadline say={text.say} because={text.because} />
      <ul class="part rows">
        <li class="pick">
          <label for="language">{text.language}</label>
          <Dropdown
            id="language"
            value={language}
            options={Object.entries(LANGUAGES) as [Language, string][]}
            onChange={setLanguage}
          />
        </li>
        <li class="pick">
          <label for="look">{text.look}</label>
          <Dropdown
            id="look"
            value={look}
            options={Object.entries(text.looks) as [Look, string][]}
            onChange={chooseLook}
          />
        </li>
        <li class="pick">
          <label for="asking">{text.asking}</label>
          <Dropdown
            id="asking"
            value={asking}
            options={Object.entries(text.askingChoices) as [Asking, string][]}
            onChange={(next) => {
              setAsking(next)
              setPreference('asking', next === 'used' ? null : next)
            }}
          />
        </li>
        {personality.value !== undefined && (
          <li class="pick">
            <label for="fragments">
              {text.fragments(`${count(personality.value.fragments.others.maxBytes / 2 ** 20)} MiB`)}
            </label>
            <Dropdown
              id="fragments"
              value={personality.value.fragments.setting}
              options={Object.entries(text.keeping) as [Keeping, string][]}
              onChange={(setting) =>
                void act.run(() => getControlClient().exchangeFragments({ setting }).then(personality.reload))
              }
            />
          </li>
        )}
        {updates.value !== undefined && updates.value.look !== null && (
          <li class="pick">
            <label for="updates">{text.updates}</label>
            <Dropdown
              id="updates"
              value={updates.value.look}
              options={Object.entries(text.looking) as [Looking, string][]}
              onChange={(next) =>
                void act.run(() => getControlClient().lookForUpdates(next).then(updates.reload))
              }
            />
          </li>
        )}
        {value !== undefined && (
          <>
            <ListRow name={text.slots}>{count(value.worker.slots)}</ListRow>
            <ListRow name={text.storage}>
              {text.of(`${count(value.storage.bytes / 1e9)} GB`, `${count(value.storage.maxBytes / 1e9)} GB`)}
            </ListRow>
          </>
        )}
      </ul>
      <div class="acts">
        <ActionButton class="plain" actions={act} act={stopAgent}>
          {text.stopAgent}
        </ActionButton>
      </div>
      <p class="quiet">{text.stopNote}</p>
      <ErrorAlert error={act.error} />
    </>
  )
}
