/** Paranoid mode: messages are encrypted twice and only critical conversations continue. Signed alerts switch it on and off. */
export { type ParanoidAlert, signAlert, verifyAlert } from './alert.ts'
export type { AlertErrorCode, ParanoidModeRules, ParanoidState } from './machine.ts'
export { openSecureMessaging, type SecureMessaging, type SecureMessagingComponents } from './paranoid.ts'
