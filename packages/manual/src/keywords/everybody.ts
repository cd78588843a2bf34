/** The keywords of the pages for everybody. `index.ts` explains the format. */
export const FOR_EVERYBODY = {
  manual: {
    '': 'documentation, docs, guide, contents, index, overview, what is this program, introduction',
  },
  glossary: {
    '': 'meaning of a word or term, definition, explain, what does it mean, jargon',
  },
  install: {
    '': 'download, get the app, setup, installation, app store, how do I install it, where can I get it',
    'what-you-need': `system requirements, minimum hardware, old or weak computer, supported operating system,
      Windows 7 10 11, Mac, Linux, Raspberry Pi, ARM, 32-bit, compatible, admin rights`,
    'desktop-app': `download, setup, how to install on Windows, Mac or Linux, exe, dmg, deb, AppImage,
      administrator`,
    warns: `antivirus, Defender, SmartScreen, Gatekeeper, Windows protected your PC, unidentified developer,
      blocked, cannot open the app, Mac says damaged, flagged as a virus`,
    'install-the-command': 'command line, CLI, terminal, npm, from source, command not found',
    'older-linux': 'CentOS, RHEL, glibc version not found, old distribution',
    docker: 'container, image, NAS, Synology, compose',
    'two-computers': `second computer, spare laptop, my own desktop, link or connect my computers at home, use
      both, offload, send jobs to my other computer, I have two`,
    'pairing-does-not': 'cannot see the other computer, not found, same wifi',
    'labs-computers': `our group's workstations, office PCs, idle computers in the department, classroom,
      local network, in-house`,
    'python-package': 'pip install, conda, venv, import askee fails, no module named askee',
  },
  'your-computer': {
    'keep-its-data': `where are files stored or saved, location, path, config file, settings folder, AppData,
      cache`,
    'another-drive': `different disk, external drive, D drive, second partition, change the storage location,
      relocate the folder`,
    encrypted: 'encryption at rest, stored securely, plain text on disk',
    'disk-space': `takes up too much space, folder is huge or growing, storage used, size, gigabytes, free up
      space, shrink, clear the cache, why does it need so much storage, filling my drive, how big is it, disk
      filling up`,
    'opens-on': `which ports are used, open ports, listening, firewall prompt, allow access, incoming
      connections, should I allow it through the firewall, change the port number, what to ask IT to unblock`,
    telemetry: `phone home, tracking, analytics, collects usage data, sends information, spying, third
      parties, which servers it talks to`,
    automatically: `autostart, startup, boot, login, launches or opens by itself when I turn on the computer,
      after a reboot, disable or prevent starting, keeps starting on its own, run when Windows starts`,
    'as-a-service': `background, daemon, logged out, no user session, at boot, without logging in, locked
      screen, run in the background`,
    'several-people': 'family, shared PC, multiple users, other accounts, kids, partner, switch user',
    'hide-the-icon': `close or exit the app completely, tray icon missing, still running after closing the
      window, minimize, how do I close Askee, turn it off`,
    notifications: 'popups, annoying messages, alerts, mute, disable, nagging',
    uninstall: `remove or delete the app completely, get rid of it, erase everything, leftovers, wipe all
      traces, delete my account or my data, reset and start over, clean reinstall, take it off my computer`,
  },
  troubleshooting: {
    '': 'problem, help, broken, not working, something went wrong, fix, error message',
    'never-works': `always idle, not computing, gets no tasks or work, does nothing, always waiting, paused,
      never starts, project stopped sending me tasks, not getting any work, why is it not running, used to
      work, why does it say waiting, no work available, stopped working, does not run`,
    'refused-or-fail': 'errors on my computer, tasks keep failing, rejected',
    'invitation-does-not': `link broken, invalid or expired, QR code will not scan, cannot join, clicking does
      nothing`,
    'copied-badly': 'paste, typo, mistyped, invalid code, truncated link',
    'no-peers': `zero peers, offline, no connection, nobody can connect, cannot reach the project, network
      error, no internet`,
    'window-says': 'blank or empty page, disconnected, dashboard does not load, logged out, localhost',
    'does-not-start': `will not launch, crashes at startup, not responding, not running, address or port
      already in use, hangs, agent crashed or died, app will not open, closes immediately`,
    'disk-is-full': 'no space left on device, out of space, low storage, cannot write',
    'damaged-data': 'corrupt database or files, corruption, after a crash or power outage, broken, fix',
    clock: 'wrong time or date, time zone, out of sync, skew',
    'the-log': 'log file, error logs, view logs, debug output, verbose',
    'test-this': 'check that it works, diagnostics, is it installed correctly',
    'report-a-bug': `contact, support, ask for help, feedback, developers, issue tracker, vulnerability,
      security hole, feature request`,
  },
  'reference/cli': {
    'start-and-stop': 'restart the agent or daemon',
    sudo: 'root, permission denied',
    'and-json': 'machine-readable, parse, scripting',
    'in-a-script': 'accept non-interactively, no prompt, yes',
    'exit-codes': 'return value, status',
  },
  'reference/limits': {
    '': `maximum size, how big or large, how many tasks, input, output, quota, how many tasks can a job have,
      largest file`,
  },
  'reference/compatibility': {
    '': 'old and new versions together, mixed, mismatch, backward compatible',
  },
  'reference/simulation': {
    '': 'demo, simulate',
  },
  'security/containment': {
    'setting-up-linux': 'sandbox does not work or start, unavailable, Ubuntu 24.04',
  },
  changelog: {
    '': 'what is new in this version, release notes, changes',
  },
}
