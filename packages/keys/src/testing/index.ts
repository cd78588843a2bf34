/** Contract test suites that every device key provider must pass. */

export * from '../../compat/testing.ts'
export { type DeviceKeyTestFixture, defineDeviceKeyTests } from './device-key-acceptance.ts'
