import type { machineMessages as english } from '../en/machine.ts'
import { createFormatters } from '../formats.ts'

const { count, moment, several } = createFormatters('de')

export const machineMessages: typeof english = {
  network: {
    say: (peers: number) => `Dieser Computer ist mit ${several(peers, 'anderem', 'anderen')} verbunden.`,
    because: 'Sie sehen Ihre IP-Adresse.',
    alone: 'Er sucht andere.',
    id: 'Kennung dieses Computers',
    addresses: 'Adressen',
    peers: 'Verbunden',
    limit: (open: number, limit: number) => `${count(open)} von höchstens ${count(limit)}`,
    full: {
      say: (limit: number, refused: number, at: number) =>
        `Dieser Computer hält höchstens ${count(limit)} Verbindungen und hat andere ${count(refused)}-mal abgewiesen (zuletzt: ${moment(at)}).`,
      remedies: {
        option: 'Erhöhen Sie --max-connections, oder teilen Sie das Projekt auf mehrere Computer auf.',
        memory:
          'Der Arbeitsspeicher setzt die Grenze. Geben Sie Askee mehr Speicher, setzen Sie --max-connections, oder teilen Sie das Projekt auf mehrere Computer auf.',
        'file-descriptors':
          'Die Zahl offener Dateien setzt die Grenze. Erhöhen Sie sie (ulimit -n, LimitNOFILE), und starten Sie Askee neu.',
        default: 'Setzen Sie --max-connections höher, oder teilen Sie das Projekt auf mehrere Computer auf.',
      },
    },
    first: {
      title: 'Erste Gegenstellen',
      note: 'Aus Einladungen und vom Start von Askee',
      states: { connected: 'Verbunden.', connecting: 'Verbindet.', failed: 'Nicht erreichbar.' },
      remedies: {
        'name-not-found':
          'Prüfen Sie den Namen und Ihre Verbindung. Verlangt das Netz einen Proxy, setzen Sie HTTPS_PROXY.',
        'no-route':
          'Prüfen Sie die Adresse und Ihre Verbindung. Verlangt das Netz einen Proxy, setzen Sie HTTPS_PROXY. Auf einem Mac erlauben Sie Askee unter Systemeinstellungen > Datenschutz & Sicherheit > Lokales Netzwerk.',
        refused:
          'Prüfen Sie, ob Askee dort auf diesem Port läuft. Hinter einer Firewall brauchen Sie ein Relay auf Port 443.',
        timeout:
          'Der Computer ist aus, oder eine Firewall sperrt den Port. Dann brauchen Sie ein Relay auf Port 443, vielleicht auch HTTPS_PROXY.',
        'private-address': 'Wenn Sie dieser Adresse vertrauen, geben Sie sie mit --bootstrap an.',
        'unsupported-address':
          'Nehmen Sie eine Adresse wie /ip4/HOST/tcp/PORT/p2p/ID oder /dns4/NAME/tcp/443/tls/ws/p2p/ID.',
        certificate:
          'Prüfen Sie die Uhr dieses Computers, und sagen Sie es dem Betreiber des Relays. Prüft Ihr Netz TLS, nennen Sie sein Zertifikat in NODE_EXTRA_CA_CERTS.',
        'not-websocket':
          'Sagen Sie dem Betreiber des Relays: Askee läuft dort nicht, oder der Webserver leitet keine WebSockets weiter.',
        'not-askee': 'Prüfen Sie den Port, und ob danach /ws oder /tls/ws stehen muss.',
        'wrong-peer':
          'Dort antwortet jemand anderes. Bitten Sie um die aktuelle Adresse oder eine neue Einladung.',
        'not-at-relay':
          'Der Computer ist aus oder nutzt dieses Relay nicht mehr. Bitten Sie darum, Askee dort zu starten.',
        'proxy-setting':
          'Setzen Sie die Variable so: HTTPS_PROXY=http://proxy.example.org:3128. SOCKS geht nicht.',
        'proxy-unreachable': 'Berichtigen oder entfernen Sie HTTPS_PROXY, und starten Sie Askee neu.',
        'proxy-login':
          'Schreiben Sie die Anmeldung in die Variable: HTTPS_PROXY=http://NAME:PASSWORT@HOST:PORT.',
        'proxy-refused':
          'Die meisten Proxys erlauben nur Port 443. Bitten Sie um die Adresse eines Relays auf diesem Port.',
        'proxy-failed':
          'Prüfen Sie die Adresse, und ob Askee dort läuft. Liegt sie in Ihrem Netz, tragen Sie sie in NO_PROXY ein.',
        full: 'Der Computer dort hat keine Verbindung frei. Askee versucht es weiter. Bleibt es dabei, sagen Sie es seinem Betreiber.',
        busy: 'Gerade verbinden sich dort viele auf einmal. Askee versucht es gleich wieder.',
        other: 'Prüfen Sie die Adresse, und ob Askee dort läuft.',
      },
    },
  },
  audit: {
    say: {
      good: 'Das Protokoll ist unverändert, und andere Computer haben es gesehen.',
      unwitnessed: 'Nichts spricht gegen das Protokoll. Noch hat es kein anderer Computer gesehen.',
      held: 'Dieses Protokoll passt nicht zu dem, was andere davon gesehen haben.',
    },
    because: (entries: number) =>
      `${several(entries, 'Eintrag', 'Einträge')}: was auf diesem Computer getan wurde. Keiner lässt sich unbemerkt ändern.`,
    verify: 'Jetzt prüfen',
    verdict: {
      whole: 'Nichts wurde verändert.',
      unwitnessed: 'Nichts wurde gefunden. Kein anderer Computer konnte es bestätigen.',
      changed: 'Das Protokoll wurde verändert.',
    },
    newest: 'Neueste Einträge',
    actions: {
      'audit.began': 'Das Protokoll begann',
      'audit.verified': 'Das Protokoll wurde geprüft',
      'audit.exported': 'Das Protokoll wurde exportiert',
      'audit.purged': 'Alte Einträge wurden geleert',
      'audit.erased': 'Einträge wurden auf Verlangen geleert',
      'audit.alarm': 'Alarm',
      'key.published': 'Ein Schlüssel wurde bekannt gemacht',
      'key.rotated': 'Ein Schlüssel wurde ersetzt',
      'key.revoked': 'Ein Schlüssel wurde für ungültig erklärt',
    } as Record<string, string>,
    older: 'Ältere Einträge',
    when: 'Wann',
    what: 'Was',
    outcome: 'Ergebnis',
    outcomes: { done: 'getan', refused: 'abgelehnt', failed: 'gescheitert' },
    proof: 'Beweis',
  },
  diagnostics: {
    say: 'So hält dieser Computer die Arbeit fern.',
    contained: 'Das Betriebssystem schließt sie ein: keine Dateien, kein Netz.',
    process:
      'Nur die JavaScript-Maschine hält Arbeit von Ihren Dateien und dem Netz fern. Stimmen Sie nur Leuten zu, denen Sie vertrauen.',
    missing: 'Wände, die hier fehlen',
    missingNote: 'Was jede brächte und woher sie kommt, sagt dieser Befehl:',
    enforced: (many: number) => `${several(many, 'Wand steht', 'Wände stehen')} um jede Aufgabe`,
    engine: 'Rechenwerk',
    version: 'Askee',
    keys: 'Schlüssel',
  },
  settings: {
    say: 'Dieses Fenster.',
    because: 'Was Askee darf, entscheiden Ihre Zusagen, nicht diese Seite.',
    language: 'Sprache',
    asking: 'Menü für Forschende zeigen',
    askingChoices: { used: 'Sobald ich es nutze', always: 'Immer', never: 'Nie' },
    look: 'Aussehen',
    looks: { system: 'Wie das System', light: 'Hell', dark: 'Dunkel' },
    fragments: (most: string) =>
      `Verschlüsselte Notizen für andere Computer aufheben, höchstens ${most} im Speicher`,
    keeping: { 'with-consent': 'Solange ich jemandem helfe', on: 'Immer', off: 'Nie' },
    updates: 'Nach neuen Versionen von Askee sehen',
    looking: { daily: 'Einmal am Tag', never: 'Nie' },
    slots: 'Aufgaben zugleich',
    storage: 'Platte belegt',
    of: (used: string, all: string) => `${used} von ${all}`,
    stopAgent: 'Askee beenden',
    stopNote: 'Nichts läuft, bis Sie Askee wieder starten. Ihre Zusagen bleiben.',
  },
}
