import type { JSX } from 'preact'
import { bytes, defineMessages } from '../../i18n/index.ts'
import english from '../i18n/en/downloads.json' with { type: 'json' }
import type { DownloadsMessages } from '../i18n/types/downloads.ts'
import { type Installer, isOutdated, listOffers, listSteps, type Offer } from './offers.ts'

export const { downloads: downloadMessages } = defineMessages<DownloadsMessages>(english)
const text = downloadMessages

const SYSTEM_NAMES = { windows: 'Windows', mac: 'macOS', linux: 'Linux' }

export type DesktopSystem = keyof typeof SYSTEM_NAMES

/** The newest app for the visitor's system, followed by all other downloads. */
export function Downloads(props: {
  installers: readonly Installer[]
  system: DesktopSystem
  /** Whether the page offers a tab above, with its main button. */
  offersTab: boolean
}): JSX.Element {
  const { system, offersTab } = props
  const offers = listOffers(props.installers)
  const apps = offers.filter(
    (offer) => offer[0].system === system && offer[0].hasApp && !isOutdated(offer, offers),
  )
  const others = offers.filter((offer) => !apps.includes(offer))
  return (
    <section class="part">
      <h2>{text.get}</h2>
      {apps.map((offer, index) => (
        <OfferSteps key={offer[0].href} offer={offer} isMain={!offersTab && index === 0} />
      ))}
      {apps.length === 0 && (
        <p>
          {text.noApp(SYSTEM_NAMES[system])} {offersTab ? text.useTab : text.askSender}
        </p>
      )}
      {others.length > 0 && (
        <details>
          <summary>{text.others}</summary>
          {others.map((offer) => (
            <OfferSteps key={offer[0].href} offer={offer} isOld={isOutdated(offer, offers)} />
          ))}
        </details>
      )}
      {offers.length > 0 && <p class="quiet small">{text.trust}</p>}
    </section>
  )
}

function OfferSteps(props: { offer: Offer; isMain?: boolean; isOld?: boolean }): JSX.Element {
  const { offer, isMain, isOld } = props
  const [{ system, hasApp }] = offer
  const label = (name: string): string =>
    system !== 'node' && hasApp && offer.length === 1 && !isOld
      ? text.download(SYSTEM_NAMES[system])
      : text.downloadFile(name)
  return (
    <div class="offer">
      <p class="acts">
        {offer.map(({ name, href, nameWithInvitation }) => (
          <a key={href} class={isMain ? 'button' : 'plain'} href={href} download={nameWithInvitation ?? ''}>
            {label(name)}
          </a>
        ))}
      </p>
      <p class="quiet small">{describe(offer).join(' · ')}</p>
      {!hasApp && <p class="small">{text.notTheApp}</p>}
      <ol>
        {listSteps(offer).map((step) => (
          <li key={step.text}>
            {text.steps[step.text]} {step.command !== undefined && <code>{step.command}</code>}
          </li>
        ))}
      </ol>
    </div>
  )
}

function describe(offer: Offer): string[] {
  const [{ kind, system, processor, signature }] = offer
  const size = offer.reduce((sum, file) => sum + (file.size ?? Number.NaN), 0)
  const processors = system === 'mac' ? text.macProcessors : text.processors
  return [
    text.kinds[kind],
    ...(processor === 'any' ? [] : [processor === 'unknown' ? text.unknownProcessor : processors[processor]]),
    text.signatures[signature],
    ...(Number.isNaN(size) ? [] : [bytes(size).replace(' ', '\u00a0')]),
  ]
}
