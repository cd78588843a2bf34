import type { DamageView } from '@askee/client'
import type { JSX } from 'preact'
import { ActionButton, type ActionRunner } from '../components/actions.tsx'
import { Icon } from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { messages } from '../i18n/index.ts'

/** The screen on which the user undoes a fallback. */
const SCREENS: Partial<Record<DamageView['outcome'], 'rules' | 'volunteers'>> = {
  paused: 'rules',
  'admission-closed': 'volunteers',
}

const UNREPAIRED: readonly DamageView['outcome'][] = ['work-stopped', 'turned-off']

/** The damaged files, grouped by what the agent did about them. */
export function DamageAlert(props: {
  damage: readonly DamageView[]
  actions: ActionRunner
  reload(): void
}): JSX.Element {
  const { damage, actions, reload } = props
  const text = messages.damage
  const outcomes = [...new Set(damage.map(({ outcome }) => outcome))]
  const isRepaired = !outcomes.some((outcome) => UNREPAIRED.includes(outcome))
  return (
    <div role="alert" class={isRepaired ? 'notice' : 'notice alarm'}>
      <p class="clash">
        <Icon name={isRepaired ? 'confirmed' : 'problem'} size={22} />
        <b>{isRepaired ? text.repaired : text.title}</b>
      </p>
      {outcomes.map((outcome) => {
        const files = damage.filter((one) => one.outcome === outcome)
        return (
          <p key={outcome}>
            {files.some(({ lost }) => lost.length > 0) && `${text.lost} `}
            {text.outcomes[outcome]}{' '}
            <span class="quiet small">{files.map(({ file }) => file).join(', ')}</span>
          </p>
        )
      })}
      <div class="acts">
        {outcomes
          .flatMap((outcome) => SCREENS[outcome] ?? [])
          .map((screen) => (
            <LinkButton key={screen} text={messages.nav[screen]} href={`#${screen}`} />
          ))}
        {outcomes.includes('work-stopped') ? (
          <ActionButton text={text.repair} class="button" actions={actions} act={(agent) => agent.repair()} />
        ) : (
          <ActionButton
            text={text.acknowledge}
            actions={actions}
            act={(agent) => agent.acknowledgeDamage().then(reload)}
          />
        )}
      </div>
    </div>
  )
}
