/** Formats milliseconds since 1970 as `2026-01-31 14:05 UTC`. */
export function formatUtcMinute(at: number): string {
  return `${new Date(at).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}
