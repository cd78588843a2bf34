/** Paranoid mode: two independent encryption layers and only critical conversations, switched by signed alerts. */
export { type ParanoidAlert, signAlert, verifyAlert } from './alert.ts'
export type { AlertErrorCode, ParanoidRules, ParanoidState } from './machine.ts'
export { openSecureMessaging, type SecureMessaging, type SecureMessagingComponents } from './paranoid.ts'
