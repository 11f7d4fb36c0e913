// Draws a contact sheet of what the model sees: a block of rows for each device, and a column for each sample.
import { writeFile } from 'node:fs/promises'
import { encodePng } from '#data-readers/media/encode.ts'
import { withFileErrors } from '#util/files/bounded.ts'
import type { Target } from '../plan.ts'
import type { OpenedFiles } from './inspect-files.ts'
import { listExamples, pickSamples } from './labels.ts'
import { type Tile, arrangeTiles, drawImage, drawMask, drawWaveform, findRange } from './tiles.ts'

const COLUMNS = 10
const MAX_DEVICES = 16
const AUGMENTED_ROWS = 2
/** Spreads consecutive numbers over all 32 bits. */
const GOLDEN_RATIO = 0x9e_37_79_b9

export class ContactSheet {
  readonly #blocks: Tile[][][] = []
  readonly #legend: string[] = []
  #omitted = 0

  async add(opened: OpenedFiles, target: Target): Promise<void> {
    if (this.#blocks.length === MAX_DEVICES) {
      this.#omitted += 1
      return
    }
    const { files, codec, configuration } = opened
    const variants = configuration.augmentation ? AUGMENTED_ROWS : 0
    const columns: Tile[][] = []
    for (const sample of pickSamples(files, COLUMNS, target)) {
      const file = await files.read(sample)
      const decoded = typeof file === 'string' ? {} : await codec.decode(file)
      const draws = Array.from(
        { length: variants },
        (_, row) => Math.imul(variants * sample + row + 1, GOLDEN_RATIO) >>> 0,
      )
      if ('record' in decoded) columns.push(drawColumn(decoded.record, [undefined, ...draws], opened))
    }
    this.#blocks.push((columns[0] ?? []).map((_, row) => columns.flatMap((column) => column[row] ?? [])))
    this.#legend.push(describeBlock(opened, target))
  }

  /** Returns the legend. Writes nothing if no files were added. */
  async write(path: string): Promise<string[]> {
    if (this.#blocks.length === 0) return [`${path} was not written: no images or recordings could be read`]
    await withFileErrors(path, 'write', () => writeFile(path, encodePng(arrangeTiles(this.#blocks))))
    const omitted = this.#omitted > 0 ? [`${this.#omitted} more are not drawn; select one with --device`] : []
    return [`Wrote ${path}, from top to bottom:`, ...[...this.#legend, ...omitted].map((line) => `  ${line}`)]
  }
}

function drawColumn(
  record: Uint8Array,
  draws: readonly (number | undefined)[],
  { codec, media }: OpenedFiles,
): Tile[] {
  const inputs = draws.map((draw) => {
    const values = new Float32Array(codec.input.values)
    codec.writeInput(record, values, 0, draw)
    return values
  })
  const { image } = media
  if (!image) {
    // One scale for the column shows the gain of an augmentation.
    const peak = Math.max(...inputs.flatMap(findRange).map(Math.abs))
    return inputs.map((values) => drawWaveform(values, peak))
  }
  return inputs.flatMap((values, row) => {
    if (codec.maskValues === 0) return [drawImage(values, image)]
    const classes = new Float32Array(codec.maskValues)
    codec.writeMask(record, classes, 0, draws[row])
    return [drawImage(values, image), drawMask(classes, image)]
  })
}

function describeBlock({ files, codec, configuration }: OpenedFiles, target: Target): string {
  const labels = listExamples(files, COLUMNS, target).map((example) => example.labels.slice(0, 3).join('/'))
  const rows = [
    'as evaluated',
    ...(configuration.augmentation ? [`then ${AUGMENTED_ROWS} rows with augmentation`] : []),
    ...(codec.maskValues > 0 ? ['masks below their images'] : []),
  ]
  return `${target.device} (${rows.join(', ')})${files.labelColumns.length > 0 ? `: ${labels.join(', ')}` : ''}`
}
