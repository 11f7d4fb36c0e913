// Prepares files of readings whose label comes from the log of `--events`.
import type { Proposal } from '../proposal.ts'
import type { Request } from '../settings.ts'
import { profileColumns } from '../columns/profile.ts'
import type { Tables } from '../columns/propose.ts'
import { findColumn } from '../columns/target.ts'
import { type EventLog, matchMachines, mayNameMachines } from './log.ts'
import { hasOffset, withEvents } from './propose.ts'

export function proposeWithEvents(
  { name, log, data }: { readonly name: string; readonly log: EventLog; readonly data: Tables },
  { group, ...request }: Request,
  propose: (request: Request) => Proposal,
): Proposal {
  const { settings } = request.given
  const columns = profileColumns([...data.nodes.values()])
  const named = group ?? settings.groupBy?.[0]
  const candidates =
    named === undefined
      ? columns.filter((column) => column.kind !== 'time' && mayNameMachines(column))
      : [findColumn('--group', named, columns)]
  const machines = matchMachines(log, candidates)
  // With both a time and groups, the newest rows are held out.
  const given = { ...request.given, settings: { time: {}, groupBy: [machines.readings.name], ...settings } }
  const ignore = [...(request.ignore ?? []), ...(request.splitBy === undefined ? [] : [request.splitBy])]
  const proposal = propose({ ...request, given, ignore, isLabelMadeUp: true })
  const { time } = proposal.dataset.fields
  const [first] = columns.find((column) => column.name === time?.column)?.values.keys() ?? []
  const timeZone = time?.timeZone ?? (hasOffset(first) ? undefined : 'UTC')
  return withEvents(proposal, name, log, { machines: machines.log.name, timeZone })
}
