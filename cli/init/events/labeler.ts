// Prepares files of readings whose label comes from the log of `--events`.
import { profileColumns } from '../columns/profile.ts'
import type { Tables } from '../columns/source.ts'
import { findColumn } from '../columns/target.ts'
import type { Labeler } from '../prepared.ts'
import type { Step } from '../proposal.ts'
import type { Request } from '../settings.ts'
import { type EventLog, matchMachines, mayNameMachines } from './log.ts'
import { hasOffset, linkLog, proposeEvents, toEventTarget } from './propose.ts'

export const toLabeler = (name: string, log: EventLog): Labeler => ({
  plan: (data, request) => plan(name, log, data, request),
  link: (dirs) => linkLog(log, dirs),
})

function plan(
  name: string,
  log: EventLog,
  data: Tables,
  { group, ...request }: Request,
): ReturnType<Labeler['plan']> {
  const { settings } = request.given
  const columns = profileColumns([...data.nodes.values()])
  const named = group ?? settings.groupBy?.[0]
  const candidates =
    named === undefined
      ? columns.filter((column) => column.kind !== 'time' && mayNameMachines(column))
      : [findColumn('--group', named, columns)]
  const machines = matchMachines(log, candidates)
  // Set both `time` and `groupBy`, so that the newest rows are held out, and not whole machines.
  const given = { ...request.given, settings: { time: {}, groupBy: [machines.readings.name], ...settings } }
  const ignore = [...(request.ignore ?? []), ...(request.splitBy === undefined ? [] : [request.splitBy])]
  const step: Step = ({ dataset: { time } }) => {
    const [first] = columns.find((column) => column.name === time?.column)?.values.keys() ?? []
    const timeZone = time?.timeZone ?? (hasOffset(first) ? undefined : 'UTC')
    return proposeEvents(name, log, { machines: machines.log.name, timeZone })
  }
  return { request: { ...request, given, ignore }, target: toEventTarget(name, log), step }
}
