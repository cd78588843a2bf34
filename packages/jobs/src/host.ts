import type { ControlClient } from '@askee/client'

/** What jobs need from an agent. The command reaches it over the control socket, and the agent calls its own handlers. */
export type JobHost = Pick<
  ControlClient,
  // The project.
  | 'admission'
  | 'alarms'
  | 'expiries'
  | 'invitations'
  | 'status'
  | 'trustSummary'
  | 'volunteers'
  | 'volunteerWarnings'
  // Sending.
  | 'blockSize'
  | 'putBlock'
  | 'putShared'
  | 'sendBlock'
  | 'sendInput'
  | 'submit'
  // The queue.
  | 'annotateCampaign'
  | 'campaigns'
  | 'cancelled'
  | 'copyCampaign'
  | 'jobWaits'
  | 'scheduleCampaign'
  // Results.
  | 'output'
  | 'overview'
  | 'results'
  | 'taskNames'
>
