import type { JSX } from 'preact'
import { Headline } from '../components/basics.tsx'
import { messages } from '../i18n/index.ts'
import { downloadMessages } from './downloads/downloads.tsx'
import { pageMessages as text } from './messages.ts'
import type { VerifiedInvitation } from './verify.ts'

interface Props {
  invitation: VerifiedInvitation
}

export function ProjectPicture({
  invitation: { profile },
  isLow,
}: Props & { isLow?: boolean }): JSX.Element | null {
  return profile?.picture ? (
    <img class={isLow ? 'picture low' : 'picture'} alt="" src={profile.picture} />
  ) : null
}

/** Who asks and what for. */
export function ProjectHeader({ invitation }: Props): JSX.Element {
  const { manifest, isDomainConfirmed } = invitation
  return (
    <>
      <ProjectPicture invitation={invitation} />
      <Headline
        say={manifest.name === undefined ? text.asksUnnamed : text.asks(messages.quoted(manifest.name))}
      />
      <p class="purpose lead">{manifest.purpose.map(messages.quoted).join(' ')}</p>
      <p class={isDomainConfirmed ? 'provenance confirmed' : 'provenance'}>
        {isDomainConfirmed ? text.confirmed(String(manifest.domain)) : text.caution}
      </p>
      {invitation.isLocalOnly && <p>{downloadMessages.localOnly}</p>}
    </>
  )
}

export function AboutProject({ invitation: { profile } }: Props): JSX.Element | null {
  if (!profile?.about && !profile?.website) return null
  return (
    <section class="part about">
      <h2>{text.about}</h2>
      {profile.about.split('\n').map((paragraph) => (
        <p key={paragraph} dir="auto">
          {paragraph}
        </p>
      ))}
      {profile.website !== null && (
        <p>
          {text.website}{' '}
          <a href={profile.website} target="_blank" rel="noopener noreferrer">
            {profile.website}
          </a>
        </p>
      )}
    </section>
  )
}
