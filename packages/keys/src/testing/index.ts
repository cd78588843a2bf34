/** Contract test suites for adapters of this package's ports. */

export * from './deprecated.ts'
export { type DeviceKeyTestFixture, deviceKeyAcceptance } from './device-key-acceptance.ts'
