// Labels a camera's frames: with the readings of another sensor (outputs.later), or else from their MQTT topics.
// Devices and topics are data, so no message quotes them.
import type { Skipped } from '#federation/wire/reports/skipped.ts'

import type { DatasetConfiguration } from '../configuration.ts'
import { type LabelsFrom, readDelayedLabels } from '../read-delayed-labels.ts'
import { Classes } from '../table/classes.ts'
import { MismatchError } from '../table/errors.ts'
import type { Note } from '../table/notes.ts'
import { parseNumber } from '../table/parse-cell.ts'
import { GroupNumbers } from '../table/row-keys.ts'
import type { StoredFrame } from './frame-store.ts'

export interface FrameLabels {
  readonly column: string
  /** One per frame, before `encodeLabels`. NaN if the frame has none. */
  readonly labels: Float32Array
  /** For delayed labels: see MatchedLabels. */
  readonly labelRows?: Float64Array
  readonly labelTimes?: Float64Array
  /** Why frames have no label. */
  readonly skipped: Skipped
  readonly notes: readonly Note[]
  /** Last row of the other sensor that was read. */
  readonly lastRow?: number | undefined
}

/** Throws a MismatchError if no frame has a label. `lastRow` ignores newer labels. */
export async function labelFrames(
  frames: readonly StoredFrame[],
  configuration: DatasetConfiguration,
  lastRow: number | undefined,
): Promise<FrameLabels> {
  const { labelsFrom } = configuration
  if (!labelsFrom) return labelByTopic(frames, configuration)
  return await labelByReadings(frames, { ...configuration, labelsFrom }, lastRow)
}

async function labelByReadings(
  frames: readonly StoredFrame[],
  configuration: DatasetConfiguration & { readonly labelsFrom: LabelsFrom },
  lastRow: number | undefined,
): Promise<FrameLabels> {
  const { path, labelsFrom, labelColumns } = configuration
  const groupNumbers = new GroupNumbers()
  const groups = Uint32Array.from(frames, ({ device }) => groupNumbers.getOrAssign('device', device))
  const devices = new Map(groupNumbers.listGroupCells(['device']).entries())
  const delayed = await readDelayedLabels(
    labelsFrom,
    path,
    { ...configuration, lastRow, grows: true },
    devices,
  )
  const times = Float64Array.from(frames, ({ time }) => time)
  const { labels, labelRows, labelTimes } = delayed.labels.match(groups, times, times.at(-1) ?? 0)
  const noLabel = labels.filter(Number.isNaN).length
  const hasOtherDevices = delayed.matches.unknown.length > 0 && delayed.matches.known.length === 0
  const hint = "all labels are for other devices: give the camera the same device name as the labels' sensor"
  if (noLabel === frames.length)
    throw new MismatchError(
      `none of its ${noLabel} frames has a label yet${hasOtherDevices ? `; ${hint}` : ''}`,
    )
  const { skipped, notes = [] } = delayed.report
  return {
    column: labelColumns[0] ?? 'label',
    labels,
    labelRows,
    labelTimes,
    lastRow: delayed.lastRow,
    skipped: { ...skipped, noLabel },
    notes: [...notes, ...delayed.labels.listNotes(), ...(hasOtherDevices ? [hint] : [])],
  }
}

function labelByTopic(
  frames: readonly StoredFrame[],
  { labelClasses, ignoredLabels }: DatasetConfiguration,
): FrameLabels {
  const classes = labelClasses && new Classes(labelClasses, ignoredLabels)
  const parse = (text: string) => (classes ? classes.get(text) : parseNumber(text)?.value)
  const labels = Float32Array.from(frames, ({ label }) => (label === null ? NaN : (parse(label) ?? NaN)))
  const noLabel = frames.filter(({ label }) => label === null).length
  const unknownLabel = labels.filter(Number.isNaN).length - noLabel
  if (noLabel === frames.length)
    throw new MismatchError(
      `its ${noLabel} frames have no labels: set later in the EdgeModel's outputs, or put {label} in the sensor's topic`,
    )
  if (noLabel + unknownLabel === frames.length)
    throw new MismatchError(
      `{label} in the topic is no class for any of its ${frames.length} frames: list the labels as classes in the EdgeModel's outputs`,
    )
  return { column: 'label', labels, skipped: { noLabel, unknownLabel }, notes: [] }
}
