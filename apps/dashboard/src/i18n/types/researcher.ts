// Generated from en/researcher.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
export interface ResearcherMessages {
  campaigns: {
    say: (running: number) => string
    because: string
    state: {
      running: string
      held: string
      finished: string
      expired: string
      cancelled: string
      failed: string
      undecided: string
      unsent: string
    }
    failedCount: (tasks: number) => string
    stalled: {
      'disk-full': string
      'disk-error': string
      'storage-limit': string
      'no-volunteers': string
      'few-volunteers': string
      'volunteers-paused': string
    }
    waitsForSpace: (cause: string | number) => string
    queue: {
      hold: string
      release: string
      isHeld: string
      priority: string
      high: string
      normal: string
      low: string
      withPriority: (level: string | number) => string
      left: (time: string | number) => string
    }
    lost: {
      title: string
      progress: (values: { time: string | number; times: number }) => string
      checkpoints: (values: { code: string | number; failed: number }) => string
    }
    done: (values: { name: string | number; percent: number }) => string
    left: (time: string | number) => string
    noPace: string
    over: {
      finished: string
      expired: string
      cancelled: string
    }
    waits: string
    waitsForConsent: string
    waitsForPaused: string
    waitsForMore: (more: number) => string
    auditing: string
    reading: string
    throughput: string
    peak: (values: { interval: string | number; results: number }) => string
    verification: string
    confidence: {
      audits: (values: { audited: number; lies: number; recomputed: number; results: number }) => string
      certain: string
      tooFew: string
      bound: (wrong: number) => string
    }
    saveAgain: (results: number) => string
    list: {
      title: string
      filter: string
      corrected: string
      none: string
      more: (values: { all: number; next: number }) => string
      wasCorrected: string
      wasWithdrawn: string
      provisional: string
      rest: (rest: number) => string
    }
    idle: {
      none: string
      few: (needed: number) => string
      handedOut: string
      frozen: string
      limited: string
      paused: string
      unconsented: string
      gone: string
      accused: string
      ending: string
      cramped: string
      disreputable: string
      unattested: string
    }
    failures: {
      exit: (code: string | number) => string
      stderr: (task: string | number) => string
      title: string
      total: (tasks: number) => string
      tasks: (values: { all: number; more: number; names: string | number }) => string
      used: (time: string | number) => string
      retried: string
      causes: {
        time: [string, string]
        memory: [string, string]
        'volunteer-time': [string, string]
        'volunteer-memory': [string, string]
        output: [string, string]
        trap: [string, string]
        module: [string, string]
        engine: [string, string]
      }
    }
    save: (results: number) => string
    states: {
      accepted: string
      running: string
      pending: string
      failed: string
      undecidable: string
    }
    notes: {
      accepted: string
      undecidable: string
      ended: string
      single: string
      trusted: string
      checked: string
      provisional: (results: number) => string
    }
    all: string
    volunteers: string
    ready: string
    frozen: string
    limited: string
    paused: string
    gone: string
    unconsented: string
    accused: string
    ending: string
    cramped: string
    disreputable: string
    unattested: string
    task: (position: number) => string
  }
  invite: {
    say: string
    because: string
    purpose: string
    purposeHint: string
    name: string
    nameHint: string
    kinds: string
    create: string
    standing: string
    until: (at: number) => string
    reach: {
      network: string
      machine: string
    }
    noRelay: string
    copy: string
    copied: string
    save: string
    code: string
    own: string
    places: string
    placesHint: string
    secret: (values: { machines: number; places: number }) => string
    addProfile: string
    poster: string
    withdraw: string
    confirmWithdraw: (purpose: string | number) => string
    forPhones: string
    pageNeeded: string
    pageAddress: string
    makeCode: string
    lasts: string
    validFor: string
    limits: string
    reveal: string
    warning: string
    another: string
  }
  jobs: {
    say: string
    because: string
    roles: {
      program: {
        title: string
        hint: string
      }
      inputs: {
        title: string
        hint: string
      }
      shared: {
        title: string
        hint: string
      }
    }
    choose: {
      file: string
      files: string
      folder: string
    }
    files: (values: { files: number; size: string | number }) => string
    remove: string
    args: string
    argsHint: string
    purpose: string
    noInvitation: string
    invite: string
    agreement: string
    agreements: [string, string, string]
    trialInput: string
    start: (tasks: number) => string
    try: string
    cancel: string
    visible: string
    copying: (values: { all: number; position: number }) => string
    trying: string
    python: string
    preparing: string
    notStarted: string
    worked: string
    failed: string
    output: string
    created: string
    log: string
    saveErrors: string
    resume: string
    end: string
    delete: string
    confirmDelete: (name: string | number) => string
    split: string
    tryAgain: string
    change: string
    changeNote: string
    name: string
    retry: (tasks: number) => string
    replace: string
    table: string
    repeat: string
    partial: string
  }
  volunteers: {
    say: (volunteers: number) => string
    nobody: string
    nobodyBecause: string
    together: string
    cpus: [string, string]
    busy: (values: { all: number; busy: number }) => string
    time: [string, string]
    now: string
    states: {
      working: [string, string]
      'in-use': [string, string]
      paused: [string, string]
      'no-task': [string, string]
      backoff: [string, string]
      'consent-ending': [string, string]
      'low-disk': [string, string]
      'low-reputation': [string, string]
      'no-claims': [string, string]
      excluded: [string, string]
      'no-offer': [string, string]
      'consent-ended': [string, string]
      offline: [string, string]
      waiting: [string, string]
      'not-admitted': [string, string]
      removed: [string, string]
      blocked: [string, string]
      stopped: [string, string]
    }
    list: string
    search: string
    show: string
    all: string
    order: string
    sorts: {
      hours: string
      cpus: string
      seen: string
      state: string
    }
    columns: {
      node: string
      state: string
      cpus: string
      time: string
      seen: string
    }
    noMatch: string
    position: (values: { all: number; first: number; last: number }) => string
    previous: string
    next: string
  }
  trust: {
    title: string
    note: string
    results: (values: { right: number; wrong: number }) => string
    zones: {
      trusted: string
      monitored: string
      quarantined: string
      isolated: string
    }
    say: {
      trusted: string
      monitored: string
      quarantined: string
      isolated: string
    }
    until: (at: number) => string
    audits: (values: { passed: number; required: number }) => string
    unknown: string
    more: (others: number) => string
    noted: string
    seen: {
      right: string
      wrong: string
      finished: string
      late: string
      absent: string
      declined: string
    }
    heard: string
    proof: string
    signed: string
    history: string
    id: string
    causes: {
      'first-seen': string
      'right-results': string
      time: string
      'wrong-result': string
      'broken-commitment': string
      'unlike-itself': string
      accepted: string
      pardoned: string
      notice: string
      'notice-ended': string
      'audits-passed': string
      behavior: string
      telemetry: string
      readmitted: string
      moved: string
    }
    against: (others: number) => string
    input: (values: { index: number; purpose: string | number }) => string
  }
  simulation: {
    say: string
    because: string
    nodes: string
    faulty: string
    fault: string
    faults: {
      liar: string
      copier: string
      colluder: string
      crasher: string
      silent: string
      slow: string
    }
    workload: string
    everything: string
    run: string
    stop: string
    running: (values: { accepted: number; planned: number }) => string
    found: (liars: number) => string
    wrong: string
    right: string
    failed: string
    states: {
      open: string
      accepted: string
      undecidable: string
    }
    export: string
  }
  project: {
    say: string
    because: string
    profile: string
    picture: string
    removePicture: string
    about: string
    aboutHint: string
    website: string
    websiteHint: string
    save: string
    news: string
    newsNote: (items: number) => string
    newsText: string
    publish: string
    removeNews: string
  }
  admission: {
    label: string
    modes: {
      anyone: string
      invited: string
      approved: string
      fleet: string
    }
    readers: {
      anyone: string
      invited: string
      approved: string
      fleet: string
    }
    confirm: string
    waiting: (computers: number) => string
    namesNote: string
    unnamed: string
    approve: string
    remove: string
    block: string
    unblock: string
    own: string
    labelField: string
    labelHint: string
    saveLabel: string
    noWork: string
    readmit: string
    undo: string
    forget: string
    standings: {
      'invitation-full': string
      quarantined: string
      isolated: string
      suspected: string
      reported: string
      probation: string
    }
  }
  formErrors: Record<string, string>
}
