type Reading<T> = T | null | Promise<T | null>

/** A network interface's counters, with both directions added. */
export interface InterfaceCounters {
  readonly isPhysical: boolean
  readonly bytes: number
  readonly packets: number
}

export interface RunningProgram {
  readonly name: string
  /** Whether the system may have cut the name short. */
  readonly isTruncated?: boolean
  /** Path of the executable; null if the system does not reveal it. */
  readonly executable: string | null
}

/** How one operating system measures other programs. Null means that it cannot. */
export interface LoadSensors {
  /** Percentage of all CPUs that other programs used since the last call; `pending` if there is no interval yet. */
  processor(): Reading<number | 'pending'>
  /** Percentage of the memory that other programs use. */
  memory(): Reading<number>
  /** The interfaces other than loopback. */
  interfaces(): Reading<readonly InterfaceCounters[]>
  programs(): Reading<readonly RunningProgram[]>
}
