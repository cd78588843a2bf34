// Generated from en/tray.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
export interface TrayMessages {
  edit: {
    cut: string
    copy: string
    paste: string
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
    allowed: string
    show: string
    end: string
    open: string
    atLogin: string
    quit: string
    quitAlone: string
    stop: string
  }
}
