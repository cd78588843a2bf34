import type { ControlClient, OwnProjectView } from '@askee/client'
import { AskeeError } from '@askee/core'
import { completeWebAddress } from '@askee/core/text'
import { aboutSchema, newsTextSchema, PROJECT_LIMITS, websiteSchema } from '@askee/projects/content'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAgentQuery } from '../agent/connection.ts'
import { ActionButton, ActionForm, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Headline, Loading, Section } from '../components/basics.tsx'
import { Button, PictureButton, TextField } from '../components/controls.tsx'
import { messages } from '../i18n/index.ts'
import { NewsRow, usePicture } from '../project/content.tsx'
import { base64Of, shrinkPicture } from '../project/upload.ts'

/** Lets a researcher edit the project's profile, and publish news. */
export function ProjectScreen(): JSX.Element {
  const { value, error, reload } = useAgentQuery((agent) => agent.ownProject())
  const act = useActionRunner()
  if (value === undefined) return <Loading error={error} />
  const text = messages.project
  return (
    <>
      <Headline say={text.say} because={text.because} />
      <Section title={text.profile}>
        <ProfileForm profile={value.profile} reload={reload} />
      </Section>
      <Section title={text.news} note={text.newsNote(PROJECT_LIMITS.newsItems)}>
        <NewsForm reload={reload} />
        <ul class="news">
          {value.news.map((item) => (
            <NewsRow key={item.id} item={item}>
              <ActionButton
                text={text.removeNews}
                class="link small"
                actions={act}
                act={(agent) => agent.removeNews(item.id).then(reload)}
              />
            </NewsRow>
          ))}
        </ul>
        <ErrorAlert error={act.error} />
      </Section>
    </>
  )
}

function ProfileForm({
  profile,
  reload,
}: {
  profile: OwnProjectView['profile']
  reload(): void
}): JSX.Element {
  const text = messages.project
  const [about, setAbout] = useState(profile?.about ?? '')
  const [website, setWebsite] = useState(profile?.website ?? '')
  // Undefined keeps the published picture, and null removes it.
  const [picture, setPicture] = useState<string | null>()
  const published = usePicture(profile?.picture)
  const save = async (agent: ControlClient): Promise<void> => {
    const address = completeWebAddress(website) || null
    if (!websiteSchema.nullable().safeParse(address).success) throw new AskeeError('project/website', website)
    if (!aboutSchema.safeParse(about).success) throw new AskeeError('project/paragraphs', '')
    await agent.setProfile({ about, website: address, picture: picture && base64Of(picture) })
    reload()
  }
  return (
    <ActionForm submit={text.save} done={messages.saved} act={save}>
      <PictureField picture={picture === undefined ? published : picture} onChange={setPicture} />
      <TextField
        id="about"
        label={text.about}
        hint={text.aboutHint}
        maxLength={PROJECT_LIMITS.aboutLength}
        rows={5}
        value={about}
        onInput={setAbout}
      />
      <TextField
        id="website"
        label={text.website}
        hint={text.websiteHint}
        maxLength={PROJECT_LIMITS.websiteLength}
        value={website}
        onInput={setWebsite}
      />
    </ActionForm>
  )
}

function NewsForm({ reload }: { reload(): void }): JSX.Element {
  const text = messages.project
  const [news, setNews] = useState('')
  const [picture, setPicture] = useState<string | null>(null)
  const publish = async (agent: ControlClient): Promise<void> => {
    if (news.trim() === '') throw new AskeeError('project/no-text', '')
    if (!newsTextSchema.safeParse(news).success) throw new AskeeError('project/paragraphs', '')
    await agent.publishNews({ text: news, picture: picture === null ? undefined : base64Of(picture) })
    setNews('')
    setPicture(null)
    reload()
  }
  return (
    <ActionForm submit={text.publish} act={publish}>
      <TextField
        id="news"
        label={text.newsText}
        maxLength={PROJECT_LIMITS.newsLength}
        rows={3}
        value={news}
        onInput={setNews}
      />
      <PictureField picture={picture} onChange={setPicture} />
    </ActionForm>
  )
}

/** Shows a picture, given as a data URL, with buttons to replace and remove it. */
function PictureField(props: {
  picture: string | null | undefined
  onChange(picture: string | null): void
}): JSX.Element {
  const { picture, onChange } = props
  const act = useActionRunner()
  return (
    <>
      <div class="picture-field">
        {picture && <img src={picture} alt={messages.project.picture} />}
        <PictureButton
          text={messages.join.choose}
          onFile={(file) => act.run(() => shrinkPicture(file).then(onChange))}
        />
        {picture && (
          <Button text={messages.project.removePicture} class="link" onClick={() => onChange(null)} />
        )}
      </div>
      <ErrorAlert error={act.error} />
    </>
  )
}
