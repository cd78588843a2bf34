/**
 * The files that the node needs besides its own script. They are downloaded once, so that tasks start while the website is
 * down or updated. A worker that starts from a blob also inherits the page's content security policy.
 */
import { AskeeError } from '@askee/core'
import type { HostedWorkerEvent, TabEvent } from '@askee/dashboard/tab-protocol'

const NAMES = ['tab-runner.js', 'tab-pass.js', 'tab-sqlite.wasm', 'tab-self-test.json'] as const
type AssetName = (typeof NAMES)[number]

const assets = {} as Record<AssetName, { readonly blob: Blob; readonly url: string }>

/** @throws AskeeError `tab/download` */
export async function downloadAssets(pageUrl: string): Promise<void> {
  const download = async (name: AssetName): Promise<void> => {
    const response = await fetch(new URL(name, pageUrl), { cache: 'no-cache' })
    if (!response.ok) throw new AskeeError('tab/download', `${name}: HTTP ${response.status}`)
    const blob = await response.blob()
    assets[name] = { blob, url: URL.createObjectURL(blob) }
  }
  await Promise.all(NAMES.map(download))
}

export function getAsset(name: AssetName): Blob {
  return assets[name].blob
}

export type HostedWorker = Pick<Worker, 'postMessage' | 'terminate'>

/** Has the page start a worker. Neither listener is called after `terminate`. */
export function startWorker<T>(
  name: AssetName,
  onMessage: (message: T) => void,
  onError: (text: string) => void,
): HostedWorker {
  const { port1: port, port2 } = new MessageChannel()
  postMessage({ type: 'spawn', url: assets[name].url } satisfies TabEvent, [port2])
  port.onmessage = ({ data: event }: MessageEvent<HostedWorkerEvent<T>>) =>
    'error' in event ? onError(event.error) : onMessage(event.data)
  return {
    postMessage: port.postMessage.bind(port),
    terminate() {
      port.onmessage = null
      port.postMessage(null)
    },
  }
}
