import { isDueForRenewal } from '@askee/client/renewal'
import type { JSX } from 'preact'
import { useEffect, useMemo, useState } from 'preact/hooks'
import { Headline, ListRow, ListSection, RawError, Section } from '../../components/basics.tsx'
import { Button } from '../../components/controls.tsx'
import { bytes, messages, moment, requesterName, span } from '../../i18n/index.ts'
import { type Manifest, verifyAndParseManifest } from '../../invitation/manifest.ts'
import { tabMessages as text } from '../messages.ts'
import { FullTerms } from '../terms.tsx'
import type { VerifiedInvitation } from '../verify.ts'
import { BatteryRow } from './battery.tsx'
import { describeTotals, TabContribution } from './contribution.tsx'
import { readEarlierChoice } from './earlier.ts'
import type { TabSession, TabState } from './session.ts'

type Helping = Extract<TabState, { step: 'helping' }>
type Notice = readonly [say: string, because: string]

interface Props {
  session: TabSession
  state: TabState
  /** The page's invitation, if it is still open. */
  invitation?: VerifiedInvitation
}

/** The page after the visitor's agreement. All states share the headline and the buttons, so that these keep the focus. */
export function TabStatusView(props: Props): JSX.Element {
  const { session, state } = props
  const helping = state.step === 'helping' ? state : undefined
  const hasEnded = state.step === 'erased' || (state.step === 'failed' && state.code === 'tab/expired')
  const given = hasEnded ? state.last : helping
  // The page may have a newer invitation than the one that the visitor agreed to.
  const signed = given?.agreement.manifest
  const manifest = useMemo(
    () => (signed === undefined ? undefined : verifyAndParseManifest(signed)),
    [signed],
  )
  const [say, because] = describe(state, requesterName(manifest?.name ?? null))
  const canEnd = state.step === 'failed' ? state.hasData : state.step !== 'erasing' && state.step !== 'erased'
  const isPaused = helping?.pause === 'paused'
  // Chrome's Memory Saver discards a hidden tab after some hours, unless its title has changed meanwhile.
  const totals = helping && describeTotals(helping.status)
  useEffect(() => {
    document.title = `${say} ${totals ?? 'Askee'}`
  }, [say, totals])
  return (
    <>
      <Headline say={say} because={because} />
      {state.step === 'failed' && text.failures[state.code] === undefined && (
        <RawError text={state.message} />
      )}
      <div class="acts">
        <NextStep {...props} />
        {helping && (
          <Button
            text={isPaused ? text.resume : text.pause}
            class={isPaused ? 'button' : 'plain'}
            onClick={() => session.setPaused(!isPaused)}
          />
        )}
        {canEnd && <Button text={text.end} onClick={once(() => session.end())} />}
      </div>
      {helping && <Renewal session={session} state={helping} />}
      {given && manifest && (
        <TabContribution
          status={given.status}
          manifest={manifest}
          isLive={!hasEnded}
          invitation={props.invitation}
        />
      )}
      {helping && manifest && <Work session={session} state={helping} manifest={manifest} />}
    </>
  )
}

/** Wraps the action of a button that disappears afterwards, and moves its focus to the headline. */
function once(action: () => unknown): () => void {
  return () => {
    document.querySelector('h1')?.focus()
    action()
  }
}

function describe(state: TabState, name: string): Notice {
  if (state.step === 'failed') return text.failures[state.code] ?? text.notices.failed
  if (state.step !== 'helping') return text.notices[state.step as keyof typeof text.notices]
  const { status, pause } = state
  if (status.refusal !== null && !status.isWorking) return text.refusals[status.refusal]
  if (pause !== undefined) return text.notices[pause]
  if (status.pendingDownloadBytes !== null)
    return [text.asksDownload[0](bytes(status.pendingDownloadBytes)), text.asksDownload[1]]
  if (status.isWorking) return [text.working[0](name), text.working[1]]
  if (!status.isConnected) return text.notices.connecting
  if (status.isProgramTooLarge) return text.notices.tooLarge
  return status.isFetching ? text.notices.fetching : text.notices.waiting
}

