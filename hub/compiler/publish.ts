// The job that writes a campaign's parameters into its model.
import { readFile } from 'node:fs/promises'
import type { OutputFile, PublishParts } from '#federation/coordinator/compiler.ts'
import { withAnomalyThreshold } from '#training/data/anomaly-score.ts'
import { withClassThreshold } from '#training/data/data.ts'
import { publishModel, readManifest } from '#training/index.ts'
import type { WriteOutput } from './output.ts'

export async function publish(parts: PublishParts, output: WriteOutput): Promise<OutputFile> {
  const manifest = readManifest(JSON.parse(await readFile(parts.manifest, 'utf8')))
  const parameters = await readFile(parts.parameters)
  const published = await publishModel(await readFile(parts.model), manifest, parameters)
  const described = manifest.loss.type === 'Model' ? withClassThreshold(published) : published
  return output(withAnomalyThreshold(described, parts.anomalyThreshold))
}
