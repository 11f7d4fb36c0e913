// The job that decides whether an admitted file can replace the current version without failing its clients.
import { readFile } from 'node:fs/promises'
import type { CompareParts, Comparison } from '#federation/coordinator/compiler.ts'
import { collectLargeGarbage } from '#util/process/memory.ts'
import { formatClauses } from '#util/text/shorten.ts'
import { descriptionIn } from '#training/data/data-description.ts'
import { listUnlearnedScales } from '#training/data/data.ts'
import { hasOnlyPlaceholders } from '#training/data/imported-scales.ts'
import { withDetachedLoss } from '#training/onnx/transforms/detached-loss.ts'
import type { WriteOutput } from '../output.ts'
import { detectFileFormat } from '../tensors/read.ts'
import { describeOtherForm, listDifferences } from './differences.ts'
import { readOnnxSignature, readSafetensorsSignature, type Signature } from './signature.ts'

const MAX_LISTED = 5

export async function compare(parts: CompareParts, output: WriteOutput): Promise<Comparison> {
  const current = await readFileSignature(parts.current)
  collectLargeGarbage(parts.current)
  const next = await readFileSignature(parts.next)
  collectLargeGarbage(parts.next)
  const differences = listDifferences(current, next)
  if (next.format !== 'ONNX')
    return differences.length > 0 ? { differences: formatClauses(differences, MAX_LISTED) } : {}
  const bytes = await readFile(parts.next)
  if (differences.length === 0) {
    const warnings = [describeOtherForm(current, next), describeUnlearned(bytes, parts.data)]
    return { warning: warnings.filter(Boolean).join('; ') || undefined }
  }
  // Training removes a model's own loss and label inputs, so the next file from the same exporter has more of both.
  const detached = withDetachedLoss(bytes)
  if (detached === bytes || listDifferences(current, readOnnxSignature(detached)).length > 0)
    return { differences: formatClauses(differences, MAX_LISTED) }
  return { adapted: await output(detached), warning: describeUnlearned(bytes, parts.data) }
}

async function readFileSignature(path: string): Promise<Signature> {
  const read = (await detectFileFormat(path)) === 'safetensors' ? readSafetensorsSignature : readOnnxSignature
  return read(await readFile(path))
}

/** Scales and thresholds are valid for one set of weights only, so an imported file never inherits them. */
function describeUnlearned(model: Uint8Array, data: string): string | undefined {
  const scales = hasOnlyPlaceholders(model, data) ? listUnlearnedScales(model, data) : []
  const anomaly = descriptionIn(model)?.anomaly
  const lacks = [
    ...(scales.length > 0 ? [`no learned scale for ${formatClauses(scales, MAX_LISTED, ', ')}`] : []),
    ...(anomaly && anomaly.threshold === undefined ? ['no anomaly threshold'] : []),
  ]
  return lacks.length > 0 ? `the file has ${lacks.join(' and ')} until a campaign trains it` : undefined
}
