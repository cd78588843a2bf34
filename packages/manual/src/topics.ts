/** The topic of `docs/README.md`. */
export const INDEX_TOPIC = 'manual'

/** The pages with a name of their own. Every other topic is its page's path under `docs`, without `.md`. */
export const NAMED_PAGES: ReadonlyMap<string, string> = new Map([
  [INDEX_TOPIC, 'docs/README.md'],
  ['changelog', 'CHANGELOG.md'],
  ['security', 'SECURITY.md'],
])

/** The pages for contributors. All other pages under `docs` belong to the manual. */
const FOR_CONTRIBUTORS = /^(?:internals\/.*|design|requirements|reference\/dependencies)$/

/** The Markdown text of each topic. */
export type Sources = Readonly<Record<string, string>>

/** Returns the topic of a file, given by its path in the repository, or undefined if it is no page of the manual. */
export function topicOf(path: string): string | undefined {
  for (const [topic, page] of NAMED_PAGES) if (page === path) return topic
  const name = /^docs\/(.+)\.md$/.exec(path)?.[1]
  return name === undefined || FOR_CONTRIBUTORS.test(name) ? undefined : name
}

/** Returns the path of a topic's page in the repository. */
export function pathOf(topic: string): string {
  return NAMED_PAGES.get(topic) ?? `docs/${topic}.md`
}

/**
 * Returns the topics that a name may mean. The name is a topic, a page's path in the repository, or a topic without
 * its folder. Pages in nested folders need their full name, so that a word such as "verification" does not open a wire format.
 */
export function findTopics(name: string, topics: readonly string[]): string[] {
  const wanted = topicOf(name) ?? name.toLowerCase()
  if (topics.includes(wanted)) return [wanted]
  const found = topics.filter((topic) => topic.replace(/^[^/]+\/(?=[^/]+$)/, '') === wanted)
  // A reference that shares its guide's name needs its full name.
  return found.length > 1 ? found.filter((topic) => !topic.startsWith('reference/')) : found
}
