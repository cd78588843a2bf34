import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { client, stopAgent, useLoaded } from '../agent/connection.ts'
import { ActionButton, useActions } from '../parts/actions.tsx'
import { ErrorAlert, Headline, Row } from '../parts/basics.tsx'
import { Choice } from '../parts/choice.tsx'
import { preference, setPreference } from '../preferences.ts'
import { count } from '../words/format.ts'
import { words } from '../words/index.ts'
import { language, setLanguage } from '../words/language.ts'
import { LANGUAGES, type Language } from '../words/languages.ts'

type Look = keyof typeof words.settings.looks
type Asking = keyof typeof words.settings.askingChoices
type Keeping = keyof typeof words.settings.keeping
type Looking = keyof typeof words.settings.looking

export function SettingsScreen(): JSX.Element {
  const [look, setLook] = useState<Look>((preference('look') as Look | null) ?? 'system')
  const [asking, setAsking] = useState<Asking>((preference('asking') as Asking | null) ?? 'used')
  const { value } = useLoaded((agent) => agent.status())
  const personality = useLoaded((agent) => agent.personality())
  const updates = useLoaded((agent) => agent.updates())
  const act = useActions()
  const text = words.settings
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
      <Headline say={text.say} because={text.because} />
      <ul class="part rows">
        <li class="pick">
          <label for="language">{text.language}</label>
          <Choice
            id="language"
            value={language}
            options={Object.entries(LANGUAGES) as [Language, string][]}
            onChange={setLanguage}
          />
        </li>
        <li class="pick">
          <label for="look">{text.look}</label>
          <Choice
            id="look"
            value={look}
            options={Object.entries(text.looks) as [Look, string][]}
            onChange={chooseLook}
          />
        </li>
        <li class="pick">
          <label for="asking">{text.asking}</label>
          <Choice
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
            <Choice
              id="fragments"
              value={personality.value.fragments.setting}
              options={Object.entries(text.keeping) as [Keeping, string][]}
              onChange={(setting) =>
                void act.run(() => client().exchangeFragments({ setting }).then(personality.reload))
              }
            />
          </li>
        )}
        {updates.value !== undefined && updates.value.look !== null && (
          <li class="pick">
            <label for="updates">{text.updates}</label>
            <Choice
              id="updates"
              value={updates.value.look}
              options={Object.entries(text.looking) as [Looking, string][]}
              onChange={(next) => void act.run(() => client().lookForUpdates(next).then(updates.reload))}
            />
          </li>
        )}
        {value !== undefined && (
          <>
            <Row name={text.slots}>{count(value.worker.slots)}</Row>
            <Row name={text.storage}>
              {text.of(`${count(value.storage.bytes / 1e9)} GB`, `${count(value.storage.maxBytes / 1e9)} GB`)}
            </Row>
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
