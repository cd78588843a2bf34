import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { useAgentQuery, useConnection } from './agent/connection.ts'
import { usePolledQuery } from './agent/polling.ts'
import { Icon, type IconName } from './components/basics.tsx'
import { Button } from './components/controls.tsx'
import { useWindowEvent } from './hooks.ts'
import { language, messages } from './i18n/index.ts'
import { LANGUAGES } from './i18n/languages.ts'
import { getPreference, PREFERENCE_CHANGED_EVENT } from './preferences.ts'
import { Prompt } from './prompt/prompt.tsx'
import { type Route, useRoute } from './routes.ts'
import { isScreenName, MENU_ENTRY_OF, type ScreenName } from './screen-table.ts'
import { AuditScreen } from './screens/audit.tsx'
import { CampaignScreen } from './screens/campaign.tsx'
import { CampaignsScreen } from './screens/campaigns.tsx'
import { ConsentScreen } from './screens/consent.tsx'
import { DiagnosticsScreen } from './screens/diagnostics.tsx'
import { DisconnectedScreen, LoggedOutScreen, StoppedScreen } from './screens/disconnected.tsx'
import { HelpScreen } from './screens/help.tsx'
import { InviteScreen } from './screens/invite.tsx'
import { JobScreen } from './screens/job.tsx'
import { JoinScreen } from './screens/join.tsx'
import { NetworkScreen } from './screens/network.tsx'
import { NewJobScreen } from './screens/new-job.tsx'
import { PairScreen } from './screens/pair.tsx'
import { PracticeScreen } from './screens/practice.tsx'
import { ProjectScreen } from './screens/project.tsx'
import { RecordScreen } from './screens/record.tsx'
import { RulesScreen } from './screens/rules.tsx'
import { SettingsScreen } from './screens/settings.tsx'
import { SimulationScreen } from './screens/simulation.tsx'
import { StatusScreen } from './screens/status.tsx'
import { VolunteerScreen } from './screens/volunteer.tsx'
import { VolunteersScreen } from './screens/volunteers.tsx'
import { hasInvitationOrServes } from './status/own-project.tsx'

/** The menu of a volunteer. */
const MENU = ['now', 'join', 'rules', 'simulation', 'diagnostics', 'settings', 'help'] as const
const RESEARCHER_MENU = ['new-job', 'campaigns', 'volunteers', 'invite', 'project'] as const
/** The screens that share the menu entry Diagnostics. */
const TABS = ['diagnostics', 'network', 'audit'] as const
type ListedScreen = (typeof MENU | typeof RESEARCHER_MENU | typeof TABS)[number]

const SCREENS: Readonly<Record<ScreenName, (props: { id: string }) => JSX.Element>> = {
  now: StatusScreen,
  practice: PracticeScreen,
  rules: RulesScreen,
  join: JoinScreen,
  pair: PairScreen,
  consent: ConsentScreen,
  campaigns: CampaignsScreen,
  campaign: CampaignScreen,
  'new-job': NewJobScreen,
  job: JobScreen,
  record: RecordScreen,
  volunteers: VolunteersScreen,
  invite: InviteScreen,
  project: ProjectScreen,
  simulation: SimulationScreen,
  network: NetworkScreen,
  volunteer: VolunteerScreen,
  audit: AuditScreen,
  diagnostics: DiagnosticsScreen,
  settings: SettingsScreen,
  help: HelpScreen,
}

export function App(): JSX.Element {
  const { screen, id } = useRoute()
  if (screen === 'prompt') return <Prompt id={id} />
  // The former screens `why`, `consents` and `impact` are parts of Now.
  return <Frame route={isScreenName(screen) ? { screen, id } : { screen: 'now', id: screen }} />
}

function Frame({ route }: { route: Route<ScreenName> }): JSX.Element {
  const shape = useShape()
  return (
    <div class={shape === 'working' ? 'frame is-working' : 'frame'}>
      <Side route={route} shape={shape} />
      <main id="main" tabIndex={-1}>
        <Tabs screen={route.screen} />
        <Screen route={route} />
      </main>
    </div>
  )
}