/** The buttons that lead out of the current state. */
function NextStep({ session, state, invitation }: Props): JSX.Element | null {
  const reload = (): void => location.reload()
  if (state.step === 'helping') {
    const { pause, status } = state
    const download = status.pendingDownloadBytes
    if (pause === 'paused') return null
    if (pause !== undefined) return <Button text={text.anyway} onClick={once(() => session.ignore(pause))} />
    if (download === null) return null
    return (
      <Button text={text.download(bytes(download))} onClick={once(() => session.allowDownload(download))} />
    )
  }
  if (state.step === 'failed' && state.hasData) return <Button text={text.retry} onClick={reload} />
  if (invitation === undefined || (state.step !== 'failed' && state.step !== 'erased')) return null
  const { manifest, signed } = invitation
  const earlier = state.step === 'failed' && state.code === 'tab/expired' ? state.agreement : undefined
  // Other terms must be read first.
  if (earlier?.manifest !== signed || Date.now() >= manifest.exp * 1000)
    return <Button text={state.step === 'erased' ? text.helpAgain : text.back} onClick={reload} />
  return (
    <Button
      text={text.again(span(manifest.lifetime_s * 1000))}
      class="button"
      onClick={once(() => session.agree(earlier, readEarlierChoice()?.worksOnBattery ?? false))}
    />
  )
}

/** Announces the end of the consent, even if no renewal is left. */
function Renewal({ session, state }: { session: TabSession; state: Helping }): JSX.Element | null {
  const { consent } = state.status
  if (!isDueForRenewal({ ...consent, live: true, renewalsLeft: 1 }, Date.now())) return null
  return (
    <div class="acts">
      <p role="alert">{text.endsSoon(moment(consent.expires))}</p>
      {consent.renewalsLeft > 0 && (
        <Button text={text.renew} class="button" onClick={once(() => session.renew())} />
      )}
    </div>
  )
}

function Work(props: { session: TabSession; state: Helping; manifest: Manifest }): JSX.Element {
  const { session, state, manifest } = props
  const { status, agreement, pause, worksOnBattery } = state
  return (
    <>
      <ListSection title={text.settings}>
        <ListRow
          name={text.processors}
          value={text.outOf({ part: agreement.processors, whole: navigator.hardwareConcurrency })}
        />
        <ListRow name={text.ends} value={moment(status.consent.expires)} />
        <BatteryRow checked={worksOnBattery} onChange={(checked) => session.setWorksOnBattery(checked)} />
        {'wakeLock' in navigator && <KeepAwake isPaused={pause !== undefined} />}
      </ListSection>
      <FullTerms terms={agreement.terms} />
      <Section title={text.work}>
        <p class="purpose">{manifest.purpose.map(messages.quoted).join(' ')}</p>
        <ul class="rows">
          {status.tasks.map(({ number, cpuTime }) => (
            <ListRow
              key={number}
              name={text.task(number)}
              value={cpuTime < 1000 ? text.running : span(cpuTime)}
            />
          ))}
        </ul>
      </Section>
    </>
  )
}

/** Phones suspend a page when their screen goes off. */
function KeepAwake({ isPaused }: { isPaused: boolean }): JSX.Element {
  const [isOn, setIsOn] = useState(false)
  useEffect(() => {
    if (!isOn || isPaused) return
    let lock: Promise<WakeLockSentinel | undefined>
    // The browser releases the lock when the page is hidden, and refuses it until the page is visible again.
    const request = (): void => {
      lock = navigator.wakeLock.request().catch(() => undefined)
    }
    request()
    document.addEventListener('visibilitychange', request)
    return () => {
      document.removeEventListener('visibilitychange', request)
      void lock.then((held) => held?.release())
    }
  }, [isOn, isPaused])
  return (
    <li>
      <label>
        <input type="checkbox" checked={isOn} onChange={() => setIsOn(!isOn)} />
        {text.keepAwake}
      </label>
    </li>
  )
}
