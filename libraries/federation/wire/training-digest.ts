// Identifies all that the hub chooses about a training. The members of a group sign it with their keys, because a hub
// that gave all but one of them a tiny learning rate, or other graphs, would get that one's update as the sum.
import { computeDigest } from '#util/digest.ts'
import { toSortedJson } from '#util/sorted-json.ts'

import type { TrainAssignment } from './generated/tributary.ts'
import { listGraphBlobs } from './graphs.ts'

type Training = Partial<
  Pick<TrainAssignment, 'graphs' | 'parameters' | 'serverControl' | 'training' | 'transfer' | 'sumLength'>
>

/**
 * The same in all attempts of a round, so that a finished update serves a retry. It therefore leaves out the planned
 * rounds and the deadline, which only a container trainer gets, and the evaluation settings.
 */
export function digestTraining({
  graphs,
  parameters,
  serverControl,
  training,
  transfer,
  sumLength,
}: Training): string {
  const { epochs, learningRate, seed, holdoutFraction, holdoutSplit, trainer, trees } = { ...training }
  const blobs = Object.entries(listGraphBlobs(graphs)).map(([name, { digest }]) => [name, digest] as const)
  const text = toSortedJson({
    graphs: Object.fromEntries(blobs),
    start: [parameters?.digest, serverControl?.digest],
    settings: [epochs, learningRate, seed, holdoutFraction, holdoutSplit, trainer, transfer],
    // The key is absent in other campaigns, so that their digests equal those of older releases.
    ...(sumLength !== undefined && { integers: [sumLength, trees] }),
  })
  return computeDigest(Buffer.from(text))
}
