// status.data of a FederatedRound: how much data the nodes read and skipped.
import * as z from 'zod'

const Note = z.object({
  message: z.string().max(512).describe("A warning about a node's data, or a guess made in reading it."),
  count: z.int().min(1).describe('Number of nodes with this note.'),
  node: z.string().max(253).describe('The first node with this note, in order of name.'),
})

const Dropping = z.object({
  node: z.string().max(253).describe('Name of the node.'),
  message: z.string().max(512).describe('The share of data that the node skipped, with counts by reason.'),
})

export const DataStatus = z
  .object({
    nodes: z.int().min(1).describe('Number of reporting nodes.'),
    rows: z.int().min(0).describe('Number of rows read.'),
    samples: z.int().min(0).describe('Samples built from these rows, including held-out ones.'),
    skipped: z
      .record(z.string().max(63), z.int().min(0))
      .meta({ maxProperties: 64 })
      .optional()
      .describe(
        'Skipped lines, rows, samples and files, by reason. docs/reference/formats.md#skipped-data lists the reasons.',
      ),
    notes: z.array(Note).max(10).optional().describe("The nodes' most frequent notes on their data."),
    droppingNodes: z.int().min(1).optional().describe('How many nodes skip more than 1 % of their data.'),
    dropping: z.array(Dropping).max(50).optional().describe('The first 50 nodes counted in droppingNodes.'),
  })
  .describe('How much data the nodes of recent rounds read and skipped. Reported with each evaluation.')
