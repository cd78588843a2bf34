import { decode, encode, errorText, type Logger, type Random } from '@askee/core'
import { z } from 'zod'
import { probePort, TCP_ADDRESS_PATTERN } from './listen-failures.ts'
import { type MeshStorage, SealedFile } from './sealed-file.ts'

const port = z.number().int().min(1).max(65_535)
const fileSchema = z.strictObject({ version: z.literal(1), ip4: port.optional(), ip6: port.optional() })
type Ports = Omit<z.infer<typeof fileSchema>, 'version'>
type Family = keyof Ports

const MAX_FILE_BYTES = 1024

/** Matches a TCP multiaddr with port 0 and captures its family and host. */
const ANY_PORT = /^\/(ip4|ip6)\/([^/]+)\/tcp\/0$/

/** Persists automatically chosen ports in `ports.sealed`, because peers find a restarted node only on the same port. */
export class ListeningPorts {
  readonly #file: SealedFile
  readonly #logger: Logger

  constructor(memory: MeshStorage, random: Random, logger: Logger) {
    this.#file = new SealedFile(memory, 'ports.sealed', random, logger)
    this.#logger = logger
  }

  /**
   * Replaces port 0 in the listen addresses with the port of the previous run, if that port is still free. For each IP family,
   * only the first address with port 0 changes.
   */
  async restore(listen: readonly string[]): Promise<string[]> {
    const file = await this.#file.read(MAX_FILE_BYTES, (bytes) => decode(bytes, fileSchema, MAX_FILE_BYTES))
    const saved: Ports = { ...file }
    // Ports that this node's other addresses are about to bind only appear to be free.
    const taken = listen.map((address) => Number(TCP_ADDRESS_PATTERN.exec(address)?.[3] ?? 0))
    const addresses: string[] = []
    for (const address of listen) {
      const [, family, host = ''] = ANY_PORT.exec(address) ?? []
      const last = saved[family as Family]
      delete saved[family as Family]
      const isReusable =
        last !== undefined && !taken.includes(last) && (await probePort(last, host)) === undefined
      addresses.push(isReusable ? address.replace(/0$/, String(last)) : address)
    }
    return addresses
  }

  /** Saves the port of the first bound TCP address of each family. */
  async save(listening: readonly string[]): Promise<void> {
    const ports: Ports = {}
    for (const address of listening) {
      const [, family, , number] = TCP_ADDRESS_PATTERN.exec(address) ?? []
      if (family !== undefined && !/wss?$/.test(address)) ports[family as Family] ??= Number(number)
    }
    try {
      await this.#file.write(encode({ version: 1, ...ports }))
    } catch (error) {
      this.#logger.warn({ error: errorText(error) }, 'ports could not be written to disk')
    }
  }
}
