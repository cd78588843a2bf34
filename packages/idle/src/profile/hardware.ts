/** This machine's hardware (PRO-1), without names, addresses or serial numbers. Null means unknown. */
export interface HardwareDescription {
  readonly processor: {
    readonly model: string | null
    readonly threads: number
    readonly cores: number
    /** Clock speed in GHz. */
    readonly speed: number | null
    /** Current temperature in degrees Celsius. */
    readonly temperature: number | null
  }
  readonly memoryBytes: number
  /** The file system with the most free space. */
  readonly storage: { readonly bytes: number; readonly freeBytes: number } | null
  readonly graphics: readonly { readonly model: string; readonly memoryMb: number | null }[]
  /** Null if there is no battery. */
  readonly battery: { readonly percent: number; readonly isCharging: boolean } | null
  /** Active physical interfaces, with their speed in Mbit/s where known. */
  readonly networks: readonly { readonly type: string; readonly speed: number | null }[]
  readonly system: { readonly name: string; readonly version: string; readonly architecture: string }
}

/** Queries the hardware by running system tools, which can take several seconds. */
export async function readHardware(): Promise<HardwareDescription> {
  // Imported lazily: the library is half a megabyte, and most agents never need it.
  const info = await import('systeminformation')
  const [chip, heat, memory, disks, screens, [power], networks, system] = await Promise.all([
    info.cpu(),
    info.cpuTemperature(),
    info.mem(),
    info.fsSize(),
    info.graphics(),
    info.battery(),
    info.networkInterfaces(),
    info.osInfo(),
  ])
  const [disk] = disks.toSorted((a, b) => b.available - a.available)
  return {
    processor: {
      model: modelOf(chip),
      threads: chip.cores,
      cores: chip.physicalCores,
      speed: chip.speedMax || chip.speed || null,
      temperature: heat.main,
    },
    memoryBytes: memory.total,
    storage: disk === undefined ? null : { bytes: disk.size, freeBytes: disk.available },
    graphics: screens.controllers.map(({ model, vram }) => ({ model, memoryMb: vram })),
    battery:
      typeof power?.percent === 'number' ? { percent: power.percent, isCharging: power.isCharging } : null,
    networks: [networks]
      .flat()
      .filter(({ internal, virtual, operstate }) => !internal && !virtual && operstate === 'up')
      .map(({ type, speed }) => ({ type, speed: speed !== null && speed > 0 ? speed : null })),
    system: { name: system.distro, version: system.release, architecture: system.arch },
  }
}

let summary: ReturnType<typeof readHardwareSummary> | undefined

/** The CPU's model, the memory and whether there is a battery. They are queried once, with far fewer system tools than `readHardware` runs. */
export function readHardwareSummary(): Promise<{
  model: string | null
  memoryBytes: number
  hasBattery: boolean
}> {
  summary ??= import('systeminformation').then(async (info) => {
    const [chip, memory, [power]] = await Promise.all([info.cpu(), info.mem(), info.battery()])
    return { model: modelOf(chip), memoryBytes: memory.total, hasBattery: typeof power?.percent === 'number' }
  })
  return summary
}

function modelOf({ manufacturer, brand }: { manufacturer: string; brand: string }): string | null {
  return [manufacturer, brand].filter(Boolean).join(' ') || null
}
