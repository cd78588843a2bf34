/** Merges the versions of a lasting fragment with each other and with this computer's state. Only a removal drops a project. */
import { type Digest, digestOf, encode, orUndefined, type Timestamp } from '@askee/core'
import { DEFAULT_RULES, type Rules } from '@askee/idle/governor/rules'
import { isPostdated } from '../fragments/index.ts'
import {
  decodeRelationshipFragment,
  encodeRelationshipFragment,
  MAX_FRAGMENT_RELATIONSHIPS,
} from '../relationship-fragment.ts'
import { PARTNER_RETENTION } from '../relationships.ts'
import type { Backup, LastingContent } from './content.ts'
import { type LocalProjects, readSavedProject } from './projects.ts'

const MAX_REMOVALS = 200

export const EMPTY_BACKUP: Backup = {
  projects: [],
  removed: [],
  rules: null,
  rulesAt: 0,
  relationships: { partners: [], trust: [] },
}

export interface PublishedVersion {
  readonly at: Timestamp
  readonly content: LastingContent
}

export interface LocalRules {
  /** Null for the defaults of an unattended machine. */
  readonly rules: Rules | null
  /** Whether the user has set no rules, or they were lost. Switches may still apply. */
  readonly isDefault: boolean
}

/** The local rules as they were last seen. Only a change since then replaces the saved rules. */
export interface SeenRules {
  readonly digest: string
  readonly isDefault: boolean
}

export interface LocalState extends LocalProjects, LocalRules {
  readonly relationships: Backup['relationships']
}

const digestOfRules = (rules: Rules | null): Digest => digestOf(encode(rules))

export function seeRules({ rules, isDefault }: LocalRules): SeenRules {
  return { digest: digestOfRules(rules), isDefault }
}

export function areUntouched({ rules, isDefault }: LocalRules): boolean {
  return isDefault && (rules === null || digestOfRules(rules) === digestOfRules(DEFAULT_RULES))
}

/** The latest item of each id, latest first. Of two with the same time, the earlier in the list stays. */
function keepLatest<T extends { readonly id: string; readonly at: number }>(items: readonly T[]): T[] {
  const sorted = items.toSorted((a, b) => b.at - a.at)
  return [...Map.groupBy(sorted, ({ id }) => id).values()].flatMap((same) => same.slice(0, 1))
}

/** Where the two are equally recent, `first` wins. */
function merge(first: Backup, second: Backup): Backup {
  const removed = keepLatest([...first.removed, ...second.removed])
  const removedAt = new Map(removed.map(({ id, at }) => [id, at]))
  const { rules, rulesAt } = second.rules && (!first.rules || second.rulesAt > first.rulesAt) ? second : first
  const partners = [first, second]
    .flatMap(({ relationships }) => decodeRelationshipFragment(relationships))
    .map((relationship) => ({ id: relationship.partner, at: relationship.seen, relationship }))
  return {
    projects: keepLatest([...first.projects, ...second.projects]).filter(
      ({ id, at }) => at > (removedAt.get(id) ?? -1),
    ),
    removed: removed.slice(0, MAX_REMOVALS),
    rules,
    rulesAt,
    relationships: encodeRelationshipFragment(
      keepLatest(partners)
        .slice(0, MAX_FRAGMENT_RELATIONSHIPS)
        .map(({ relationship }) => relationship),
    ),
  }
}

export function mergeVersions(backup: Backup, versions: readonly PublishedVersion[]): Backup {
  const superseded = new Set<string>()
  let merged = backup
  for (const { at, content } of versions.toSorted((a, b) => b.at - a.at)) {
    const { node, consentedAt, removed, rules, rulesAt = at, relationships } = content
    // A published backup without `removed` shows a removal by omitting the project from its later versions.
    if (removed === undefined && superseded.has(node)) continue
    if (removed === undefined) superseded.add(node)
    // A time far ahead would prevail over all later changes.
    const isCredible = (time: number): boolean => !isPostdated(time, at)
    const orZero = (time: number): number => (isCredible(time) ? time : 0)
    const projects = content.projects.flatMap((project) => {
      const id = orUndefined(() => readSavedProject(project).id)
      return id === undefined ? [] : { ...project, id, at: orZero(project.at ?? consentedAt) }
    })
    merged = merge(merged, {
      projects,
      removed: removed?.filter((removal) => isCredible(removal.at)) ?? [],
      rules,
      rulesAt: orZero(rulesAt),
      relationships: encodeRelationshipFragment(
        decodeRelationshipFragment(relationships).filter(({ seen }) => isCredible(seen)),
      ),
    })
  }
  return merged
}

export function mergeLocalState(
  backup: Backup,
  seen: SeenRules | null,
  local: LocalState,
  now: Timestamp,
): Backup {
  const saved = new Map(backup.projects.map((project) => [project.id, project]))
  const listed = new Set([...saved.keys(), ...local.projects.map(({ id }) => id)])
  const removed = keepLatest([...backup.removed, ...local.removals((id) => listed.has(id))])
  const removedAt = new Map(removed.map(({ id, at }) => [id, at]))
  const projects = local.projects.map(({ isLive, ...project }) => {
    const before = saved.get(project.id)
    // A project for which this computer works stays, whatever another computer or a wrong clock has recorded.
    const at = isLive
      ? Math.max(project.at, before?.at ?? 0, (removedAt.get(project.id) ?? -1) + 1)
      : project.at
    return {
      ...project,
      at,
      addresses: project.addresses.length > 0 ? project.addresses : (before?.addresses ?? []),
    }
  })
  // No command returns to the defaults, so that is a loss.
  const isLoss = local.isDefault && seen?.isDefault === false
  const isChange =
    !isLoss && (seen?.digest !== digestOfRules(local.rules) || seen.isDefault !== local.isDefault)
  // Untouched defaults replace only the rules that a switch had made of them.
  const isChoice = isChange && (!areUntouched(local) || seen?.digest === digestOfRules(backup.rules))
  const rules = isChoice
    ? { rules: local.rules, rulesAt: Math.max(now, backup.rulesAt + 1) }
    : backup.rules === null
      ? { rules: local.rules, rulesAt: 0 }
      : { rules: backup.rules, rulesAt: backup.rulesAt }
  const recent = decodeRelationshipFragment(backup.relationships).filter(
    ({ seen: at }) => at > now - PARTNER_RETENTION,
  )
  return merge(
    { projects, removed, ...rules, relationships: local.relationships },
    { ...backup, ...rules, relationships: encodeRelationshipFragment(recent) },
  )
}
