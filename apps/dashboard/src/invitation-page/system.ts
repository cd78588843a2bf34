export type VisitorPlatform = 'windows' | 'mac' | 'linux' | 'mobile'

/** Detects the visitor's system. Phones, tablets (even iPads, which report macOS) and Chromebooks count as `mobile`. */
export function detectVisitorPlatform({
  userAgent,
  maxTouchPoints,
}: {
  userAgent: string
  maxTouchPoints: number
}): VisitorPlatform {
  if (/Android|iPhone|iPad|Mobile|CrOS/.test(userAgent)) return 'mobile'
  if (userAgent.includes('Macintosh')) return maxTouchPoints > 1 ? 'mobile' : 'mac'
  return userAgent.includes('Windows') ? 'windows' : 'linux'
}
