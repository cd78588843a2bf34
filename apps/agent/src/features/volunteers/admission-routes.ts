import {
  type AdmissionView,
  type admissionRoutes,
  type ParticipationView,
  toStandingView,
} from '@askee/client'
import type { ConsentRegistry } from '@askee/consent'
import { AskeeError, type Mesh, type NodeId } from '@askee/core'
import { parseFleetRoot } from '@askee/fleet/member-certificate'
import { isNodeId } from '@askee/keys'
import type { Requester } from '@askee/requester'
import type { TrustStore } from '@askee/trust'
import type { Worker } from '@askee/worker'
import type { RouteHandlers } from '../../http/register-routes.ts'
import type { AgentContext } from '../../runtime/context.ts'
import type { MachineCredentials } from '../compute/credentials.ts'
import type { VolunteerRoster } from './roster.ts'

export interface AdmissionComponents {
  readonly secrets: Pick<AgentContext['secrets'], 'damage'>
  readonly roster: Pick<VolunteerRoster, 'list'>
  readonly requester: Pick<Requester, 'admission'>
  readonly worker: Pick<Worker, 'admissionOf' | 'standingWith'>
  readonly trust: Pick<TrustStore, 'acquit' | 'readmit'>
  readonly mesh: Pick<Mesh, 'isConnected'>
  readonly consents: Pick<ConsentRegistry, 'list'>
  readonly credentials: Pick<MachineCredentials, 'name' | 'setName'>
}

/** A shorter part of a node ID is probably a typo. */
const MIN_ID_PART = 6

export function createAdmissionHandlers(
  components: AdmissionComponents,
): RouteHandlers<typeof admissionRoutes> {
  const { requester, worker, consents, credentials, trust, mesh } = components
  const view = (): AdmissionView => {
    const { fleet } = requester.admission.policy()
    return { mode: requester.admission.mode, fleet: fleet && parseFleetRoot(fleet).fingerprint }
  }
  const participation = (): ParticipationView => {
    const requesters = new Set(
      consents.list().flatMap(({ live, manifest }) => (live ? manifest.requester : [])),
    )
    const projects = [...requesters].flatMap((node) => {
      const standing = worker.standingWith(node)
      return standing ? { requester: node, status: worker.admissionOf(node) ?? 'admitted', standing } : []
    })
    const asking = [...requesters].filter((node) => mesh.isConnected(node) && !worker.standingWith(node))
    return { name: credentials.name(), projects, asking }
  }
  return {
    admission: view,
    setAdmission: ({ body: { mode, fleetRoot } }) => {
      const fleet = fleetRoot !== undefined && {
        fleet: fleetRoot === null ? null : parseFleetRoot(fleetRoot).pem,
      }
      requester.admission.setPolicy({ ...(mode && { mode }), ...fleet })
      if (mode) components.secrets.damage.remove(({ outcome }) => outcome === 'admission-closed')
      return view()
    },
    changeVolunteer: ({ params, body: { own, readmit, replaces, ...rest } }) => {
      const node = findVolunteer(components, params.node)
      if (replaces !== undefined) {
        requester.admission.transfer(findVolunteer(components, replaces), node)
        // An impostor's quarantine has moved with the standing.
        trust.acquit(node)
      }
      const change = { ...rest, ...(own !== undefined && { isOwn: own }) }
      if (Object.keys(change).length > 0) requester.admission.change(node, change)
      if (readmit) trust.readmit(node)
      const standing = toStandingView(node, requester.admission.standingOf(node))
      return { node, standing, own: requester.admission.isOwn(node) }
    },
    participation,
    setMachineName: ({ body }) => {
      credentials.setName(body.name)
      return participation()
    },
  }
}

/** Finds a volunteer by its ID, a label or a part of its ID. Its name does not count, because any volunteer can copy a name. */
function findVolunteer({ requester, roster }: AdmissionComponents, text: string): NodeId {
  if (isNodeId(text)) return text
  const members = requester.admission.members([], true)
  const labeled = members.filter(({ label }) => label === text)
  const byId = () =>
    [...members, ...roster.list()].filter(({ node }) => text.length >= MIN_ID_PART && node.includes(text))
  const [found, ...others] = new Set((labeled.length > 0 ? labeled : byId()).map(({ node }) => node))
  if (found === undefined) {
    const problem = `no volunteer has the label or id ${text}. Give at least ${MIN_ID_PART} characters of an id from: askee volunteers`
    throw new AskeeError('admission/unknown-volunteer', problem)
  }
  if (others.length === 0) return found
  throw new AskeeError(
    'admission/ambiguous-volunteer',
    `${others.length + 1} volunteers match ${text}: give the whole id`,
  )
}
