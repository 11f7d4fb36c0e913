import { FileError } from '#util/files/bounded.ts'
import { escapeControlChars } from '#local/folder/escape.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { hasFiles } from '#simulation/fleet/tables.ts'
import { Signs } from '#simulation/signs/signs.ts'
import { ignoreClosedPipe } from '../output/print.ts'
import { type Inspection, inspectDevice } from './inspect-device.ts'
import { formatFilesInspection } from './media/format-files.ts'
import { type FilesInspection, inspectFiles } from './media/inspect-files.ts'
import { ContactSheet } from './media/sheet.ts'
import { type Plan, planInspection, type Target } from './plan.ts'
import { planWithoutManifests } from './without-manifests.ts'
import { formatInspection } from './format.ts'

export interface InspectFlags {
  readonly device?: string
  readonly samples: number
  readonly sheet?: string
  readonly json?: true
}

/** Returns the exit status: 0 if all data was read, 1 if a device's data was rejected, 2 if the folder is invalid. */
export async function inspectFolder(folder: string, flags: InspectFlags): Promise<number> {
  ignoreClosedPipe()
  try {
    const plan =
      (await planWithoutManifests(folder, flags.device)) ?? (await planInspection(folder, flags.device))
    const devices = await inspectTargets(plan, flags)
    return devices.some(({ error }) => error !== null) ? 1 : 0
  } catch (error) {
    if (!(error instanceof InvalidFolderError || error instanceof FileError)) throw error
    process.stderr.write(`${error.message}\n`)
    return 2
  }
}

async function inspectTargets(
  { targets, notes: planned, suggestion }: Plan,
  flags: InspectFlags,
): Promise<(Inspection | FilesInspection)[]> {
  const { sheet: path, json } = flags
  if (path !== undefined && !targets.some(({ dataset }) => hasFiles(dataset)))
    throw new InvalidFolderError([
      `--sheet ${path}: only images and audio can be drawn, and the data sets are tables`,
    ])
  const sheet = new ContactSheet()
  const devices: (Inspection | FilesInspection)[] = []
  const readers = Map.groupBy(targets, toReader)
  const signs = new Map([...readers].map(([reader, { length }]) => [reader, new Signs(length)]))
  for (const target of targets) {
    const { inspection, text } = await inspectTarget(target, flags, sheet, signs.get(toReader(target)))
    devices.push(inspection)
    if (!json) print(`${text}\n`)
  }
  const legend = path === undefined ? undefined : await sheet.write(path)
  const notes = [...planned, ...new Set([...signs.values()].flatMap((each) => each.listNotes()))]
  const warnings = [
    ...new Set([...signs.values()].flatMap((each) => each.list().map(({ message }) => message))),
  ]
  if (json) print(JSON.stringify({ devices, notes, warnings, sheet: legend, suggestion }))
  else {
    const remarks = [...notes.map((note) => `note: ${note}`), ...warnings.map((text) => `warning: ${text}`)]
    for (const line of [...(legend ?? []), ...remarks]) print(escapeControlChars(line))
    if (suggestion !== undefined) print(`\nManifests to start from:\n\n${suggestion.trimEnd()}`)
  }
  return devices
}

/** The devices that read one data set for one campaign's model are compared with each other. */
const toReader = ({ datasetName, model, training, isEvaluator }: Target): string =>
  JSON.stringify([datasetName, model?.metadata, training?.spec.evaluation, training?.spec.task, isEvaluator])

async function inspectTarget(
  target: Target,
  flags: InspectFlags,
  sheet: ContactSheet,
  signs: Signs | undefined,
) {
  if (!hasFiles(target.dataset)) {
    const inspection = await inspectDevice(target, flags.samples, signs)
    return { inspection, text: formatInspection(inspection) }
  }
  const { inspection, opened } = await inspectFiles(target, flags.samples)
  if (opened && flags.sheet !== undefined) await sheet.add(opened, target)
  return { inspection, text: formatFilesInspection(inspection) }
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}
