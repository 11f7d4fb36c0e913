// Gives each image or recording a sample, with the preprocessor that the agent and the training use.
import type { DatasetConfiguration } from '#data-readers/configuration.ts'
import { listFolder } from '#data-readers/folders/list-folder.ts'
import { createPreprocessor } from '#data-readers/media/media.ts'
import { getNoteTexts } from '#data-readers/table/notes.ts'
import { getMaxSeconds, type MediaInput } from '#edge-agent/model-server/media/media-input.ts'
import type { ModelDescription } from '#edge-agent/model-server/runtime/messages.ts'
import { SKIP_REASONS } from '#federation/wire/reports/skipped.ts'
import { formatList } from '#util/text/shorten.ts'
import { createEncoder, type Samples } from '#answers/inputs/samples.ts'
import type { Source } from './settings.ts'

export async function readFileSamples(
  source: Source,
  settings: DatasetConfiguration,
  { inputs }: ModelDescription,
  input: MediaInput,
): Promise<Samples> {
  const { name, type, sampleShape, media } = input
  if (source.keep.length > 0)
    throw new Error("--keep: the model takes files, and the output has each file's name; remove the flag")
  const skipped = new Map<string, string>()
  const strays: string[] = []
  const files = await listFolder(chooseLayout(settings), {
    onSkip(file, reason) {
      const { unit, meaning } = SKIP_REASONS[reason]
      if (reason === 'noLabel') skipped.set(file, 'the table of columns has no row for it')
      else if (reason === 'emptyFile' || unit === 'sample') skipped.set(file, meaning)
      else if (reason === 'strayFile') strays.push(file)
    },
  })
  const listed = Array.from({ length: files.count }, (_, index) => ({ file: files.getName(index), index }))
  const all = [...listed, ...[...skipped.keys()].map((file) => ({ file, index: -1 }))]
  // The rows of a Parquet file are in order already, and their numbers would sort as text.
  if (skipped.size > 0) all.sort((one, other) => (one.file < other.file ? -1 : 1))
  const reasons = new Map<number, string>()
  for (const [sample, { file, index }] of all.entries())
    if (index < 0) reasons.set(sample, skipped.get(file) ?? '')
  const encodeColumns =
    files.columns &&
    createEncoder(
      files.columns,
      inputs.filter((other) => other.name !== name),
    )
  const preprocessor = createPreprocessor(media)
  const maxSeconds = media.audio ? getMaxSeconds(media.audio) : Infinity
  const cut = new Set<number>()
  const decode = async (index: number, into: Float32Array | Uint8Array): Promise<void> => {
    const content = await files.read(index)
    if (typeof content === 'string') throw new Error(SKIP_REASONS[content].meaning)
    const { record, recording } = await preprocessor.decode(content.bytes)
    if (recording && recording.seconds > maxSeconds)
      throw new Error(`the recording is longer than ${maxSeconds} s`)
    if (preprocessor.getAdjustment(record) === 'Cut') cut.add(index)
    preprocessor.toInput(record, into)
  }
  return {
    count: all.length,
    noun: 'file',
    kept: new Map([['file', all.map(({ file }) => file)]]),
    reasons,
    async encode(samples) {
      const indices = samples.map((sample) => all[sample]?.index ?? 0)
      const data = new (type === 'uint8' ? Uint8Array : Float32Array)(samples.length * preprocessor.values)
      for (const [at, index] of indices.entries())
        await decode(index, data.subarray(at * preprocessor.values))
      return [
        { name, type, shape: [samples.length, ...sampleShape], data },
        ...(encodeColumns?.(indices) ?? []),
      ]
    },
    listNotes: () => [
      ...getNoteTexts(files.notes),
      ...(strays.length > 0
        ? [`files that are neither images nor recordings: ${formatList(strays, 5)}`]
        : []),
      ...(cut.size > 0
        ? [`recordings that are longer than the model's input, and were cut: ${cut.size}`]
        : []),
    ],
  }
}

/** A label table is read only for the columns that the model takes besides the file. */
function chooseLayout({
  weightColumn: _weights,
  groupBy: _groups,
  ...settings
}: DatasetConfiguration): DatasetConfiguration {
  const { path, labels, inputs } = settings
  if (path.endsWith('.parquet')) return { ...settings, labels: { ...labels, type: 'Parquet' } }
  if (inputs && !labels)
    throw new Error(
      'the model takes columns besides the files; add --folder, whose data set names their table',
    )
  return {
    ...settings,
    labelColumns: [],
    labels: inputs || labels?.type === 'Masks' ? labels : { type: 'None' },
  }
}
