// The document that `status -o json` prints. The text is made from it too.
import type { FederatedRoundStatus } from '#crds/federated-round/status.ts'
import { diagnose, indexFindings } from '#insights/diagnosis/diagnose.ts'
import { getSystemHealth, type Health } from '#insights/diagnosis/system.ts'
import { type Finding, type Subject, toSubjectKey } from '#insights/finding.ts'
import { describeCharges, describeProtection } from '#insights/protection.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import type { Fleet } from '../cluster/fleet.ts'
import { getCells } from '../output/columns.ts'
import type { InstallationFacts } from './installation.ts'

/** Only campaigns have `nextStart`, `excluded` and `evaluators`. */
export interface ObjectRow extends Pick<FederatedRoundStatus, 'nextStart' | 'excluded' | 'evaluators'> {
  namespace: string
  name: string
  /** The columns of `kubectl get`, by lower-case name. */
  columns: Record<string, string>
  /** A campaign's guarantee, groups and clipping, if it has any. */
  protection?: string[]
  /** Its most urgent finding. */
  finding?: Pick<Finding, 'id' | 'severity' | 'reason'> | undefined
}

export interface FleetSummary extends Partial<InstallationFacts> {
  formatVersion: 1
  time: string
  /** Null for all namespaces. */
  namespace: string | null
  hub: Health
  operator: Health
  findings: Finding[]
  campaigns: ObjectRow[]
  models: ObjectRow[]
  profiles: ObjectRow[]
  /** Absent if the user sees none. */
  budgets?: ObjectRow[]
}

export function summarizeFleet(fleet: Fleet, namespace: string | undefined): FleetSummary {
  const findings = diagnose(fleet)
  const index = indexFindings(findings)
  const toRows = <T extends KubeObject & { spec: object; status?: object | undefined }>(
    kind: Subject['kind'],
    objects: readonly T[],
    describe: (object: T) => string[] = () => [],
  ): ObjectRow[] =>
    objects
      .toSorted((a, b) => getCreationMs(b) - getCreationMs(a))
      .map((object) => {
        const ref = { namespace: object.metadata.namespace ?? '', name: object.metadata.name }
        const cells = getCells(object, fleet.now).slice(1)
        const [worst] = index.get(toSubjectKey({ kind, ...ref })) ?? []
        const { nextStart, excluded, evaluators }: Partial<ObjectRow> = object.status ?? {}
        const protection = describe(object)
        return {
          ...ref,
          ...(protection.length > 0 && { protection }),
          ...(nextStart && { nextStart }),
          ...(excluded && { excluded }),
          ...(evaluators && { evaluators }),
          columns: Object.fromEntries(cells.map(({ column, text }) => [column.toLowerCase(), text])),
          finding: worst && { id: worst.id, severity: worst.severity, reason: worst.reason },
        }
      })
      .sort((a, b) => rank(a) - rank(b))
  return {
    formatVersion: 1,
    time: new Date(fleet.now).toISOString(),
    namespace: namespace ?? null,
    ...getSystemHealth(fleet, findings),
    findings,
    campaigns: toRows('FederatedRound', fleet.campaigns, (campaign) => [
      ...describeProtection(campaign.status ?? {}, campaign.spec),
      ...describeCharges(campaign, fleet.budgets),
    ]),
    models: toRows('EdgeModel', fleet.models),
    profiles: toRows('DeviceProfile', fleet.profiles),
    ...(fleet.budgets?.length ? { budgets: toRows('PrivacyBudget', fleet.budgets) } : {}),
  }
}

const getCreationMs = ({ metadata }: KubeObject): number => Date.parse(metadata.creationTimestamp ?? '') || 0

/** Problems come first, then what is running. */
function rank({ finding, columns }: ObjectRow): number {
  if (finding?.severity === 'Critical') return 0
  if (finding?.severity === 'Warning') return 1
  return ['Completed', 'Failed', 'Suspended', 'Ready', 'Untrained'].includes(columns['phase'] ?? '') ? 3 : 2
}
