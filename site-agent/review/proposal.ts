// Parses an assignment with the site's own schemas, and derives from it what the policy asks about. Pure.
import * as z from 'zod'
import { getPlanType, type CampaignType } from '#federation/campaign-types.ts'
import {
  parseTransfer,
  CampaignPlanSchema,
  type CheckedCampaignPlan,
} from '#federation/coordinator/plan/plan.ts'
import { getProtection, isPrivate } from '#federation/coordinator/plan/protection.ts'
import { epsilonOf } from '#federation/privacy/accountant.ts'
import { campaignCurve } from '#federation/privacy/mechanism.ts'
import { toMechanism } from '#federation/privacy/settings-from-spec.ts'
import type { Protection, RowsGuarantee } from '#federation/privacy/settings.ts'
import { type SiteAssignment, Terms } from '#federation/sites/documents.ts'
import { UNCOVERED, maySkipRows } from '#federation/privacy/uncovered.ts'
import { areSameColumns } from '#federation/privacy/unit.ts'
import { type Activity, describeIssues } from '../policy.ts'
import { Refusal } from '../refusal.ts'
import { holdOutAll } from '#federation/coordinator/nodes/evaluators.ts'

export interface Proposal extends Omit<Terms, 'plan'> {
  readonly plan: CheckedCampaignPlan
  readonly activities: readonly Activity[]
  readonly protection: Protection
  /** Set if the site itself adds enough noise for this guarantee. */
  readonly rows: RowsGuarantee | undefined
  /** The file's columns that identify the protected group. The judge sets it, because it depends on the policy. */
  readonly unit?: readonly string[]
  /** Of all rounds. It is computed from the noise, because the center could claim any value. */
  readonly epsilon: number | undefined
  /** The digest of the column names has no noise, and CSV settings can turn a row into the header. */
  readonly sendsColumns: boolean
  /** From the operator's signed orders, so the hub cannot change the split. */
  readonly retrains: boolean | undefined
  readonly purpose: string | undefined
}

const UNUSED = { participants: [], finished: false, finishedReason: '', evaluationDeadlineSeconds: 1 }

export function parseSettings<Value>(schema: z.ZodType<Value>, value: unknown): Value {
  const { data, error } = schema.safeParse(value)
  if (!error) return data
  throw new Refusal(
    `the site's release does not understand the settings, and may need an upgrade: ${describeIssues(error)}`,
  )
}

export function readProposal(assignment: SiteAssignment): Proposal {
  const { uid, namespace, name, base, retrains, purpose, terms: raw } = assignment
  const terms = parseSettings(Terms, raw)
  const planned = parseSettings(CampaignPlanSchema, {
    ...terms.plan,
    ...UNUSED,
    uid,
    namespace,
    name,
    modelUid: base?.modelUid ?? '',
  })
  const plan = terms.isEvaluator ? toEvaluatorPlan(planned) : planned
  const type = getPlanType(plan)
  if ((terms.trainer !== undefined) !== type.runsUserCode)
    throw new Refusal("a trainer's name and settings must come together")
  const protection = getProtection(plan)
  const { guarantee } = protection
  const rounds = Math.min(terms.rounds, guarantee?.maxRounds ?? Infinity)
  return {
    ...terms,
    plan,
    rounds,
    protection,
    retrains,
    purpose,
    activities: terms.isEvaluator ? ['Evaluation'] : listActivities(plan, protection),
    sendsColumns: !isPrivate(plan) && terms.data['csv'] === undefined,
    rows: guarantee?.type === 'Rows' ? checkRows(guarantee, terms, type) : undefined,
    epsilon: guarantee && epsilonOf(campaignCurve(toMechanism(guarantee), rounds), guarantee.delta),
  }
}

/** The campaign's protection covers only the participants, so no rule or text may take it for the site's own. */
function toEvaluatorPlan({ training, ...plan }: CheckedCampaignPlan): CheckedCampaignPlan {
  const { survey: _survey, local, ...shared } = training
  const transfer = JSON.stringify({ ...parseTransfer(training), protection: undefined })
  return { ...plan, training: { ...shared, local: holdOutAll(local), transfer } }
}

function listActivities(plan: CheckedCampaignPlan, { maskedSums }: Protection): Activity[] {
  const { task, sends } = getPlanType(plan)
  const activities: Activity[] = plan.training.survey ? [task, 'Survey'] : [task]
  if (!sends.includes('histograms')) return activities
  return maskedSums ? [...activities, 'Trees'] : [...activities, 'Trees', 'PlainHistograms']
}

export const growsTrees = ({ activities }: Pick<Proposal, 'activities'>): boolean =>
  activities.includes('Trees')

const RowSettings = z.object({
  groupBy: z.array(z.string()).optional(),
  window: z.object({ everySeconds: z.number().optional() }).optional(),
  csv: z
    .object({ skipLines: z.array(z.number()).max(1024), header: z.unknown() })
    .partial()
    .optional(),
})

function checkRows(guarantee: RowsGuarantee, { data }: Terms, { allows }: CampaignType): RowsGuarantee {
  const { window, csv, groupBy } = parseSettings(RowSettings, data)
  // A further column, such as the visit, would divide each group.
  if (guarantee.groupBy && !areSameColumns(guarantee.groupBy, groupBy))
    throw new Refusal("privacy.guarantee.rows.groupBy must equal the data set's groupBy")
  // Rows are thinned within their group.
  if (window?.everySeconds && !guarantee.groupBy) throw new Refusal(UNCOVERED.everySeconds)
  if (maySkipRows(csv)) throw new Refusal(UNCOVERED.skipLines)
  if (allows.rowsGuarantee) return guarantee
  throw new Refusal('a Rows guarantee needs the built-in engine')
}
