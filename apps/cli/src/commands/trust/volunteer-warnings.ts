import type { VolunteerWarningsView } from '@askee/client'

/** Formats other projects' warnings about this project's volunteers, each after an empty line. */
export function formatVolunteerWarnings(view: VolunteerWarningsView | undefined): string[] {
  if (view === undefined) return []
  const more = view.total - view.warnings.length
  return [
    ...view.warnings.flatMap(({ message }) => ['', `warning: ${message}`]),
    ...(more > 0 ? ['', `and ${more} more: askee trust notices`] : []),
  ]
}
