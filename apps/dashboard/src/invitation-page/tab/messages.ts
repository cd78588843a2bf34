import { count, language } from '../../i18n/index.ts'

/** A headline and its explanation. */
export type Notice = readonly [say: string, because: string]
const notice = (say: string, because: string): Notice => [say, because]

const en = {
  offer: 'Without installing anything',
  help: 'Help in this tab',
  offerNote: 'Your browser computes while this page is open. You read the terms first.',
  readFirst: 'Read the terms, and decide at the end of this page.',
  processors: 'Processors',
  outOf: (part: number, whole: number) => `${count(part)} of ${count(whole)}`,
  caveats: [
    'A tab cannot notice you or other programs. It keeps working, and your device may get warm or slow.',
    'It pauses on battery and on mobile data only if your browser reports them. Firefox does not.',
    'You trust the script of this website: it holds your consent and enforces the limits. Your browser keeps it from your files.',
    'This browser stores a key, your consent and the work. Closing the tab pauses; opening this page again continues.',
  ],
  agree: 'Agree and start',
  stop: 'Stop and erase',
  retry: 'Try again',
  back: 'Back to the invitation',
  anyway: 'Work anyway',
  download: (size: string) => `Download ${size}`,
  keepAwake: 'Keep the screen on',
  work: 'The work',
  task: (number: number) => `Task ${count(number)}`,
  running: 'running',
  campaign: 'Tasks done by all volunteers',
  gave: 'What you gave',
  completed: 'Finished tasks',
  time: 'Computing time',
  app: 'Help every night',
  appNote: 'The Askee app works while you are away from your computer, and gives way when you come back.',
  leftovers: 'This browser still has data from helping earlier.',
  working: (name: string) => notice(`This tab is computing for ${name}.`, 'Leave it open.'),
  asksDownload: (size: string) =>
    notice(`The work needs a download of ${size}.`, 'This tab waits until you allow it.'),
  notices: {
    starting: notice('Getting ready.', 'Askee checks that this browser computes correctly.'),
    connecting: notice('Connecting to the project.', 'If its computer is off, this tab keeps trying.'),
    waiting: notice('Waiting for work.', 'The project has no task for this tab now.'),
    fetching: notice('Preparing a task.', 'The program and its data are being downloaded.'),
    tooLarge: notice(
      'The program is too large for this tab.',
      'Fewer processors leave more memory for it, and the app has more.',
    ),
    battery: notice('Paused on battery.', 'Work continues when you plug in.'),
    metered: notice('Paused on a metered connection.', 'Work continues on another network.'),
    elsewhere: notice('Another tab is already helping.', 'This one takes over when you close it.'),
    erasing: notice('Stopping.', 'The data is being erased.'),
    erased: notice('Stopped and erased.', 'Thank you for helping.'),
    failed: notice('This tab stopped working.', 'Check your connection and free disk space.'),
  },
  failures: {
    'tab/engine': notice(
      'This browser computes slightly differently.',
      'Nothing is wrong with your device, but results must match exactly, so it gets no tasks. Try Chrome, Edge or Firefox on a computer or on Android.',
    ),
    'tab/unsupported': notice(
      'This browser cannot help here.',
      'Open the page in a current Chrome, Edge or Firefox.',
    ),
    'tab/storage': notice(
      'This window cannot store the work.',
      'Open the page in a window that is not private.',
    ),
    'tab/expired': notice('Your consent has ended.', 'Thank you for helping.'),
    'invitation/unknown': notice('This invitation was withdrawn.', 'Ask its sender for a new one.'),
  } as Readonly<Record<string, Notice>>,
}

