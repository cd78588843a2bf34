/** The device key and its providers. */
export { type DeviceKey, type DeviceKeyErrorCode, MAX_WRAPPABLE_SECRET_BYTES } from './device-key.ts'
export { deviceKeyFromSecret } from './in-memory.ts'
export { type KeychainInit, openKeychainDeviceKey } from './keychain.ts'
export { changePassphrase, openPassphraseDeviceKey, type PassphraseDeviceKeyInit } from './passphrase.ts'
export { lockWithPassphrase, unlockWithPassphrase } from './passphrase-lock.ts'
export { openPkcs11DeviceKey, type Pkcs11DeviceKeyInit } from './pkcs11/pkcs11.ts'
export { openSoftwareDeviceKey } from './software.ts'
