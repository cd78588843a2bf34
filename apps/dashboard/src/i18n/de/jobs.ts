import type { jobMessages as english } from '../en/jobs.ts'
import { createFormatters } from '../formats.ts'

const { count, several } = createFormatters('de')

export const jobMessages: typeof english = {
  say: 'Starten Sie einen Auftrag.',
  because: 'Freiwillige führen Ihr Programm für jede Eingabe einmal aus.',
  roles: {
    program: { title: 'Programm', hint: 'Ein Python-Skript (.py) oder ein WASI-Programm (.wasm)' },
    inputs: { title: 'Eingaben', hint: 'Eine Aufgabe je Datei' },
    shared: { title: 'Gemeinsame Dateien', hint: 'Optional: Daten und Module, die jede Aufgabe liest' },
  },
  choose: { file: 'Datei wählen', files: 'Dateien wählen', folder: 'Ordner wählen' },
  files: (files, size) => `${several(files, 'Datei', 'Dateien')}, ${size}`,
  remove: 'Entfernen',
  args: 'Argumente',
  argsHint: '{} steht für die Eingabedatei. Sonst liest das Programm die Eingabe von der Standardeingabe.',
  purpose: 'Zweck',
  noInvitation: 'Freiwillige rechnen nur für den Zweck einer Einladung.',
  invite: 'Freiwillige einladen',
  agreement: 'Prüfung',
  agreements: [
    'Einem Computer vertrauen',
    'Zwei Computer müssen übereinstimmen',
    'Drei Computer müssen übereinstimmen',
  ],
  trialInput: 'Eingabe zum Testen',
  start: (tasks) => `${several(tasks, 'Aufgabe', 'Aufgaben')} starten`,
  try: 'Auf diesem Computer testen',
  cancel: 'Abbrechen',
  visible: 'Freiwillige können alle diese Dateien lesen. Beim Testen wird nichts gesendet.',
  copying: (done, all) => `Datei ${count(done + 1)} von ${count(all)} wird kopiert.`,
  trying: 'Es läuft auf diesem Computer, in derselben Sandbox wie bei den Freiwilligen.',
  python: 'Beim ersten Mal lädt Askee Python herunter und bereitet es vor. Das kann Minuten dauern.',
  preparing: 'Der Auftrag wird vorbereitet.',
  notStarted: 'Der Auftrag konnte nicht starten.',
  worked: 'Auf diesem Computer funktioniert es.',
  failed: 'Auf diesem Computer ist es gescheitert.',
  output: 'Ausgabe',
  created: 'Erzeugte Dateien',
  log: 'Meldungen',
  saveErrors: 'Fehlerausgabe sichern',
  resume: 'Übrige Aufgaben starten',
  end: 'Auftrag beenden',
  delete: 'Auftrag löschen',
  confirmDelete: (name) =>
    `${name} mit Askees Kopie der Dateien und Ergebnisse löschen? Ihre eigenen Dateien und gesicherte Ergebnisse bleiben.`,
  split: 'Teilen Sie die Eingabe in kleinere Dateien.',
  tryAgain: 'Testen Sie diese Eingabe unter „Neuer Auftrag“ auf diesem Computer.',
  faults: {
    'job/no-program': ['Es ist kein Programm gewählt.', 'Wählen Sie eine .py- oder .wasm-Datei.'],
    'job/quote': ['In den Argumenten ist ein Anführungszeichen offen.', 'Schließen oder entfernen Sie es.'],
    'job/no-invitation': [
      'Es gibt noch keine Einladung.',
      'Laden Sie zuerst Freiwillige ein. Ihre Auswahl hier bleibt erhalten.',
    ],
    'job/changed': ['Diese Datei wurde nach der Auswahl geändert oder verschoben. Wählen Sie sie erneut:'],
  },
}
