// Gathers what all probes of a campaign share, and what the operator and the hub would say about the campaign.
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { formatFinding, locate } from '#local/folder/finding.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { assessSituation } from '#operator/federated-round/situation.ts'
import { namespaces, type Node } from '#operator/kube/resources.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { hasEnded, toCampaign } from '#operator/runtime/views.ts'
import { checkModel } from '#start-check/check-model.ts'
import { isBlocker } from '#start-check/finding.ts'
import type { CompiledLocally } from '#start-check/model.ts'
import { observeStart } from '#start-check/observe.ts'
import { checkSituation } from '#start-check/start.ts'
import type { Input, Plan, Session } from './types.ts'

/** A node stores the parameters of two rounds, its update and the strategy's state. */
const PARAMETER_COPIES = 4

/** @param nodes absent if the caller may not list them */
export async function planProbes(input: Input, nodes: Node[] | undefined, session: Session): Promise<Plan> {
  const { profiles, model } = input
  const { reader, now, ...shared } = session
  const round = { ...input.round, spec: { ...input.round.spec, suspend: false } }
  const { findings, compiled } = await checkManifests({ ...input, round }, nodes, now)
  const campaign = toCampaign(round, round.spec)
  const level = await reader.client.get(namespaces, { name: campaign.namespace }).then(
    (found) => (found ? found.metadata.labels?.['pod-security.kubernetes.io/enforce'] : 'Absent'),
    () => undefined,
  )
  return {
    ...shared,
    level,
    // Until the campaign's namespace exists, the probes run in Tributary's.
    campaign: level === 'Absent' ? { ...campaign, namespace: shared.system } : campaign,
    blockers: findings.filter(isBlocker).map((finding) => formatFinding(finding)),
    request: buildRequest(input, compiled),
    isRunning: round.status !== undefined && !hasEnded(round) && !input.round.spec.suspend,
    memoryBytes: compiled?.podBytes,
    diskBytes: compiled && compiled.size.setupBytes + PARAMETER_COPIES * compiled.size.parameterBytes,
    edit: {
      campaign: formatEdit([round]),
      profile: formatEdit(profiles),
      data: formatEdit([profiles, model ?? []].flat()),
    },
  }
}

async function checkManifests(
  { round, profiles, model, sources }: Input,
  nodes: Node[] | undefined,
  now: number,
): ReturnType<typeof checkModel> {
  const objects = { models: model ? [model] : [], profiles, nodes: nodes ?? [] }
  const before = await observeStart(objects, round, now)
  // The operator sends the hub no plan for a campaign that has failed.
  if (assessSituation(before).kind === 'ended') return { findings: checkSituation(round, before) }
  const checked = model && sources && (await checkModel(sources, model, { round, now }))
  const situation = nodes
    ? checkSituation(round, await observeStart(objects, round, now, checked?.compiled))
    : []
  return { ...checked, findings: [...(checked?.findings ?? []), ...situation] }
}

function buildRequest({ round, protection }: Input, compiled?: CompiledLocally): Plan['request'] {
  if (!getCampaignType(round.spec).usesReaders) return { depth: 'Access' }
  if (protection) return { depth: 'Names' }
  const { input, label, loss, scoring } = compiled?.manifest ?? {}
  return { depth: 'Samples', model: input && { input, label, loss, scoring } }
}

function formatEdit(objects: readonly KubeObject[]): string {
  const files = objects.flatMap((object) => locate(object, 'spec', '').file ?? [])
  if (files.length > 0) return `\${EDITOR:-vi} ${formatCommand([...new Set(files)])}`
  const names = objects.map(({ kind, metadata }) => `${kind.toLowerCase()}/${metadata.name}`)
  return `kubectl edit -n ${objects[0]?.metadata.namespace} ${names.join(' ')}`
}
