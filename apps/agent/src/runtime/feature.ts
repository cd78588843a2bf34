import type { Route } from '@askee/client'
import type { ComponentsOf, Feature, FeatureDefinition, Features, Startable } from '@askee/core'
import type { FastifyRequest } from 'fastify'
import type { RouteHandlers } from '../http/register-routes.ts'
import type { FeatureContext } from './context.ts'

type RouteTable = Readonly<Record<string, Route>>

/** What a feature of the agent adds to the control API. */
interface ControlApi<Table extends RouteTable, Components> {
  /** The routes that the feature serves. A table in `@askee/client` also gives the typed client its methods. */
  readonly routes?: Table
  handlers?(components: Components): RouteHandlers<NoInfer<Table>>
  /** Runs before the handler of every route. A result other than undefined is sent instead of calling the handler. */
  intercept?(components: Components, request: FastifyRequest): Promise<object | undefined>
  /** Services that call the handlers of any feature. They start after all other services, and stop before them. */
  clients?(components: Components): readonly Startable[]
}

export type AgentFeature<Components = unknown> = Feature<Components> & ControlApi<RouteTable, never>

type Definition<
  Needs extends Features,
  Observes extends Features,
  Provides,
  Table extends RouteTable,
> = FeatureDefinition<FeatureContext, Needs, Observes, Provides> &
  ControlApi<Table, FeatureContext & ComponentsOf<[...Needs, ...Observes]> & NoInfer<Provides>>

/** Declares a feature of the agent, which `features.ts` then lists. It only checks and infers types. */
export function defineFeature<
  const Needs extends Features = [],
  const Observes extends Features = [],
  // TypeScript checks `handlers` once with this default, before it has inferred what `create` returns.
  Provides = never,
  Table extends RouteTable = Record<never, Route>,
>(
  definition: Definition<Needs, Observes, Provides, Table> & { readonly create: unknown },
): AgentFeature<ComponentsOf<[...Needs, ...Observes]> & Provides>
export function defineFeature<
  const Needs extends Features = [],
  Table extends RouteTable = Record<never, Route>,
>(definition: Definition<Needs, [], unknown, Table>): AgentFeature<ComponentsOf<Needs>>
export function defineFeature(definition: unknown): AgentFeature {
  return definition as AgentFeature
}
