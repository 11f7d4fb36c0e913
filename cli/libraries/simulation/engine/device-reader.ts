// Opens the data of any virtual device in one thread. All devices share one disk cache of decoded files, so memory holds
// only an index of each device's files.
import { type EncodedFiles, selectFiles } from '#data-readers/folders/encoded-files.ts'
import { FileSet } from '#data-readers/folders/file-set.ts'
import { FileStore } from '#data-readers/folders/file-store.ts'
import type { SampleTable } from '#data-readers/read.ts'
import type { SampleSet } from '#data-readers/sample-set.ts'
import { selectSamples } from '#data-readers/windows/select.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type { RecordCache } from '#util/cache/record-cache.ts'
import { type ListedFiles, reopenFolders } from '../fleet/listed-files.ts'
import type { DeviceData } from '../fleet/tables.ts'

/** A thread keeps up to this many bytes of its devices' rows. It copies the rows of further devices for each job. */
const MAX_KEPT_BYTES = 32 * 1024 * 1024

/** Forgets which files were trained on. Otherwise a campaign's split would depend on the campaigns before it. */
class SimulatedStore extends FileStore {
  override saveTrained(): Promise<void> {
    return Promise.resolve()
  }
}

export class DeviceReader {
  readonly #data: ReadonlyMap<string, DeviceData>
  readonly #cache: RecordCache | undefined
  readonly #files = new Map<ListedFiles, EncodedFiles>()
  readonly #stores = new Map<string, FileStore>()
  readonly #tables = new Map<string, SampleTable>()
  #keptBytes = 0

  constructor(data: ReadonlyMap<string, DeviceData>, cache: RecordCache | undefined) {
    this.#data = data
    this.#cache = cache
  }

  async read(device: string): Promise<SampleTable | SampleSet> {
    const data = this.#data.get(device)
    if (!data) throw new Error(`unknown device ${device}`)
    if ('reason' in data) throw new TrainingFailure(data.reason, data.message)
    const { table, rows } = data
    if (!('folders' in table)) return rows ? this.#select(device, table, rows) : table
    const files = this.#files.get(table) ?? (await reopenFolders(table))
    this.#files.set(table, files)
    const store = this.#stores.getOrInsertComputed(
      device,
      () => new SimulatedStore({ cache: this.#cache, sharesCache: true }),
    )
    return new FileSet(rows ? selectFiles(files, rows) : files, table.folders[0], { store })
  }

  #select(device: string, table: SampleTable, rows: Uint32Array): SampleTable {
    const kept = this.#tables.get(device)
    if (kept) return kept
    const selected = selectSamples(table, rows)
    // Windows share the features of the whole table.
    const bytes = (selected.starts ?? selected.features).byteLength + selected.labels.byteLength
    if (this.#keptBytes + bytes > MAX_KEPT_BYTES) return selected
    this.#keptBytes += bytes
    this.#tables.set(device, selected)
    return selected
  }
}