function Screen({ route }: { route: Route<ScreenName> }): JSX.Element {
  const connection = useConnection()
  // The manual needs no login, and stays readable when the agent stops.
  if (route.screen !== 'help') {
    if (connection.kind === 'gone')
      return <DisconnectedScreen since={connection.since} error={connection.error} />
    if (connection.kind === 'stopped') return <StoppedScreen />
    if (connection.kind === 'logged-out') return <LoggedOutScreen />
    if (connection.kind === 'connecting') return <p role="status">{messages.loading}</p>
  }
  const Shown = SCREENS[route.screen]
  return (
    <div class="screen" data-screen={route.screen} key={`${route.screen}/${route.id}`}>
      <Shown id={route.id} />
    </div>
  )
}

function Tabs({ screen }: { screen: string }): JSX.Element | null {
  if (!TABS.some((tab) => tab === screen)) return null
  return (
    <nav class="tabs" aria-label={messages.nav.diagnostics}>
      <Links screens={TABS} current={screen} />
    </nav>
  )
}

function Links({ screens, current }: { screens: readonly ListedScreen[]; current: string }): JSX.Element {
  return (
    <>
      {screens.map((screen) => (
        <a key={screen} href={`#${screen}`} aria-current={screen === current ? 'page' : undefined}>
          {messages.nav[screen]}
        </a>
      ))}
    </>
  )
}

function Side({ route, shape }: { route: Route<ScreenName>; shape: IconName }): JSX.Element {
  const [open, setOpen] = useState(false)
  const current = MENU_ENTRY_OF[route.screen]
  const isAsking = useResearcherMenu(current) || RESEARCHER_MENU.some((screen) => screen === current)
  useEffect(() => {
    setOpen(false)
    scrollTo(0, 0)
    // Let the new screen's heading take the focus.
    if (document.activeElement instanceof HTMLElement) document.activeElement.blur()
  }, [route.screen, route.id])
  return (
    <header class="side">
      <Button text={messages.skip} class="skip" onClick={() => document.getElementById('main')?.focus()} />
      <a class="mark" href="#now">
        <Icon name={shape} size={22} />
        Askee
      </a>
      <button
        class="menu"
        type="button"
        aria-expanded={open}
        aria-controls="screens"
        onClick={() => setOpen(!open)}
      >
        {open ? messages.close : messages.menu}
      </button>
      <nav id="screens" class={open ? 'open' : ''} aria-label={messages.screens}>
        <Links screens={MENU} current={current} />
        {isAsking && (
          <div>
            <p>{messages.nav.ask}</p>
            <Links screens={RESEARCHER_MENU} current={current} />
          </div>
        )}
        {LANGUAGES[language].machineTranslated && <p>{messages.machineTranslated}</p>}
      </nav>
    </header>
  )
}

/**
 * Whether to show the menu entries for researchers. Unless the user has set a preference, they are shown once this node has
 * created an invitation or a campaign, and on a server.
 */
function useResearcherMenu(screen: string): boolean {
  const [chosen, setChosen] = useState(getPreference('asking'))
  const { value } = usePolledQuery(
    async (agent) => (await hasInvitationOrServes(agent)) || (await agent.campaigns()).length > 0,
    screen,
    () => false,
  )
  useWindowEvent(PREFERENCE_CHANGED_EVENT, () => setChosen(getPreference('asking')))
  return chosen === null ? value === true : chosen === 'always'
}

/** Returns the variant of the logo that shows this computer's current state. The tray icon uses the same variants. */
function useShape(): IconName {
  const connection = useConnection()
  const { value } = useAgentQuery((agent) => agent.state())
  const alarms = useAgentQuery((agent) => agent.alarms()).value
  if (connection.kind === 'stopped') return 'stopped'
  if (connection.kind !== 'up' || alarms?.length) return 'problem'
  if (value === undefined || value.state === 'unused') return 'unasked'
  if (value.state === 'paused') return 'paused'
  return value.state === 'waiting' ? 'waiting' : 'working'
}
