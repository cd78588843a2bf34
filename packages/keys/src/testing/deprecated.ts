// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link DeviceKeyTestFixture}. */
export type { DeviceKeyTestFixture as DeviceKeyTestHome } from './device-key-acceptance.ts'
/** @deprecated Use {@link defineDeviceKeyTests}. */
export { defineDeviceKeyTests as deviceKeyAcceptance } from './device-key-acceptance.ts'
