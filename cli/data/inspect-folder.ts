import { FileError } from '#lib/files/bounded.ts'
import { escapeControlChars } from '#local/folder/escape.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { type Inspection, inspectDevice } from './inspect-device.ts'
import { planInspection } from './plan.ts'
import { formatInspection } from './format.ts'

export interface InspectFlags {
  readonly device?: string
  readonly samples: number
  readonly json?: true
}

/** Returns the exit status: 0 if all data was read, 1 if a device's data was rejected, 2 if the folder is invalid. */
export async function inspectFolder(folder: string, flags: InspectFlags): Promise<number> {
  // Ignore EPIPE: `| head` closes the pipe early.
  process.stdout.on('error', () => {})
  try {
    const { targets, notes } = await planInspection(folder, flags.device)
    const devices: Inspection[] = []
    for (const target of targets) {
      const inspection = await inspectDevice(target, flags.samples)
      devices.push(inspection)
      if (!flags.json) print(`${formatInspection(inspection)}\n`)
    }
    if (flags.json) print(JSON.stringify({ devices, notes }))
    else for (const note of notes) print(`note: ${escapeControlChars(note)}`)
    return devices.some(({ error }) => error !== null) ? 1 : 0
  } catch (error) {
    if (!(error instanceof InvalidFolderError || error instanceof FileError)) throw error
    process.stderr.write(`${error.message}\n`)
    return 2
  }
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}
