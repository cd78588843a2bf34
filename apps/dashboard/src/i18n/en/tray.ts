import { createFormatters } from '../formats.ts'

const { moment } = createFormatters('en')

/** Messages used only by the desktop app. */
export const trayMessages = {
  edit: { cut: 'Cut', copy: 'Copy', paste: 'Paste' },
  tray: {
    starting: 'Askee is starting.',
    startingWhy: 'Nothing runs yet.',
    stopped: 'You stopped Askee.',
    stoppedWhy: 'Nothing runs until you start it again.',
    gone: (since: number) => `Askee ended at ${moment(since)}.`,
    goneWhy: 'Nothing runs.',
    start: 'Start Askee',
    startAgain: 'Start it again',
    untilResumed: 'until I resume',
    asks: (who: string) => `${who} asks for your idle computer.`,
    asksWhy: 'Nothing runs for them until you agree.',
    review: 'Review…',
    decline: 'Decline',
    allowed: 'Who may use this computer',
    show: 'Show',
    end: 'End this consent',
    open: 'Open Askee',
    atLogin: 'Start Askee when I log in',
    quit: 'Quit this icon, keep Askee running',
    quitAlone: 'Quit this icon',
    stop: 'Stop Askee',
  },
}
