import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Headline, Loading, ShellCommand } from '../components/basics.tsx'
import { loadManual, type Manual } from '../help/manual.ts'
import { ManualPage } from '../help/page.tsx'
import { language, messages } from '../i18n/index.ts'
import { navigateTo } from '../routes.ts'

/** @param id `TOPIC#ANCHOR` for a page, `?WORDS` for a search, or nothing for the index */
export function HelpScreen({ id }: { id: string }): JSX.Element {
  const [loaded, setLoaded] = useState<{ manual?: Manual; error?: unknown }>({})
  useEffect(() => {
    loadManual().then(
      (manual) => setLoaded({ manual }),
      (error: unknown) => setLoaded({ error }),
    )
  }, [])
  const { manual, error } = loaded
  if (manual === undefined)
    return (
      <>
        <Loading error={error} />
        {error !== undefined && <ShellCommand>askee help manual</ShellCommand>}
      </>
    )
  const [topic = '', anchor = ''] = id.split('#')
  const sections = manual.page(topic)
  const query = sections === undefined ? id.replace(/^\?/, '') : ''
  return (
    <>
      <SearchForm query={query} />
      {sections === undefined ? (
        <Results manual={manual} query={query} />
      ) : (
        <ManualPage sections={sections} anchor={anchor} />
      )}
    </>
  )
}

function SearchForm({ query }: { query: string }): JSX.Element {
  const [typed, setTyped] = useState(query)
  const submit = (event: Event): void => {
    event.preventDefault()
    // The command from a message opens its page.
    const words = typed.trim()
    navigateTo('help', /^askee help (\S+)$/.exec(words)?.[1] ?? (words && `?${words}`))
  }
  return (
    // biome-ignore lint/a11y/useSemanticElements: Chromium 83 has no <search>
    <form class="manual-search" role="search" onSubmit={submit}>
      <input
        type="text"
        aria-label={messages.help.field}
        placeholder={messages.help.field}
        maxLength={200}
        value={typed}
        onInput={(event) => setTyped(event.currentTarget.value)}
      />
      <button type="submit" class="plain">
        {messages.help.search}
      </button>
      {language !== 'en' && <p class="quiet small">{messages.help.english}</p>}
    </form>
  )
}

function Results({ manual, query }: { manual: Manual; query: string }): JSX.Element {
  const [results] = useState(() => manual.search(query))
  const { found, nothing, contents } = messages.help
  const quoted = messages.quoted(query)
  if (results.length === 0) return <Headline say={nothing(quoted)} because={<a href="#help">{contents}</a>} />
  return (
    <>
      <Headline say={found(quoted)} />
      <ol class="manual-results" lang="en">
        {results.map(({ target, title, heading, excerpt }) => (
          <li key={target}>
            <a href={`#help/${target}`}>{heading}</a>
            {title !== heading && <span class="quiet small">{title}</span>}
            <p>{excerpt}</p>
          </li>
        ))}
      </ol>
    </>
  )
}
