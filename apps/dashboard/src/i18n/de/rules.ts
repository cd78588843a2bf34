import type { rulesMessages as english } from '../en/rules.ts'
import { createFormatters } from '../formats.ts'

const { count, hours, moment, several } = createFormatters('de')

const minutes = (value: number): string => several(value, 'Minute', 'Minuten')

export const rulesMessages: typeof english = {
  days: ['Mo', 'Di', 'Mi', 'Do', 'Fr', 'Sa', 'So'],
  why: {
    next: (at: number) => `Um ${moment(at)} geht es weiter.`,
    probably: (at: number) => `Wahrscheinlich geht es um ${moment(at)} weiter, wie vor einer Woche.`,
    afterLeaving: (value: number) => `Es geht weiter, wenn Sie ${minutes(value)} weg waren.`,
    anyway: '30 Minuten trotzdem rechnen',
    reasons: 'Warum, das Wichtigste zuerst',
    since: (at: number) => `Seit ${moment(at)}.`,
    until: (at: number) => `Mindestens bis ${moment(at)}.`,
    measured: {
      'rules/user-active': (now: string, needed: string) =>
        `Sie haben ihn vor ${now === '0' ? 'weniger als 1' : now} min berührt; nötig sind ${needed} min.`,
      'rules/battery-low': (now: string, needed: string) => `Er hat ${now} %; nötig sind ${needed} %.`,
      'rules/processor-busy': (now: string, needed: string) =>
        `Sie nahmen ${now} %; nötig sind weniger als ${needed} %.`,
      'rules/network-busy': (now: string, needed: string) =>
        `Sie nahmen ${now} Mbit/s; nötig sind weniger als ${needed} Mbit/s.`,
      'rules/memory-full': (now: string, needed: string) =>
        `Sie haben ${now} %; nötig sind weniger als ${needed} %.`,
      'rules/program': (now: string) => `Es ist „${now}“.`,
      'rules/traffic-cap': (now: string, cap: string) => `Askee hat ${now} von ${cap} GB verbraucht.`,
      'rules/metered': () => '',
      'work/reputation': (now: string, needed: string) => `Es hat ${now} von 1; Sie verlangen ${needed}.`,
      'safety/felt-late': (now: string, needed: string) =>
        `Sie erwachen ${now} ms zu spät; unter ${needed} ms spürt es niemand.`,
      'safety/felt-memory': (now: string, needed: string) =>
        `Sie warten ${now} % der Zeit; unter ${needed} % spürt es niemand.`,
      'safety/hot': (now: string, needed: string) => `Er hat ${now} °C; nötig sind weniger als ${needed} °C.`,
    },
    compared: (now: string, needed: string) => `${now}; nötig ist ${needed}.`,
    helps: {
      rules: 'Regel ändern',
      resume: 'Fortsetzen',
      obey: 'Wieder nach den Regeln',
      join: 'Einladung öffnen',
      consents: 'Zusagen ansehen',
      audit: 'Protokoll ansehen',
    },
    expected: 'Nächste 24 Stunden, wie erwartet',
    ofWork: (time: string) => `${time} Arbeit`,
    bases: {
      'last-week': 'Wenn Sie ihn nutzen wie an diesem Tag vor einer Woche, und wenn es Arbeit gibt.',
      hours: 'Nur nach Ihren Zeiten: Was Sie an diesem Wochentag tun, ist noch nicht aufgezeichnet.',
    },
  },
  rules: {
    say: (minutes: number) =>
      minutes === 0
        ? 'Ihr Computer darf nie rechnen.'
        : `Ihr Computer darf ${hours(minutes * 60_000)} in der Woche rechnen.`,
    byDefault: 'Diese Regeln gelten, bis Sie eigene setzen.',
    lastWeek: (ran: number, allowed: number) =>
      `Askee lief letzte Woche ${hours(ran)}; diese Regeln hätten ${hours(allowed)} Arbeit erlaubt.`,
    notRecorded: 'Was diese Regeln letzte Woche bewirkt hätten, ist noch nicht aufgezeichnet.',
    hours: 'Zeiten',
    hoursNote: 'Drücken Sie auf eine Stunde, oder ziehen Sie über mehrere',
    hour: (day: string, hour: number, isCut: boolean) => `${day} ${hour}:00${isCut ? ', teilweise' : ''}`,
    hard: 'Wie viel er rechnet, während Sie weg sind',
    profiles: {
      quiet: ['Leise', 'Ein Viertel des Prozessors.'],
      normal: ['Normal', 'Die Hälfte des Prozessors.'],
      full: ['Voll', 'Der ganze Prozessor. Der Lüfter kann zu hören sein.'],
      own: ['Eigener Wert', ''],
    },
    waits: 'Wann er zurücksteht',
    limits: {
      awayAfter: 'Er beginnt, wenn Sie weg sind seit',
      here: 'Während Sie da sind, darf er nutzen',
      processor: 'Er wartet, wenn andere Programme den Prozessor mehr nutzen als',
      processorFor: 'Es geht weiter, wenn sie weniger genutzt haben für',
      network: 'Er wartet, wenn andere Programme das Netz mehr nutzen als',
      networkFor: 'Es geht weiter, wenn sie weniger genutzt haben für',
      memory: 'Er wartet, wenn andere Programme den Speicher mehr füllen als',
      battery: 'Ohne Netzstrom wartet er unter',
      temperature: 'Er wartet, wenn der Prozessor heißer ist als',
    },
    off: 'ohne Grenze',
    nothing: 'nichts',
    share: (percent: number) => `${count(percent)} % des Prozessors`,
    minutes,
    metered: 'In einem Netz, das nach Verbrauch kostet',
    meteredChoices: { wait: 'wartet er', work: 'rechnet er' },
    programs: 'Er wartet, während eines dieser Programme läuft',
    programsNote: 'Namen, Pfade oder Ordner, durch Kommas getrennt',
    sleepAndTraffic: 'Ruhezustand und Datenvolumen',
    stayAwake: 'Diesen Computer wach halten, während er mit Netzstrom rechnet. Der Bildschirm darf ausgehen.',
    cannotStayAwake:
      'Askee kann dieses System nicht wach halten. Schalten Sie den Ruhezustand in den Energieeinstellungen aus.',
    traffic: 'Datenvolumen im Monat höchstens',
    trafficSoFar: 'In diesem Monat verbraucht',
    save: 'Speichern',
    discard: 'Änderungen verwerfen',
    saved: 'Diese Regeln gelten jetzt.',
    unmeasured: (rule) => `(Ohne Wirkung: hier nicht messbar.) ${rule}`,
    contradictions: {
      'never/low-threshold':
        'Die Grenze für Prozessor, Netz oder Speicher ist so niedrig, dass er immer warten würde.',
      'unclear/hours': 'Manche Zeiten reichen von einem Vormittag bis zum nächsten. Ist das so gemeint?',
      'unclear/fraction': 'Ein Prozentwert liegt unter 1 %. Ist das so gemeint?',
      'unmatched/wildcard':
        'Ein Name mit * oder ? trifft kein Programm. Geben Sie Namen, Pfad oder Ordner an.',
      'unmatched/space':
        'Ein Name mit Leerzeichen gilt als ein Programm. Trennen Sie mehrere Programme mit Kommas.',
      'unmatched/unsupported':
        'Askee sieht hier nicht, welche Programme laufen. Die Liste hat keine Wirkung.',
      'never/hours': 'Keine Stunde ist erlaubt, also wird er nie rechnen.',
      'never/processor': 'Er darf vom Prozessor nichts nutzen, also wird er nie rechnen.',
      'never/short-hours': 'Seine Zeiten sind vorbei, bevor Sie als abwesend gelten. Er wird nie rechnen.',
      'never/last-week': 'Mit diesen Regeln hätte er letzte Woche gar nicht gerechnet.',
      'fights/harder-while-here': 'Er würde mehr rechnen, während Sie da sind, als während Sie weg sind.',
      'fights/heat': 'Der Prozessor ist meist so heiß wie diese Grenze. Er würde ständig anhalten.',
      'felt/while-here':
        'Er rechnet, während Sie da sind. Ihre anderen Programme können dabei langsamer werden.',
      'fights/own-programs': 'Askee selbst läuft als eines dieser Programme und würde auf sich warten.',
    },
    perConsent: 'Was jedes Projekt höchstens nutzen darf',
  },
}
