import { FileError } from '#lib/files/bounded.ts'
import { escapeControlChars } from '#local/folder/escape.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { hasFiles } from '#simulation/fleet/tables.ts'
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
  { targets, notes, suggestion }: Plan,
  flags: InspectFlags,
): Promise<(Inspection | FilesInspection)[]> {
  const { sheet: path, json } = flags
  if (path !== undefined && !targets.some(({ dataset }) => hasFiles(dataset)))
    throw new InvalidFolderError([
      `--sheet ${path}: only images and audio can be drawn, and the data sets are tables`,
    ])
  const sheet = new ContactSheet()
  const devices: (Inspection | FilesInspection)[] = []
  for (const target of targets) {
    const { inspection, text } = await inspectTarget(target, flags, sheet)
    devices.push(inspection)
    if (!json) print(`${text}\n`)
  }
  const legend = path === undefined ? undefined : await sheet.write(path)
  if (json) print(JSON.stringify({ devices, notes, sheet: legend, suggestion }))
  else {
    for (const line of [...(legend ?? []), ...notes.map((note) => `note: ${note}`)])
      print(escapeControlChars(line))
    if (suggestion !== undefined) print(`\nManifests to start from:\n\n${suggestion.trimEnd()}`)
  }
  return devices
}

async function inspectTarget(target: Target, flags: InspectFlags, sheet: ContactSheet) {
  if (!hasFiles(target.dataset)) {
    const inspection = await inspectDevice(target, flags.samples)
    return { inspection, text: formatInspection(inspection) }
  }
  const { inspection, opened } = await inspectFiles(target, flags.samples)
  if (opened && flags.sheet !== undefined) await sheet.add(opened, target)
  return { inspection, text: formatFilesInspection(inspection) }
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}
