// Prints the state of the fleet.
import { toSafeJson } from '#insights/sanitize.ts'
import { readFleet } from '../cluster/fleet.ts'
import { ClusterReader, type ReaderFlags } from '../cluster/reader.ts'
import type { Dependencies } from '../dependencies.ts'
import { type FailOn, getOutputWidth, setExitStatus } from '../output/findings.ts'
import { print } from '../output/print.ts'
import { formatStatus } from './format.ts'
import { summarizeFleet } from './summary.ts'

export interface StatusFlags extends ReaderFlags {
  allNamespaces?: boolean
  output?: 'wide' | 'json'
  failOn?: FailOn
}

export async function showStatus(flags: StatusFlags, { now }: Dependencies): Promise<void> {
  using reader = new ClusterReader(flags)
  const namespace = flags.allNamespaces ? undefined : reader.namespace
  const fleet = await readFleet(reader, namespace, now)
  const summary = summarizeFleet(fleet, namespace)
  const view = { now: fleet.now, namespace, width: getOutputWidth() }
  setExitStatus(summary.findings, flags.failOn)
  await print(
    flags.output === 'json' ? toSafeJson(summary) : formatStatus(summary, view, flags.output === 'wide'),
  )
}
