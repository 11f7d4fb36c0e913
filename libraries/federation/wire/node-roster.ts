// What Kubernetes knows about an object's nodes. The operator sends it with each request for `nodes`, because the hub
// knows neither the nodes that never connected nor why they did not.
import * as z from 'zod'

/** Why no program of ours is connected from a node, or why it does not work. `Idle` means that none should run. */
export const NodeCause = z.object({
  state: z.enum(['Failed', 'Unreachable', 'Pending', 'Idle']),
  reason: z.string().optional(),
  message: z.string().optional(),
})
export type NodeCause = z.infer<typeof NodeCause>

const NodeFacts = z.object({
  /** A label value, or NO_ZONE. */
  zone: z.string(),
  cause: NodeCause.optional(),
  /** Why a campaign does not ask the node. Unlike a cause, it also holds while the node's pod is connected. */
  exclusion: z.object({ reason: z.string(), message: z.string() }).optional(),
  /** Set if the node's program began to start so recently that it need not have connected yet. */
  startedMs: z.number().optional(),
})
export type NodeFacts = z.infer<typeof NodeFacts>

/** Nodes with the same facts form a group, so a healthy fleet costs little more than its names. */
export const NodeRoster = z.object({
  groups: z.array(NodeFacts.extend({ nodes: z.array(z.string()) })),
  /** The campaign is complete or has failed. */
  hasEnded: z.boolean().optional(),
  /** Passed on to the user. */
  notes: z.array(z.string()),
})
export type NodeRoster = z.infer<typeof NodeRoster>
