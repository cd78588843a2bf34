// Generated from en/page.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
export interface PageMessages {
  page: {
    title: string
    asks: (name: string | number) => string
    asksUnnamed: string
    confirmed: (domain: string | number) => string
    caution: string
    about: string
    website: string
    open: string
    have: string
    paste: string
    copy: string
    copied: string
    get: string
    download: (system: string | number) => string
    downloadPackage: (name: string | number) => string
    bothPackages: string
    afterwards: string
    unsigned: string
    npm: string
    missing: (system: string | number) => string
    others: string
    computer: string
    mobile: string
    share: string
    replaced: [string, string]
    secretMissing: [string, string]
    terms: {
      title: string
      app: string
      tab: string
      limits: (values: { disk: string | number; memory: string | number }) => string
      data: string
      personal: string
      script: string
      duration: (span: string | number) => string
      more: string
      kinds: string
      renewals: string
      renewalsNote: string
      validUntil: (day: string | number) => string
      signed: string
      battery: string
      storage: string
      full: string
    }
  }
  tab: {
    help: string
    offerNote: string
    question: (name: string | number) => string
    processors: string
    outOf: (values: { part: number; whole: number }) => string
    agree: string
    decline: string
    pause: string
    resume: string
    end: string
    renew: string
    ends: string
    endsSoon: (moment: string | number) => string
    again: (span: string | number) => string
    retry: string
    back: string
    anyway: string
    download: (size: string | number) => string
    keepAwake: string
    work: string
    task: (number: number) => string
    running: string
    campaign: string
    gave: string
    completed: string
    time: string
    app: string
    appNote: string
    leftovers: string
    working: [(name: string | number) => string, string]
    asksDownload: [(size: string | number) => string, string]
    notices: {
      starting: [string, string]
      connecting: [string, string]
      waiting: [string, string]
      fetching: [string, string]
      tooLarge: [string, string]
      paused: [string, string]
      battery: [string, string]
      metered: [string, string]
      elsewhere: [string, string]
      erasing: [string, string]
      erased: [string, string]
      failed: [string, string]
    }
    refusals: {
      waiting: [string, string]
      'invitation-needed': [string, string]
      'invitation-ended': [string, string]
      'invitation-full': [string, string]
      'fleet-only': [string, string]
      removed: [string, string]
      blocked: [string, string]
    }
    failures: Record<string, [string, string]>
  }
}
