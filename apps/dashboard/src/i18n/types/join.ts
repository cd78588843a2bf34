// Generated from en/join.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
export interface JoinMessages {
  join: {
    say: string
    because: string
    drop: string
    over: string
    hold: string
    camera: string
    stopCamera: string
    choose: string
    picture: string
    paste: string
    open: string
    reading: string
    faults: Record<string, [string, string]>
    inbox: string
    inboxCode: string
  }
  limits: {
    cpuPercentMax: {
      name: string
      note: string
    }
    ramMbMax: {
      name: string
      note: string
    }
    storageGbMax: {
      name: string
      note: string
    }
    bandwidthMbpsMax: {
      name: string
      note: string
    }
    minReputation: {
      name: string
      note: string
    }
    maxDurationHours: {
      name: string
      note: string
    }
  }
  review: {
    nothing: string
    atMost: string
    less: string
    until: string
    untilNote: string
    renewals: string
    renewalsNote: string
    none: string
    times: (value: number) => string
    anybody: string
    atLeast: (points: number) => string
    asked: (value: string | number) => string
    data: {
      personal: string
    }
    signed: string
    terms: string
    termsNote: string
    decline: string
    agree: string
    try: string
    changes: string
    beside: string
    before: string
    after: string
    wider: string
    again: string
    againWhy: string
    nothingLeft: string
    showProfile: string
    showProfileNote: string
    noProfile: string
    replaces: string
  }
  terms: {
    term: string
    names: {
      kinds: string
      purpose: string
      data: string
      lifetime_ms: string
      max_renewals: string
      user_activity_yield: string
      resource_monitoring: string
      audit_logging: string
    }
    values: {
      true: string
      false: string
      'ml-training': string
      'data-processing': string
      'scientific-compute': string
      task: string
      machine: string
      personal: string
    }
  }
}
