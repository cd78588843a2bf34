import type { ProjectView } from '@askee/client'
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { getControlClient } from '../agent/connection.ts'
import { day, messages } from '../i18n/index.ts'

type NewsItem = ProjectView['news'][number]

/** A project's own words. They are untrusted, so they stay plain text. */
export function ProjectText({ text }: { text: string }): JSX.Element {
  return (
    <div class="project-text" dir="auto">
      {text.split('\n').map((paragraph, index) => (
        <p key={index}>{paragraph}</p>
      ))}
    </div>
  )
}

/** Returns the data URL of a picture that the agent has re-encoded. It is undefined while loading, and on failure. */
export function usePicture(id: string | null | undefined): string | undefined {
  const [loaded, setLoaded] = useState<{ id: string; dataUrl: string }>()
  useEffect(() => {
    if (!id) return
    getControlClient()
      .projectPicture(id)
      .then(
        ({ dataUrl }) => setLoaded({ id, dataUrl }),
        () => undefined,
      )
  }, [id])
  return loaded?.id === id ? loaded?.dataUrl : undefined
}

/** A row of a list of news. `children` are its buttons. */
export function NewsRow({ item, children }: { item: NewsItem; children?: ComponentChildren }): JSX.Element {
  const picture = usePicture(item.picture)
  return (
    <li>
      <div>
        <p class="quiet small">{`${messages.project.news} · ${day(item.published)}`}</p>
        <ProjectText text={item.text} />
        {children}
      </div>
      {picture !== undefined && <img src={picture} alt="" />}
    </li>
  )
}
