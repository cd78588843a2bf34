/**
 * What a project shows to its volunteers, and what a volunteer remembers of its help. `@askee/projects/picture` and
 * `@askee/projects/poster` are separate entry points, because they load image codecs.
 */
export { Contributions, contributionsSchema } from './contributions.ts'
export { CreditNames, creditNamesSchema } from './credit-names.ts'
export { createCreditNameReceiver } from './credit-protocol.ts'
export { ProjectFollower } from './follower.ts'
export { listOwnTasks, listUnsettledTasks } from './own-tasks.ts'
export type { VolunteerReport } from './protocol.ts'
export { ProjectPublisher, publisherStateSchema } from './publisher.ts'
export { RatingReporter } from './rating-reporter.ts'
export { ProjectReader, readerCacheSchema } from './reader.ts'
