import { AskeeError, type NodeId } from '@askee/core'
import type { AdmissionMode } from '../api.ts'
import type { Campaign } from '../campaigns/campaign.ts'
import type { AdmissionRegistry } from './registry.ts'

export function modeOf(admission: AdmissionRegistry, { state }: Campaign): AdmissionMode {
  return state.config.admission ?? admission.mode
}

export function isPrivate(admission: AdmissionRegistry, campaign: Campaign): boolean {
  return modeOf(admission, campaign) !== 'anyone'
}

export function isAdmitted(admission: AdmissionRegistry, campaign: Campaign, node: NodeId): boolean {
  return admission.statusOf(node, modeOf(admission, campaign)) === 'admitted'
}

/** @throws AskeeError `admission/STATUS` */
export function assertAdmitted(admission: AdmissionRegistry, campaign: Campaign, node: NodeId): void {
  const status = admission.statusOf(node, modeOf(admission, campaign))
  if (status !== 'admitted')
    throw new AskeeError(`admission/${status}`, 'the job does not admit this computer')
}
