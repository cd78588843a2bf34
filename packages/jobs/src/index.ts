/**
 * Jobs: a program that runs once for each of many inputs. `planJob` lists the tasks, and `runJobOnMesh` or `runJobLocally`
 * runs them. The package prints nothing: it emits events.
 */
export { adviseAdaptive } from './campaign/adaptive-advice.ts'
export {
  adviseOnFailure,
  explainTraps,
  type FailureAdviceContext,
  formatLostWork,
  formatTaskFailure,
  formatTaskList,
  formatUndecidedReasons,
  isCrash,
} from './campaign/advice.ts'
export { collectCampaignResults } from './campaign/collect.ts'
export { inputFromBytes, readInputs, type TaskInput } from './campaign/inputs.ts'
export {
  DEFAULT_LIMIT_OPTIONS,
  DEFAULT_OUTPUT_KB,
  type LimitOptions,
  MAX_FUEL,
  MAX_MEMORY_MB,
  MAX_OUTPUT_KB,
  MAX_TASK_TIME,
  toExecutionLimits,
} from './campaign/limits.ts'
export { resendLostBlocks } from './campaign/lost-blocks.ts'
export {
  limitToDeclaredMemory,
  MAX_CAMPAIGN_TASKS,
  readCheckerModule,
  sendCampaign,
  sendModule,
  toAwaitedCampaigns,
  uploadSharedImage,
  warnAboutOtherCampaigns,
} from './campaign/send.ts'
export { assertWithinInvitationLimits, resolveCampaignTerms } from './campaign/terms.ts'
export { reportVolunteerWarnings } from './campaign/volunteer-warnings.ts'
export { formatWhyHint, listObstacleNotices, listWaitNotices, WaitReporter } from './campaign/wait-notices.ts'
export { describeWaits } from './campaign/wait-reasons.ts'
export { assertNotStopped } from './comparison/stopped.ts'
export { compareValues } from './comparison/values.ts'
export { Runs } from './continuation/runs.ts'
export { createUnreadableFileError } from './errors.ts'
export {
  type AwaitedCampaigns,
  type Emit,
  formatNotice,
  type JobContext,
  type JobEvent,
  type JobNotice,
  type JobProgress,
  type NoticeCode,
  type ResultEvent,
  warning,
} from './events.ts'
export type { JobHost } from './host.ts'
export { CommonFiles } from './inputs/common-files.ts'
export { readFileArgument, tryStat } from './inputs/files.ts'
export { expandInputs, listNamedPaths } from './inputs/patterns.ts'
export { refusePrivateInputs, undoExpansions } from './inputs/private-files.ts'
export {
  type CampaignOptions,
  DEFAULT_COMPARE_TIME,
  DEFAULT_RUN_OPTIONS,
  type RunOptions,
} from './options.ts'
export { isMisspelling } from './parameters/spelling.ts'
export { type ParameterSweep, parseSweep } from './parameters/sweep.ts'
export { OPTION_RANGES, type ParsedRunOptions, parseRunOptions, RUN_OPTION_NAMES } from './parse-options.ts'
export { withFlags } from './phrase.ts'
export { listSentFiles, type PlannedJob, planJob } from './planning/plan.ts'
export { convertModuleWithCache } from './program/converted.ts'
export { readAndPrepareModule } from './program/prepare.ts'
export { readModule, TEMPLATE_BUILD_COMMANDS } from './program/read.ts'
export { hasOnlyRaised, readCallResults } from './python/answers.ts'
export { omitPackages } from './python/archive.ts'
export { fetchFunctionResults, type ItemResult, isFunctionJob } from './python/function-results.ts'
export { answerPython } from './python/helper.ts'
export { findRuntimeLicenses } from './python/licenses.ts'
export {
  describeRuntime,
  findRuntime,
  type InterpreterRuntime,
  listRuntimeContents,
} from './python/runtime.ts'
export { loadJobConfidence, mergeJobConfidence } from './results/confidence.ts'
export {
  adviseOnFailedTasks,
  MAX_EXAMINED_FAILURES,
  readAdviceContext,
  STDERR_TAIL_BYTES,
} from './results/failure-advice.ts'
export {
  fetchJobResults,
  type JobPart,
  loadJobPart,
  loadTaskNames,
  nameTasks,
  type ResultPart,
  type ResultSource,
  withOutcome,
} from './results/fetch.ts'
export { describeFailure, ignoreAcceptedExitCode, readStoredErrorTail } from './results/outputs.ts'
export { RunRecord } from './results/record.ts'
export { arrangeTasks } from './results/rows.ts'
export { writeTable } from './results/table.ts'
export { assertChecked, checkFinishedResults, checkWhileReading } from './results/unchecked.ts'
export { SYSTEM_COMPONENTS, withExecutor } from './run/executor.ts'
export { runJobLocally, runJobOnMesh } from './run/job.ts'
export { planRun } from './run/submission.ts'
export { reportToWaitingUser } from './run/waiting-report.ts'