const de: typeof en = {
  offer: 'Ohne Installation',
  help: 'In diesem Tab helfen',
  offerNote: 'Ihr Browser rechnet, solange diese Seite offen ist. Zuerst lesen Sie die Bedingungen.',
  readFirst: 'Lesen Sie die Bedingungen und entscheiden Sie am Ende dieser Seite.',
  processors: 'Prozessoren',
  outOf: (part, whole) => `${count(part)} von ${count(whole)}`,
  caveats: [
    'Ein Tab bemerkt weder Sie noch andere Programme. Er rechnet weiter, und Ihr Gerät kann warm oder langsam werden.',
    'Bei Akkubetrieb und mobilen Daten pausiert er nur, wenn Ihr Browser sie meldet. Firefox tut das nicht.',
    'Sie vertrauen dem Skript dieser Website: Es verwahrt Ihre Zustimmung und hält die Grenzen ein. Ihr Browser hält es von Ihren Dateien fern.',
    'Dieser Browser speichert einen Schlüssel, Ihre Zustimmung und die Arbeit. Schließen pausiert; beim nächsten Öffnen geht es weiter.',
  ],
  agree: 'Zustimmen und starten',
  stop: 'Beenden und löschen',
  retry: 'Erneut versuchen',
  back: 'Zurück zur Einladung',
  anyway: 'Trotzdem rechnen',
  download: (size) => `${size} herunterladen`,
  keepAwake: 'Bildschirm eingeschaltet lassen',
  work: 'Die Arbeit',
  task: (number) => `Aufgabe ${count(number)}`,
  running: 'läuft',
  campaign: 'Von allen erledigte Aufgaben',
  gave: 'Ihr Beitrag',
  completed: 'Erledigte Aufgaben',
  time: 'Rechenzeit',
  app: 'Jede Nacht helfen',
  appNote:
    'Die Askee-App rechnet, während Sie nicht am Computer sind, und macht Platz, wenn Sie zurückkommen.',
  leftovers: 'Dieser Browser hat noch Daten von Ihrer früheren Hilfe.',
  working: (name) => [`Dieser Tab rechnet für ${name}.`, 'Lassen Sie ihn offen.'],
  asksDownload: (size) => [
    `Die Arbeit braucht einen Download von ${size}.`,
    'Dieser Tab wartet auf Ihre Erlaubnis.',
  ],
  notices: {
    starting: ['Gleich geht es los.', 'Askee prüft, ob dieser Browser richtig rechnet.'],
    connecting: [
      'Verbindung zum Projekt wird aufgebaut.',
      'Ist dessen Computer aus, versucht es dieser Tab weiter.',
    ],
    waiting: ['Warten auf Arbeit.', 'Das Projekt hat gerade keine Aufgabe für diesen Tab.'],
    fetching: ['Eine Aufgabe wird vorbereitet.', 'Programm und Daten werden geladen.'],
    tooLarge: [
      'Das Programm ist zu groß für diesen Tab.',
      'Mit weniger Prozessoren oder in der App bleibt mehr Speicher dafür.',
    ],
    battery: ['Pause im Akkubetrieb.', 'Am Ladekabel geht es weiter.'],
    metered: ['Pause bei getakteter Verbindung.', 'In einem anderen Netz geht es weiter.'],
    elsewhere: ['Ein anderer Tab hilft schon.', 'Dieser übernimmt, wenn Sie ihn schließen.'],
    erasing: ['Wird beendet.', 'Die Daten werden gelöscht.'],
    erased: ['Beendet und gelöscht.', 'Danke für Ihre Hilfe.'],
    failed: ['Dieser Tab rechnet nicht mehr.', 'Prüfen Sie Verbindung und freien Speicherplatz.'],
  },
  failures: {
    'tab/engine': [
      'Dieser Browser rechnet etwas anders.',
      'Ihr Gerät ist in Ordnung, aber Ergebnisse müssen genau übereinstimmen. Darum bekommt es keine Aufgaben. Versuchen Sie Chrome, Edge oder Firefox am Computer oder unter Android.',
    ],
    'tab/unsupported': [
      'Dieser Browser kann hier nicht helfen.',
      'Öffnen Sie die Seite in einem aktuellen Chrome, Edge oder Firefox.',
    ],
    'tab/storage': [
      'Dieses Fenster kann die Arbeit nicht speichern.',
      'Öffnen Sie die Seite in einem nicht privaten Fenster.',
    ],
    'tab/expired': ['Ihre Zustimmung ist beendet.', 'Danke für Ihre Hilfe.'],
    'invitation/unknown': [
      'Diese Einladung wurde zurückgezogen.',
      'Bitten Sie die Einladenden um eine neue.',
    ],
  },
}

export const tabMessages = language === 'de' ? de : en
