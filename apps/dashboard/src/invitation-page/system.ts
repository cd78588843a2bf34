export type System = 'windows' | 'mac' | 'linux' | 'mobile'

/** The visitor's system. Askee does not run on phones, tablets and Chromebooks. An iPad claims to be a Mac. */
export function systemOf({
  userAgent,
  maxTouchPoints,
}: {
  userAgent: string
  maxTouchPoints: number
}): System {
  if (/Android|iPhone|iPad|Mobile|CrOS/.test(userAgent)) return 'mobile'
  if (userAgent.includes('Macintosh')) return maxTouchPoints > 1 ? 'mobile' : 'mac'
  return userAgent.includes('Windows') ? 'windows' : 'linux'
}
