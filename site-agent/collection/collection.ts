// Plans the collector's configuration and the agent's rules from the owner's profile and decisions, and from the
// center's orders. All of these are on disk, so planning continues while the center is unreachable.
import { qualifiedName } from '#federation/model-name.ts'
import type { Orders } from '#federation/sites/documents.ts'
import { ModelFacts } from '#federation/sites/model-facts.ts'
import type { CollectorReport } from '#federation/wire/generated/tributary.ts'
import { getErrorMessage } from '#util/errors.ts'
import { memoize } from '#util/memoize.ts'
import type { SitePolicy } from '../policy.ts'
import { Refusal } from '../refusal.ts'
import type { Question, SitePaths } from '../state.ts'
import { type ModelVerdict, judgeModel, listAccepted } from './acceptance.ts'
import { listCollectorProblems, listCounts } from './counts.ts'
import type { CollectorPlan, SiteProfile } from './profile.ts'
import { type AgentRules, type CommandRule, type ServedVersions, isStopped } from './rules.ts'

export interface CollectionInput {
  readonly profile: SiteProfile | undefined
  readonly policy: Pick<SitePolicy, 'acceptance'>
  readonly orders: Orders | undefined
  /** The last reports of the agent and of the collector. Each is undefined until that process has reported. */
  readonly served: ServedVersions | undefined
  readonly report: CollectorReport | undefined
  /** Why the collector's process is not running. */
  readonly crash: string | undefined
}

export interface CollectionState {
  /** Absent without a profile. */
  readonly plan?: CollectorPlan
  readonly rules: AgentRules
  /** Each problem's error or messages, keyed by the reason that is reported to the center. */
  readonly problems: ReadonlyMap<string, unknown>
  readonly questions: readonly Question[]
  /** The IDs of the owner's past decisions about models that still apply. */
  readonly acceptances: readonly string[]
  /** For the owner's status and log. */
  readonly notes: readonly string[]
  /** The collector's counters, for the owner's status. They change all the time, so they are not logged. */
  readonly counts: readonly string[]
}

const AWAITING = new Refusal(
  "the site's owner has not accepted a model's version or change for the actuators",
)

const readOffers = memoize(
  ({ models = [] }: Orders) =>
    new Map(models.map((model) => [qualifiedName(model), ModelFacts.safeParse(model.facts).data])),
)

export async function planCollection(paths: SitePaths, input: CollectionInput): Promise<CollectionState> {
  const { profile, policy, orders, served } = input
  const { namespace, models: names = [] } = profile ?? {}
  const judged = await Promise.all(
    names.map(async (name) => {
      const model = qualifiedName({ namespace, name })
      return { name, model, ...(await judge(paths, model, input)) }
    }),
  )
  const accepted = policy.acceptance === 'EachVersion' ? await listAccepted(paths) : []
  const unused = accepted.filter(({ model }) => !judged.some((each) => each.model === model))
  const holds = [...Map.groupBy(unused, ({ model }) => model)].map(
    ([model, versions]) => [model, { held: versions.map(({ digest }) => digest) }] as const,
  )
  const ofProfile = profile && planProfile(profile, judged, input)
  return {
    problems: new Map(),
    questions: [],
    counts: [],
    ...ofProfile,
    rules: {
      commanding: Object.fromEntries<CommandRule>([
        ...holds,
        ...judged.map(({ model, rule }) => [model, rule] as const),
      ]),
      stopped: judged.flatMap(({ model, rule }) => (isStopped(rule, served?.[model]?.active) ? model : [])),
      assigned: (orders?.models ?? []).map(({ uid }) => uid),
    },
    acceptances: [...judged.flatMap(({ ids = [] }) => ids), ...unused.map(({ id }) => id)],
    notes: [
      ...(ofProfile?.notes ?? []),
      ...unused.map(
        ({ model, id }) =>
          `model ${model} stays at the version that you have accepted, although no actuator obeys it; to release it, run tributary site deny ${id}`,
      ),
    ],
  }
}

function planProfile(
  profile: SiteProfile,
  models: readonly (ModelVerdict & { name: string; model: string })[],
  { report, crash }: CollectionInput,
): Omit<CollectionState, 'rules' | 'acceptances'> {
  const known = models.flatMap(({ name, facts }) => (facts ? [[name, facts] as const] : []))
  const { mismatches, ...plan } = profile.plan(new Map(known))
  const questions = models.flatMap(({ question }) => question ?? [])
  const describe = (isStuck: boolean): string[] =>
    models.flatMap((each) => ((each.isStuck ?? false) === isStuck ? `model ${each.model} ${each.state}` : []))
  const failures = [
    ...(crash === undefined ? [] : [crash]),
    ...describe(true),
    ...mismatches,
    ...(report ? listCollectorProblems(report) : []),
  ]
  return {
    plan,
    problems: new Map<string, unknown>([
      ['AwaitingAcceptance', questions.length > 0 && AWAITING],
      ['CollectorFailing', failures.length > 0 && failures],
    ]),
    questions,
    notes: [
      ...profile.warnings.map((warning) => `warning: profile ${profile.name}: ${warning}`),
      ...describe(false),
    ],
    counts: report ? listCounts(report) : crash ? [] : ['the collector is starting'],
  }
}

/** Decides whether the model may command actuators. Never rejects: an error becomes a verdict that forbids it. */
async function judge(
  paths: SitePaths,
  model: string,
  { policy, orders, served }: CollectionInput,
): Promise<ModelVerdict> {
  const offers = orders && readOffers(orders)
  const needsAcceptance = policy.acceptance === 'EachVersion'
  const refuse = (state: string) => ({ rule: {}, state, isStuck: true })
  try {
    const isUnassigned = orders?.models !== undefined && !offers?.has(model)
    const situation = {
      model,
      offered: offers?.get(model),
      isUnassigned,
      served: served?.[model],
      needsAcceptance,
    }
    const verdict = await judgeModel(paths, situation)
    if (verdict) return verdict
  } catch (error) {
    return refuse(
      `may not command, because the record of your acceptances is unusable: ${getErrorMessage(error)}`,
    )
  }
  if (offers?.has(model)) return refuse('has a description that this release cannot read; upgrade the site')
  return refuse(
    orders?.models
      ? 'is not served here; ask the center to select this site in the serving of that EdgeModel, with includeSites'
      : 'is not known until the center has described it',
  )
}
