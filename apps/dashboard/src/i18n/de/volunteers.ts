import type { volunteerListMessages as english } from '../en/volunteers.ts'
import { createFormatters } from '../formats.ts'

const { count, several } = createFormatters('de')

export const volunteerListMessages: typeof english = {
  say: (volunteers: number) =>
    `${several(volunteers, 'Computer hat', 'Computer haben')} Ihnen Hilfe angeboten.`,
  nobody: 'Noch hat niemand Hilfe angeboten.',
  nobodyBecause: 'Freiwillige erscheinen hier, sobald eine Kampagne läuft.',
  together: 'Zusammen',
  cpus: ['Prozessoren mit einer Aufgabe', 'Von denen, die verbundene Freiwillige anbieten.'],
  busy: (busy: number, all: number) => `${count(busy)} von ${count(all)}`,
  time: ['Gespendete Zeit', 'Wie lange jeder Prozessor eine Aufgabe von Ihnen hatte, zusammengezählt.'],
  now: 'Was sie gerade tun',
  states: {
    working: ['Arbeitet', 'Sie haben Aufgaben von Ihnen.'],
    'in-use': ['In Gebrauch', 'Ihre Besitzer benutzen sie, darum sind die Aufgaben angehalten.'],
    paused: ['Pausiert', 'Von ihren Besitzern oder durch deren Regeln.'],
    'no-task': ['Keine Aufgabe', 'Die Computer sind bereit, aber es gibt keine Aufgabe für sie.'],
    backoff: ['Wartet kurz', 'Sie haben eine Aufgabe verloren und bekommen binnen einer Minute eine neue.'],
    'consent-ending': ['Einwilligung endet bald', 'Sie endet, bevor eine Aufgabe fertig wäre.'],
    'low-disk': ['Zu wenig Platz', 'Die Einwilligung erlaubt weniger, als eine Aufgabe braucht.'],
    'low-reputation': ['Zu wenig Ansehen', 'Ihre Kampagne verlangt mehr.'],
    'no-claims': [
      'Software nicht bestätigt',
      'Ihre Kampagne verlangt eine signierte Angabe zu Sandbox und Version.',
    ],
    excluded: [
      'Ausgeschlossen',
      'Sie lieferten ein falsches Ergebnis, oder jemand anderes benutzte ihre Schlüssel.',
    ],
    'no-offer': ['Kein Angebot', 'Verbunden, aber ohne Angebot für eine laufende Kampagne.'],
    'consent-ended': ['Einwilligung beendet', 'Sie ist abgelaufen oder wurde widerrufen.'],
    offline: ['Offline', 'Nicht mit diesem Computer verbunden.'],
  },
  list: 'Jeder Computer',
  search: 'Nach Kennung suchen',
  show: 'Zeigen',
  all: 'Alle',
  order: 'Reihenfolge',
  sorts: {
    hours: 'Meiste Zeit zuerst',
    cpus: 'Meiste Prozessoren zuerst',
    seen: 'Zuletzt gesehene zuerst',
    state: 'Arbeitende zuerst',
  },
  columns: { node: 'Kennung', state: 'Jetzt', cpus: 'Prozessoren', time: 'Zeit', seen: 'Zuletzt gesehen' },
  noMatch: 'Kein Computer passt dazu.',
  position: (first: number, last: number, all: number) =>
    `${count(first)} bis ${count(last)} von ${count(all)}`,
  previous: 'Zurück',
  next: 'Weiter',
}
