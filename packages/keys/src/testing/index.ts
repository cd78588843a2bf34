/** Contract test suites for adapters of this package's ports. */
export { type DeviceKeyTestHome, deviceKeyAcceptance } from './device-key-acceptance.ts'
