// Formats an object's conditions and events in the style of `kubectl describe`.
import type { Condition } from '#crds/common/kubernetes.ts'
import { formatAge } from '#util/text/duration.ts'
import type { Event } from '#operator/kube/resources.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { alignColumns } from './table.ts'

type ObjectWithConditions = KubeObject & {
  status?: { conditions?: readonly Condition[] | undefined } | undefined
}

export function describeObject(object: ObjectWithConditions, events: readonly Event[], now: number): string {
  const { name, namespace, uid } = object.metadata
  const conditions = (object.status?.conditions ?? []).map(({ type, status, reason, message }) => [
    type,
    status,
    reason,
    message,
  ])
  const objectEvents = events.filter(({ regarding }) => regarding?.uid === uid)
  return [
    alignColumns([
      ['Name:', name],
      ['Namespace:', namespace ?? ''],
      ['Kind:', object.kind],
    ]),
    'Conditions:',
    formatIndented([['Type', 'Status', 'Reason', 'Message'], ...conditions]),
    'Events:',
    formatIndented([
      ['Type', 'Reason', 'Age', 'Message'],
      ...objectEvents.map((event) => toEventCells(event, now)),
    ]),
  ].join('\n')
}

function toEventCells(
  { type = '', reason = '', note = '', eventTime, series }: Event,
  now: number,
): string[] {
  const first = formatAge(now - Date.parse(eventTime ?? ''))
  const times = series ? ` (x${series.count})` : ''
  return [type, reason, `${first}${times}`, note]
}

const formatIndented = (lines: readonly (readonly string[])[]): string =>
  alignColumns(lines).replaceAll(/^/gm, '  ')
