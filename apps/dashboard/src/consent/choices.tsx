import type { VolunteerChoices } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Checkboxes, Dropdown } from '../components/controls.tsx'
import { messages } from '../i18n/index.ts'
import { listLimitChoices } from '../invitation/choices.ts'
import type { Manifest } from '../invitation/manifest.ts'

interface Chosen {
  readonly manifest: Manifest
  /** What the volunteer last chose for this project. */
  readonly earlier: VolunteerChoices
  /** What the volunteer has changed on this screen. */
  readonly picked: VolunteerChoices
  readonly choose: (next: VolunteerChoices) => void
}

/** The controls with which a volunteer allows less than an invitation asks for. */
export function ConsentChoices(props: Chosen): JSX.Element {
  const { manifest, earlier, picked, choose } = props
  const choices = { ...earlier, ...picked }
  const others = (earlier.data ?? manifest.data).filter((category) => category !== 'personal')
  return (
    <div>
      <Limits {...props} />
      <Checkboxes
        all={manifest.tasks.kinds}
        names={messages.kinds}
        chosen={choices.kinds}
        onChange={(kinds) => choose({ kinds })}
      />
      {manifest.data.includes('personal') && (
        <Checkboxes
          all={['personal'] as const}
          names={messages.review.data}
          chosen={choices.data?.filter((category) => category === 'personal')}
          onChange={(personal) => choose({ data: [...others, ...personal] })}
        />
      )}
    </div>
  )
}

function Limits({ manifest, earlier, picked, choose }: Chosen): JSX.Element {
  const [limits] = useState(() => listLimitChoices(manifest, earlier, Date.now()))
  return (
    <ul class="rows limits">
      {limits.map(({ field, name, note, options }) => {
        const [asked] = options
        const value = ((picked[field] ?? earlier[field]) as number | undefined) ?? asked?.[0] ?? 0
        const isLess = asked !== undefined && value !== asked[0]
        return (
          <li key={field} class={options.length > 1 ? 'pick' : ''}>
            <label class="name" for={`limit-${field}`}>
              {name}
            </label>
            <span class="quiet">{isLess ? messages.review.asked(asked[1]) : note}</span>
            {options.length > 1 ? (
              <Dropdown
                id={`limit-${field}`}
                value={value}
                options={options}
                onChange={(next) => choose({ [field]: next })}
              />
            ) : (
              <output id={`limit-${field}`} class="number">
                {asked?.[1]}
              </output>
            )}
          </li>
        )
      })}
    </ul>
  )
}
