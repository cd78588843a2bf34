export type PauseReason = 'battery' | 'metered'

/** Only Chromium has these. */
interface DeviceApis {
  getBattery?(): Promise<EventTarget & { charging: boolean; level: number; chargingTime: number }>
  readonly connection?: EventTarget & { saveData?: boolean; type?: string }
}

/** Whether the device has a battery, or undefined if the browser does not report it. A full one on mains power looks like none. */
export async function detectBattery(): Promise<boolean | undefined> {
  const battery = await (navigator as DeviceApis).getBattery?.().catch(() => undefined)
  return battery && !(battery.charging && battery.level === 1 && battery.chargingTime === 0)
}

/** Calls `onChange` with the reasons to pause: once before it resolves, and then whenever they may have changed. */
export async function watchConditions(onChange: (reasons: PauseReason[]) => void): Promise<void> {
  const device = navigator as DeviceApis
  const { connection } = device
  const battery = await device.getBattery?.().catch(() => undefined)
  const update = (): void => {
    const reasons: PauseReason[] = []
    if (battery?.charging === false) reasons.push('battery')
    if (connection?.saveData === true || connection?.type === 'cellular') reasons.push('metered')
    onChange(reasons)
  }
  battery?.addEventListener('chargingchange', update)
  connection?.addEventListener('change', update)
  update()
}
