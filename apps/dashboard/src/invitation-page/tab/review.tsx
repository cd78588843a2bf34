import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ErrorAlert, Headline } from '../../components/basics.tsx'
import { Button, Choice } from '../../components/controls.tsx'
import { WiderTerms } from '../../components/differences.tsx'
import { messages, requesterName } from '../../i18n/index.ts'
import { tabMessages as text } from '../messages.ts'
import { ProjectPicture } from '../project.tsx'
import { FullTerms, ShortTerms } from '../terms.tsx'
import type { VerifiedInvitation } from '../verify.ts'
import { BatteryRow } from './battery.tsx'
import { readEarlierChoice } from './earlier.ts'
import type { TabTerms } from './protocol.ts'
import type { TabSession } from './session.ts'
import { eraseStorage, listStorageNames } from './storage.ts'

interface Props {
  session: TabSession
  invitation: VerifiedInvitation
}

export function TabOffer({ session, invitation, isLoading }: Props & { isLoading: boolean }): JSX.Element {
  // A disabled button would lose the focus.
  const review = (): unknown => isLoading || session.review(invitation.signed, invitation.isDomainConfirmed)
  return (
    <>
      <div class="acts">
        <Button text={text.help} class="button" busy={isLoading} onClick={review} />
      </div>
      <p class="quiet small">{text.offerNote}</p>
    </>
  )
}

/** The terms, and the visitor's decision. */
export function TabReview(props: Props & TabTerms): JSX.Element {
  const { session, terms, differences, taskMemoryBytes } = props
  const maxProcessors = taskMemoryBytes.length
  const { manifest, signed, secret, isDomainConfirmed } = props.invitation
  const whole = navigator.hardwareConcurrency
  const earlier = readEarlierChoice()
  const [processors, setProcessors] = useState(
    Math.min(maxProcessors, earlier?.processors ?? Math.ceil(maxProcessors / 2)),
  )
  const [worksOnBattery, setWorksOnBattery] = useState(earlier?.worksOnBattery ?? false)
  const more =
    earlier && processors > earlier.processors
      ? [`${text.processors} ${earlier.processors} → ${processors}`]
      : []
  const options = Array.from(
    { length: maxProcessors },
    (_, i) => [i + 1, text.outOf({ part: i + 1, whole })] as const,
  )
  const agree = (): Promise<void> =>
    session.agree({ manifest: signed, terms, processors, secret, isDomainConfirmed }, worksOnBattery)
  return (
    <>
      <ProjectPicture invitation={props.invitation} isLow />
      <Headline say={text.question(requesterName(manifest.name ?? null))} />
      <p class="purpose lead">{manifest.purpose.map(messages.quoted).join(' ')}</p>
      <ShortTerms manifest={manifest} where="tab" memoryBytes={taskMemoryBytes[processors - 1]} />
      <ul class="rows">
        <Choice
          id="processors"
          label={text.processors}
          value={processors}
          options={options}
          onChange={setProcessors}
        />
        <BatteryRow checked={worksOnBattery} onChange={setWorksOnBattery} />
      </ul>
      <WiderTerms of={differences} others={more} />
      <div class="acts impartial decision">
        <Button text={text.decline} class="button" onClick={() => session.decline()} />
        <Button text={text.agree} class="button" onClick={agree} />
      </div>
      <FullTerms terms={terms} />
    </>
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
        <Button text={text.end} onClick={erase} />
      </div>
      <ErrorAlert error={error} />
    </section>
  )
}
