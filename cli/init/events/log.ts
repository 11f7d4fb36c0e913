// Reads the table of `--events`, and finds its columns of times and machines.
import { dirname, join } from 'node:path'
import { isNamedLikeSubject } from '#data-readers/cells/names.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import { toLooseName } from '#data-readers/table/match-columns.ts'
import { toId } from '#data-readers/windows/group-spelling.ts'
import { sumBy } from '#util/sum.ts'
import { formatList } from '#util/text/shorten.ts'
import { listNotations } from '../columns/notations.ts'
import { type Clock, findClock } from '../columns/order.ts'
import { listNames, profileColumns, type RowProfile } from '../columns/profile.ts'
import { findColumn } from '../columns/target.ts'
import { filterRows } from '../files/filter-rows.ts'
import { getTableExtension, type Location } from '../files/locate.ts'
import { readTables } from '../files/read.ts'
import type { Request, Settings } from '../settings.ts'
import { findSource } from '../sources.ts'

export interface EventLog {
  readonly path: string
  readonly withinSeconds: number
  readonly location: Location
  readonly settings: Settings
  readonly columns: readonly RowProfile[]
  readonly clock: Clock
  /** The other columns with times. */
  readonly otherTimes: readonly string[]
}

/** Such a column does not say when the machine failed. */
const OTHER_TIME = /finish|clos|end|compl|repair|resol|due|target|sched|install|modif|chang|updat/i
const MACHINE = /machine|asset|equip|device|unit|pump|motor|turbine|vehicle|serial|tag/i

/** Returns undefined without `--events`. */
export async function readEventLog(name: string, request: Request): Promise<EventLog | undefined> {
  const { events: path, within } = request
  const settings: Settings = request.ofEvents?.settings ?? {}
  if (path === undefined && within === undefined) return undefined
  if (path === undefined || within === undefined)
    throw new Error('--events and --within go together, as in --events orders.csv --within 24h')
  if (
    (request.label ?? request.horizon) !== undefined ||
    (request.task ?? 'classification') !== 'classification'
  )
    throw new Error(
      '--events gives the label, so remove --label, --horizon and --task; to use only some events, add --set events.where.COLUMN=VALUE',
    )
  const source = await findSource(path)
  if (source.isDirectory) throw new Error(`--events ${path}: expected a file, not a directory`)
  const { location, nodes } = await readTables(`${name}-events`, {
    sources: new Map([['', source]]),
    settings,
  })
  const columns = profileColumns([...nodes.values()].map((table) => filterRows(table, settings)))
  const times = columns.filter(
    (column) => column.kind === 'time' || (!column.isNumeric && listNotations(column).length > 0),
  )
  const [first, ...others] = times.toSorted(
    (one, other) => Number(OTHER_TIME.test(one.name)) - Number(OTHER_TIME.test(other.name)),
  )
  const column = settings.time?.column ?? first?.name
  const clock = column === undefined ? undefined : findClock(columns, true, { ...settings.time, column })
  if (!clock)
    throw new Error(
      `--events ${path}: none of its columns (${formatList(listNames(columns), 20)}) holds times in a known notation; add --set events.time.column=NAME, and events.time.format or events.time.pattern`,
    )
  const hostPath = join(dirname(location.hostPath), `events${getTableExtension(path)}`)
  const otherTimes = settings.time?.column === undefined ? listNames(others) : []
  return {
    path,
    withinSeconds: within,
    location: { ...location, hostPath },
    settings,
    columns,
    clock,
    otherTimes,
  }
}

export type MachineColumn = Pick<RowProfile, 'name' | 'values' | 'isNumeric'>

/** Small numbers occur in any two columns, so a numeric one must be named like a machine. */
export const mayNameMachines = ({ name, isNumeric }: MachineColumn): boolean =>
  !isNumeric || isNamedLikeSubject(name) || MACHINE.test(name)

export const listIds = ({ values }: Pick<RowProfile, 'values'>): Set<string> =>
  new Set([...values.keys()].map((text) => toId([text])))

export const countEvents = ({ values }: Pick<RowProfile, 'values'>, ids?: ReadonlySet<string>): number =>
  sumBy(values, ([text, count]) => (ids?.has(toId([text])) === false ? 0 : count))

/** Names count more than values, because a status and a priority may have the same letters. */
function scorePair(readings: MachineColumn, log: RowProfile): number {
  const share = countEvents(log, listIds(readings)) / countEvents(log)
  const hints = [
    MACHINE.test(readings.name),
    MACHINE.test(log.name),
    toLooseName(readings.name) === toLooseName(log.name),
  ]
  return share > 0 ? share + sumBy(hints, Number) : 0
}

/** Returns the column of the readings and that of the log which most likely name the same machines. */
export function matchMachines(
  { path, columns, clock, settings }: EventLog,
  candidates: readonly MachineColumn[],
): { readings: MachineColumn; log: RowProfile } {
  const [named, second] = settings.groupBy ?? []
  if (second !== undefined) throw new Error('--set events.groupBy: init matches machines by one column')
  const ofLog =
    named === undefined
      ? columns.filter(({ name, kind }) => name !== clock.time.column && kind !== 'time')
      : [findColumn('--set events.groupBy', named, columns)]
  const pairs = candidates.flatMap((readings) =>
    ofLog.map((log) => {
      const isAlike = toLooseName(readings.name) === toLooseName(log.name)
      const mayMatch = isAlike || named !== undefined || mayNameMachines(log)
      return { readings, log, score: mayMatch ? scorePair(readings, log) : 0 }
    }),
  )
  const [best] = pairs.sort((one, other) => other.score - one.score)
  if (best && (best.score > 0 || pairs.length === 1)) return best
  const describe = (all: readonly MachineColumn[]): string =>
    formatList(
      all.map(
        ({ name, values }) =>
          `${name} (${formatList(
            [...values.keys()].map((text) => quote(text.slice(0, 40))),
            3,
          )})`,
      ),
      8,
    )
  throw new Error(
    `--events ${path}: no column names a machine of the readings. The readings have ${describe(candidates) || 'no column of names'}; the log has ${describe(ofLog.filter(mayNameMachines))}. Both need a column with the same names; if they have one, name the columns with --group and --set events.groupBy=COLUMN`,
  )
}
