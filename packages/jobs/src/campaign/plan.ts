/** Turns a program and its options into a campaign's plan. The command line, the window and Python all take these steps. */
import { type ControlClient, hasAgentFeature, type NodeStatusView } from '@askee/client'
import type { ExecutionLimits } from '@askee/sandbox'
import type { PreparedTask } from '@askee/wasi'
import { usageError } from '../errors.ts'
import { type Emit, warning } from '../events.ts'
import type { CampaignOptions } from '../options.ts'
import { limitOutputForOlderNodes, resolveLimits } from './defaults.ts'
import { DEFAULT_MEMORY_AND_TIME } from './limits.ts'
import { limitToDeclaredMemory } from './send.ts'
import type { CampaignTerms } from './terms.ts'

/** The longest deadline that agents of earlier versions accept for every kind of work. */
const LEGACY_DEADLINE_MINUTES = 480

export interface CampaignRequest<Options extends CampaignOptions> {
  readonly options: Options
  readonly work: CampaignTerms
  /** Whether the tasks read an image of shared files. */
  readonly isShared: boolean
}

/** Determines the limits of a campaign's tasks, and lowers the defaults to what the agent and its peers accept. */
export async function planCampaign<Options extends CampaignOptions>(
  client: ControlClient,
  status: NodeStatusView,
  { options: given, work, isShared }: CampaignRequest<Options>,
  emit: Emit,
): Promise<{ options: Options; work: CampaignTerms; limits: ExecutionLimits; areCeilings: boolean }> {
  if (isShared && !hasAgentFeature(status, 'shared-data'))
    throw usageError('the agent runs an older version, which cannot share files. Restart it: askee agent')
  const areCeilings = hasAgentFeature(status, 'ceilings')
  if (!areCeilings) {
    const text = 'the agent runs an older version, so the default limits are lower. Restart it: askee agent'
    emit(warning('agent-outdated', text))
  }
  const options = areCeilings ? given : toLegacyOptions(given)
  const wanted = await resolveLimits(
    options,
    areCeilings ? work : { ...work, invited: DEFAULT_MEMORY_AND_TIME },
  )
  // Volunteers that take shared data take large outputs too.
  const mayBeLarge =
    isShared || (hasAgentFeature(status, 'runs') && (await client.peerFeatures()).largeOutputs)
  const limits = mayBeLarge ? wanted : limitOutputForOlderNodes(wanted, options, emit)
  return { options, work, limits, areCeilings }
}

/** Reduces the options to those that an agent without the features `ceilings` and `referee` accepts. */
function toLegacyOptions<Options extends CampaignOptions>(options: Options): Options {
  const { assurance, deadlineMinutes = LEGACY_DEADLINE_MINUTES } = options
  return {
    ...options,
    referee: undefined,
    refereeBudget: undefined,
    deadlineMinutes,
    assurance: assurance === 'audited' ? 'strict' : assurance,
  }
}

/**
 * Prepares a module for its memory limit, and lowers that limit to what the module declares. Volunteers of earlier versions
 * must allow all the memory of a module that is no WASI program, so such a module keeps a large default only if it needs it.
 */
export async function prepareWithinLimits(
  prepare: (memoryBytes: number) => Promise<PreparedTask>,
  { limits, options }: { readonly limits: ExecutionLimits; readonly options: CampaignOptions },
): Promise<{ task: PreparedTask; limits: ExecutionLimits }> {
  const first = await prepare(limits.memoryBytes)
  const { memoryBytes } = DEFAULT_MEMORY_AND_TIME
  const mayLower = first.kind === 'task' && options.memoryMb === undefined && limits.memoryBytes > memoryBytes
  const task = mayLower ? await prepare(memoryBytes).catch(() => first) : first
  return { task, limits: limitToDeclaredMemory(task.admission, limits) }
}
