// Generated from en/machine.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
export interface MachineMessages {
  network: {
    say: (peers: number) => string
    because: string
    alone: string
    id: string
    addresses: string
    peers: string
    limit: (values: { limit: number; open: number }) => string
    full: {
      say: (values: { at: number; limit: number; refused: number }) => string
      remedies: {
        option: string
        memory: string
        'file-descriptors': string
        default: string
      }
    }
    first: {
      title: string
      note: string
      states: {
        connected: string
        connecting: string
        failed: string
      }
      remedies: {
        'name-not-found': string
        'no-route': string
        refused: string
        timeout: string
        'private-address': string
        'unsupported-address': string
        certificate: string
        'not-websocket': string
        'not-askee': string
        full: string
        busy: string
        'wrong-peer': string
        'not-at-relay': string
        'proxy-setting': string
        'proxy-unreachable': string
        'proxy-login': string
        'proxy-refused': string
        'proxy-failed': string
        other: string
      }
    }
  }
  audit: {
    say: {
      good: string
      unwitnessed: string
      held: string
    }
    because: (entries: number) => string
    verify: string
    verdict: {
      whole: string
      unwitnessed: string
      changed: string
    }
    newest: string
    actions: Record<string, string>
    older: string
    when: string
    what: string
    outcome: string
    outcomes: {
      done: string
      refused: string
      failed: string
    }
    proof: string
  }
  diagnostics: {
    say: string
    contained: string
    process: string
    missing: string
    missingNote: string
    enforced: (many: number) => string
    engine: string
    version: string
    keys: string
  }
  settings: {
    say: string
    because: string
    language: string
    asking: string
    askingChoices: {
      used: string
      always: string
      never: string
    }
    look: string
    looks: {
      system: string
      light: string
      dark: string
    }
    fragments: (most: string | number) => string
    keeping: {
      'with-consent': string
      on: string
      off: string
    }
    updates: string
    looking: {
      daily: string
      never: string
    }
    slots: string
    storage: string
    of: (values: { all: string | number; used: string | number }) => string
    stopNote: string
    machineTranslated: (language: string | number) => string
    machineName: {
      label: string
      hint: string
      save: string
      id: (id: string | number) => string
    }
  }
  node: {
    personality: string
    recognized: string
    traits: string
    quirks: string
    id: string
    names: {
      precision: string
      paranoia: string
      patience: string
      formality: string
      creativity: string
      rhythm: string
      even: string
      'long-short': string
      'short-long': string
      'in-bursts': string
      padding: string
      tight: string
      round: string
      generous: string
      changing: string
      figures: string
      rounded: string
      exact: string
      core: string
      relationships: string
      behavior: string
    }
    fragments: string
    stored: (fragments: number) => string
    inactive: string
    copies: (values: { holders: number; wanted: number }) => string
    notices: string
    following: (projects: number) => string
    issuers: {
      own: string
      followed: string
      fleet: string
      other: string
    }
    notice: (values: { issuer: string | number; until: number }) => string
    effects: {
      isolated: string
      quarantined: string
      audited: string
      none: string
    }
    alarms: string
    none: string
    causes: {
      impostor: string
      copy: string
      demoted: string
    }
    dismiss: string
    paranoid: string
    audit: string
  }
}
