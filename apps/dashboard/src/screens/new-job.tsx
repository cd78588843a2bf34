import {
  type JobSettings,
  type JobTrialRunView,
  MAX_CAMPAIGN_NAME_LENGTH,
  type OwnInvitationView,
  omitDetails,
} from '@askee/client'
import { AskeeError } from '@askee/core'
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { getControlClient, sleep, useAgentQuery } from '../agent/connection.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Headline, ProgramOutput, Section } from '../components/basics.tsx'
import { Button, Choice } from '../components/controls.tsx'
import { messages } from '../i18n/index.ts'
import { jobHints } from '../i18n/job-hints.ts'
import { namesInputFile, splitArguments } from '../job/arguments.ts'
import { type FileSelectionsByRole, JobDraft } from '../job/draft.ts'
import { createExampleJob } from '../job/example.ts'
import { FilePickerRow } from '../job/file-row.tsx'
import { ShortageNotice } from '../job/shortage.tsx'
import { navigateTo } from '../routes.ts'
import { AdmissionSetting } from '../volunteers/admission.tsx'

/** The most inputs that the form offers when the user picks one input to try on this computer. */
const TRIAL_CHOICES = 500
const START_POLL_MS = 300

interface Form extends FileSelectionsByRole {
  readonly name: string
  readonly args: string
  /** The label of the chosen purpose. */
  readonly purpose: string
  readonly f: number
  readonly trialInput: string
}

type Work = Pick<JobSettings, 'purpose' | 'kind'>
type Outcome =
  | { readonly trial: JobTrialRunView; readonly input: string; readonly usedStdin: boolean }
  | { readonly refusal: string }

const EMPTY_FORM: Form = {
  program: new Map(),
  inputs: new Map(),
  shared: new Map(),
  name: '',
  args: '',
  purpose: '',
  f: 1,
  trialInput: '',
}
/** The form's last state, until its job starts. The user can return from another screen, or correct a job that was refused. */
let lastForm = EMPTY_FORM
const draft = new JobDraft()

