export type { BackupService } from '@askee/recovery/node'
