// An append-only file of JSON lines: a header with the format version, then one line per round in ascending order.
// An append is fsynced before it can be read. A line that a crash has torn is overwritten by the next append, and a
// damaged line is skipped. The file is scanned once; after that a read costs only the lines that it returns.
// Callers must not overlap calls.
import { constants } from 'node:fs'
import { open } from 'node:fs/promises'
import { dirname } from 'node:path'
import * as z from 'zod'
import { LoggedRound } from '#crds/round-summary/stored.ts'
import { tryParseJson } from '#util/attempt.ts'
import { ignoreMissing } from '#util/files/disk-errors.ts'
import { fsyncPath } from '#util/files/durable.ts'
import { describeNewerFormat } from '#util/files/format-version.ts'
import { findFirst } from '#util/binary-search.ts'

const FORMAT_VERSION = 1
const Header = z.object({ formatVersion: z.int() })
const NEWLINE = 0x0a

interface Line {
  readonly round: number
  readonly start: number
  readonly end: number
}

export class RoundLogFile {
  readonly #path: string
  readonly #lines: Line[] = []
  /** The end of the last complete line. */
  #size = 0
  #last: LoggedRound | undefined
  #damagedLines = 0

  private constructor(path: string) {
    this.#path = path
  }

  /** A missing file is an empty log. Throws if a newer release wrote the file. */
  static async open(path: string): Promise<RoundLogFile> {
    const log = new RoundLogFile(path)
    await using file = await open(path, 'r').catch(ignoreMissing)
    let rest = Buffer.alloc(0)
    for await (const chunk of file?.createReadStream({ autoClose: false }) ?? []) {
      rest = Buffer.concat([rest, chunk as Buffer])
      for (let end = rest.indexOf(NEWLINE); end >= 0; end = rest.indexOf(NEWLINE)) {
        log.#scan(rest.subarray(0, end + 1))
        rest = rest.subarray(end + 1)
      }
    }
    return log
  }

  get last(): LoggedRound | undefined {
    return this.#last
  }

  get damagedLines(): number {
    return this.#damagedLines
  }

  async append(round: LoggedRound): Promise<void> {
    const header = this.#size === 0 ? toLine({ formatVersion: FORMAT_VERSION }) : Buffer.alloc(0)
    const line = toLine(round)
    await using file = await open(this.#path, constants.O_WRONLY | constants.O_CREAT | constants.O_APPEND)
    await file.truncate(this.#size)
    await file.writeFile(Buffer.concat([header, line]))
    await file.datasync()
    if (header.length > 0) await fsyncPath(dirname(this.#path))
    this.#size += header.length
    this.#index(round, line.length)
  }

  /** Returns up to `limit` rounds with a number above `afterRound`, oldest first. */
  async read(afterRound: number, limit: number): Promise<LoggedRound[]> {
    const first = findFirst(this.#lines, ({ round }) => round > afterRound)
    const lines = this.#lines.slice(first, first + limit)
    const offset = lines[0]?.start ?? 0
    const length = (lines.at(-1)?.end ?? 0) - (lines[0]?.start ?? 0)
    if (length === 0) return []
    await using file = await open(this.#path, 'r')
    const { buffer } = await file.read(Buffer.alloc(length), 0, length, offset)
    return lines.flatMap(({ start, end }) => {
      return LoggedRound.safeParse(tryParseJson(buffer.subarray(start - offset, end - offset))).data ?? []
    })
  }

  #scan(line: Buffer): void {
    const value = tryParseJson(line)
    const version = this.#size === 0 ? Header.safeParse(value).data?.formatVersion : undefined
    if (version !== undefined && version > FORMAT_VERSION)
      throw new Error(`${this.#path}: ${describeNewerFormat(version, FORMAT_VERSION)}`)
    const round = LoggedRound.safeParse(value).data
    if (round && round.round > (this.#last?.round ?? 0)) {
      this.#index(round, line.length)
      return
    }
    if (version === undefined) this.#damagedLines += 1
    this.#size += line.length
  }

  #index(round: LoggedRound, bytes: number): void {
    this.#lines.push({ round: round.round, start: this.#size, end: this.#size + bytes })
    this.#size += bytes
    this.#last = round
  }
}

const toLine = (value: object): Buffer => Buffer.from(`${JSON.stringify(value)}\n`)
