// Generated from en/mesh.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
export interface MeshMessages {
  mesh: {
    run: string
    custom: string
    starting: (started: number) => string
    real: string
    waiting: string
    checks: string
    step: (values: { step: number; steps: number }) => string
    controls: {
      play: string
      pause: string
      back: string
      next: string
      replay: string
      yours: string
    }
    titles: {
      consent: string
      voting: string
      gossip: string
      reputation: string
      sandbox: string
      idle: string
      revocation: string
      sentinel: string
      fleet: string
      fragments: string
      standing: string
      audit: string
      impostor: string
      yours: string
    }
    explanations: {
      consent: string
      voting: string
      gossip: string
      reputation: string
      sandbox: string
      idle: string
      revocation: string
      sentinel: string
      fleet: string
      fragments: string
      standing: string
      audit: string
      impostor: string
      yours: string
    }
    findings: {
      consent: (volunteers: number) => string
      voting: (values: { primes: number; tasks: number }) => string
      gossip: string
      reputation: (values: { reputation: string | number; volunteer: string | number }) => string
      sandbox: (wall: string | boolean) => string
      idle: string
      revocation: (ms: number) => string
      sentinel: (values: { minutes: number; volunteer: string | number }) => string
      fleet: string
      fragments: (values: { holders: number; killed: number }) => string
      standing: (reputation: string | number) => string
      audit: (values: { entries: number; entry: number }) => string
      impostor: string
    }
    failed: string
    ready: string
    messages: {
      task: string
      commitment: string
      vote: string
      notice: string
      report: string
      fragment: string
      lookup: string
      found: string
    }
    accused: (values: { name: string | number; refereed: string | boolean }) => string
    excluded: (values: { cause: string | boolean; name: string | number; project: string | number }) => string
    change: (values: { name: string | number; state: string | boolean }) => string
    name: (values: { label: string | number; role: string | boolean }) => string
    state: (state: string | boolean) => string
    zone: (zone: string | boolean) => string
    holder: string
    ring: (hasFragment: string | boolean) => string
    fragmentOf: (label: string | number) => string
    ownFragment: string
    votes: (values: { accepted: number; tasks: number }) => string
    ballot: {
      task: (index: number) => string
      assigned: string
      committed: string
      refereed: string
      same: string
      other: string
    }
    actions: {
      choose: string
      lie: string
      keyboard: (isInUse: string | boolean) => string
      revoke: string
      kill: string
      add: string
      tooFew: string
    }
    self: string
    unnamed: (suffix: string | number) => string
    select: (isPartial: string | boolean) => string
    ids: string
    heldBy: (values: { holders: string | number; owner: string | number }) => string
  }
}
