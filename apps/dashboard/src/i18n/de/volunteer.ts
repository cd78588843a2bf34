import type { volunteerMessages as english } from '../en/volunteer.ts'
import { createFormatters } from '../formats.ts'

const { count, delay, moment, several } = createFormatters('de')

export const volunteerMessages: typeof english = {
  now: {
    upgraded: (version) =>
      `Askee ${version} ist installiert, aber noch läuft die Version davor. Beenden Sie Askee und starten Sie es neu, um zu wechseln.`,
    keyAlarm:
      'Ihre Schlüssel wurden auf ungewöhnliche Weise benutzt. Wenn Sie es nicht waren, kann jemand anderes diesen Computer steuern.',
    newVersion: (version) => `Askee ${version} ist da.`,
    install: 'Installieren',
    installing:
      'Es wird installiert. Laufende Aufgaben werden zuerst fertig; dann kommt dieses Fenster von selbst wieder.',
    notInstalled: (why) => `Es ließ sich nicht installieren. ${why}`,
    installByHand: 'So wird es installiert:',
    backupAlarm:
      'Eine Sicherung dieses Computers ist zu alt oder lässt sich nicht wiederherstellen. Was zu tun ist, sagt:',
    helping: (names: string) => `Ihr Computer hilft ${names}.`,
    helpingMany: (many: number) => `Ihr Computer hilft ${many} Projekten.`,
    somebody: 'jemand ohne Namen',
    working: 'Sie können es jederzeit beenden.',
    idle: 'Ihr Computer wartet auf Arbeit.',
    idleWhy: 'Niemand, dem Sie es erlaubt haben, hat gerade welche.',
    waiting: 'Ihr Computer wartet.',
    paused: (until: number | null) =>
      until === null ? 'Sie haben alle Arbeit angehalten.' : `Askee macht Pause bis ${moment(until)}.`,
    pausedWhy: (until: number | null): string =>
      until === null
        ? 'Nichts läuft, bis Sie es fortsetzen.'
        : 'Nichts läuft. Danach geht es von selbst weiter.',
    pausedUntilHours: (next: number) => `Nichts läuft. Nach den Zeiten geht es um ${moment(next)} weiter.`,
    finishing: 'Ihr Computer beendet, was er begonnen hat.',
    finishingWhy: 'Dann hält er an und nimmt nichts Neues an, bis Sie es fortsetzen.',
    unused: 'Niemand darf diesen Computer nutzen.',
    unusedWhy: 'Es gilt keine Zustimmung, darum läuft nichts.',
    stop: 'Anhalten',
    pause: 'Pause',
    pauseFor: 'Pause für',
    pauses: { quarter: '15 Minuten', hour: '1 Stunde', three: '3 Stunden', tomorrow: 'bis morgen' },
    finish: 'Zu Ende rechnen, dann anhalten',
    resume: 'Fortsetzen',
    open: 'Einladung öffnen',
    running: 'Was gerade läuft',
    unreachable: 'Askee erreicht keinen anderen Computer. Den Grund finden Sie unter',
    ask: 'Andere um Rechenzeit bitten',
    task: (since: number) => `Aufgabe, seit ${moment(since)}`,
    used: (time: string, limit: string, percent: number) =>
      `${time} von höchstens ${limit} verbraucht (${percent} %)`,
    taskProgress: 'Geschätzter Fortschritt der Aufgabe',
    estimate: (percent: number) => `zu etwa ${percent} % fertig`,
    longer: 'länger als die meisten',
    noEstimate: 'noch keine Schätzung',
    campaignProgress: 'Fortschritt der Kampagne',
    campaignDone: (done: number, all: number) => `${done} von ${several(all, 'Aufgabe', 'Aufgaben')} fertig`,
    done: 'Seit Askee läuft',
    completed: 'Aufgaben erledigt',
    failed: 'Aufgaben gescheitert',
    refused: 'Aufgaben abgelehnt',
    refusedNote: 'Askee lehnt ab, was keine Zusage erlaubt',
  },
  renewal: {
    say: (name: string, expires: number) => `Ihre Zusage für ${name} endet bald: ${moment(expires)}.`,
    because: 'Verlängern Sie sie, um zu denselben Bedingungen weiter zu helfen. Sonst endet sie.',
    renew: 'Zu denselben Bedingungen verlängern',
  },
  consents: {
    none: 'Sie haben keiner Bitte zugestimmt.',
    say: (live: number) =>
      live === 0
        ? 'Niemand darf diesen Computer nutzen.'
        : `${several(live, 'Projekt darf', 'Projekte dürfen')} diesen Computer nutzen.`,
    because: 'Sie können jede Zusage jederzeit beenden. Laufende Arbeit wird sofort gelöscht.',
    live: 'Jetzt erlaubt',
    over: 'Beendet oder abgelehnt',
    open: 'Noch nicht beantwortet',
    until: (at: number) => `bis ${moment(at)}`,
    end: 'Beenden',
    read: 'Lesen',
    phases: {
      unknown: 'nicht bekannt',
      invited: 'nicht beantwortet',
      reviewed: 'nicht beantwortet',
      granted: 'erlaubt',
      renewed: 'verlängert',
      suspended: 'ausgesetzt',
      revoked: 'von Ihnen beendet',
      expired: 'von selbst beendet',
      refused: 'abgelehnt',
    },
    ended: (name: string) => `Sie haben die Zusage für ${name} beendet.`,
    endedWhy: (tasks: number, ms: number | null) =>
      tasks === 0
        ? 'Darunter lief gerade keine Aufgabe.'
        : `${several(tasks, 'Aufgabe', 'Aufgaben')} beendet${ms === null ? '' : ` nach ${delay(ms)}`}, die Daten sind gelöscht.`,
    history: 'Was geschah',
    proof: 'Beweis sichern',
    entry: (index: number) => `Eintrag ${count(index)} des Protokolls`,
    acts: {
      invited: 'Einladung geöffnet',
      reviewed: 'Bedingungen gezeigt',
      granted: 'Sie haben zugestimmt',
      renewed: 'Verlängert',
      suspended: 'Ausgesetzt',
      resumed: 'Fortgesetzt',
      revoked: 'Von Ihnen beendet',
      expired: 'Von selbst beendet',
      refused: 'Abgelehnt',
      used: 'Es wurde gerechnet',
      erased: 'Daten gelöscht',
      told: 'Andere erfuhren, dass sie beendet ist',
    } as Record<string, string>,
    renew: 'Verlängern',
    signedWith: 'Ihre Zusage trägt den Fingerabdruck des Textes, den Sie gelesen haben:',
  },
  timeline: {
    title: 'Letzte 24 Stunden',
    now: 'jetzt',
    worked: 'Gearbeitet',
    paused: 'Pause durch Sie',
    waited: 'Gewartet',
    waits: {
      'rules/user-active': 'Sie haben ihn benutzt',
      'rules/touched': 'Sie haben ihn benutzt',
      'rules/input-unknown': 'Unklar, ob Sie da waren',
      'rules/only-while-here': 'Sie waren weg',
      'rules/hours': 'Außerhalb seiner Zeiten',
      'rules/program': 'Ihr Programm lief',
      'rules/battery-low': 'Akku schwach',
      'rules/metered': 'Netz kostet nach Verbrauch',
      'rules/processor-busy': 'Prozessor beschäftigt',
      'rules/network-busy': 'Netz beschäftigt',
      'rules/memory-full': 'Speicher voll',
      'safety/hot': 'Zu heiß',
      'work/none': 'Keine Arbeit',
      'work/reputation': 'Ansehen zu gering',
      'work/requester-isolated': 'Projekt gesperrt',
      'work/uncovered': 'Arbeit außerhalb Ihrer Zusage',
      'work/requester-away': 'Niemand erreichbar',
    },
    rest: 'Aus oder nicht erlaubt',
  },
  impact: {
    say: (time: string) => `${time} gearbeitet.`,
    nothing: 'Dieser Computer hat noch keine Arbeit für andere beendet.',
    nothingWhy: 'Was er für andere tut, wird hier gezeigt.',
    because: (tasks: number) =>
      `Das ist Prozessorzeit. ${several(tasks, 'Aufgabe wurde', 'Aufgaben wurden')} erledigt, seit Askee läuft.`,
    forWhom: 'Für wen',
    unit: 'Prozessorzeit',
    confirmed: (work: string) => `${work} Rechenschritte bestätigt`,
    none: 'Noch ist keine Arbeit fertig.',
    energy: 'Strom',
    little: 'Weniger als 1 Wh.',
    range: (least: string, most: string) => `Etwa ${least} bis ${most}.`,
    assumed: (least: number, most: number) =>
      `Das ist geschätzt, nicht gemessen. Angenommen ist, dass ein beschäftigter Prozessor ${least} bis ${most} W mehr braucht als ein ruhender: das eine ein sparsamer Laptop, das andere ein schneller Tischrechner.`,
    activity: 'Arbeit der letzten 14 Tage',
    activityNote: 'Begonnene Kampagnen je Tag',
  },
}
