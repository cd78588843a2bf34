import type { JSX } from 'preact'
import { useEffect, useMemo, useState } from 'preact/hooks'
import { Headline, ListRow, ListSection, RawError, Section } from '../../components/basics.tsx'
import { Button } from '../../components/controls.tsx'
import { bytes, count, messages, requesterName, span } from '../../i18n/index.ts'
import { verifyAndParseManifest } from '../../invitation/manifest.ts'
import { type Notice, tabMessages as text } from './messages.ts'
import { FullTerms } from './review.tsx'
import type { TabSession, TabState } from './session.ts'

type Helping = Extract<TabState, { step: 'helping' }>

/** The page after the visitor's agreement. */
export function TabStatusView({ session, state }: { session: TabSession; state: TabState }): JSX.Element {
  if (state.step === 'helping') return <Work session={session} state={state} />
  const failure = state.step === 'failed' ? state : undefined
  const known = failure && text.failures[failure.code]
  const [say, because] = known ?? text.notices[state.step as keyof typeof text.notices]
  return (
    <>
      <Headline say={say} because={because} />
      {failure && !known && <RawError text={failure.message} />}
      <div class="acts">
        {(failure || state.step === 'erased') && (
          <Button text={failure?.hasData ? text.retry : text.back} onClick={() => location.reload()} />
        )}
        {(failure?.hasData || state.step === 'starting') && (
          <Button text={text.stop} onClick={() => session.stop()} />
        )}
      </div>
    </>
  )
}

function describe({ status, pause }: Helping, name: string): Notice {
  if (pause !== undefined) return text.notices[pause]
  if (status.pendingDownloadBytes !== null) return text.asksDownload(bytes(status.pendingDownloadBytes))
  if (status.isWorking) return text.working(name)
  if (!status.isConnected) return text.notices.connecting
  if (status.isProgramTooLarge) return text.notices.tooLarge
  return status.isFetching ? text.notices.fetching : text.notices.waiting
}

function Work({ session, state }: { session: TabSession; state: Helping }): JSX.Element {
  const { status, agreement, pause } = state
  const { campaign, pendingDownloadBytes: download } = status
  // The page may have a newer invitation than the one that the visitor agreed to.
  const manifest = useMemo(() => verifyAndParseManifest(agreement.manifest), [agreement.manifest])
  const [say, because] = describe(state, requesterName(manifest.name ?? null))
  // Chrome's Memory Saver discards a hidden tab after some hours, unless its title has changed meanwhile.
  const title = `${say} ${text.completed}: ${count(status.completed)} · ${span(status.cpuTime)}`
  useEffect(() => {
    document.title = title
  }, [title])
  return (
    <>
      <Headline say={say} because={because} />
      <div class="acts">
        <Button text={text.stop} onClick={() => session.stop()} />
        {pause !== undefined && <Button text={text.anyway} onClick={() => session.ignore(pause)} />}
        {pause === undefined && download !== null && (
          <Button text={text.download(bytes(download))} onClick={() => session.allowDownload(download)} />
        )}
      </div>
      <ListSection title={text.gave}>
        <ListRow name={text.completed} value={count(status.completed)} />
        <ListRow name={text.time} value={span(status.cpuTime)} />
        <ListRow
          name={text.processors}
          value={text.outOf(agreement.processors, navigator.hardwareConcurrency)}
        />
        {'wakeLock' in navigator && <KeepAwake isPaused={pause !== undefined} />}
      </ListSection>
      <FullTerms terms={agreement.terms} />
      <Section title={text.work}>
        <p class="purpose">{manifest.purpose.map(messages.quoted).join(' ')}</p>
        {campaign !== null && (
          <progress aria-label={text.campaign} max={campaign.tasks} value={campaign.decided} />
        )}
        <ul class="rows">
          {campaign !== null && (
            <ListRow name={text.campaign} value={text.outOf(campaign.decided, campaign.tasks)} />
          )}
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
