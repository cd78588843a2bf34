import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Headline, Loading } from '../components/basics.tsx'
import { OwnTransfers } from '../components/transfers.tsx'
import { messages } from '../i18n/index.ts'
import { describeWorkState } from '../i18n/status-text.ts'
import { DamageAlert } from '../status/damage.tsx'
import { IdleReasons } from '../status/idle-reasons.tsx'

export function IdleReasonsScreen(): JSX.Element {
  const { value, error, reload } = useAgentQuery((agent) => agent.state())
  const act = useActionRunner()
  if (value === undefined) return <Loading error={error} />
  return (
    <>
      <Headline {...describeWorkState(value, messages)} />
      {value.damage && <DamageAlert damage={value.damage} actions={act} reload={reload} />}
      <ErrorAlert error={act.error} />
      {value.transfers !== undefined && <OwnTransfers />}
      <IdleReasons work={value} actions={act} reload={reload} />
    </>
  )
}
