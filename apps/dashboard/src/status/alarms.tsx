import type { AlarmAnswer, AlarmKind, AlarmView } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Icon, ShellCommand } from '../components/basics.tsx'
import { describeAlarm } from '../i18n/alarm-text.ts'
import { alarmMessages } from '../i18n/alarms.ts'
import { lookUp, messages } from '../i18n/index.ts'

/** The others follow as these are answered. */
const MAX_SHOWN = 10

const COMMANDS: Readonly<Partial<Record<AlarmKind, string>>> = {
  'key-use': 'askee keys emergency',
  backup: 'askee recovery status',
}
/** For the kinds that can mean a theft of this computer's own keys, the section of the manual with the next steps. */
const THEFT_SECTIONS: Readonly<Partial<Record<AlarmKind, string>>> = {
  'own-identity': 'keys#another-computer-uses-my-identity',
  audit: 'keys#another-computer-uses-my-identity',
  'key-use': 'keys#a-computer-or-its-keys-were-stolen',
  'suspicion-report': 'alarms#win-your-volunteers-back',
}

/** The open alarms with their answers. One that the user confirms here stays in view, because its next steps remain. */
export function Alarms({ alarms, reload }: { alarms: readonly AlarmView[]; reload(): void }): JSX.Element {
  const [confirmed, setConfirmed] = useState<readonly AlarmView[]>([])
  const closed = confirmed.filter(({ id }) => !alarms.some((open) => open.id === id))
  const onAnswered = (alarm: AlarmView, answer: AlarmAnswer): void => {
    setConfirmed((all) => [...all.filter(({ id }) => id !== alarm.id), ...(answer === 'real' ? [alarm] : [])])
    reload()
  }
  return (
    <>
      {[...closed, ...alarms.slice(0, MAX_SHOWN)].map((alarm) => (
        <Alarm
          key={alarm.id}
          alarm={alarm}
          isOpen={!closed.includes(alarm)}
          isConfirmed={confirmed.some(({ id, at }) => id === alarm.id && at === alarm.at)}
          onAnswered={onAnswered}
        />
      ))}
      {alarms.length > MAX_SHOWN && <p>{alarmMessages.alarms.more(alarms.length - MAX_SHOWN)}</p>}
    </>
  )
}

function Alarm(props: {
  alarm: AlarmView
  isOpen: boolean
  isConfirmed: boolean
  onAnswered(alarm: AlarmView, answer: AlarmAnswer): void
}): JSX.Element {
  const { alarm, isOpen, isConfirmed, onAnswered } = props
  const { id, kind, at, details, answers } = alarm
  const actions = useActionRunner()
  const { alarms: common } = alarmMessages
  const text = describeAlarm(alarm, alarmMessages, messages.quoted)
  const [command, section] = [lookUp(COMMANDS, kind), lookUp(THEFT_SECTIONS, kind)]
  return (
    <section class={isOpen ? 'open-alarm' : 'open-alarm answered'} data-kind={kind}>
      <h2>
        <Icon name={isOpen ? 'problem' : 'confirmed'} size={22} />
        {text.title}
      </h2>
      <p class="quiet small">{common.noticed(at)}</p>
      {isOpen && <p>{text.text}</p>}
      <p>
        {text.next} {section !== undefined && <a href={`#help/operators/${section}`}>{common.theft}</a>}
      </p>
      {command !== undefined && <ShellCommand>{command}</ShellCommand>}
      {isOpen && answers.length > 0 && (
        <div class="acts">
          {answers.map((answer) => (
            <ActionButton
              key={answer}
              text={text[answer]}
              label={`${text[answer]}. ${text.title}`}
              class="plain"
              actions={actions}
              act={(agent) => agent.answerAlarm(id, { answer }).then(() => onAnswered(alarm, answer))}
            />
          ))}
        </div>
      )}
      <p role="status">{isConfirmed && <b>{common.saved}</b>}</p>
      <ErrorAlert error={actions.error} />
      {isOpen && details.length > 0 && (
        <details class="quiet small">
          <summary>{common.details}</summary>
          {details.map((detail) => (
            <p key={detail} lang="en">
              {detail}
            </p>
          ))}
        </details>
      )}
    </section>
  )
}
