import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { useActionRunner } from '../components/actions.tsx'
import { ErrorAlert } from '../components/basics.tsx'
import { Checkbox } from '../components/controls.tsx'
import { QrCode } from '../components/qr-code.tsx'
import { messages } from '../i18n/index.ts'

/** Opens and closes the inbox, and shows the code with which researchers can send invitations. */
export function InboxSwitch(): JSX.Element {
  const { value, error, reload } = usePolledQuery(
    async (agent) => ((await agent.inbox()).isOpen ? agent.openInbox() : undefined),
    '',
    () => false,
  )
  const act = useActionRunner()
  const set = (isOpen: boolean) =>
    act.run((agent) => (isOpen ? agent.openInbox() : agent.closeInbox()).then(reload))
  return (
    <div class="part">
      <Checkbox id="inbox" label={messages.join.inbox} checked={value !== undefined} onChange={set} />
      <p class="quiet">{messages.join.inboxCode}</p>
      {value !== undefined && (
        <div class="invitation-code">
          <QrCode text={value.code} label={messages.join.inbox} />
        </div>
      )}
      {value !== undefined && <p class="website small">{value.code}</p>}
      <ErrorAlert error={act.error ?? error} />
    </div>
  )
}
