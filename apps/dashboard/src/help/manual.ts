import type { SearchResult, Section, Sources } from '@askee/manual'

const MAX_RESULTS = 12

export interface Manual {
  /** Returns a topic's sections, or the index if the topic is empty. Undefined if there is no such topic. */
  page(topic: string): Section[] | undefined
  search(query: string): SearchResult[]
}

let loading: Promise<Manual> | undefined

/** Downloads the pages, and the script that parses and searches them. They stay available if the agent stops. */
export function loadManual(): Promise<Manual> {
  loading ??= download().catch((error: unknown) => {
    loading = undefined
    throw error
  })
  return loading
}

async function download(): Promise<Manual> {
  const response = await fetch('/manual.json')
  if (!response.ok) throw new Error(`the agent answered with status ${response.status}`)
  const sources: Sources = await response.json()
  const { createSearch, INDEX_TOPIC, parsePage } = await import('@askee/manual')
  let search: ReturnType<typeof createSearch> | undefined
  return {
    page(name) {
      const topic = name || INDEX_TOPIC
      return Object.hasOwn(sources, topic) ? parsePage(topic, sources[topic] ?? '') : undefined
    },
    search(query) {
      search ??= createSearch(sources)
      return search(query, MAX_RESULTS)
    },
  }
}
