// The loop of `tributary join`: read the profile and the policy, judge each assignment, run the accepted ones, and report.
import { join } from 'node:path'
import { emptyDir, hasLastingRecords } from '#edge-agent/state-dir/empty.ts'
import type { Orders, SiteAssignment, SiteProbe, SiteProbeAnswer } from '#federation/sites/documents.ts'
import type { CollectorReport } from '#federation/wire/generated/tributary.ts'
import { listDirectory } from '#util/files/records.ts'
import { removeLargeTree } from '#util/files/remove.ts'
import type { ProcessExit } from '#util/process/container-process.ts'
import { type CollectionState, planCollection } from './collection/collection.ts'
import type { ServedVersions } from './collection/rules.ts'
import type { CenterDocuments } from './link/documents.ts'
import type { HubLink } from './link/link.ts'
import type { SitePolicy } from './policy.ts'
import { type JudgedCampaign, SiteReporter } from './reporter.ts'
import { CampaignJudge, type JudgeContext } from './review/campaign.ts'
import type { OwnerSettings } from './settings.ts'
import type { SiteIdentity } from './state.ts'
import { type ServingFlags, type SiteJob, toTrainingJob, toWording } from './work/jobs.ts'
import { toProbeAnswer, toProbeJob } from './work/probe.ts'
import type { SiteProcesses } from './work/processes.ts'

const AGENT = 'agent'
const COLLECTOR = 'collector'
/** An ended campaign's process gets this long to hand its personal parameters over to the agent. */
const HANDOVER_MS = 10_000

export interface SupervisorContext extends JudgeContext {
  readonly identity: SiteIdentity
  readonly documents: CenterDocuments
  readonly link: HubLink
  readonly processes: SiteProcesses
  readonly serving: ServingFlags
  readonly secretsFolder?: string | undefined
  readonly settings: OwnerSettings
}

export class Supervisor {
  readonly #context: SupervisorContext
  readonly #reporter: SiteReporter
  readonly #judges = new Map<string, { judge: CampaignJudge; assignedMs: number }>()
  #cleanedFor = ''

  constructor(context: SupervisorContext) {
    this.#context = context
    this.#reporter = new SiteReporter(context)
  }

