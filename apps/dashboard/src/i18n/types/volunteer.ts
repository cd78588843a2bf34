// Generated from en/volunteer.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
export interface VolunteerMessages {
  menu: string
  skip: string
  screens: string
  nav: {
    help: string
    ask: string
    machine: string
    now: string
    why: string
    rules: string
    join: string
    consents: string
    impact: string
    'new-job': string
    campaigns: string
    volunteers: string
    invite: string
    simulation: string
    network: string
    audit: string
    diagnostics: string
    settings: string
    project: string
    more: string
  }
  gone: {
    say: (since: number) => string
    because: string
    start: string
  }
  login: {
    say: string
    because: string
  }
  timeline: {
    title: string
    now: string
    worked: string
    paused: string
    waited: string
    waits: Record<string, string>
    rest: string
  }
  impact: {
    say: (tasks: number) => string
    nothing: string
    nothingWhy: string
    traffic: string
    thisMonth: string
    lastMonth: string
    inAll: string
    ofCap: (values: { cap: string | number; used: string | number }) => string
    none: string
    energy: string
    little: string
    range: (values: { least: string | number; most: string | number }) => string
    assumed: (values: { least: string | number; most: string | number }) => string
    activity: string
    activityNote: string
    sayTime: (time: string | number) => string
    thanks: string
    tasks: (tasks: number) => string
    time: (time: string | number) => string
    yours: (tasks: number) => string
    olderNews: string
    about: string
    card: {
      save: string
      helped: (name: string | number) => string
      since: (day: string | number) => string
      slogan: string
      join: string
    }
    thanksForJobs: (values: { jobs: number; tasks: number }) => string
  }
  days: [string, string, string, string, string, string, string]
  rules: {
    say: (hours: number) => string
    byDefault: string
    lastWeek: (values: { allowed: string | number; ran: string | number }) => string
    notRecorded: string
    hours: string
    hoursNote: string
    hour: (values: { day: string | number; hour: string | number; isCut: string | boolean }) => string
    hard: string
    profiles: {
      quiet: [string, string]
      normal: [string, string]
      full: [string, string]
      own: [string, string]
    }
    waits: string
    limits: {
      awayAfter: string
      here: string
      processor: string
      processorFor: string
      network: string
      networkFor: string
      memory: string
      battery: string
      temperature: string
    }
    off: string
    nothing: string
    share: (percent: number) => string
    minutes: (value: number) => string
    metered: string
    meteredChoices: {
      wait: string
      work: string
    }
    programs: string
    programsNote: string
    sleepAndTraffic: string
    stayAwake: string
    cannotStayAwake: string
    traffic: string
    trafficSoFar: string
    save: string
    discard: string
    saved: string
    unmeasured: (rule: string | number) => string
    contradictions: Record<string, string>
    perConsent: string
  }
}
