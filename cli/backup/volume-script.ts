// The code that runs beside the hub's volume. The CLI sends the source of these functions to the image's Node.js, so it
// works with a hub of any release. They may therefore use only each other, globals and `getBuiltinModule`.
//
// The hub survives a crash at any moment, so the files of one instant are a valid volume. A scan pins every file with a
// hard link. If the next scan finds the same files, they all existed together between the two scans.

/** A directory has neither `size` nor `link`. Only archives that were made with tar have hard links. */
export interface VolumeEntry {
  path: string
  size?: number
  link?: string
}

export interface SnapshotOptions {
  root: string
  /** The hub overwrites merged updates up to this size with new ones, so a link would not preserve them. */
  maxRecycledBytes: number
  timeoutMs: number
}

interface PinnedEntry extends VolumeEntry {
  /** Identifies the file's content, and names its link or copy. */
  pin?: string
}

interface Snapshot extends SnapshotOptions {
  staging: string
  pins: Set<string>
  /** Listings that are valid for as long as their directory has this ctime. */
  settled: Map<string, { ctimeMs: number; entries: PinnedEntry[] }>
}

/** Prints one line of JSON with the entries, and then the bytes of their files. */
export async function sendSnapshot(options: SnapshotOptions): Promise<void> {
  const fs = process.getBuiltinModule('node:fs')
  const print = (bytes: string | Buffer) => new Promise((resolve) => process.stdout.write(bytes, resolve))
  removeAbandoned(options.root)
  // A starting hub deletes every name with this suffix.
  const staging = `${options.root}/backup-${process.pid}.tmp~`
  fs.mkdirSync(staging)
  process.on('exit', () => fs.rmSync(staging, { recursive: true, force: true }))
  // The CLI sends a byte when it has everything. An earlier exit could truncate the output.
  process.stdin.on('data', () => process.exit(0)).on('end', () => process.exit(1))
  process.stdin.resume()
  const entries = await scanUntilStable({ ...options, staging, pins: new Set(), settled: new Map() })
  await print(`${JSON.stringify(entries.map(({ path, size }) => ({ path, size })))}\n`)
  for (const { path, size, pin } of entries) {
    if (!size) continue
    const file = fs.createReadStream(`${staging}/${pin}`, { end: size - 1 })
    for await (const chunk of file) await print(chunk as Buffer)
    if (file.bytesRead !== size) throw new Error(`${path} was truncated during the backup; try again`)
  }
}

function removeAbandoned(root: string): void {
  const fs = process.getBuiltinModule('node:fs')
  const dayMs = 86_400_000
  for (const name of fs.readdirSync(root)) {
    const pid = /^backup-(\d+)\.tmp~$/.exec(name)?.[1]
    if (pid === undefined) continue
    const isRunning = Number(pid) !== process.pid && fs.existsSync(`/proc/${pid}`)
    const { mtimeMs = 0 } = fs.statSync(`${root}/${name}`, { throwIfNoEntry: false }) ?? {}
    if (!isRunning || performance.timeOrigin - mtimeMs > dayMs)
      fs.rmSync(`${root}/${name}`, { recursive: true, force: true })
  }
}

async function scanUntilStable(snapshot: Snapshot): Promise<PinnedEntry[]> {
  const fs = process.getBuiltinModule('node:fs')
  let previous: PinnedEntry[] | undefined
  while (performance.now() < snapshot.timeoutMs) {
    await new Promise(setImmediate)
    let entries: PinnedEntry[]
    try {
      entries = scan(snapshot, '.')
    } catch (error) {
      // The hub has deleted something during the scan.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
      continue
    }
    const isSame = ({ path, pin }: PinnedEntry, at: number) =>
      entries[at]?.path === path && entries[at].pin === pin
    if (previous?.length === entries.length && previous.every(isSame)) return entries
    previous = entries
    const used = new Set(entries.flatMap(({ pin }) => pin ?? []))
    for (const pin of snapshot.pins.difference(used)) fs.rmSync(`${snapshot.staging}/${pin}`)
    snapshot.pins = used
  }
  throw new Error('the volume never stopped changing; try again, or suspend the busiest campaign')
}

function scan(snapshot: Snapshot, directory: string): PinnedEntry[] {
  const fs = process.getBuiltinModule('node:fs')
  // File systems round timestamps, so a directory that changed recently can change again without a new one.
  const settlingMs = 2000
  const nowMs = performance.timeOrigin + performance.now()
  const { ctimeMs } = fs.statSync(`${snapshot.root}/${directory}`)
  const known = snapshot.settled.get(directory)
  const entries = known?.ctimeMs === ctimeMs ? known.entries : pinDirectory(snapshot, directory)
  // Only round logs grow in place. All other records are replaced, which changes their directory.
  const hasLog = entries.some(({ path }) => path.endsWith('.jsonl'))
  if (!hasLog && nowMs - ctimeMs > settlingMs) snapshot.settled.set(directory, { ctimeMs, entries })
  return entries.flatMap((entry) => (entry.pin ? entry : [entry, ...scan(snapshot, entry.path)]))
}

