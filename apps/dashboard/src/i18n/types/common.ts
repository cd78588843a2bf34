// Generated from en/common.json by `npm run messages` in apps/dashboard.
// biome-ignore-all format: generated
export interface CommonMessages {
  quoted: (text: string | number) => string
  close: string
  loading: string
  failed: string
  kinds: {
    'ml-training': string
    'data-processing': string
    'scientific-compute': string
  }
  somebody: string
  binding: string
  machineTranslated: string
  saved: string
}
