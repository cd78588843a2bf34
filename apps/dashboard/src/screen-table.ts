/** Every screen of the window, with the menu entry that it belongs to. */
export const MENU_ENTRY_OF = {
  now: 'now',
  practice: 'now',
  consent: 'now',
  rules: 'rules',
  join: 'join',
  pair: 'join',
  'new-job': 'new-job',
  campaigns: 'campaigns',
  campaign: 'campaigns',
  job: 'campaigns',
  record: 'campaigns',
  volunteers: 'volunteers',
  volunteer: 'volunteers',
  invite: 'invite',
  project: 'project',
  simulation: 'simulation',
  network: 'diagnostics',
  audit: 'diagnostics',
  diagnostics: 'diagnostics',
  settings: 'settings',
  help: 'help',
} as const

export type ScreenName = keyof typeof MENU_ENTRY_OF

export function isScreenName(name: string): name is ScreenName {
  return Object.keys(MENU_ENTRY_OF).includes(name)
}
