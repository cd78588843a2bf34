import type { Startable } from './lifecycle.ts'

/**
 * A part of a node that can be plugged in. The order in which features are created, started and stopped follows from what they
 * declare.
 * @typeParam Context what every feature receives
 * @typeParam Provides the components that this feature creates
 */
export interface FeatureDefinition<Context, Needs extends Features, Observes extends Features, Provides> {
  /** Features that are created and started before this one, and stopped after it. */
  readonly needs?: Needs
  /** Features that are created before this one, but started after it and stopped before it, so that it misses none of their events. */
  readonly observes?: Observes
  /** Creates the components, without starting any. It receives those of its dependencies, direct or indirect. */
  create?(context: Context, components: ComponentsOf<[...Needs, ...Observes]>): Provides | Promise<Provides>
  /** The background services, in the order in which they start. Null stands for one that is switched off. */
  services?(components: ComponentsOf<[...Needs, ...Observes]> & Provides): readonly (Startable | null)[]
}

/** A defined feature. `Components` are its own and those of its dependencies. */
export interface Feature<Components = unknown> {
  readonly needs?: Features
  readonly observes?: Features
  create?(context: never, components: never): unknown
  services?(components: never): readonly (Startable | null)[]
  /** Never set. It carries the type. */
  readonly components?: Components
}

export type Features = readonly Feature[]

/** The components that a list of features makes available. */
export type ComponentsOf<List> = List extends readonly [Feature<infer First>, ...infer Rest]
  ? First & ComponentsOf<Rest>
  : unknown

/**
 * Creates the listed features and their dependencies, each once. Features that do not depend on each other keep the list's order.
 * @returns all components, and the services in the order for `startAll`
 * @throws Error if two features provide one name, or if their services cannot be ordered
 */
export async function createFeatures<const List extends Features>(
  list: List,
  context: unknown,
): Promise<{ components: ComponentsOf<List>; services: Startable[] }> {
  const features = sortByDependencies(list, ({ needs = [], observes = [] }) => [...needs, ...observes])
  const startOrder = sortByDependencies(features, (feature) => [
    ...(feature.needs ?? []),
    ...features.filter(({ observes }) => observes?.includes(feature)),
  ])
  const components = {}
  for (const feature of features) {
    const provided = (await feature.create?.(context as never, components as never)) ?? {}
    const taken = Object.keys(provided).find((name) => name in components)
    if (taken !== undefined) throw new Error(`two features provide the component ${taken}`)
    Object.assign(components, provided)
  }
  const services = startOrder.flatMap((feature) => feature.services?.(components as never) ?? [])
  return { components: components as ComponentsOf<List>, services: services.filter((one) => one !== null) }
}

function sortByDependencies(list: Features, dependenciesOf: (feature: Feature) => Features): Feature[] {
  const sorted = new Set<Feature>()
  const entered = new Set<Feature>()
  const visit = (feature: Feature): void => {
    if (sorted.has(feature)) return
    if (entered.has(feature))
      throw new Error('a feature both needs and observes another, directly or indirectly')
    entered.add(feature)
    for (const dependency of dependenciesOf(feature)) visit(dependency)
    sorted.add(feature)
  }
  for (const feature of list) visit(feature)
  return [...sorted]
}
