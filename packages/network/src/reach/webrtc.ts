import { errorText, type Logger } from '@askee/core'
import type { WebRTCTransportInit } from '@libp2p/webrtc'
import type { PeerConnection as PeerConnectionType } from 'node-datachannel'
import { publicCandidate, withPublicCandidates } from './candidates.ts'
import type { DirectTraffic } from './direct-traffic.ts'
import { withConnectedPeers } from './libp2p-workarounds.ts'

/**
 * Direct connections between nodes behind address translation, arranged over a relay: over TCP JavaScript cannot open a way
 * through two routers, over WebRTC it can.
 * @param stunServers `host:port` of those who tell this node its public address; by default libp2p would ask strangers
 * @param traffic counts what they carry
 * @returns undefined when there is no prebuilt WebRTC for this system
 */
export async function webRTCTransport(
  stunServers: () => readonly string[],
  traffic: DirectTraffic,
  logger: Logger,
) {
  const loaded = await Promise.all([import('@libp2p/webrtc'), import('node-datachannel')]).catch((error) => {
    logger.warn({ error: errorText(error) }, 'no WebRTC on this system: peers behind routers need a relay')
  })
  if (loaded === undefined) return undefined
  const [{ webRTC }, { PeerConnection }] = loaded

  /** ICE goes around the connection gater, so private addresses are taken out here, sent and received. */
  class PublicPeerConnection extends PeerConnection {
    constructor(...args: ConstructorParameters<typeof PeerConnection>) {
      super(...args)
      traffic.begin(this)
    }

    override close(): void {
      traffic.end(this)
      super.close()
    }

    override onLocalCandidate(tell: (candidate: string, mid: string) => void): void {
      super.onLocalCandidate((candidate, mid) => {
        const shown = publicCandidate(candidate)
        if (shown !== undefined) tell(shown, mid)
      })
    }

    override onLocalDescription(tell: Parameters<PeerConnectionType['onLocalDescription']>[0]): void {
      super.onLocalDescription((sdp, type) => tell(withPublicCandidates(sdp), type))
    }

    override addRemoteCandidate(candidate: string, mid: string): void {
      const taken = publicCandidate(candidate)
      if (taken !== undefined) super.addRemoteCandidate(taken, mid)
    }

    override setRemoteDescription(
      sdp: string,
      type: Parameters<PeerConnectionType['setRemoteDescription']>[1],
    ): void {
      super.setRemoteDescription(withPublicCandidates(sdp), type)
    }
  }

  const rtcConfiguration = () => {
    const iceServers = stunServers().map((server) => `stun:${server}`)
    // `peerConnection` is read by the WebRTC of Node alone, whose types libp2p does not know.
    return { iceServers: [], peerConnection: new PublicPeerConnection('askee', { iceServers }) }
  }
  return withConnectedPeers(webRTC({ rtcConfiguration } satisfies WebRTCTransportInit))
}
