import { language } from '../i18n/index.ts'

const en = {
  title: 'Invitation to Askee',
  about:
    'Askee lends your computer’s idle time to projects that you choose. This page cannot agree for you: you decide in Askee, and you can stop at any time.',
  aboutWithTab: 'Askee lends your computer’s time to projects that you choose. You can stop at any time.',
  open: 'Open in Askee',
  have: 'If you have Askee',
  paste: 'If nothing opens, copy the link, and paste it into Askee or after the command askee join.',
  copy: 'Copy the link',
  copied: 'Copied',
  get: 'If you do not have it yet',
  download: (system: string) => `Download for ${system}`,
  afterwards: 'Install it, come back to this page, and press “Open in Askee”.',
  unsigned:
    'The signature does not cover installers. Whoever published this page chose them: install one only if you trust this website.',
  npm: 'This package needs Node.js. Install it with:',
  missing: (system: string) => `This page has no installer for ${system}. Ask whoever invited you for Askee.`,
  others: 'Installers for other systems',
  computer: 'Continue on your computer',
  mobile:
    'The Askee app needs a computer, and does not run on this device. Send the link to your computer, and open it there.',
  share: 'Send the link',
  duration: 'Consent',
  durationNote: 'Then it expires, unless you renew it',
  validUntil: (day: string) => `You can accept until ${day}.`,
  signed:
    'Your browser checked the signature: the name, the purpose and the limits are from the owner of this key, and nobody changed them.',
  replaced: [
    'This is not the invitation that your code was made for.',
    'It was replaced or forged. Ask the sender for the current code.',
  ] as readonly [string, string],
}

const de: typeof en = {
  title: 'Einladung zu Askee',
  about:
    'Askee leiht die freie Zeit Ihres Computers an Projekte, die Sie wählen. Diese Seite kann nicht für Sie zustimmen: Sie entscheiden in Askee und können jederzeit aufhören.',
  aboutWithTab:
    'Askee leiht die Zeit Ihres Computers an Projekte, die Sie wählen. Sie können jederzeit aufhören.',
  open: 'In Askee öffnen',
  have: 'Wenn Sie Askee haben',
  paste:
    'Wenn sich nichts öffnet, kopieren Sie den Link und fügen Sie ihn in Askee oder nach dem Befehl askee join ein.',
  copy: 'Link kopieren',
  copied: 'Kopiert',
  get: 'Wenn Sie es noch nicht haben',
  download: (system) => `Für ${system} herunterladen`,
  afterwards: 'Installieren Sie es, kehren Sie zu dieser Seite zurück und drücken Sie „In Askee öffnen“.',
  unsigned:
    'Die Signatur gilt nicht für Installationsprogramme. Sie stammen von dem, der diese Seite veröffentlicht hat: Installieren Sie nur, wenn Sie dieser Website vertrauen.',
  npm: 'Dieses Paket braucht Node.js. Installieren Sie es mit:',
  missing: (system) =>
    `Diese Seite hat kein Installationsprogramm für ${system}. Bitten Sie die Einladenden um Askee.`,
  others: 'Für andere Systeme',
  computer: 'Weiter am Computer',
  mobile:
    'Die Askee-App braucht einen Computer und läuft nicht auf diesem Gerät. Senden Sie den Link an Ihren Computer und öffnen Sie ihn dort.',
  share: 'Link senden',
  duration: 'Zustimmung',
  durationNote: 'Dann endet sie, wenn Sie sie nicht verlängern',
  validUntil: (day) => `Sie können bis ${day} annehmen.`,
  signed:
    'Ihr Browser hat die Signatur geprüft: Name, Zweck und Grenzen stammen vom Besitzer dieses Schlüssels und sind unverändert.',
  replaced: [
    'Das ist nicht die Einladung, für die Ihr Code gemacht wurde.',
    'Sie wurde ersetzt oder gefälscht. Bitten Sie die Einladenden um den aktuellen Code.',
  ],
}

/** The messages that only the invitation page uses. The page's other messages come from the window's catalog. */
export const invitationPageMessages = language === 'de' ? de : en
