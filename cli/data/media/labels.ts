// Summarizes the labels of images and recordings, and picks files that represent them.
import type { EncodedFiles } from '#data-readers/folders/encoded-files.ts'
import { countMaskClasses } from '#data-readers/folders/mask-classes.ts'
import { spreadIndices } from '#simulation/fleet/listed-files.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'
import type { Target } from '../plan.ts'
import { toShortestDecimal } from '#util/text/float32.ts'
import type { ClassCount } from '../summary.ts'

export interface FileClass extends ClassCount {
  /** How many of the class's files are held out. Absent for masks, and without a split. */
  readonly heldOut?: number
}

export interface FileExample {
  readonly file: string
  /** Class names or numbers. Empty for masks. Null marks an ignored value. */
  readonly labels: readonly (string | number | null)[]
}

type Labeled = Pick<Target, 'dataset' | 'model' | 'training'>

/** A mask's classes are its pixel values. */
const MASK_VALUES = 256

/** Returns undefined if the labels are not classes. */
function getClassNames({ dataset, model, training }: Labeled): readonly string[] | undefined {
  const names = model?.spec.outputs?.[0]?.classes ?? dataset.labelClasses
  const length = training?.manifest.label.classes
  return names ?? (length === undefined ? undefined : Array.from({ length }, (_, label) => String(label)))
}

export async function countClasses(
  files: EncodedFiles,
  heldOut: Uint32Array | undefined,
  target: Labeled,
): Promise<FileClass[] | null> {
  const names = getClassNames(target)
  if (files.hasMasks) return await countPixels(files, names, target)
  if (!names || files.labelColumns.length !== 1) return null
  const count = (samples: Uint32Array): Uint32Array => {
    const counts = new Uint32Array(names.length)
    for (const label of Array.from(samples, (sample) => files.labels[sample] ?? NaN))
      counts[label] = (counts[label] ?? 0) + 1
    return counts
  }
  const all = count(sequentialIndices(files.count))
  const held = heldOut && count(heldOut)
  return names.map((name, label) => ({
    name,
    samples: all[label] ?? 0,
    ...(held && { heldOut: held[label] ?? 0 }),
  }))
}

async function countPixels(
  files: EncodedFiles,
  names: readonly string[] | undefined,
  { dataset }: Labeled,
): Promise<FileClass[]> {
  const options = { classes: names?.length ?? MASK_VALUES, ignored: dataset.ignoredLabels }
  const counts = await countMaskClasses(files, sequentialIndices(files.count), options)
  const classes = counts.map((samples, label) => ({ name: names?.[label] ?? String(label), samples }))
  return names ? classes : classes.filter(({ samples }) => samples > 0)
}

export function listExamples(files: EncodedFiles, count: number, target: Labeled): FileExample[] {
  const names = getClassNames(target)
  const width = files.labelColumns.length
  return pickSamples(files, count, target).map((sample) => ({
    file: files.getName(sample),
    labels: Array.from(
      files.labels.subarray(sample * width, (sample + 1) * width),
      (label) => names?.[label] ?? toShortestDecimal(label),
    ),
  }))
}

/** Picks the same number of files from each class where it can, so that rare classes appear. Ordered by class. */
export function pickSamples(files: EncodedFiles, count: number, target: Labeled): number[] {
  const hasClasses = getClassNames(target) !== undefined && files.labelColumns.length === 1
  const groups = [
    ...Map.groupBy(sequentialIndices(files.count), (sample) => (hasClasses ? files.labels[sample] : 0)),
  ]
    .sort(([one = 0], [other = 0]) => one - other)
    .map(([, samples]) => ({ samples, wanted: 0 }))
  for (let left = Math.min(count, files.count); left > 0;) {
    for (const group of groups.filter(({ samples, wanted }) => wanted < samples.length).slice(0, left)) {
      group.wanted += 1
      left -= 1
    }
  }
  return groups.flatMap(({ samples, wanted }) =>
    Array.from(spreadIndices(samples.length, wanted), (position) => samples[position] ?? 0),
  )
}
