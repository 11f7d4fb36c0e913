// Selects the nodes of one campaign, and checks each of them.
import { randomUUID } from 'node:crypto'
import { findCondition } from '#crds/common/find-condition.ts'
import { getEvaluatorSpec } from '#crds/federated-round/spec-access.ts'
import { allowPrivileged } from '#crds/problems/preflight.ts'
import { describePinnedVolume } from '#insights/diagnosis/hub-volume.ts'
import { forEachConcurrent } from '#util/for-each-concurrent.ts'
import {
  type Candidate,
  findCandidates,
  findEvaluators,
  sampleParticipants,
} from '#operator/federated-round/participants/participants.ts'
import { getModelDataConfig } from '#operator/federated-round/training-pod/dataset-config.ts'
import { type Node, nodes } from '#operator/kube/resources.ts'
import { toDataProfile, toNodeViews, toNodeView } from '#operator/runtime/views.ts'
import { judgeFromApi, judgeNode, type Probe, type Row } from './judge.ts'
import { planProbes } from './plan.ts'
import { buildProbePod } from './probe-pod.ts'
import { mayProbe, removeLeftovers, runProbe } from './probes.ts'
import type { Input, Plan, Session, Subject } from './types.ts'
import { listSiteNodes, probeSite } from './sites.ts'

export interface CampaignReport extends Pick<Plan, 'memoryBytes' | 'diskBytes' | 'blockers'> {
  readonly namespace: string
  readonly name: string
  readonly leftOut: number
  readonly nodes: { name: string; isEvaluator?: true; checks: Row }[]
  readonly notes: string[]
}

const SAMPLE = 20

export async function checkCampaign(input: Input, session: Session): Promise<CampaignReport> {
  const { round, protection } = input
  const { items: own, problem } = await session.reader.listIfAvailable(nodes, {})
  const outside = await listSiteNodes(input, own, session)
  const items = [...own, ...outside.items]
  const plan = await planProbes(input, problem ? undefined : items, session)
  const { memoryBytes, diskBytes } = plan
  const { subjects, total } = selectSubjects(input, plan, items, session)
  const { namespace = '', name } = round.metadata
  const leftOut = total - subjects.length
  // The hub needs the ConfigMap only until it has admitted the model.
  const needsSource = findCondition(round, 'ModelReady')?.status === 'False'
  const blockers = [
    ...plan.blockers,
    problem && 'no node was checked, because you may not list nodes',
    needsSource && input.missingSource,
  ].filter((text) => typeof text === 'string')
  const notes = [
    ...input.notes,
    outside.note,
    !needsSource && input.missingSource,
    leftOut > 0 && `${leftOut} of ${total} nodes were left out; --all checks them too`,
    protection &&
      `only permissions and column names are checked, and not the memory for a table's rows, because ${protection}`,
    plan.request.depth === 'Access' && "the container trainer's own image and resources are not checked",
    plan.level === 'Absent' &&
      `the pods use namespace ${plan.system}; before you apply, run: kubectl create namespace ${namespace} && ${allowPrivileged(namespace)}`,
    session.pinnedVolume && describePinnedVolume(session.pinnedVolume),
  ].filter((note) => typeof note === 'string')
  const rows = await checkNodes(plan, subjects, session)
  return { namespace, name, memoryBytes, diskBytes, leftOut, nodes: rows, blockers, notes }
}

/** The participants and the evaluators are sampled separately, so that a large fleet does not hide the evaluators. */
export function selectSubjects(
  { round, profiles, model }: Pick<Input, 'round' | 'profiles' | 'model'>,
  plan: Plan,
  items: readonly Node[],
  session: Pick<Session, 'all' | 'readingsDir'>,
): { subjects: Subject[]; total: number } {
  const { campaign } = plan
  const offers = profiles.map((profile) => toDataProfile(profile, session.readingsDir))
  const fleet = [offers, toNodeViews(items), getModelDataConfig(model?.spec ?? {})] as const
  const roles = [findCandidates(campaign, ...fleet), findEvaluators(campaign, ...fleet)]
  // A sample has the nodes that the campaign's status complains about.
  const keep = [...new Set(round.status?.participants?.map(({ node }) => node))].slice(0, SAMPLE)
  const places = session.all ? Infinity : SAMPLE
  const sample = (selected: Candidate[]): Candidate[] => {
    const names = new Set(sampleParticipants(campaign, selected, { round: 0, attempt: 0, keep, places }))
    return selected.filter(({ node }) => names.has(node.name))
  }
  const byName = new Map(items.map((node) => [node.metadata.name, node]))
  const ofEvaluators = { ...campaign, spec: getEvaluatorSpec(campaign.spec) ?? campaign.spec }
  const subjects = roles.flatMap(sample).map(({ node, dataset, labelLog, isEvaluator }) => ({
    ...plan,
    ...(isEvaluator && { isEvaluator, campaign: ofEvaluators }),
    dataset,
    labelLog,
    node: byName.get(node.name) as Node,
  }))
  return { subjects, total: roles.flat().length }
}

async function checkNodes({ campaign, settings }: Plan, subjects: readonly Subject[], session: Session) {
  const { reader, system, signal, now } = session
  const { namespace } = campaign
  const run = randomUUID()
  const isAllowed = await mayProbe(reader.client, namespace)
  if (isAllowed) await removeLeftovers(reader.client, namespace, now)
  const probe = async (subject: Subject): Promise<Probe> => {
    const { node, arch } = judgeFromApi(subject)
    if (node?.reason ?? arch?.reason) return { skipped: 'the node cannot run the pod' }
    if (toNodeView(subject.node).site) return await probeSite(subject, run, session)
    if (!isAllowed) return { skipped: `you may not create, read and delete pods in namespace ${namespace}` }
    if (!settings) return { skipped: `you may not read the operator's settings in namespace ${system}` }
    return await runProbe(buildProbePod(subject, settings, run), subject, session)
  }
  const rows: CampaignReport['nodes'] = []
  const check = async ([index, subject]: [number, Subject]): Promise<void> => {
    const { node, isEvaluator } = subject
    const checks = judgeNode(subject, await probe(subject))
    rows[index] = { name: node.metadata.name, ...(isEvaluator && { isEvaluator }), checks }
  }
  const shouldStop = (): boolean => signal.aborted
  await forEachConcurrent([...subjects.entries()], check, { concurrency: SAMPLE, shouldStop })
  signal.throwIfAborted()
  return rows
}
