// Formats an object's conditions and events in the style of `kubectl describe`.
import type { Condition } from '#crds/kubernetes.ts'
import type { Event } from '#operator/kube/resources.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { humanDuration } from './columns.ts'
import { aligned } from './table.ts'

type Described = KubeObject & { status?: { conditions?: readonly Condition[] | undefined } | undefined }

export function describeObject(object: Described, events: readonly Event[], now: number): string {
  const { name, namespace, uid } = object.metadata
  const conditions = (object.status?.conditions ?? []).map(({ type, status, reason, message }) => [
    ...[type, status, reason, message],
  ])
  const own = events.filter(({ regarding }) => regarding?.uid === uid)
  return [
    aligned([
      ['Name:', name],
      ['Namespace:', namespace ?? ''],
      ['Kind:', object.kind],
    ]),
    'Conditions:',
    indented([['Type', 'Status', 'Reason', 'Message'], ...conditions]),
    'Events:',
    indented([['Type', 'Reason', 'Age', 'Message'], ...own.map((event) => eventCells(event, now))]),
  ].join('\n')
}

function eventCells({ type = '', reason = '', note = '', eventTime, series }: Event, now: number): string[] {
  const first = humanDuration(now - Date.parse(eventTime ?? ''))
  const times = series ? ` (x${series.count})` : ''
  return [type, reason, `${first}${times}`, note]
}

const indented = (lines: readonly (readonly string[])[]): string => aligned(lines).replaceAll(/^/gm, '  ')
