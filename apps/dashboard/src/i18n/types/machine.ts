// Generated from en/machine.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../catalog.ts'
import type english from '../en/machine.json'

export type MachineMessages = MessagesOf<typeof english, {
  network: {
    say: (peers: number) => string
    limit: (values: { limit: number; open: number }) => string
    full: {
      say: (values: { at: number; limit: number; refused: number }) => string
    }
    paths: {
      blocked: (peers: number) => string
    }
  }
  audit: {
    because: (entries: number) => string
    actions: Record<string, string>
  }
  diagnostics: {
    enforced: (many: number) => string
    of: (values: { all: string | number; used: string | number }) => string
  }
  settings: {
    fragments: (values: { disk: string | number; most: string | number }) => string
    machineTranslated: (language: string | number) => string
    machineName: {
      id: (id: string | number) => string
    }
  }
  recoveryCode: {
    stored: (values: { holders: number; when: string | number }) => string
    dependsOn: (machine: string | number) => string
    oldCode: (computers: string | number) => string
    staysValid: (computers: string | number) => string
  }
  node: {
    stored: (fragments: number) => string
    copies: (values: { holders: number; wanted: number }) => string
    following: (projects: number) => string
    notice: (values: { issuer: string | number; until: number }) => string
    computer: (suffix: string | number) => string
    shortage: (values: { found: number; reason: string | boolean }) => string
  }
  recoverySheet: {
    made: (values: { computer: string | number; day: string | number }) => string
    restore: (action: string | number) => string
    dependsOn: (host: string | number) => string
  }
}>
