import { OK } from './errno'

let state: u64 = 0

export function seedRandom(seed: u64): void {
  state = seed
}

/** Fills a buffer with deterministic random bytes from SplitMix64 (https://prng.di.unimi.it/splitmix64.c). */
export function random_get(address: u32, length: u32): i32 {
  let bits: u64 = 0
  for (let index: u32 = 0; index < length; index++) {
    if ((index & 7) == 0) {
      state += 0x9e37_79b9_7f4a_7c15
      bits = (state ^ (state >> 30)) * 0xbf58_476d_1ce4_e5b9
      bits = (bits ^ (bits >> 27)) * 0x94d0_49bb_1331_11eb
      bits ^= bits >> 31
    }
    store<u8>(address + index, <u8>bits)
    bits >>= 8
  }
  return OK
}
