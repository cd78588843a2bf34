import type { ConfidenceView } from '@askee/client'
import type { researcherMessages as english } from '../en/researcher.ts'
import { createFormatters } from '../formats.ts'

const { count, day, several } = createFormatters('de')

export const researcherMessages: typeof english = {
  campaigns: {
    say: (running: number) =>
      running === 0
        ? 'Sie bitten gerade niemanden um Hilfe.'
        : `${several(running, 'Kampagne läuft', 'Kampagnen laufen')}.`,
    because:
      'Eine Kampagne ist ein Programm mit seinen Eingaben. Freiwillige rechnen, und gleiche Antworten gelten.',
    state: {
      running: 'läuft',
      held: 'angehalten',
      finished: 'fertig',
      expired: 'Zeit abgelaufen',
      cancelled: 'von Ihnen beendet',
      failed: 'mit Fehlern beendet',
      undecided: 'ohne Ergebnisse beendet',
      unsent: 'konnte nicht starten',
    },
    failedCount: (tasks: number) => `${count(tasks)} fehlgeschlagen`,
    stalled: {
      'disk-full': 'Datenträger voll',
      'disk-error': 'Datenträger nicht beschreibbar',
      'storage-limit': 'Speichergrenze erreicht',
      'no-volunteers': 'keine Freiwilligen',
      'few-volunteers': 'zu wenige Freiwillige',
      'volunteers-paused': 'Freiwillige pausieren',
    },
    waitsForSpace: (cause: string) =>
      `Ergebnisse können nicht gespeichert werden: ${cause}. Löschen Sie beendete Aufträge, dann geht es weiter.`,
    queue: {
      hold: 'Anhalten',
      release: 'Freigeben',
      isHeld: 'Sie ist angehalten. Begonnene Aufgaben laufen zu Ende, neue beginnen nicht.',
      priority: 'Priorität',
      high: 'hoch',
      normal: 'normal',
      low: 'niedrig',
      withPriority: (level: string) => `Priorität ${level}`,
      left: (time: string) => `noch etwa ${time}`,
    },
    lost: {
      title: 'Verlorene Arbeit',
      progress: (times: number, time: string) =>
        `${several(times, 'Unterbrechung hat', 'Unterbrechungen haben')} ${time} Rechenzeit gekostet. Diese Arbeit wird wiederholt und gilt nicht als Fehler.`,
      checkpoints: (failed: number, code: string) =>
        `${several(failed, 'Zwischenstand wurde', 'Zwischenstände wurden')} nicht gesichert (${code}). Eine Unterbrechung kostet daher mehr Arbeit.`,
    },
    finished: 'Fertige Aufgaben',
    done: (name: string, percent: number) => `${name} ist zu ${count(percent)} % fertig.`,
    left: (time: string) => `Beim jetzigen Tempo dauert es noch etwa ${time}.`,
    noPace: 'Wie lange es dauert, zeigt sich mit den ersten Ergebnissen.',
    over: {
      finished: 'Alle Aufgaben sind entschieden.',
      expired: 'Die Zeit ist abgelaufen.',
      cancelled: 'Sie haben sie beendet. Was bestätigt war, bleibt.',
    },
    waits:
      'Kein Freiwilliger kann gerade helfen. Vielleicht sind sie offline oder pausieren. Mit einer Einladung finden Sie weitere.',
    waitsForConsent:
      'Niemand kann gerade helfen, und einige Zusageen sind beendet. Verteilen Sie eine neue Einladung.',
    waitsForPaused: 'Ihre Freiwilligen pausieren oder nutzen ihre Computer. Danach geht die Arbeit weiter.',
    waitsForMore: (more: number) =>
      `Es ${more === 1 ? 'fehlt' : 'fehlen'} noch ${several(more, 'Computer', 'Computer')}.`,
    auditing: 'Die letzten Ergebnisse werden geprüft.',
    reading: 'Askee sucht in den Ergebnissen noch nach Fehlern.',
    throughput: 'Ergebnisse im Verlauf',
    peak: (results: number, interval: string) => `Höchstens ${count(results)} je ${interval}`,
    verification: 'Prüfung',
    confidence: ({ audited, results, lies, recomputed, wrongAtMost, refereed }: ConfidenceView) => {
      const done = `Stichproben: ${count(audited)} von ${count(results)}. Falsche Antworten: ${count(lies)}. Neu berechnet: ${count(recomputed)}.`
      const wrong = `höchstens ${several(wrongAtMost, 'Ergebnis', 'Ergebnisse')} falsch`
      if (wrongAtMost === 0 && refereed >= results) return `${done} Kein Ergebnis kann falsch sein.`
      return wrongAtMost >= results - refereed
        ? `${done} Das sind zu wenige Stichproben, um eine Obergrenze für falsche Ergebnisse anzugeben.`
        : `${done} Mit 95 % Sicherheit sind ${wrong}, selbst wenn sich die Hälfte der Freiwilligen abspricht.`
    },
    saveAgain: (results: number) =>
      `${several(results, 'Ergebnis wurde', 'Ergebnisse wurden')} berichtigt oder zurückgezogen. Falls Sie schon gesichert haben, sichern Sie erneut.`,
    list: {
      title: 'Aufgaben',
      filter: 'Gezeigte Aufgaben',
      corrected: 'Berichtigt',
      none: 'Es gibt keine solche Aufgabe.',
      more: (next: number, all: number) =>
        `${count(next)}${next < all ? ` von ${count(all)}` : ''} weitere zeigen`,
      wasCorrected: 'falsches Ergebnis berichtigt',
      wasWithdrawn: 'falsches Ergebnis zurückgezogen',
      provisional: 'vorläufiges Ergebnis',
    },
    idle: {
      none: 'Niemand hat geantwortet. Die Freiwilligen sind offline, oder ihre Zusage deckt diese Arbeit nicht.',
      few: (needed: number) => `Jede Aufgabe braucht ${count(needed)}. Mit der Einladung finden Sie weitere.`,
      handedOut: 'Alle Aufgaben sind verteilt, darum haben einige nichts zu tun.',
      frozen: 'Ihre Aufgaben laufen weiter, sobald der Computer wieder frei ist.',
      limited: 'Sie erlauben weniger Speicher oder Zeit, als eine übrige Aufgabe braucht.',
      paused: 'Von Hand, oder durch Regeln wie Zeiten und Akku.',
      unconsented: 'Sie lässt sich verlängern oder mit einer neuen Einladung erteilen.',
      gone: 'Ausgeschaltet, im Ruhezustand oder ohne Verbindung.',
      accused: 'Sie erhalten keine Aufgaben dieser Kampagne mehr.',
      ending: 'Sie endet, bevor eine Aufgabe fertig wäre, lässt sich aber verlängern.',
      cramped: 'Das Programm und seine Dateien passen nicht.',
      disreputable: 'Unter dem Minimum, das die Kampagne verlangt.',
      unattested: 'Die Kampagne verlangt diese Version von Askee und ihre Sandbox.',
    },
    failures: {
      exit: (code: string) => `Das Programm endete mit dem Exit-Code ${code}`,
      stderr: (task: string) => `Fehlerausgabe von ${task}`,
      title: 'Gescheiterte Aufgaben',
      total: (tasks: number) => `${several(tasks, 'Aufgabe ist', 'Aufgaben sind')} gescheitert.`,
      tasks: (numbers: readonly (number | string)[], all: number) =>
        `${all === 1 ? 'Aufgabe' : 'Aufgaben'} ${numbers.join(', ')}${all > numbers.length ? ` und ${count(all - numbers.length)} weitere` : ''}.`,
      used: (time: string) => `Abgebrochen nach ${time} Prozessorzeit.`,
      retried: 'Ein weiterer Versuch steht aus.',
      causes: {
        time: [
          'Zeit überschritten',
          'Teilen Sie die Eingabe, oder starten Sie mit einer höheren Grenze neu:',
        ],
        memory: [
          'Zu wenig Speicher',
          'Teilen Sie die Eingabe, oder starten Sie mit einer höheren Grenze neu:',
        ],
        'volunteer-time': [
          'Die Freiwilligen erlauben zu wenig Zeit',
          'Teilen Sie die Eingabe, oder laden Sie Freiwillige ein, die längere Aufgaben erlauben.',
        ],
        'volunteer-memory': [
          'Die Freiwilligen erlauben zu wenig Speicher',
          'Teilen Sie die Eingabe, oder laden Sie Freiwillige ein, die mehr Speicher erlauben.',
        ],
        output: ['Ausgabe zu groß', 'Teilen Sie die Eingabe, oder starten Sie mit einer höheren Grenze neu:'],
        trap: [
          'Das Programm ist abgestürzt oder hatte zu wenig Speicher',
          'Probieren Sie es auf diesem Computer:',
        ],
        module: [
          'Die Freiwilligen konnten das Programm nicht laden',
          'Probieren Sie es auf diesem Computer:',
        ],
        engine: [
          'Die Laufzeitumgebung der Freiwilligen ist ausgefallen',
          'Probieren Sie es auf diesem Computer:',
        ],
      },
    },
    save: (results: number) => `${several(results, 'Ergebnis', 'Ergebnisse')} sichern`,
    end: 'Kampagne beenden',
    states: {
      accepted: 'Bestätigt',
      running: 'In Arbeit',
      pending: 'Nicht begonnen',
      failed: 'Gescheitert',
      undecidable: 'Nicht entschieden',
    },
    notes: {
      accepted: 'Genug Computer fanden dasselbe Ergebnis',
      undecidable: 'Keine Antwort wurde oft genug gefunden',
      ended: 'Die Kampagne endete vorher',
      single: 'Je ein Computer fand das Ergebnis',
      trusted: 'Genug Computer fanden dasselbe Ergebnis, oder einer, der bei späteren Prüfungen richtig lag',
      checked: 'Das Prüfprogramm dieser Kampagne fand das Ergebnis richtig',
      provisional: (results: number) =>
        `${several(results, 'Ergebnis ist', 'Ergebnisse sind')} vorläufig: Je ein Computer fand es, seine nächsten Prüfungen entscheiden`,
    },
    all: 'Alle Aufgaben',
    volunteers: 'Freiwillige',
    ready: 'Bereit',
    frozen: 'Davon gerade in Benutzung',
    limited: 'Davon mit zu engen Grenzen für eine Aufgabe',
    paused: 'Pausiert',
    gone: 'Abwesend',
    unconsented: 'Zusage beendet',
    accused: 'Gaben falsche Antworten',
    ending: 'Ihre Zusage endet zu früh',
    cramped: 'Zu wenig Platte erlaubt',
    disreputable: 'Ansehen zu gering',
    unattested: 'Askee zu alt, oder Aufgaben nicht eingesperrt',
    task: (index: number) => `Aufgabe ${count(index + 1)}`,
  },
  invite: {
    say: 'Laden Sie Freiwillige ein.',
    because: 'Sie lesen Wort für Wort, was Sie hier schreiben, und entscheiden.',
    purpose: 'Wofür ist es?',
    purposeHint: 'Ein Satz. Nur Arbeit für diesen Zweck darf ihre Computer nutzen.',
    name: 'Wer sind Sie?',
    nameHint: 'Ein Name, den sie kennen',
    kinds: 'Welche Arbeit',
    create: 'Einladung erstellen',
    standing: 'Einladungen zum Verteilen',
    until: (at: number) => `Sie gilt bis ${day(at)}.`,
    reach: {
      network:
        'Nur Computer in Ihrem eigenen Netz können sie nutzen. Für andere starten Sie Askee mit --bootstrap und der Adresse eines Relays.',
      machine: 'Nur dieser Computer kann sie nutzen.',
    } as Record<string, string>,
    noRelay: 'Sie nennt kein Relay. Eine Firewall kann Freiwillige deshalb aussperren.',
    copy: 'Link kopieren',
    copied: 'Kopiert',
    save: 'Bild sichern',
    code: 'Code der Einladung',
    missingName: 'Schreiben Sie, wer Sie sind. Das lesen Freiwillige zuerst.',
    missing: 'Schreiben Sie, wofür es ist, und wählen Sie eine Art von Arbeit.',
  },
  simulation: {
    say: 'Probieren Sie Askee auf diesem Computer allein.',
    because: 'Hier starten mehrere echte Teilnehmer. Einige betrügen. Sonst macht niemand mit.',
    nodes: 'Computer',
    faulty: 'Betrüger',
    fault: 'Sie',
    faults: {
      liar: 'lügen',
      copier: 'schreiben ab',
      colluder: 'sprechen sich ab',
      crasher: 'stürzen ab',
      silent: 'verstummen',
      slow: 'sind langsam',
    },
    workload: 'Arbeit',
    everything: 'alles',
    run: 'Starten',
    stop: 'Anhalten',
    running: (accepted: number, planned: number) =>
      planned === 0
        ? 'Die Computer starten.'
        : `${count(accepted)} von ${several(planned, 'Aufgabe', 'Aufgaben')} bestätigt.`,
    found: (many: number) =>
      many === 0
        ? 'Niemand wurde beim Lügen ertappt.'
        : `${several(many, 'Computer hat', 'Computer haben')} gelogen und ${many === 1 ? 'wurde' : 'wurden'} ertappt.`,
    wrong: 'Ein falsches Ergebnis wurde angenommen.',
    right: 'Jedes angenommene Ergebnis stimmt: Dieser Computer hat es auch selbst ausgerechnet.',
    failed: 'Die Simulation endete ohne Urteil.',
    votes: 'Antworten',
    task: 'Aufgabe',
    answer: 'Ergebnis',
    states: { open: '', accepted: 'bestätigt', undecidable: 'nicht entschieden' },
    computing: 'rechnet',
    same: 'Antwort ist da',
    other: 'Antwort eines überführten Lügners',
    accused: 'Von den anderen beschuldigt',
    export: 'Bericht sichern',
  },
}
