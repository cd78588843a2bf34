import { type ControlClient, type JobTasksView, titleOf } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { usePolledQuery } from '../agent/polling.ts'
import { RecordContents, RecordWarnings } from '../campaign/record-contents.tsx'
import { saveStream } from '../campaign/save-stream.ts'
import { ActionForm } from '../components/actions.tsx'
import { Headline, Loading, Section, ShellCommand } from '../components/basics.tsx'
import { Choice, TextField } from '../components/controls.tsx'
import { bytes, messages } from '../i18n/index.ts'

const LICENSES = ['CC-BY-4.0', 'CC-BY-SA-4.0', 'CC0-1.0', 'MIT', 'Apache-2.0']
/** How many names of each kind the screen can show. */
const MAX_ENTRIES = 1000
const JOB_POLL_MS = 5000

/** Shows what a job's record would publish, and then saves it. */
export function RecordScreen({ id }: { id: string }): JSX.Element {
  const { value: work, error } = usePolledQuery(
    (agent) => agent.campaignTasks(id, { limit: 1 }),
    id,
    undefined,
    JOB_POLL_MS,
  )
  if (work === undefined) return <Loading error={error} />
  // A script may continue the job while this screen is open, which outdates the listing.
  const revision = JSON.stringify([work.counts, work.campaigns.map((one) => [one.id, one.state])])
  return <Review key={revision} id={id} work={work} />
}

function Review({ id, work }: { id: string; work: JobTasksView }): JSX.Element {
  const { value: listing, error } = usePolledQuery(
    (agent) => agent.jobRecordListing(id, { maxEntries: MAX_ENTRIES }),
    id,
    () => false,
  )
  const text = messages.record
  if (error !== undefined) return <Loading error={error} />
  if (listing === undefined) return <p role="status">{text.listing}</p>
  const [campaign] = work.campaigns
  const name = messages.quoted(campaign ? titleOf(campaign) : '')
  return (
    <>
      <Headline say={text.say({ name, size: bytes(listing.bytes) })} because={text.because} />
      <RecordWarnings listing={listing} />
      <RecordContents id={id} listing={listing} />
      <Section title={text.saving}>
        <SaveForm id={id} />
      </Section>
      <Section title={text.key}>
        <p>
          {text.keyNote} <a href="#help/records">{messages.nav.help}</a>
        </p>
        <ShellCommand>{listing.signer}</ShellCommand>
      </Section>
    </>
  )
}

function SaveForm({ id }: { id: string }): JSX.Element {
  const [lines, setLines] = useState('')
  const [license, setLicense] = useState('')
  const text = messages.record
  const save = async (agent: ControlClient): Promise<void> => {
    const authors = lines.split('\n').flatMap((line) => line.trim() || [])
    const stream = await agent.jobRecord(id, { authors, license: license || undefined, version: 2 })
    await saveStream(`askee-${id.slice(0, 8)}.crate.zip`, stream)
  }
  return (
    <ActionForm submit={text.save} act={save}>
      <TextField
        id="authors"
        label={text.authors}
        hint={text.authorsHint}
        rows={3}
        maxLength={20_000}
        value={lines}
        onInput={setLines}
      />
      <ul class="rows record-license">
        <Choice
          id="license"
          label={text.license}
          value={license}
          options={[['', text.noLicense], ...LICENSES.map((one) => [one, one] as const)]}
          onChange={setLicense}
        />
      </ul>
    </ActionForm>
  )
}
