import type { TrustZoneView } from '@askee/client'
import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, hexToBytes } from '@noble/hashes/utils.js'
import { base58btc } from 'multiformats/bases/base58'
import type { JSX } from 'preact'
import { language } from '../i18n/index.ts'
import { meshMessages } from '../i18n/mesh.ts'

/** One computer of the picture. */
export interface PicturedNode {
  /** Unique in the picture, unlike `node`, which an impostor shares with its victim. */
  readonly key: string
  readonly node: string
  readonly name: string
  /** The few characters inside its shape. Without them, its name stands beside it. */
  readonly mark?: string
  readonly shape: TrustZoneView | 'project' | 'self' | 'unknown' | 'dead'
  readonly notes: readonly { readonly text: string; readonly zone?: TrustZoneView }[]
  readonly peers: readonly string[]
  readonly holdsFragment: boolean
}

interface MeshPictureProps {
  readonly nodes: readonly PicturedNode[]
  /** The DHT key of the fragment that `holdsFragment` refers to, and a name for it. Without a name, it only orders the ring. */
  readonly fragment?: { readonly key: string; readonly name: string | undefined } | undefined
  /** Messages between node IDs. They travel whenever `id` changes. */
  readonly traffic?:
    | { readonly id: number; readonly kind: string; readonly links: readonly { from: string; to: string }[] }
    | undefined
  /** The node ID to draw attention to. */
  readonly focus?: string | undefined
  readonly onSelect?: ((node: PicturedNode) => void) | undefined
}

/** In percent of the picture's width. */
const RADIUS = 34
/** Outlines in a box of 40 × 40. */
const CIRCLE = 'M20 5a15 15 0 1 0 0 30 15 15 0 0 0 0-30z'
const SHAPES: Readonly<Record<PicturedNode['shape'], string>> = {
  project: 'M9 3h22a6 6 0 0 1 6 6v22a6 6 0 0 1-6 6H9a6 6 0 0 1-6-6V9a6 6 0 0 1 6-6z',
  trusted: 'M20 2l16 5v13c0 9-7 15-16 19C11 35 4 29 4 20V7z',
  monitored: CIRCLE,
  quarantined: 'M20-3l22 36H-2z',
  isolated: 'M13 3h14l10 10v14L27 37H13L3 27V13z',
  self: CIRCLE,
  unknown: CIRCLE,
  dead: CIRCLE,
}

export function formatReputation(reputation: number): string {
  return reputation.toLocaleString(language, { minimumFractionDigits: 2, maximumFractionDigits: 2 })
}

/** Formats a reputation, or a cross if the computer gets no tasks: its uptime and finished tasks would rank it above a newcomer. */
export function formatStanding(reputation: number, isBarred: boolean): string {
  return isBarred ? '✕' : formatReputation(reputation)
}

/** Returns Kademlia's distance from a node to a DHT key, as digits that sort like the number. */
function xorDistance(node: string, key: string): string {
  const target = sha256(hexToBytes(key))
  return bytesToHex(sha256(base58btc.baseDecode(node)).map((byte, i) => byte ^ (target[i] ?? 0)))
}

/**
 * Computers and their connections, on a ring that stands for the DHT's key space. It begins at the fragment's key, and goes
 * clockwise by distance from it. The computers are spaced evenly, so that they do not cover each other.
 */
