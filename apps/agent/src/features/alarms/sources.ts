import type { AlarmAnswer, AlarmKind } from '@askee/client'
import type { NodeId, Timestamp } from '@askee/core'
import { defineFeature } from '../../runtime/feature.ts'

/** An open alarm. A node has at most one of each kind. */
export interface Alarm {
  readonly kind: AlarmKind
  readonly node: NodeId
  readonly at: Timestamp
  /** The evidence, as English sentences. */
  readonly details: readonly string[]
  /** Applies the owner's decision. Absent if the alarm only ends with its cause. */
  answer?(answer: AlarmAnswer): void | Promise<void>
}

/** Derives a feature's open alarms from the state that it stores. Every request for the status calls it. */
export type AlarmSource = () => readonly Alarm[]

/** A feature that raises alarms needs this one, and adds its source to `alarmSources`. */
export const alarmSourcesFeature = defineFeature({
  create: () => ({ alarmSources: new Set<AlarmSource>() }),
})
