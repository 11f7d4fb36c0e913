// The fields about updates that were rejected for a fault of their node.
import * as z from 'zod'
import { ObjectName } from '../common/kubernetes.ts'

const BY_NODE = { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['node'] }

/** A count instead of a flag, so that a readmitted node has a limit again and the entry can stay in a manifest. */
export const Readmit = z
  .array(
    z.object({
      node: ObjectName.describe('Name of the node.'),
      refusals: z
        .int()
        .min(1)
        .max(1_000_000)
        .describe("Number of the node's rejections to ignore, usually its count in status.rejections."),
    }),
  )
  .min(1)
  .max(256)
  .meta(BY_NODE)
  .describe('Lets nodes take part again that were excluded because they reached maxRefusals.')

export const RejectionsStatus = z
  .array(
    z.object({
      node: z.string().max(253).describe('Name of the node.'),
      count: z.int().describe('Number of its updates that were rejected in this campaign.'),
      round: z.int().describe('Round of its last rejected update.'),
      reason: z.string().max(64).describe('Why its last update was rejected, in CamelCase.'),
      message: z.string().max(512).describe('Human-readable details.'),
    }),
  )
  .max(50)
  .meta(BY_NODE)
  .describe("The 50 nodes with the most rejected updates. Only rejections that were the node's fault count.")
