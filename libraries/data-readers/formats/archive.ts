// Reads the formats that are ZIP archives: Excel workbooks and NumPy's .npz files.
import { open } from 'node:fs/promises'

import { type Entry, openPromise } from 'yauzl'

import { UnreadableError } from '../table/errors.ts'
import type { Limits, TableSettings } from '../table/settings.ts'
import type { Rows } from '../table/table.ts'
import { adviseByName } from '../unsupported/formats.ts'
import { withSafeErrors } from './common/columnar.ts'

const MAX_ENTRIES = 2 ** 15
const FORMAT = 'ZIP, .xlsx or .npz'

export async function readArchive(path: string, settings: TableSettings, limits: Limits): Promise<Rows> {
  const archive = await withSafeErrors(FORMAT, () =>
    openPromise(path, { autoClose: false, lazyEntries: true }),
  )
  try {
    if (archive.entryCount > MAX_ENTRIES)
      throw new UnreadableError(
        `it has more than ${MAX_ENTRIES} entries; stack the arrays into one, or unpack the ZIP archive`,
      )
    const entries: Entry[] = []
    await withSafeErrors(FORMAT, async () => {
      for await (const entry of archive.eachEntry()) entries.push(entry)
    })
    if (entries.some(({ fileName }) => fileName.endsWith('.npy'))) {
      await using file = await open(path)
      return await (await import('./numpy/numpy.ts')).readNpz({ archive, entries, file }, settings, limits)
    }
    if (!entries.some(({ fileName }) => fileName.toLowerCase() === 'xl/workbook.xml'))
      throw new UnreadableError(`it is ${adviseByName('.zip')}`)
    return await (await import('./excel/excel.ts')).readWorkbook({ archive, entries }, settings, limits)
  } finally {
    archive.close()
  }
}