/** The form for choosing a program and its inputs, trying one input locally, and starting the job. */
export function NewJobScreen(): JSX.Element {
  const [form, setForm] = useState(lastForm)
  const [status, setStatus] = useState('')
  const [outcome, setOutcome] = useState<Outcome>()
  const invitations = useAgentQuery((agent) => agent.invitations('terms'))
  const act = useActionRunner()
  const cancel = useRef<AbortController | undefined>(undefined)
  useEffect(() => () => cancel.current?.abort(), [])
  const text = messages.jobs
  const change = (fields: Partial<Form>): void => {
    lastForm = { ...lastForm, ...fields }
    setForm(lastForm)
  }
  const purposes = purposesOf(invitations.value ?? [])
  const purpose = purposes.has(form.purpose) ? form.purpose : [...purposes.keys()][0]
  const inputs = [...form.inputs.keys()].slice(0, TRIAL_CHOICES)
  const trialInput = form.inputs.has(form.trialInput) ? form.trialInput : inputs[0]
  const isPython = [...form.program.keys()].some((name) => /\.py$/i.test(name))

  /** Uploads the files and then runs `step`. Cancellation by the user is not reported as an error. */
  const withUpload = async (
    selections: FileSelectionsByRole,
    step: (id: string, args: string[], signal: AbortSignal) => Promise<void>,
  ): Promise<void> => {
    if (act.busy) return
    const args = splitArguments(form.args)
    if (form.program.size === 0) throw new AskeeError('job/no-program', '')
    if (args === undefined) throw new AskeeError('job/quote', '')
    cancel.current = new AbortController()
    const { signal } = cancel.current
    setOutcome(undefined)
    try {
      const id = await draft.upload(getControlClient(), selections, signal, (done, all) =>
        setStatus(text.copying({ position: done + 1, all })),
      )
      await step(id, args, signal)
    } catch (error) {
      if (!signal.aborted) throw error
    } finally {
      setStatus('')
    }
  }
  const tryOne = (): Promise<void> => {
    const one = new Map([...form.inputs].filter(([path]) => path === trialInput))
    return withUpload({ ...form, inputs: one }, async (id, args, signal) => {
      setStatus(`${text.trying}${isPython ? ` ${text.python}` : ''}`)
      const trial = await getControlClient().tryJob(id, args, signal)
      setOutcome({ trial, input: trialInput ?? '', usedStdin: one.size > 0 && !namesInputFile(args) })
    })
  }
  const start = async (): Promise<void> => {
    const work = purposes.get(purpose ?? '')
    if (work === undefined) throw new AskeeError('job/no-invitation', '')
    await withUpload(form, async (id, args, signal) => {
      setStatus(`${text.preparing}${isPython ? ` ${text.python}` : ''}`)
      const name = form.name.trim()
      await getControlClient().startJob(id, { ...work, args, f: form.f, ...(name && { name }) })
      // A job that is refused can be corrected here. One that the user does not wait for continues.
      while (!signal.aborted) {
        const { state, campaigns, log } = await getControlClient().job(id)
        if (campaigns.length > 0) break
        if (state !== 'running') return setOutcome({ refusal: log })
        await sleep(START_POLL_MS)
      }
      if (signal.aborted && location.hash === '#new-job') return getControlClient().deleteJob(id)
      lastForm = { ...EMPTY_FORM, purpose: form.purpose, f: form.f }
      if (!signal.aborted) navigateTo('job', id)
    })
  }

  return (
    <>
      <Headline say={text.say} because={text.because} />
      {form.program.size + form.inputs.size === 0 && (
        <p class="quiet">
          <Button text={jobHints.example} class="link" onClick={() => change(createExampleJob())} />{' '}
          {jobHints.exampleNote}
        </p>
      )}
      <ul class="part rows job-form">
        <li>
          <label class="name" for="name">
            {text.name}
          </label>
          <input
            id="name"
            class="chosen"
            type="text"
            maxLength={MAX_CAMPAIGN_NAME_LENGTH}
            placeholder={[...form.program.keys()][0]}
            value={form.name}
            onInput={(event) => change({ name: event.currentTarget.value })}
          />
        </li>
        {(['program', 'inputs', 'shared'] as const).map((role) => (
          <FilePickerRow
            key={role}
            role={role}
            selection={form[role]}
            onChange={(files) => change({ [role]: files })}
          />
        ))}
        <li>
          <label class="name" for="arguments">
            {text.args}
          </label>
          <span class="chosen">
            <input
              id="arguments"
              type="text"
              value={form.args}
              spellcheck={false}
              autocapitalize="off"
              aria-describedby="arguments-hint"
              onInput={(event) => change({ args: event.currentTarget.value })}
            />
            <span id="arguments-hint" class="quiet small">
              {text.argsHint}
            </span>
          </span>
        </li>
        {purpose === undefined ? (
          <li>
            <span class="name">{text.purpose}</span>
            <span class="chosen quiet">{text.noInvitation}</span>
            <a href="#invite">{text.invite}</a>
          </li>
        ) : (
          <Choice
            id="purpose"
            label={text.purpose}
            labelClass="name"
            value={purpose}
            options={[...purposes.keys()].map((one) => [one, one])}
            onChange={(next) => change({ purpose: next })}
          />
        )}
        <Choice
          id="agreement"
          label={text.agreement}
          labelClass="name"
          value={form.f}
          options={text.agreements.map((one, f) => [f, one])}
          onChange={(f) => change({ f })}
        />
        {trialInput !== undefined && inputs.length > 1 && (
          <Choice
            id="trial-input"
            label={text.trialInput}
            labelClass="name"
            value={trialInput}
            options={inputs.map((one) => [one, one])}
            onChange={(next) => change({ trialInput: next })}
          />
        )}
      </ul>
      {purpose !== undefined && <ShortageNotice f={form.f} onLower={(f) => change({ f })} />}
      <AdmissionSetting />
      <div class="acts">
        <ActionButton
          text={text.start(Math.max(1, form.inputs.size))}
          class="button"
          actions={act}
          act={start}
        />
        <ActionButton text={text.try} actions={act} act={tryOne} />
        {status !== '' && <Button text={text.cancel} onClick={() => cancel.current?.abort()} />}
      </div>
      <p class="quiet" role="status">
        {status || text.visible}
      </p>
      <ErrorAlert error={act.error} />
      {outcome !== undefined && <OutcomeSection outcome={outcome} />}
    </>
  )
}

/** The purposes and kinds of work that this node's invitations state, keyed by their label in the form. */
function purposesOf(invitations: readonly OwnInvitationView[]): Map<string, Work> {
  const works = invitations.flatMap(({ purpose, kinds }) => kinds.map((kind) => ({ purpose, kind })))
  return new Map(works.map((one) => [`${messages.quoted(one.purpose)} (${messages.kinds[one.kind]})`, one]))
}

function OutcomeSection({ outcome }: { outcome: Outcome }): JSX.Element {
  const text = messages.jobs
  const section = useRef<HTMLDivElement>(null)
  useEffect(() => section.current?.scrollIntoView({ block: 'nearest' }), [outcome])
  return (
    <div role="alert" ref={section}>
      {'refusal' in outcome ? (
        <Section title={text.notStarted}>
          <ProgramOutput title={text.log} text={outcome.refusal} />
        </Section>
      ) : (
        <Section title={outcome.trial.succeeded ? text.worked : text.failed} note={outcome.input}>
          {!outcome.trial.succeeded && outcome.usedStdin && <p>{jobHints.noFileName}</p>}
          {outcome.trial.output !== '' && <ProgramOutput title={text.output} text={outcome.trial.output} />}
          {outcome.trial.files.length > 0 && (
            <ProgramOutput title={text.created} text={outcome.trial.files.join('\n')} />
          )}
          <ProgramOutput title={text.log} text={omitDetails(outcome.trial.log)} />
        </Section>
      )}
    </div>
  )
}
