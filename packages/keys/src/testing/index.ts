/** Contract test suites that every device key provider must pass. */

export * from './deprecated.ts'
export { type DeviceKeyTestFixture, defineDeviceKeyTests } from './device-key-acceptance.ts'
