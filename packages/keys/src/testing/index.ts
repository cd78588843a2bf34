/** Contract test suites for adapters of this package's ports. */
export { type DeviceKeyTestFixture, deviceKeyAcceptance } from './device-key-acceptance.ts'
export * from './deprecated.ts'
