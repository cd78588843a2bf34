import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ErrorAlert } from '../../components/basics.tsx'
import { Button, Choice } from '../../components/controls.tsx'
import { messages } from '../../i18n/index.ts'
import { tabMessages as text } from './messages.ts'
import type { TabSession } from './session.ts'
import { eraseStorage, listStorageNames } from './storage.ts'

export function TabOffer({ session, isLoading }: { session: TabSession; isLoading: boolean }): JSX.Element {
  return (
    <section class="part">
      <h2>{text.offer}</h2>
      <div class="acts">
        <Button
          text={text.help}
          class="button"
          busy={isLoading}
          disabled={isLoading}
          onClick={() => session.review()}
        />
      </div>
      <p class="quiet small">{text.offerNote}</p>
    </section>
  )
}

/** The terms that apply only to a tab, and the visitor's decision. */
export function TabReview(props: { session: TabSession; terms: string; maxProcessors: number }): JSX.Element {
  const { session, terms, maxProcessors } = props
  const all = navigator.hardwareConcurrency
  const [processors, setProcessors] = useState(Math.ceil(maxProcessors / 2))
  const options = Array.from({ length: maxProcessors }, (_, i) => [i + 1, text.outOf(i + 1, all)] as const)
  return (
    <section class="part">
      <h2>{text.help}</h2>
      {[...text.caveats, messages.review.conduct].map((caveat) => (
        <p key={caveat}>{caveat}</p>
      ))}
      <ul class="rows spaced">
        <Choice
          id="processors"
          label={text.processors}
          value={processors}
          options={options}
          onChange={setProcessors}
        />
      </ul>
      <FullTerms terms={terms} />
      <div class="acts spaced">
        <Button text={text.agree} class="button" onClick={() => session.agree(terms, processors)} />
        <Button text={messages.review.decline} onClick={() => session.decline()} />
      </div>
    </section>
  )
}

export function FullTerms({ terms }: { terms: string }): JSX.Element {
  return (
    <details>
      <summary>{messages.review.terms}</summary>
      <pre lang="en">{terms}</pre>
    </details>
  )
}

/** Offers to erase what earlier visits stored, on a page that can no longer start the node. */
export function TabLeftovers(): JSX.Element | null {
  const [names, setNames] = useState(listStorageNames)
  const [error, setError] = useState<unknown>()
  if (names.length === 0) return null
  const erase = (): Promise<void> => Promise.all(names.map(eraseStorage)).then(() => setNames([]), setError)
  return (
    <section class="part">
      <p>{text.leftovers}</p>
      <div class="acts">
        <Button text={text.stop} onClick={erase} />
      </div>
      <ErrorAlert error={error} />
    </section>
  )
}
