// Generated from en/researcher.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
import type { MessagesOf } from '../catalog.ts'
import type english from '../en/researcher.json'

export type ResearcherMessages = MessagesOf<typeof english, {
  campaigns: {
    say: (running: number) => string
    failedCount: (tasks: number) => string
    waitsBecause: (cause: string | number) => string
    waitsForSpace: (cause: string | number) => string
    queue: {
      withPriority: (level: string | number) => string
      left: (time: string | number) => string
    }
    lost: {
      progress: (values: { time: string | number; times: number }) => string
      checkpoints: (values: { code: string | number; failed: number }) => string
    }
    done: (values: { name: string | number; percent: number }) => string
    left: (time: string | number) => string
    failing: (values: { cause: string | number; computers: number }) => string
    peak: (values: { interval: string | number; results: number }) => string
    confidence: {
      audits: (values: { audited: number; lies: number; recomputed: number; results: number }) => string
      bound: (wrong: number) => string
    }
    saveAgain: (results: number) => string
    list: {
      more: (values: { all: number; next: number }) => string
      rest: (rest: number) => string
    }
    reasons: {
      needs: (values: { memory: string | number; purpose: string | number }) => string
      duration: (time: string | number) => string
      tasks: {
        frozen: [string]
        paused: [string]
        'other-work': [string]
        retry: [string]
        referee: [string]
        dispute: [string]
        checker: [string]
        confirmation: [string]
        transfer: [string]
        computing: [string]
        'next-step': [string]
      }
      machines: {
        'no-offer': [string]
        'other-jobs': [string]
        'other-work': [string]
        'failed-task': [string]
        'same-engine': [string]
        unproven: [string]
        'no-partner': [string]
        'no-task': [string]
        transfer: [string]
        computing: [string]
        'next-step': [string]
      }
    }
    failures: {
      exit: (code: string | number) => string
      stderr: (task: string | number) => string
      total: (tasks: number) => string
      tasks: (values: { all: number; more: number; names: string | number }) => string
      used: (time: string | number) => string
    }
    save: (results: number) => string
    notes: {
      provisional: (results: number) => string
    }
    task: (position: number) => string
  }
  invite: {
    until: (at: number) => string
    secret: (values: { machines: number; places: number }) => string
    confirmWithdraw: (purpose: string | number) => string
  }
  jobs: {
    files: (values: { files: number; size: string | number }) => string
    agreements: [string, string, string]
    tooFew: (values: { connected: number; needed: number }) => string
    start: (tasks: number) => string
    copying: (values: { all: number; position: number }) => string
    confirmDelete: (name: string | number) => string
    retry: (tasks: number) => string
    sameName: (name: string | number) => string
  }
  volunteers: {
    warning: {
      say: (count: number) => string
    }
    say: (volunteers: number) => string
    busy: (values: { all: number; busy: number }) => string
    position: (values: { all: number; first: number; last: number }) => string
  }
  trust: {
    results: (values: { right: number; wrong: number }) => string
    until: (at: number) => string
    audits: (values: { passed: number; required: number }) => string
    more: (others: number) => string
    against: (others: number) => string
    input: (values: { index: number; purpose: string | number }) => string
  }
  simulation: {
    running: (values: { accepted: number; planned: number }) => string
    found: (liars: number) => string
  }
  project: {
    newsNote: (items: number) => string
  }
  admission: {
    waiting: (computers: number) => string
    faultyHosts: (values: { count: number; hosts: string | number }) => string
  }
  formErrors: Record<string, string>
  record: {
    say: (values: { name: string | number; size: string | number }) => string
    amount: (values: { count: number; size: string | number }) => string
    more: (count: number) => string
    warnings: {
      home: (file: string | number) => string
      versions: (values: { more: number; names: string | number }) => string
      lost: (count: number) => string
      withheld: (count: number) => string
      removedFiles: (count: number) => string
    }
  }
}>
