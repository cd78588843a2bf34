/** The average request and response traffic of one node. */
export interface NodeTraffic {
  readonly messages: number
  readonly bytes: number
  /** Total bytes of all nodes, divided by the number of tasks. */
  readonly bytesPerTask: number
}

/** Averages `sent`, the totals of all nodes, over nodes and tasks. */
export function computeAverageTraffic(
  sent: { readonly messages: number; readonly bytes: number },
  nodes: number,
  tasks: number,
): NodeTraffic {
  return {
    messages: Math.round(sent.messages / nodes),
    bytes: Math.round(sent.bytes / nodes),
    bytesPerTask: Math.round(sent.bytes / Math.max(1, tasks)),
  }
}