function pinDirectory(snapshot: Snapshot, directory: string): PinnedEntry[] {
  const fs = process.getBuiltinModule('node:fs')
  const transient = ['lost+found', 'journal', 'pushes', 'source-downloads']
  const names = fs.readdirSync(`${snapshot.root}/${directory}`).filter((name) => !name.endsWith('.tmp~'))
  // An update without a record beside it is still arriving, and its node would send it again.
  const hasRecord = names.some((name) => name.endsWith('.json'))
  return names.sort().flatMap((name): PinnedEntry[] => {
    const path = directory === '.' ? name : `${directory}/${name}`
    if (transient.includes(path)) return []
    const stats = fs.lstatSync(`${snapshot.root}/${path}`)
    if (stats.isDirectory()) return [{ path }]
    if (!stats.isFile()) throw new Error(`${path} on the hub's volume is not a regular file; remove it`)
    if (name.endsWith('.update') && !hasRecord) return []
    const file = { path, size: stats.size, pin: [stats.ino, stats.size, stats.mtimeMs].join('-') }
    if (!snapshot.pins.has(file.pin)) pinFile(snapshot, file)
    return [file]
  })
}

function pinFile(snapshot: Snapshot, { path, size, pin }: Required<Omit<PinnedEntry, 'link'>>): void {
  const fs = process.getBuiltinModule('node:fs')
  const source = `${snapshot.root}/${path}`
  const target = `${snapshot.staging}/${pin}`
  const copy = (): void => fs.copyFileSync(source, target, fs.constants.COPYFILE_FICLONE)
  try {
    if (path.endsWith('.update') && size <= snapshot.maxRecycledBytes) copy()
    else fs.linkSync(source, target)
  } catch {
    // Some network file systems have no hard links. Any other error occurs again.
    copy()
  }
  snapshot.pins.add(pin)
}

/** Reads what `sendSnapshot` prints, and one more byte that confirms it. Only then does it replace the files. */
export async function receiveVolume({ root }: { root: string }): Promise<void> {
  const fs = process.getBuiltinModule('node:fs')
  const staging = `${root}/restore.tmp~`
  const clear = (...kept: string[]): void => {
    for (const name of fs.readdirSync(root))
      if (!kept.includes(name)) fs.rmSync(`${root}/${name}`, { recursive: true })
  }
  const input = createReader(process.stdin)
  const entries = JSON.parse(await input.readLine()) as VolumeEntry[]
  fs.rmSync(staging, { recursive: true, force: true })
  const { bavail, bsize } = fs.statfsSync(root)
  const blocks = entries.reduce((total, { size = 0 }) => total + Math.ceil(size / bsize) + 1, 0)
  if (blocks > bavail) clear('lost+found')
  fs.mkdirSync(staging)
  for (const { path, size, link } of entries) {
    const target = `${staging}/${path}`
    const isDirectory = size === undefined && link === undefined
    fs.mkdirSync(isDirectory ? target : target.slice(0, target.lastIndexOf('/')), { recursive: true })
    if (link !== undefined) fs.linkSync(`${staging}/${link}`, target)
    else if (size !== undefined) await fs.promises.writeFile(target, input.read(size), { flush: true })
  }
  await input.read(1).next()
  clear('lost+found', 'restore.tmp~')
  for (const name of fs.readdirSync(staging)) fs.renameSync(`${staging}/${name}`, `${root}/${name}`)
  fs.rmdirSync(staging)
  for (const { path } of [...entries.filter(({ size }) => size === undefined), { path: '.' }]) {
    const descriptor = fs.openSync(`${root}/${path}`, 'r')
    fs.fsyncSync(descriptor)
    fs.closeSync(descriptor)
  }
  process.exit(0)
}

export interface ByteReader {
  readLine(): Promise<string>
  /** Yields exactly this many bytes, or throws. */
  read(size: number): AsyncGenerator<Buffer>
}

export function createReader(source: AsyncIterable<Buffer>): ByteReader {
  const chunks = source[Symbol.asyncIterator]()
  let rest: Buffer = Buffer.alloc(0)
  const take = async (measure: (available: Buffer) => number): Promise<Buffer> => {
    while (rest.length === 0) {
      const next = await chunks.next()
      if (next.done) throw new Error("the transfer of the hub's volume ended early")
      rest = next.value
    }
    const taken = rest.subarray(0, measure(rest))
    rest = rest.subarray(taken.length)
    return taken
  }
  return {
    async readLine() {
      const newline = 10
      const parts: Buffer[] = []
      while (parts.at(-1)?.at(-1) !== newline)
        parts.push(await take((bytes) => bytes.indexOf(newline) + 1 || bytes.length))
      return Buffer.concat(parts).toString()
    },
    async *read(size) {
      for (let missing = size; missing > 0;) {
        const chunk = await take(() => missing)
        missing -= chunk.length
        yield chunk
      }
    },
  }
}

export function buildScript<Options>(main: (options: Options) => Promise<void>, options: Options): string {
  const functions = [main, removeAbandoned, scanUntilStable, scan, pinDirectory, pinFile, createReader]
  const report = '(error) => { console.error(error.message); process.exit(1) }'
  return `${functions.join('\n')}\n${main.name}(${JSON.stringify(options)}).catch(${report})`
}
