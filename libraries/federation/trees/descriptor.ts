// What the compiler tells nodes and the hub about a campaign that grows trees. It takes the graph descriptor's place.
import { readFile } from 'node:fs/promises'
import * as z from 'zod'
import { readManifest, TrainingManifest } from '#training/manifest.ts'
import { TreeShape } from './shape.ts'

export const TreeDescriptor = z.strictObject({
  version: z.literal(1),
  trees: TreeShape,
  /** Tells the readers and the metrics the shapes of inputs and labels. No graph belongs to it. */
  samples: TrainingManifest,
})
export type TreeDescriptor = z.infer<typeof TreeDescriptor>

/** Reads what the readers need to know of the samples, from a descriptor of trees or of graphs. */
export async function readSampleManifest(path: string): Promise<TrainingManifest> {
  const descriptor: unknown = JSON.parse(await readFile(path, 'utf8'))
  return TreeDescriptor.safeParse(descriptor).data?.samples ?? readManifest(descriptor)
}

export async function readTreeDescriptor(path: string): Promise<TreeDescriptor> {
  return TreeDescriptor.parse(JSON.parse(await readFile(path, 'utf8')))
}
