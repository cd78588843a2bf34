/**
 * A deterministic random number generator (SplitMix64, https://prng.di.unimi.it/splitmix64.c). Give each task its own
 * seed in its input. Do not use it for secrets.
 */
export class Random {
  private state: u64

  constructor(seed: u64) {
    this.state = seed
  }

  /** 64 random bits. */
  u64(): u64 {
    this.state += 0x9e3779b97f4a7c15
    let bits = this.state
    bits = (bits ^ (bits >> 30)) * 0xbf58476d1ce4e5b9
    bits = (bits ^ (bits >> 27)) * 0x94d049bb133111eb
    return bits ^ (bits >> 31)
  }

  /** Returns a double in [0, 1). */
  f64(): f64 {
    return <f64>(this.u64() >> 11) * (1.0 / 9007199254740992.0)
  }

  /** Returns a uniform integer in [0, bound). Traps if `bound` is 0. */
  below(bound: u64): u64 {
    if (bound == 0) unreachable()
    // Rejection sampling avoids modulo bias.
    const threshold = (0 - bound) % bound
    let bits = this.u64()
    while (bits < threshold) bits = this.u64()
    return bits % bound
  }
}
