// Generated from en/tray.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
export interface TrayMessages {
  edit: {
    cut: string
    copy: string
    paste: string
    menu: string
    view: string
  }
  tray: {
    starting: string
    startingWhy: string
    stopped: string
    stoppedWhy: string
    gone: (since: number) => string
    goneWhy: string
    start: string
    startAgain: string
    untilResumed: string
    asks: (who: string | number) => string
    asksWhy: string
    review: string
    decline: string
    end: string
    open: string
    atLogin: string
    quit: string
    restarting: string
    afterTasks: string
    pluggedInOnly: string
    quiet: string
    scanScreen: string
    scanCamera: string
    paste: string
    settings: string
    notifications: string
    hide: string
    thanks: (who: string | number) => string
    thanksWhy: (tasks: number) => string
    news: (who: string | number) => string
    notAtLogin: string
    notAtLoginWhy: string
    blocked: string
    firewall: string
    firewallWhy: string
    move: string
    moveWhy: string
    moveNow: string
    notNow: string
    keyAlarm: string
  }
  expiry: {
    trialEnds: (values: { at: number; who: string | number }) => string
    trialEnded: (who: string | number) => string
    expires: (values: { at: number; who: string | number }) => string
    expired: (who: string | number) => string
    mayContinue: string
    noInvitation: string
    continue: (until: number) => string
    sameTerms: string
    dismiss: string
  }
  prompt: {
    unnamed: string
    about: string
    confirmed: (domain: string | number) => string
    caution: string
    checkDomain: (domain: string | number) => string
    denied: (domain: string | number) => string
    decline: string
    agree: string
    try: string
    allTerms: string
    agreed: (values: { at: number; who: string | number }) => string
    over: (who: string | number) => string
    left: (time: string | number) => string
    workNow: string
    workNowNote: string
    close: string
    holdCode: string
    opening: string
    notOpened: string
    noCode: string
    noCodeWhy: string
    offline: string
    terms: {
      processors: (values: { away: number; here: number; total: number }) => string
      limits: (values: { disk: string | number; memory: string | number; network: string | number }) => string
      duration: (time: string | number) => string
      contained: string
      notContained: string
      personal: string
      others: string
      notes: string
    }
    noScreen: string
    noScreenWhy: string
  }
  selfTest: {
    title: string
    about: string
    run: string
    notice: string
    passed: string
    failed: string
    unchecked: string
    saved: (path: string | number) => string
  }
}
