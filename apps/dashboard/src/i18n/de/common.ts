import type { commonMessages as english } from '../en/common.ts'
import { createFormatters } from '../formats.ts'
import { sanitizeForQuoting } from '../sanitize.ts'

const { moment } = createFormatters('de')

export const commonMessages: typeof english = {
  quoted: (text: string) => `„${sanitizeForQuoting(text)}“`,
  menu: 'Menü',
  close: 'Schließen',
  skip: 'Zum Inhalt',
  screens: 'Ansichten',
  loading: 'Askee wird gefragt.',
  failed: 'Das ging nicht.',
  nav: {
    help: 'Sie helfen',
    ask: 'Sie fragen',
    machine: 'Dieser Computer',
    now: 'Jetzt',
    why: 'Warum nicht',
    rules: 'Regeln',
    join: 'Mitmachen',
    consents: 'Zusagen',
    impact: 'Wirkung',
    'new-job': 'Neuer Auftrag',
    campaigns: 'Kampagnen',
    volunteers: 'Freiwillige',
    invite: 'Einladen',
    simulation: 'Simulation',
    network: 'Netz',
    audit: 'Protokoll',
    diagnostics: 'Diagnose',
    settings: 'Einstellungen',
  },
  gone: {
    say: (since: number) => `Askee antwortet seit ${moment(since)} nicht.`,
    because:
      'Wenn es beendet ist, läuft auf diesem Computer nichts. Dieses Fenster sucht es alle 3 Sekunden.',
    start: 'Zum Starten öffnen Sie Askee wieder, oder geben Sie ein:',
  },
  login: {
    say: 'Dieses Fenster ist nicht verbunden.',
    because: 'Nur Sie dürfen es öffnen. Öffnen Sie es über das Symbol von Askee, oder geben Sie ein:',
  },
  kinds: {
    'ml-training': 'Training von Modellen',
    'data-processing': 'Verarbeitung von Daten',
    'scientific-compute': 'Wissenschaftliches Rechnen',
  },
  reasons: {
    'safety/hot': 'Der Prozessor ist zu heiß.',
    'safety/felt-late': 'Andere Programme kommen verspätet an die Reihe. Darum arbeitet er weniger.',
    'safety/felt-memory': 'Andere Programme warten auf Speicher. Darum arbeitet er weniger.',
    'person/run-anyway': 'Sie lassen es trotzdem rechnen.',
    'rules/looking': 'Er sieht nach, ob Sie ihn benutzen.',
    'rules/hours': 'Es ist nicht seine Zeit.',
    'rules/user-active': 'Sie benutzen ihn.',
    'rules/touched': 'Sie haben ihn gerade benutzt.',
    'rules/input-unknown': 'Askee kann nicht erkennen, ob Sie ihn benutzen.',
    'rules/only-while-here': 'Ihre Regeln erlauben Arbeit nur, während Sie da sind.',
    'rules/program': 'Ein Programm läuft, neben dem Sie nichts anderes wollen.',
    'rules/battery-low': 'Der Akku ist schwach.',
    'rules/traffic-cap': 'Ihr Datenvolumen für diesen Monat ist aufgebraucht.',
    'rules/metered': 'Das Netz kostet nach Verbrauch.',
    'rules/processor-busy': 'Andere Programme brauchen den Prozessor.',
    'rules/network-busy': 'Andere Programme brauchen das Netz.',
    'rules/memory-full': 'Andere Programme brauchen den Speicher.',
    'rules/away': 'Sie sind nicht da.',
    'rules/beside-you': 'Ihre Regeln erlauben ein wenig Arbeit neben Ihnen.',
    'work/running': 'Jemand, dem Sie es erlaubt haben, hat Arbeit.',
    'work/uncovered':
      'Die Arbeit braucht mehr, als Sie erlauben, oder hat einen anderen Zweck. Um mehr zu erlauben, öffnen Sie die Einladung noch einmal.',
    'work/requester-away': 'Niemand, dem Sie es erlaubt haben, ist gerade zu erreichen.',
    'work/reputation':
      'Ihre Zusage verlangt mehr Ansehen, als das Projekt hier hat. Öffnen Sie die Einladung noch einmal, um ohne diese Bedingung zuzustimmen.',
    'work/requester-isolated':
      'Ein Projekt, dem Sie es erlaubt haben, hat nachweislich Falsches unterschrieben und bekommt keine Rechenzeit.',
    'consent/expired': 'Ihre Zusage ist abgelaufen. Um weiter zu helfen, öffnen Sie eine neue Einladung.',
    'consent/suspended': 'Ihre Zusagen sind ausgesetzt.',
    'stop/restart': 'Er startet neu, sobald das Laufende fertig ist.',
    'stop/paranoid': 'Er spricht mit niemandem außer in Notfällen.',
    'consent/none': 'Sie haben keiner Bitte zugestimmt.',
    'person/paused': 'Sie haben es angehalten.',
    'person/finishing': 'Sie haben gesagt, dass es zu Ende rechnen und anhalten soll.',
    'person/finished': 'Sie haben gesagt, dass es zu Ende rechnen und anhalten soll.',
    'safety/log-held':
      'Sein Protokoll passt nicht zu dem, was andere davon gesehen haben. Sehen Sie im Protokoll nach.',
    'work/none': 'Niemand, dem Sie es erlaubt haben, hat gerade Arbeit.',
  } as Record<string, string>,
}
