// Generated from en/status.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
export interface StatusMessages {
  reasons: Record<string, string>
  now: {
    upgraded: (version: string | number) => string
    keyAlarm: string
    newVersion: (version: string | number) => string
    install: string
    installing: string
    notInstalled: (why: string | number) => string
    installByHand: string
    certificateAlarm: string
    backupAlarm: string
    helping: (names: string | number) => string
    helpingMany: (many: string | number) => string
    working: string
    idle: string
    idleWhy: string
    waiting: string
    paused: (until: number) => string
    pausedWhy: string
    pausedUntilHours: (next: number) => string
    finishing: string
    finishingWhy: string
    unused: string
    unusedWhy: string
    pause: string
    pauseFor: string
    pauses: {
      quarter: string
      hour: string
      three: string
      tomorrow: string
    }
    finish: string
    resume: string
    open: string
    unreachable: string
    ask: string
    task: (since: number) => string
    used: (time: string | number) => string
    taskProgress: string
    estimate: (percent: string | number) => string
    longer: string
    noEstimate: string
    campaignProgress: string
    campaignDone: (values: { all: number; done: string | number }) => string
    pausedOpen: string
    pausedOpenWhy: string
    pauseNow: string
    welcome: string
    wasMe: string
    notMe: string
    replaceKeys: string
    hello: string
    uninvited: string
    watch: string
    watchNote: string
  }
  why: {
    next: (at: number) => string
    probably: (at: number) => string
    afterLeaving: (value: number) => string
    anyway: string
    reasons: string
    since: (at: number) => string
    until: (at: number) => string
    measured: Record<string, ((values: { needed: string | number; now: string | boolean }) => string) | ((values: { needed: string | number; now: string | number }) => string)>
    compared: (values: { needed: string | number; now: string | number }) => string
    helps: {
      rules: string
      resume: string
      obey: string
      join: string
      consents: string
      audit: string
    }
    expected: string
    ofWork: (time: string | number) => string
    bases: {
      'last-week': string
      hours: string
    }
    program: (now: string | number) => string
    excludedUntil: (at: number) => string
  }
  consents: {
    say: (live: number) => string
    because: string
    live: string
    over: string
    open: string
    until: (at: number) => string
    end: string
    read: string
    phases: {
      unknown: string
      invited: string
      reviewed: string
      granted: string
      renewed: string
      suspended: string
      revoked: string
      expired: string
      refused: string
    }
    ended: (name: string | number) => string
    endedWhy: (tasks: number) => string
    history: string
    proof: string
    entry: (index: number) => string
    acts: {
      invited: string
      reviewed: string
      granted: string
      renewed: string
      suspended: string
      resumed: string
      revoked: string
      expired: string
      refused: string
      used: string
      erased: string
      told: string
    }
    renew: string
    signedWith: string
    stoppedAfter: (time: string | number) => string
    usedTimes: (times: number) => string
  }
}
