import { errorText } from '@askee/core'
import type { WebRTCTransportInit } from '@libp2p/webrtc'
import type { DataChannel, DataChannelInitConfig, DescriptionType } from 'node-datachannel'
import { MAX_EARLY_STREAMS } from '../defaults.ts'
import type { MeshParts } from '../parts.ts'
import { withoutFailedWebRTCConnections } from '../patches/components.ts'
import { ignoreTextMessages } from '../patches/webrtc-messages.ts'
import { linkSignalingFailures } from '../patches/webrtc-signaling.ts'
import { removePrivateCandidates, sanitizeIceCandidate } from './candidates.ts'
import { MAX_WEBRTC_CONNECTIONS, WEBRTC_BACKLOG_BYTES } from './defaults.ts'
import type { WebRTCTrafficCounter } from './direct-traffic.ts'
import { SctpAckPolicy } from './sctp-acks.ts'

/**
 * Creates the WebRTC transport for direct connections between nodes behind NAT, signaled over a relay. JavaScript
 * cannot hole-punch over TCP.
 * @param stunServers returns the STUN servers as `host:port`; libp2p's default would contact third parties
 * @param traffic counts the bytes that the connections carry
 * @returns undefined if there is no prebuilt WebRTC library for this system
 */
export async function webRTCTransport(
  stunServers: () => Promise<readonly string[]> | readonly string[],
  traffic: WebRTCTrafficCounter,
  { logger, timers }: MeshParts<'logger' | 'timers'>,
) {
  const loaded = await Promise.all([import('@libp2p/webrtc'), import('node-datachannel')]).catch((error) => {
    logger.warn({ error: errorText(error) }, 'no WebRTC on this system: peers behind routers need a relay')
  })
  if (loaded === undefined) return undefined
  const [{ webRTC }, { PeerConnection, setSctpSettings }] = loaded
  const acks = new SctpAckPolicy(timers, setSctpSettings)

  /** Filters private addresses out of sent and received ICE candidates, because ICE bypasses the connection gater. */
  class PublicPeerConnection extends PeerConnection {
    constructor(...args: ConstructorParameters<typeof PeerConnection>) {
      super(...args)
      traffic.begin(this)
    }

    override close(): void {
      traffic.end(this)
      acks.endHandshake(this)
      super.close()
    }

    override onIceStateChange(listener: (state: string) => void): void {
      super.onIceStateChange((state) => {
        if (state === 'connected' && this.state() === 'connecting') acks.beginHandshake(this)
        listener(state)
      })
    }

    override onStateChange(listener: (state: string) => void): void {
      super.onStateChange((state) => {
        if (state !== 'connecting') acks.endHandshake(this)
        listener(state)
      })
    }

    override createDataChannel(label: string, config?: DataChannelInitConfig): DataChannel {
      traffic.addChannel()
      return ignoreTextMessages(super.createDataChannel(label, config ?? {}))
    }

    override onDataChannel(listener: (channel: DataChannel) => void): void {
      super.onDataChannel((channel) => {
        traffic.addChannel()
        listener(ignoreTextMessages(channel))
      })
    }

    override onLocalCandidate(listener: (candidate: string, mid: string) => void): void {
      super.onLocalCandidate((candidate, mid) => {
        const shown = sanitizeIceCandidate(candidate)
        if (shown !== undefined) listener(shown, mid)
      })
    }

    override onLocalDescription(listener: (sdp: string, type: DescriptionType) => void): void {
      super.onLocalDescription((sdp, type) => listener(removePrivateCandidates(sdp), type))
    }

    override addRemoteCandidate(candidate: string, mid: string): void {
      const taken = sanitizeIceCandidate(candidate)
      if (taken !== undefined) super.addRemoteCandidate(taken, mid)
    }

    override setRemoteDescription(sdp: string, type: DescriptionType): void {
      super.setRemoteDescription(removePrivateCandidates(sdp), type)
    }
  }

  const assertCapacity = (): void => {
    if (traffic.open >= MAX_WEBRTC_CONNECTIONS) throw new Error('too many WebRTC connections')
  }
  const open = (servers: readonly string[]): PublicPeerConnection => {
    assertCapacity()
    return new PublicPeerConnection('askee', { iceServers: servers.map((server) => `stun:${server}`) })
  }
  const rtcConfiguration = async () => {
    assertCapacity()
    const servers = await stunServers()
    let opened: PublicPeerConnection | undefined
    return {
      iceServers: [],
      // Only Node's WebRTC polyfill reads this, once the relay has reached the peer. libp2p closes nothing if a dial fails sooner.
      get peerConnection(): PublicPeerConnection {
        opened ??= open(servers)
        return opened
      },
    }
  }
  const dataChannel = { maxBufferedAmount: WEBRTC_BACKLOG_BYTES }
  const create = withoutFailedWebRTCConnections(
    webRTC({
      rtcConfiguration,
      dataChannel,
      maxEarlyStreams: MAX_EARLY_STREAMS,
    } satisfies WebRTCTransportInit),
  )
  return (components: Parameters<typeof create>[0]) => linkSignalingFailures(create(components))
}
