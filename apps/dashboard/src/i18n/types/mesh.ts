// Generated from en/mesh.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../catalog.ts'
import type english from '../en/mesh.json'

export type MeshMessages = MessagesOf<typeof english, {
  mesh: {
    starting: (started: number) => string
    step: (values: { step: number; steps: number }) => string
    findings: {
      consent: (volunteers: number) => string
      voting: (values: { primes: number; tasks: number }) => string
      reputation: (values: { reputation: string | number; volunteer: string | number }) => string
      sandbox: (wall: string | boolean) => string
      revocation: (ms: number) => string
      sentinel: (values: { minutes: number; volunteer: string | number }) => string
      fragments: (values: { holders: number; killed: number }) => string
      standing: (reputation: string | number) => string
      audit: (values: { entries: number; entry: number }) => string
    }
    unchecked: {
      explanation: (executor: string | boolean) => string
    }
    accused: (values: { name: string | number; refereed: string | boolean }) => string
    excluded: (values: { cause: string | boolean; name: string | number; project: string | number }) => string
    change: (values: { name: string | number; state: string | boolean }) => string
    name: (values: { label: string | number; role: string | boolean }) => string
    state: (state: string | boolean) => string
    zone: (zone: string | boolean) => string
    ring: (hasFragment: string | boolean) => string
    fragmentOf: (label: string | number) => string
    votes: (values: { accepted: number; tasks: number }) => string
    ballot: {
      task: (index: number) => string
    }
    actions: {
      keyboard: (isInUse: string | boolean) => string
    }
    select: (isPartial: string | boolean) => string
    heldBy: (values: { holders: string | number; owner: string | number }) => string
    released: (name: string | number) => string
    diagram: {
      gone: (ms: number) => string
    }
  }
}>
