import { AskeeError, errorCode } from '@askee/core'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Headline } from '../components/basics.tsx'
import { Button } from '../components/controls.tsx'
import { QrScanner } from '../components/qr-scanner.tsx'
import { messages } from '../i18n/index.ts'
import { invitationWarnings } from '../invitation/copy-warnings.tsx'
import { truncateAroundLink } from '../invitation/pasted-text.ts'
import { desktop } from './desktop.ts'
import { leavePrompt, WindowLink } from './window-link.tsx'

/** How to allow a scan of the screen. macOS has a setting, and a Wayland desktop asks each time. */
export function explainForbiddenScreen(): string {
  return navigator.userAgent.includes('Linux') ? messages.prompt.notSharedWhy : messages.prompt.noScreenWhy
}

/** Gets an invitation from a link, the camera or the screen, and then shows its terms. Opening it grants nothing. */
export function PromptScan({ link, isForbidden }: { link?: string; isForbidden?: boolean }): JSX.Element {
  const text = messages.prompt
  const actions = useActionRunner()
  const [isFilming, setFilming] = useState(false)
  const open = (scanned: string): Promise<void> =>
    actions.run(async (agent) => {
      setFilming(false)
      await agent.join(truncateAroundLink(scanned)).then(
        ({ id, warnings }) => {
          invitationWarnings.set(id, warnings)
          location.replace(`#prompt/${id}`)
        },
        (error: unknown) =>
          errorCode(error) === 'invitation/own' ? leavePrompt('practice/own') : Promise.reject(error),
      )
    })
  const fail = (code: string): void => {
    setFilming(false)
    void actions.run(() => Promise.reject(new AskeeError(`picture/${code}`, code)))
  }
  const scanScreen = async (): Promise<void> => {
    const found = await desktop?.scanScreen()
    if (found) await open(found)
    else location.replace(found === false ? '#prompt/no-screen' : '#prompt/no-code')
  }
  useEffect(() => {
    if (link !== undefined) void open(link)
  }, [])

  if (isFilming) {
    return (
      <>
        <Headline say={text.holdCode} />
        <QrScanner onText={open} onFault={fail} />
      </>
    )
  }
  const hasFailed = actions.error !== undefined
  if (!hasFailed && (link !== undefined || actions.busy)) return <Headline say={text.opening} />
  return (
    <>
      {hasFailed ? (
        <Headline say={text.notOpened} />
      ) : isForbidden ? (
        <Headline say={text.noScreen} because={explainForbiddenScreen()} />
      ) : (
        <Headline say={text.noCode} because={text.noCodeWhy} />
      )}
      <ErrorAlert error={actions.error} />
      <div class="offer">
        <ActionButton class="button" text={messages.tray.scanScreen} actions={actions} act={scanScreen} />
        <Button text={messages.tray.scanCamera} onClick={() => setFilming(true)} />
      </div>
      <footer class="bottom">
        <WindowLink text={messages.tray.paste} screen="join" />
        <Button text={text.close} onClick={() => window.close()} />
      </footer>
    </>
  )
}