  async step(): Promise<void> {
    const { documents, link, processes, account, settings } = this.#context
    const problems = new Map<string, unknown>([['DocumentRejected', link.rejection]])
    const policy = await settings.refresh(problems)
    const { orders } = documents
    const jobs = this.#planServing()
    const collection = await this.#planCollection(jobs)
    for (const [reason, cause] of collection?.problems ?? []) problems.set(reason, cause)
    const campaigns: JudgedCampaign[] = []
    for (const assignment of orders?.assignments ?? [])
      campaigns.push(await this.#judge(assignment, policy, jobs))
    await this.#release(campaigns, jobs)
    const probe = orders?.probe && policy && (await this.#probe(orders.probe, policy, jobs))
    await processes.sync(jobs)
    const active = campaigns
      .filter(({ state }) => state === 'Accepted' || state === 'Checking')
      .map(({ assignment }) => assignment.uid)
    const hasJob = [...this.#judges.keys()].filter((uid) => jobs.has(toJobName(uid)))
    const chores = [
      () => account.settle(new Set([...active, ...hasJob])),
      async () => orders && (await this.#clean(orders)),
      () => documents.store(),
      () => settings.store(),
    ]
    for (const chore of chores) await chore().catch((error: unknown) => problems.set('DiskUnusable', error))
    problems.set('AgentFailing', describeExit(processes.getExit(AGENT)))
    await this.#reporter.publish({ policy: settings.policy, campaigns, problems, probe, collection })
  }

  async stop(): Promise<void> {
    const closing = [...this.#judges.values()].map(({ judge }) => judge.close())
    await Promise.all([this.#context.processes.sync(new Map()), ...closing])
  }

  async #planCollection(jobs: Map<string, SiteJob>): Promise<CollectionState | undefined> {
    const { documents, paths, processes, settings, secretsFolder } = this.#context
    const { profile, policy } = settings
    // With `acceptance: EachVersion`, send rules even without a profile, or the center could replace accepted versions.
    if (!profile && policy.acceptance === 'Automatic') {
      processes.setRules(undefined)
      return undefined
    }
    const collection = await planCollection(paths, {
      profile,
      policy,
      orders: documents.orders,
      served: processes.getMessage(AGENT) as ServedVersions | undefined,
      report: processes.getMessage(COLLECTOR) as CollectorReport | undefined,
      crash: describeExit(processes.getExit(COLLECTOR)),
    })
    processes.setRules(collection.rules)
    if (collection.plan) jobs.set(COLLECTOR, { kind: 'collect', plan: collection.plan, secretsFolder })
    return collection
  }

  #planServing(): Map<string, SiteJob> {
    const { documents, serving: flags, paths, settings } = this.#context
    const wording = { ...toWording(settings.policy, paths), topics: ['serving'] as const }
    const job = { kind: 'serve', flags, wording } as const
    return new Map(documents.trust && settings.policy.serve ? [[AGENT, job]] : [])
  }

  async #judge(
    assignment: SiteAssignment,
    policy: SitePolicy | undefined,
    jobs: Map<string, SiteJob>,
  ): Promise<JudgedCampaign> {
    const { link, paths, processes, now } = this.#context
    const { uid, isSuspended } = assignment
    const judge = this.#judges.get(uid)?.judge ?? new CampaignJudge(this.#context)
    this.#judges.set(uid, { judge, assignedMs: now() })
    const offer = link.campaigns.find((each) => each.uid === uid)
    const verdict = await judge.judge(assignment, offer, policy)
    const job = verdict.facts && toTrainingJob(verdict.facts, offer, paths)
    if (job && !isSuspended) jobs.set(toJobName(uid), job)
    return {
      ...verdict,
      assignment,
      activity: isSuspended
        ? 'the center has suspended it'
        : (processes.getMessage(toJobName(uid)) as string | undefined),
      crash: job && describeExit(processes.getExit(toJobName(uid))),
    }
  }

  /** Forgets the campaigns that are no longer assigned. */
  async #release(assigned: readonly JudgedCampaign[], jobs: Map<string, SiteJob>): Promise<void> {
    const { processes, now } = this.#context
    for (const [uid, { judge, assignedMs }] of this.#judges) {
      if (assigned.some(({ assignment }) => assignment.uid === uid)) continue
      const job = processes.getJob(toJobName(uid))
      if (job?.kind === 'train' && job.proposal.handover && Math.abs(now() - assignedMs) < HANDOVER_MS)
        jobs.set(toJobName(uid), job)
      else await judge.close().then(() => this.#judges.delete(uid))
    }
  }

  async #probe(
    probe: SiteProbe,
    policy: SitePolicy,
    jobs: Map<string, SiteJob>,
  ): Promise<SiteProbeAnswer | undefined> {
    const name = `probe-${probe.id}`
    const job = await toProbeJob(probe, policy, this.#context.paths)
    if ('kind' in job) jobs.set(name, job)
    return toProbeAnswer(probe.id, job, this.#context.processes.getExit(name))
  }

  /** The records of what was released stay, because the center could assign the same campaign again. */
  async #clean({ running }: Orders): Promise<void> {
    const { reviews, campaigns } = this.#context.paths
    const kept = [...running, ...this.#judges.keys()]
    if (JSON.stringify(kept) === this.#cleanedFor) return
    for (const parent of [reviews, campaigns]) {
      const ended = (await listDirectory(parent))
        .filter((uid) => !kept.includes(uid))
        .map((uid) => join(parent, uid))
      for (const dir of ended) await ((await hasLastingRecords(dir)) ? emptyDir(dir) : removeLargeTree(dir))
    }
    this.#cleanedFor = JSON.stringify(kept)
  }
}

const toJobName = (uid: string): string => `campaign-${uid}`

function describeExit(exit: ProcessExit | undefined): string | undefined {
  if (!exit?.exitCode) return undefined
  return exit.message || `the process exited with code ${exit.exitCode}; 137 usually means too little memory`
}
