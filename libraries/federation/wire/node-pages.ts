// The queries and JSON documents of the read-only `nodes` subresources. Names and messages come from the cluster and
// its nodes: display them as text. Times are RFC 3339.
import * as z from 'zod'

export const DEFAULT_PAGE_NODES = 100
export const MAX_PAGE_NODES = 500

/** Each list is in the order of a page: the states that need attention come first. */
export const CAMPAIGN_STATES = [
  'Failed',
  'Unreachable',
  'Pending',
  'Training',
  'Evaluating',
  'Uploaded',
  'Idle',
  'Finished',
] as const
export const MODEL_STATES = ['Failed', 'Unreachable', 'Pending', 'Held', 'Serving'] as const
export const PROFILE_STATES = ['FailSafe', 'Failed', 'Unreachable', 'Pending', 'Idle', 'Collecting'] as const

/** The states that count as a problem. `Unreachable` means that the node is cut off from the hub. */
export const PROBLEM_STATES: ReadonlySet<string> = new Set(['FailSafe', 'Failed', 'Unreachable'])

/** Selects the nodes without a zone. It is not a valid label value, so no zone has this name. */
export const NO_ZONE = '-'

/** All filters must match. */
export interface NodeQuery {
  /** A zone's name, or NO_ZONE. */
  readonly zone?: string | undefined
  /** One state, or several separated by commas. */
  readonly state?: string | undefined
  /** A part of the node's name. */
  readonly name?: string | undefined
  /** EdgeModels only: the loaded version. */
  readonly version?: number | undefined
  readonly offset?: number | undefined
  /** 0 returns only the totals. */
  readonly limit?: number | undefined
}

/** Not a safe integer, so that one node with an absurd count cannot invalidate a page. */
const count = z.number().min(0)
const counts = z.record(z.string(), count)
const problem = { reason: z.string().optional(), message: z.string().optional() }

const node = z.object({
  name: z.string(),
  /** NO_ZONE if the node has none. */
  zone: z.string(),
  /** One of the kind's states. A later release may add more. */
  state: z.string(),
  /** Why the node is in this state, or a warning about a node that works. */
  ...problem,
  connected: z.boolean(),
  /** The node's last message, or when its connection was found to be dead. Absent if the hub does not know. */
  lastContact: z.string().optional(),
})

const zone = z.object({ name: z.string(), nodes: count, states: counts })

const page = z.object({
  uid: z.string(),
  /** The hub's time, to compare `lastContact` with. */
  time: z.string(),
  /** All nodes of the object. Like `states` and `zones`, this ignores the filters. */
  nodes: count,
  /** Nodes by state. Empty states are omitted. */
  states: counts,
  /** Zones with problems come first. */
  zones: z.array(zone),
  /** The number of zones that did not fit into `zones`. They can still be used as a filter. */
  omittedZones: count,
  /** The number of nodes that match the filters. */
  matching: count,
  /** The offset of the next page. A page of large items may have fewer than `limit`. */
  next: count.optional(),
  /** What the page leaves out, and why. */
  notes: z.array(z.string()),
})

export const CampaignNode = node.extend({
  /** Whether the current round selected the node, and whether the hub or its edge controller has its update. */
  selected: z.boolean(),
  uploaded: z.boolean(),
  /** The node only evaluates. It is never selected, and `evaluation` covers all its rows. */
  evaluator: z.boolean().optional(),
  /** The node's zone has an edge controller, but the node is connected to the hub itself. */
  direct: z.boolean().optional(),
  progress: z.object({ steps: count, totalSteps: count }).optional(),
  /** The node's newest update in the rounds that the hub retains. */
  update: z.object({ round: count, samples: count, loss: z.number().optional() }).optional(),
  /** Its newest evaluation. `metrics` has three significant digits, and is empty if `withheld` says why. */
  evaluation: z
    .object({
      round: count,
      samples: count,
      metrics: z.record(z.string(), z.number()),
      withheld: z.string().optional(),
    })
    .optional(),
  /** How many of its updates were rejected in this campaign, and the round and reason of the last. */
  rejections: z.object({ count, round: count, reason: z.string(), message: z.string() }).optional(),
  /** Its data set: rows read, training plus held-out samples, and what was skipped, by reason. */
  data: z.object({ rows: count, samples: count, skipped: counts, notes: z.array(z.string()) }).optional(),
})
export type CampaignNode = z.infer<typeof CampaignNode>

