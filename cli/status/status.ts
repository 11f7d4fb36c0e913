// Prints the state of the fleet.
import { toSafeJson } from '#insights/sanitize.ts'
import { namespaces } from '#operator/kube/resources.ts'
import { privacyBudgets } from '#operator/runtime/custom-resources.ts'
import { readFleet } from '../cluster/fleet.ts'
import { ClusterReader, type ReaderFlags } from '../cluster/reader.ts'
import type { Dependencies } from '../dependencies.ts'
import { type FailOn, getOutputWidth, setExitStatus } from '../output/findings.ts'
import { print } from '../output/print.ts'
import { formatStatus } from './format.ts'
import { readInstallationFacts } from './installation.ts'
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
  if (namespace !== undefined) await assertNamespaceExists(reader, namespace)
  // An upgraded cluster may lack the CRD, and an older role the permission.
  const { items: budgets } = await reader.listIfAvailable(privacyBudgets, { namespace })
  const facts = await readInstallationFacts(reader.client, fleet)
  const summary = { ...summarizeFleet({ ...fleet, budgets }, namespace), ...facts }
  const view = { now: fleet.now, namespace, width: getOutputWidth() }
  setExitStatus(summary.findings, flags.failOn)
  await print(
    flags.output === 'json' ? toSafeJson(summary) : formatStatus(summary, view, flags.output === 'wide'),
  )
}

/** A list in a mistyped namespace is empty, which would pass for a healthy fleet. Not every user may check. */
async function assertNamespaceExists(reader: ClusterReader, name: string): Promise<void> {
  const isAbsent = await reader.client.get(namespaces, { name }).then(
    (found) => !found,
    () => false,
  )
  if (isAbsent) throw new Error(`namespace ${name} does not exist; check --namespace and --context`)
}