export function MeshPicture({ nodes, fragment, traffic, focus, onSelect }: MeshPictureProps): JSX.Element {
  const text = meshMessages
  const distances = new Map(nodes.map(({ node }) => [node, xorDistance(node, fragment?.key ?? '')]))
  const ring = [...nodes].sort((a, b) =>
    `${distances.get(a.node)}`.localeCompare(`${distances.get(b.node)}`, 'en'),
  )
  const turnOf = (node: PicturedNode): number => (ring.indexOf(node) + 1) / (ring.length + 1)
  const living = new Map(nodes.filter(({ shape }) => shape !== 'dead').map((one) => [one.node, one]))
  const locate = (from: string, to: string) => {
    const [a, b] = [from, to].map((id) => living.get(id) ?? nodes.find(({ node }) => node === id))
    return a && b ? [{ key: `${a.key} ${b.key}`, a: pointAt(turnOf(a)), b: pointAt(turnOf(b)) }] : []
  }
  const links = [...living.values()].flatMap(({ node, peers }) =>
    // Each connection is drawn once.
    peers
      .filter((peer) => living.has(peer) && (node < peer || !living.get(peer)?.peers.includes(node)))
      .flatMap((peer) => locate(node, peer)),
  )
  const packets = traffic?.links.flatMap(({ from, to }) => locate(from, to)) ?? []
  const reach = Math.max(0, ...nodes.filter(({ holdsFragment }) => holdsFragment).map(turnOf))
  const shapes = (['trusted', 'monitored', 'quarantined', 'isolated'] as const).filter(
    (zone) => zone !== 'isolated' || nodes.some(({ shape }) => shape === zone),
  )
  const line = ({ key, a, b }: (typeof links)[number]) => (
    <line key={key} x1={a.x} y1={a.y} x2={b.x} y2={b.y} />
  )
  return (
    <figure class="mesh">
      <div class="plane">
        <svg viewBox="0 0 100 100" aria-hidden="true">
          <circle class="ring" cx="50" cy="50" r={RADIUS} />
          {reach > 0 && (
            <path
              class="reach"
              d={`M50 ${50 - RADIUS}A${RADIUS} ${RADIUS} 0 ${reach > 0.5 ? 1 : 0} 1 ${pointAt(reach).x} ${pointAt(reach).y}`}
            />
          )}
          <g class="links">{links.map(line)}</g>
          <g class="busy">{packets.map(line)}</g>
        </svg>
        {fragment?.name && (
          <p class="ring-start" style={{ top: `${50 - RADIUS}%` }}>
            {fragment.name}
          </p>
        )}
        {packets.map(({ key, a, b }) => (
          <span
            key={`${traffic?.id} ${key}`}
            class="packet"
            data-kind={traffic?.kind}
            data-link={key}
            style={{
              '--x0': `${a.x}%`,
              '--y0': `${a.y}%`,
              left: `${b.x + (a.x - b.x) * stopShort(a, b)}%`,
              top: `${b.y + (a.y - b.y) * stopShort(a, b)}%`,
            }}
          />
        ))}
        <ul>
          {nodes.map((one) => (
            <Computer
              key={one.key}
              node={one}
              turn={turnOf(one)}
              isFocus={one.node === focus}
              onSelect={onSelect}
            />
          ))}
        </ul>
      </div>
      <figcaption>
        <ul class="legend">
          {shapes.map((zone) => (
            <li key={zone}>
              <Shape shape={zone} />
              {text.zone(zone)}
            </li>
          ))}
          <li>✕ {text.diagram.noTasks}</li>
          {fragment?.name && (
            <li>
              <span class="fragment" />
              {text.holder}
            </li>
          )}
        </ul>
        {text.ring(fragment?.name !== undefined)}
      </figcaption>
    </figure>
  )
}

type Point = Readonly<{ x: number; y: number }>

function pointAt(turn: number): Point {
  return { x: 50 + RADIUS * Math.sin(2 * Math.PI * turn), y: 50 - RADIUS * Math.cos(2 * Math.PI * turn) }
}

/** The share of its link by which a message stops before its receiver, so that it stays visible. */
function stopShort(a: Point, b: Point): number {
  return Math.min(0.45, 11 / Math.hypot(a.x - b.x, a.y - b.y))
}

function Shape({ shape }: Pick<PicturedNode, 'shape'>): JSX.Element {
  return (
    <svg class="shape" data-shape={shape} viewBox="0 0 40 40" aria-hidden="true">
      <path d={SHAPES[shape]} />
    </svg>
  )
}

function Computer(props: {
  node: PicturedNode
  turn: number
  isFocus: boolean
  onSelect: MeshPictureProps['onSelect']
}): JSX.Element {
  const { node, turn, isFocus, onSelect } = props
  const { x, y } = pointAt(turn)
  const Tag = onSelect ? 'button' : 'span'
  // The notes stand outside the ring, and touch the shape with their nearest edge.
  const [dx, dy] = [(x - 50) / RADIUS, (y - 50) / RADIUS]
  const edge = (d: number): string => `calc(${-50 + 50 * Math.max(-1, Math.min(1, 1.5 * d))}% + ${21 * d}px)`
  return (
    <li class={isFocus ? 'focus' : undefined} data-shape={node.shape} style={{ left: `${x}%`, top: `${y}%` }}>
      <Tag class="computer" title={node.name} onClick={() => onSelect?.(node)}>
        <Shape shape={node.shape} />
        <b aria-hidden="true">{node.mark}</b>
        <span class="unseen">{node.name}</span>
        {node.holdsFragment && node.shape !== 'dead' && (
          <span
            class="fragment"
            style={{ left: `${12 - 21 * dx}px`, top: `${12 - 21 * dy}px` }}
            role="img"
            aria-label={meshMessages.holder}
          />
        )}
      </Tag>
      <p style={{ transform: `translate(${edge(dx)}, ${edge(dy)})` }}>
        {node.mark === undefined && <b aria-hidden="true">{node.name}</b>}
        {node.notes.map(({ text, zone }) => (
          <span key={text} data-zone={zone}>
            {text}
            {zone && <span class="unseen"> {meshMessages.zone(zone)}</span>}
          </span>
        ))}
      </p>
    </li>
  )
}
