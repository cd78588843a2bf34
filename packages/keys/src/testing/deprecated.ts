export {
  /** @deprecated */ type DeviceKeyTestFixture as DeviceKeyTestHome,
  /** @deprecated */ defineDeviceKeyTests as deviceKeyAcceptance,
} from './device-key-acceptance.ts'
