import type { trayMessages as english } from '../en/tray.ts'
import { createFormatters } from '../formats.ts'

const { moment } = createFormatters('de')

export const trayMessages: typeof english = {
  edit: { cut: 'Ausschneiden', copy: 'Kopieren', paste: 'Einfügen' },
  tray: {
    starting: 'Askee startet.',
    startingWhy: 'Noch läuft nichts.',
    stopped: 'Sie haben Askee beendet.',
    stoppedWhy: 'Nichts läuft, bis Sie es wieder starten.',
    gone: (since) => `Askee endete um ${moment(since)}.`,
    goneWhy: 'Nichts läuft.',
    start: 'Askee starten',
    startAgain: 'Wieder starten',
    untilResumed: 'bis ich fortsetze',
    asks: (who) => `${who} bittet um Ihren ungenutzten Computer.`,
    asksWhy: 'Dafür läuft nichts, bis Sie zustimmen.',
    review: 'Prüfen…',
    decline: 'Ablehnen',
    allowed: 'Wer diesen Computer nutzen darf',
    show: 'Zeigen',
    end: 'Diese Zusage beenden',
    open: 'Askee öffnen',
    atLogin: 'Askee starten, wenn ich mich anmelde',
    quit: 'Dieses Symbol schließen, Askee weiterlaufen lassen',
    quitAlone: 'Dieses Symbol schließen',
    stop: 'Askee beenden',
  },
}
