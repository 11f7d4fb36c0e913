// Records what the operator, the hub, a site and the simulator do for each type of campaign. It calls only their entry
// points, so the golden files hold however the code tells the types apart.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { describe, expect, it } from 'vitest'
import { formatSummary } from '#cli/simulate/summary.ts'
import { CLI_ENTRY } from '#cli/testing/entry.ts'
import { EVALUATION, REGRESSION, STATISTICS, train, writeJob } from '#cli/testing/job-folder.ts'
import type { Work } from '#edge-agent/trainer/participant/assignments.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { Survey } from '#federation/coordinator/campaign/survey.ts'
import { computeAssignment } from '#federation/coordinator/nodes/assignment.ts'
import { validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import { tierNode } from '#federation/coordinator/testing/plans.ts'
import type { Assignment, CampaignPlan } from '#federation/wire/generated/tributary.ts'
import { buildCampaignState } from '#hub/campaigns/campaign-state.ts'
import { startTestCompiler } from '#hub/testing/compiler.ts'
import { decide } from '#operator/federated-round/decide.ts'
import { deriveEvents } from '#operator/federated-round/status/events.ts'
import { buildTrainingPod } from '#operator/federated-round/training-pod/training-pod.ts'
import type { Decision, Observation } from '#operator/federated-round/types.ts'
import { aNode, aPod, T0 } from '#operator/testing/builders.ts'
import { prepareSimulation } from '#simulation/prepare.ts'
import { simulate } from '#simulation/simulate.ts'
import { describeCampaign } from '#site-agent/review/describe.ts'
import { readProposal } from '#site-agent/review/proposal.ts'
import { toFacts } from '#site-agent/testing/facts.ts'
import { checkAgainstProposal } from '#site-agent/work/guard.ts'
import {
  assignToSite,
  blob,
  CAMPAIGNS,
  compileModel,
  observe,
  openRound,
  planFirstRound,
} from './campaigns.case.ts'

const NODES = ['a', 'b', 'c']
const POD_SETTINGS = {
  image: 'edge-agent:1',
  imagePullPolicy: 'Never',
  hubAddress: 'hub.example:30843',
  hubCertificateAuthority: 'PEM',
  campaignsFolder: '/campaigns',
} as const

const createDirectory = () => mkdtempDisposable(join(tmpdir(), 'tributary-types-'))

const formatFields = (fields: object): string[] =>
  Object.entries(fields).flatMap(([name, value]) =>
    value === undefined ? [] : `${name}: ${JSON.stringify(value)}`,
  )

async function expectGolden(file: string, sections: Record<string, readonly string[]>): Promise<void> {
  const texts = Object.entries(sections).map(([title, lines]) => `# ${title}\n${lines.join('\n')}\n`)
  // The last digits of an epsilon may depend on the processor.
  const text = texts.join('\n').replaceAll(/(\.\d{6})\d+/g, '$1')
  await expect(text).toMatchFileSnapshot(`testdata/golden/${file}.txt`)
}

function judge(check: () => unknown): string {
  try {
    check()
    return 'accepted'
  } catch (error) {
    return String(error)
  }
}

/** Shows the parts of the status that differ from the one before. */
function formatDecision(
  { actions, status, requeueAfterMs }: Decision,
  before?: Decision['status'],
): string[] {
  const formatStatus = ({ conditions = [], ...fields }: Decision['status'] = {}): string[] => [
    ...formatFields(fields),
    ...conditions.map((each) => `${each.type}=${each.status} ${each.reason}: ${each.message}`),
  ]
  const old = formatStatus(before)
  const current = formatStatus(status)
  const getName = (line: string) => line.split(/[:=]/)[0]
  const removed = old.map(getName).filter((name) => !current.map(getName).includes(name))
  const kinds = actions.map((action) =>
    action.kind === 'applyCampaign' && action.plan.finished
      ? `finish(${action.plan.finishedReason})`
      : action.kind,
  )
  return [
    ...formatFields({ actions: kinds, requeueAfterMs, removed: removed.join() || undefined }),
    ...current.filter((line) => !old.includes(line)),
    ...deriveEvents(before, status!).map(({ type, reason, note }) => `event ${type} ${reason}: ${note}`),
  ]
}

function failNode({ current }: Campaign, participant: string): void {
  const cause = { reason: 'DatasetMismatch', message: 'a column is missing' }
  current!.failures.set(participant, { participant, attempt: 1, during: 'training', ...cause })
}

/** A task has responses and no merge. A campaign that trains then waits for evaluations. */
function answerRound({ current, plan, counted }: Campaign): void {
  const round = current!
  if (plan.task) {
    for (const participant of NODES)
      round.evaluations.set(participant, { participant, samples: 30, metrics: {} })
    return
  }
  const updates = NODES.map((participant) => ({
    participant,
    digest: participant,
    samples: 30,
    steps: 4,
    loss: 0.5,
    norm: 2,
  }))
  for (const update of updates) {
    const record = { ...update, size: 8, acceptedMs: T0 }
    round.updates.set(update.participant, record)
    counted.add(round.number, record)
  }
  round.commit = { closedMs: T0, updates }
  const times = { mergedMs: T0, evaluationDeadlineMs: T0 + 120_000 }
  round.result = { parameters: blob('merged'), state: {}, deltas: [], evaluators: NODES, ...times }
}

function closeRound({ current, plan }: Campaign): void {
  const hasModel = plan.modelUid !== ''
  const counts = { nodes: 3, rows: 90, suppressedRows: 0, suppressedShare: 0, columns: [] }
  const results = {
    summary: { evaluations: 3, metrics: hasModel ? { loss: 0.25 } : {} },
    outliers: { nodes: [], peaks: {} },
    ...(!hasModel && { statistics: JSON.stringify(counts) }),
  }
  current!.commit ??= { closedMs: T0, updates: [] }
  current!.closed = { closedMs: T0 + 5000, results }
}

function listInvalidPlans(plan: CampaignPlan): Record<string, object> {
  const { training, round } = plan
  const { local } = planFirstRound(CAMPAIGNS.trainer).training!
  return {
    'no model': { modelUid: '' },
    'a model': { modelUid: 'uid-model' },
    'no training': { training: undefined },
    'no task': { task: undefined },
    'empty configuration': { training: { ...training, training: '{}' } },
    'a trainer': { training: { training: '{}', ...training, local } },
    'no trainer': { training: training && { ...training, local: { ...training.local, trainer: undefined } } },
    'a survey': {
      training: training && { ...training, survey: { minimumSamples: 20, columns: 1, classes: 0 } },
    },
    Scaffold: { training: training && { ...training, strategy: '{"type":"Scaffold"}' } },
    'round 2': { round: { ...round, round: 2 } },
    'a cut-off': { round: { ...round, enoughUpdates: 2 } },
    'a zone': { tiers: [tierNode('north', NODES)] },
  }
}

/** Returns the assignment of node a at each stage of the first round. */
async function listAssignments(spec: object): Promise<Record<string, Assignment>> {
  await using directory = await createDirectory()
  const campaign = await openRound(directory.path, planFirstRound(spec))
  const assignments: Record<string, Assignment> = {}
  const record = (stage: string): void => void (assignments[stage] = computeAssignment(campaign, 'a'))
  const { survey } = campaign.plan.training
  if (survey) campaign.startSurvey(new Survey(survey, blob('model')))
  if (survey) record('surveying')
  await compileModel(campaign)
  record('open')
  assignments['not chosen'] = computeAssignment(campaign, 'z')
  failNode(campaign, 'b')
  assignments['failed'] = computeAssignment(campaign, 'b')
  answerRound(campaign)
  record('answered')
  closeRound(campaign)
  record('closed')
  return assignments
}

/** The distinct work that the hub gives out in any of the campaigns. */
async function collectWork(): Promise<Map<string, Work>> {
  const all = new Map<string, Work>()
  for (const [name, spec] of Object.entries(CAMPAIGNS))
    for (const { kind } of Object.values(await listAssignments(spec)))
      if (kind && kind.$case !== 'idle')
        all.set(`${kind.$case} of ${name}`, { kind: kind.$case, value: kind.value } as Work)
  return all
}

let allWork: Promise<Map<string, Work>> | undefined

describe.each(Object.entries(CAMPAIGNS))('%s', (name, spec) => {
  it('keeps the decisions of the operator', async () => {
    await using directory = await createDirectory()
    const plan = planFirstRound(spec)
    const first = decide(observe(spec))
    const { pod } = first.actions.find((action) => action.kind === 'createPod')!
    const manifest = buildTrainingPod(observe(spec).campaign, pod, POD_SETTINGS)
    const campaign = await openRound(directory.path, plan, plan.round!.rounds)
    await compileModel(campaign)
    const decideNow = (published?: { round: number; version: number }): Decision => {
      const hub: Observation['hub'] = { kind: 'known', state: buildCampaignState(campaign, published, 0) }
      return decide(observe(spec, { hub, pods: NODES.map((node) => aPod(node)) }))
    }
    const running = decideNow()
    const sections: Record<string, string[]> = {
      plan: formatFields(plan),
      pod: formatFields({ metadata: manifest.metadata, ...manifest.spec }),
      'no pods yet': formatDecision(first),
      'too few nodes': formatDecision(decide(observe(spec, { nodes: [aNode('a')] })), first.status),
      'no model': formatDecision(decide(observe(spec, { model: undefined })), first.status),
      'last round': formatDecision(running, first.status),
    }
    failNode(campaign, 'b')
    sections['a failed node'] = formatDecision(decideNow(), running.status)
    campaign.current!.failures.clear()
    answerRound(campaign)
    closeRound(campaign)
    const closed = decideNow()
    sections['closed'] = formatDecision(closed, running.status)
    if (closed.actions.some(({ kind }) => kind === 'publishVersion'))
      sections['published'] = formatDecision(
        decideNow({ round: plan.round!.rounds, version: 2 }),
        closed.status,
      )
    await expectGolden(`${name}/operator`, sections)
  })

  it('keeps the checks and assignments of the hub', async () => {
    const plan = planFirstRound(spec)
    const { training, task } = validateCampaignPlan(plan)
    const assignments = await listAssignments(spec)
    const isAsOpen = (stage: string) =>
      stage !== 'open' && JSON.stringify(assignments[stage]) === JSON.stringify(assignments['open'])
    await expectGolden(`${name}/hub`, {
      'checked plan': formatFields({ ...training, task }),
      'changed plans': Object.entries(listInvalidPlans(plan)).map(
        ([title, changes]) => `${title}: ${judge(() => validateCampaignPlan({ ...plan, ...changes }))}`,
      ),
      assignments: Object.entries(assignments).map(
        ([stage, assignment]) => `${stage}: ${isAsOpen(stage) ? 'as open' : JSON.stringify(assignment)}`,
      ),
    })
  })

  it('keeps the consent text and the refusals of a site', async () => {
    const assignment = assignToSite(spec)
    const proposal = readProposal(assignment)
    const facts = toFacts(assignment)
    const trainer = proposal.trainer === undefined ? undefined : { command: ['train'], datasets: ['digits'] }
    const work = await (allWork ??= collectWork())
    await expectGolden(`${name}/site`, {
      terms: formatFields({ base: assignment.base, ...(assignment.terms as object) }),
      consent: describeCampaign({
        ...facts,
        budget: 'nothing',
        trainer,
        model: assignment.base && facts.model,
      }),
      // The other files were recorded before trees existed.
      work: [...work]
        .filter(([title]) => name === 'trees' || !title.endsWith(' of trees'))
        .map(([title, each]) => `${title}: ${judge(() => checkAgainstProposal(each, proposal))}`),
    })
  })
})

it('keeps the summary of a simulation', async () => {
  await using directory = await createDirectory()
  const evaluation = { ...EVALUATION, training: { loss: { type: 'MeanSquaredError' } } }
  const rounds = { training: train('MeanSquaredError', 0.1), evaluation, statistics: STATISTICS }
  writeJob(directory.path, { ...REGRESSION, rounds })
  const runs = await simulate(await prepareSimulation(directory.path), {
    pool: { entry: CLI_ENTRY, shardEntry: CLI_ENTRY, threads: 1 },
    startCompiler: (folder) => startTestCompiler({ folder }),
    log: pino({ level: 'silent' }),
    onRound: () => undefined,
    buildsModel: true,
    signal: new AbortController().signal,
  })
  // Digests and fractions depend on the processor, and the widths of columns depend on them.
  const mask = (line: string) =>
    line.replaceAll(/\b[0-9a-f]{12}\b|-?\d+(\.\d+(e[-+]\d+)?|e[-+]\d+)/g, 'X').replaceAll(/ {2,}/g, '  ')
  await expectGolden('simulate', { summary: formatSummary(runs).map(mask) })
})
