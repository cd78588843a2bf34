export {
  /** @deprecated */ type DeviceKeyTestFixture as DeviceKeyTestHome,
  /** @deprecated */ defineDeviceKeyTests as deviceKeyAcceptance,
} from '../src/testing/device-key-acceptance.ts'
