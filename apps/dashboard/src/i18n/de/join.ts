import type { joinScreenMessages as english } from '../en/join.ts'
import { createFormatters } from '../formats.ts'

const { count, several } = createFormatters('de')

export const joinScreenMessages: typeof english = {
  join: {
    say: 'Zeigen Sie Askee eine Einladung.',
    because: 'Das Öffnen startet nichts. Sie lesen erst, dann entscheiden Sie.',
    drop: 'Legen Sie ein Bild des Codes hier ab.',
    over: 'Loslassen, um es zu öffnen.',
    hold: 'Halten Sie den Code vor die Kamera.',
    camera: 'Kamera benutzen',
    stopCamera: 'Kamera ausschalten',
    choose: 'Bild wählen',
    picture: 'Bild der Kamera',
    paste: 'Oder fügen Sie den Link oder ein Bild ein, oder tippen Sie eine Domain',
    open: 'Öffnen',
    reading: 'Askee liest die Einladung.',
    faults: {
      'no-code': ['In diesem Bild ist kein Code.', 'Nehmen Sie es noch einmal auf, näher und gerade.'],
      'not-a-picture': [
        'Diese Datei ist kein Bild, das Askee lesen kann.',
        'Nehmen Sie ein PNG- oder JPEG-Bild des Codes.',
      ],
      'too-large': [
        'Dieses Bild ist zu groß.',
        'Askee liest bis zu 32 MB und 64 Megapixel. Schneiden Sie den Code aus und versuchen Sie es wieder.',
      ],
      'camera-denied': [
        'Askee darf die Kamera nicht benutzen.',
        'Erlauben Sie es im Browser, oder legen Sie ein Bild hier ab.',
      ],
      'camera-absent': [
        'Dieser Computer hat keine Kamera, die antwortet.',
        'Legen Sie ein Bild hier ab, oder fügen Sie den Link ein.',
      ],
      'invitation/not-askee': [
        'Das ist keine Einladung von Askee.',
        'Eine beginnt mit askee://join/ oder ist die Adresse einer Einladungsseite. Bitten Sie die Einladenden darum.',
      ],
      'invitation/damaged': [
        'Diese Einladung ist beschädigt.',
        'Ein Teil fehlt. Kopieren Sie den ganzen Link, oder nehmen Sie das Bild noch einmal auf.',
      ],
      'invitation/version': [
        'Diese Einladung braucht ein neueres Askee.',
        'Aktualisieren Sie Askee, dann öffnen Sie sie wieder.',
      ],
      'invitation/forged': [
        'Jemand hat diese Einladung verändert.',
        'Holen Sie sie noch einmal bei denen, die Sie einladen.',
      ],
      'invitation/expired': ['Diese Einladung ist abgelaufen.', 'Bitten Sie um eine neue.'],
      'invitation/unreachable': [
        'Die Einladenden sind gerade nicht zu erreichen.',
        'Versuchen Sie es später, oder bitten Sie um den Link.',
      ],
      'invitation/unknown': [
        'Die Einladenden kennen diese Einladung nicht mehr.',
        'Bitten Sie um eine neue.',
      ],
      'domain/unreachable': [
        'Diese Domain antwortet nicht.',
        'Sehen Sie nach, ob dieser Computer im Internet ist, und versuchen Sie es später.',
      ],
      'domain/too-slow': ['Diese Domain antwortet nicht.', 'Versuchen Sie es später.'],
      'domain/absent': [
        'Diese Domain veröffentlicht keine Einladung.',
        'Bitten Sie um einen Link oder einen Code.',
      ],
      'domain/name': ['Das ist kein Name einer Domain im Internet.', 'Eine sieht aus wie example.org.'],
      'file/disk-full': ['Die Platte ist voll.', 'Schaffen Sie Platz, und versuchen Sie es noch einmal.'],
      'consent/refused': [
        'Sie haben diese Einladung schon abgelehnt.',
        'Bitten Sie um eine neue, wenn Sie es sich anders überlegt haben.',
      ],
    } as Record<string, readonly [string, string]>,
  },
  limits: {
    cpuPercentMax: { name: 'Prozessor', note: 'Von jedem Prozessor, den eine Aufgabe nutzt' },
    ramMbMax: { name: 'Speicher', note: 'Für jede Aufgabe; Übersetzen und Ausführen brauchen etwas mehr' },
    storageGbMax: { name: 'Platte', note: 'Für Programme, Daten, Ergebnisse und Zwischenstände' },
    bandwidthMbpsMax: { name: 'Netz', note: 'Hin und zurück zusammen' },
    minReputation: {
      name: 'Ansehen',
      note: 'Des Projekts. Nichts läuft, bis es dafür genug für Sie gerechnet hat',
    },
    maxDurationHours: { name: 'Eine Aufgabe', note: 'Prozessorzeit; Pausen zählen nicht' },
  },
  review: {
    asks: (name: string) => `Jemand nennt sich ${name} und bittet um Ihren ungenutzten Computer.`,
    asksUnnamed: 'Jemand ohne Namen bittet um Ihren ungenutzten Computer.',
    purpose: 'Der Zweck:',
    nothing: 'Nichts läuft, wenn Sie nicht zustimmen.',
    here: 'Auf diesem Computer',
    hereNote: 'Unter Regeln können Sie das ändern',
    processors: (total: number, away: number, here: number) =>
      `Bis zu ${count(away)} von ${several(total, 'Prozessor', 'Prozessoren')}, während Sie weg sind${here > 0 ? `, und bis zu ${count(here)}, während Sie da sind` : ''}.`,
    atMost: 'Höchstens erlaubt',
    less: 'Sie können weniger erlauben',
    until: 'Bis',
    untilNote: 'Dann endet es von selbst',
    renewals: 'Verlängerungen',
    renewalsNote: 'Jede braucht Ihren Klick',
    none: 'keine',
    times: (value: number) => several(value, 'Mal', 'Mal'),
    anybody: 'jedes',
    atLeast: (value: number) => `${count(value * 100)} von 100`,
    asked: (value: string) => `Erbeten war: ${value}`,
    work: 'Welche Arbeit',
    learn: 'Was andere erfahren',
    data: {
      task: 'Sie bekommen die Ergebnisse und Zwischenstände der Aufgaben.',
      machine: 'Sie erfahren, womit dieser Computer rechnet und wie viel Speicher er hat.',
      personal: 'Sie dürfen Daten über Personen verarbeiten.',
    },
    address: 'Sie und andere Freiwillige sehen Ihre IP-Adresse.',
    conduct:
      'Sie dürfen anderen sagen, wie zuverlässig dieser Computer rechnet, und auch falsche Ergebnisse melden.',
    files: {
      contained: 'Die Arbeit sieht keine Ihrer Dateien.',
      process:
        'Nur die JavaScript-Maschine hält die Arbeit von Ihren Dateien fern: Stimmen Sie nur zu, wenn Sie den Fragenden vertrauen.',
    },
    who: 'Wer ist das?',
    signed:
      'Askee hat die Unterschrift geprüft: Diese Worte sind vom Besitzer dieses Schlüssels, und niemand hat sie verändert.',
    unverified:
      'Askee weiß nicht, wer das ist. Niemand bürgt für den Namen. Wenn Sie die Einladung nicht persönlich oder von deren Website haben, lehnen Sie ab.',
    domain: (domain: string) => `Sie sagen, dass ${domain} ihnen gehört. Noch bestätigt das nichts.`,
    confirmed: (domain: string) => `Die Website von ${domain} bestätigt, dass das von dort kommt.`,
    askDomain: (domain: string) => `${domain} fragen`,
    denied: (domain: string) => `${domain} bestätigt es nicht. Lehnen Sie ab, wenn Sie das erwartet haben.`,
    key: 'Schlüssel',
    terms: 'Alle Bedingungen',
    termsNote:
      'Das ist genau der Text, dem Sie zustimmen (auf Englisch). Ihre Zusage trägt seinen Fingerabdruck:',
    later: 'Wie beende ich es später?',
    laterNote:
      'Drücken Sie in diesem Fenster auf Anhalten. Für immer beenden Sie die Zusage unter Zusagen mit Beenden. Laufende Arbeit wird sofort von diesem Computer gelöscht.',
    decline: 'Ablehnen',
    agree: 'Zustimmen',
    try: '10 Minuten ausprobieren',
    changes: 'Was neu ist gegenüber Ihrer letzten Zusage',
    beside: 'Ihre letzte Zusage gilt daneben weiter, bis Sie sie beenden.',
    before: 'Vorher',
    after: 'Jetzt',
    wider: 'Sie dürfen mehr',
    again: 'Öffnen Sie die Einladung noch einmal, um sie zu lesen.',
    againWhy: 'Askee zeigt ihre Worte erst, wenn die Unterschrift geprüft ist.',
    nothingLeft: 'Sie haben keine Art von Arbeit übrig gelassen. Wählen Sie eine, oder lehnen Sie ab.',
  },
  terms: {
    term: 'Bedingung',
    names: {
      kinds: 'Art der Arbeit',
      purpose: 'Zweck',
      data: 'Daten',
      lifetime_ms: 'Dauer',
      max_renewals: 'Verlängerungen',
      user_activity_yield: 'Arbeit macht Ihnen Platz',
      resource_monitoring: 'Askee sieht, wie beschäftigt der Computer ist',
      audit_logging: 'Was getan wird, wird aufgeschrieben',
    } as Record<string, string>,
    values: {
      true: 'ja',
      false: 'nein',
      'ml-training': 'Training von Modellen',
      'data-processing': 'Verarbeitung von Daten',
      'scientific-compute': 'Wissenschaftliches Rechnen',
      task: 'Ergebnisse',
      machine: 'Rechenwerk und Speichergröße',
      personal: 'Daten über Personen',
    } as Record<string, string>,
  },
}