export const EdgeController = z.object({
  node: z.string(),
  connected: z.boolean(),
  lastContact: z.string().optional(),
  /** Updates of the current round. `delivered` is true once the hub has the zone's sum. */
  received: count,
  wanted: count,
  delivered: z.boolean(),
  ...problem,
})
export type EdgeController = z.infer<typeof EdgeController>

/** The tree is hub, `zones`, nodes. Nodes in NO_ZONE, and in zones without a controller, connect to the hub. */
export const CampaignNodePage = page.extend({
  /** 0 before the first round. */
  round: count,
  zones: z.array(zone.extend({ controller: EdgeController.optional() })),
  items: z.array(CampaignNode),
})
export type CampaignNodePage = z.infer<typeof CampaignNodePage>

export const ModelNode = node.extend({
  /** The version that the hub wants on the node. */
  desiredVersion: count.optional(),
  /** The version that the agent last reported. An unreachable node keeps serving it. */
  version: count.optional(),
  since: z.string().optional(),
  /** The version that receives copies of requests before it becomes active. */
  shadowVersion: count.optional(),
  /** Downloaded, and waiting for its window or a confirmation. */
  preparedVersion: count.optional(),
  /** The version that `reason` is about. */
  failedVersion: count.optional(),
  /** The stability index of the last period's predictions against the first one's. */
  drift: z.object({ index: z.number(), drifted: z.boolean() }).optional(),
  /** The round of the node's own parameters, if it serves a personal model. */
  personalRound: count.optional(),
})
export type ModelNode = z.infer<typeof ModelNode>

export const ModelNodePage = page.extend({
  /** Nodes by loaded version, newest first, at most 50. Version 0 counts the nodes without one. */
  versions: z.array(z.object({ version: count, nodes: count })),
  drifted: count,
  items: z.array(ModelNode),
})
export type ModelNodePage = z.infer<typeof ModelNodePage>

/** Counts are totals since the collector started. Those of an unreachable collector are from its last report. */
export const ProfileNode = node.extend({
  softwareVersion: z.string().optional(),
  sensors: z.array(
    z.object({
      name: z.string(),
      devices: count,
      rows: count,
      /** Readings that were lost: invalid, late or without space. `skipped` also has the harmless reasons. */
      dropped: count,
      skipped: counts,
      guessed: counts,
      lastReading: z.string().optional(),
      ...problem,
    }),
  ),
  actuators: z.array(
    z.object({ name: z.string(), sent: count, failSafeDevices: count, ignored: counts, ...problem }),
  ),
  /** The models that the collector offers to microcontrollers. */
  offers: z.array(z.object({ name: z.string(), version: count, ...problem })),
})
export type ProfileNode = z.infer<typeof ProfileNode>

export const ProfileNodePage = page.extend({
  /** Sums over the connected collectors. */
  totals: z.object({
    collectors: count,
    devices: count,
    rows: count,
    dropped: count,
    failSafeDevices: count,
  }),
  items: z.array(ProfileNode),
})
export type ProfileNodePage = z.infer<typeof ProfileNodePage>

/** By the kind's plural. */
export const NODE_PAGES = {
  federatedrounds: CampaignNodePage,
  edgemodels: ModelNodePage,
  deviceprofiles: ProfileNodePage,
}
export type NodePages = { [Plural in keyof typeof NODE_PAGES]: z.infer<(typeof NODE_PAGES)[Plural]> }
