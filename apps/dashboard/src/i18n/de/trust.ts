import type { trustMessages as english } from '../en/trust.ts'
import { createFormatters } from '../formats.ts'

const { count, moment, several } = createFormatters('de')

export const trustMessages: typeof english = {
  title: 'Wer für Sie gerechnet hat',
  note: 'Was Ihre eigenen Kampagnen gesehen haben. Was andere sagen, zählt ein wenig.',
  results: (right: number, wrong: number) => `${count(right)} richtig, ${count(wrong)} falsch`,
  zones: {
    trusted: 'vertraut',
    monitored: 'auf Probe',
    quarantined: 'bekommt keine Arbeit',
    isolated: 'bekommt keine Arbeit',
  },
  say: {
    trusted: 'Dieser Computer hat Ihnen lange richtige Ergebnisse geliefert.',
    monitored: 'Dieser Computer bekommt Arbeit von Ihnen und ist auf Probe.',
    quarantined: 'Dieser Computer hat ein falsches Ergebnis geliefert.',
    isolated: 'Dieser Computer hat sich selbst widersprochen.',
  },
  until: (at: number) =>
    `Er bekommt bis ${moment(at)} keine neue Arbeit von Ihnen. Danach ist er wieder auf Probe.`,
  audits: (passed: number, required: number) =>
    `Nach ${count(required)} Prüfungen bekommt er wieder Arbeit. ${count(passed)} hat er bestanden.`,
  unknown: 'Dieser Computer hat noch keine Aufgabe für Sie beendet.',
  more: (others: number) => `und ${count(others)} weitere`,
  noted: 'Was Sie über ihn wissen',
  seen: {
    right: 'Richtige Ergebnisse',
    wrong: 'Falsche Ergebnisse',
    finished: 'Aufgaben beendet',
    late: 'Zu spät',
    absent: 'War nicht da',
    declined: 'Hatte keine Zeit',
  },
  heard: 'Andere sahen',
  proof: 'Ein Beweis',
  signed: 'zwei Dokumente mit seiner Unterschrift',
  history: 'Was geschah',
  id: 'Seine Kennung',
  causes: {
    'first-seen': 'Er hat zum ersten Mal für Sie gerechnet.',
    'right-results': 'Seine Ergebnisse waren lange richtig: von da an wurde ihm vertraut.',
    time: 'Was Sie gesehen hatten, war zu lange her, um zu zählen: Er war wieder auf Probe.',
    'wrong-result': 'Er hat ein falsches Ergebnis geliefert.',
    'broken-commitment': 'Er hat zwei Dinge unterschrieben, die einander widersprechen.',
    'unlike-itself': 'Jemand anderes sprach mit seinen Schlüsseln, oder er hatte seine Dateien verloren.',
    accepted: 'Sie sagten, dass er es selbst ist. Er bekommt wieder Arbeit.',
    pardoned: 'Wer ihm widersprochen hatte, lieferte selbst falsche Ergebnisse. Er bekommt wieder Arbeit.',
    notice: 'Ein Projekt, dem Sie folgen, hat diesen Computer ausgeschlossen.',
    'notice-ended': 'Die Meldung über ihn gilt nicht mehr.',
    'audits-passed': 'Er hat Ihre Prüfungen bestanden und bekommt wieder Arbeit.',
    behavior: 'Seine Nachrichten waren lange ungewöhnlich.',
    telemetry: 'Seine Telemetrie war lange ungewöhnlich.',
  } as Record<string, string>,
  against: (others: number) =>
    others === 0
      ? 'Ihr Computer hat die Aufgabe nachgerechnet und ein anderes Ergebnis erhalten.'
      : `${several(others, 'anderer hatte', 'andere hatten')} ein anderes Ergebnis.`,
  input: (index: number, purpose: string) => `Eingabe ${count(index)} von ${purpose}.`,
}
