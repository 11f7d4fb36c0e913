// Reports the site's state: in full to its owner, and within the policy to the center.
import { truncate } from '#util/text/shorten.ts'
import { softwareVersion } from '#edge-agent/actions/context.ts'
import {
  MAX_SITE_MESSAGE,
  type SignDocument,
  type SiteAssignment,
  type SiteProbeAnswer,
  type SiteReport,
  createDocumentSigner,
  digestValue,
} from '#federation/sites/documents.ts'
import { getErrorMessage } from '#util/errors.ts'
import { writeRecord } from '#util/files/records.ts'
import type { CollectionState } from './collection/collection.ts'
import type { CenterDocuments } from './link/documents.ts'
import { limitText } from './disclosure/wording.ts'
import type { HubLink } from './link/link.ts'
import type { DatasetPolicy, SitePolicy } from './policy.ts'
import { Refusal } from './refusal.ts'
import type { JudgeContext, SiteVerdict } from './review/campaign.ts'
import { describePlace, locateFiles } from './review/files.ts'
import { listGaps } from './review/rules.ts'
import { type LocalStatus, type SiteIdentity, formatCampaignState } from './state.ts'
import { toWording } from './work/jobs.ts'

export interface JudgedCampaign extends SiteVerdict {
  readonly assignment: SiteAssignment
  /** Why its process is not running. */
  readonly crash: string | undefined
  /** What its process has done last. Only the owner sees this. */
  readonly activity: string | undefined
}

interface Findings {
  readonly policy: SitePolicy
  readonly campaigns: readonly JudgedCampaign[]
  /** Each problem's error or messages, keyed by its reason. An undefined value means that there is no problem. */
  readonly problems: ReadonlyMap<string, unknown>
  readonly probe: SiteProbeAnswer | undefined
  /** Set if the site has a profile, or if its policy makes the owner accept each model version. */
  readonly collection?: CollectionState | undefined
}

type ReporterContext = Pick<JudgeContext, 'paths' | 'account' | 'log'> & {
  identity: SiteIdentity
  documents: CenterDocuments
  link: HubLink
}

const NO_ACTUATORS = 'warning: the policy requires acceptance, but the site has no profile with actuators'

export class SiteReporter {
  readonly #context: ReporterContext
  readonly #sign: SignDocument
  #written = ''
  #logged = new Set<string>()

  constructor(context: ReporterContext) {
    this.#context = context
    this.#sign = createDocumentSigner(context.identity.secret)
  }

  async publish(findings: Findings): Promise<void> {
    const { link, log, paths } = this.#context
    link.report(this.#sign('report', this.#toReport(findings)))
    const status = await this.#toStatus(findings)
    const lines = [
      ...status.datasets,
      ...(findings.collection?.notes ?? []),
      ...status.problems,
      ...status.campaigns.map(formatCampaignState),
    ]
    const text = JSON.stringify(status)
    try {
      if (text !== this.#written) await writeRecord(paths.status, status)
      this.#written = text
    } catch {
      lines.push(`cannot write ${paths.status}; check the free space`)
    }
    for (const line of lines) if (!this.#logged.has(line)) log.info(line)
    this.#logged = new Set(lines)
  }

  #toReport({ policy, campaigns, problems, probe, collection }: Findings): SiteReport {
    const { documents, paths } = this.#context
    const answers = campaigns.flatMap(({ assignment, state, message, crash, facts, identityKey }) => {
      if (state === 'Checking') return []
      const text = message ?? (crash && limitText(crash, toWording(policy, paths, facts?.files)))
      return {
        uid: assignment.uid,
        terms: digestValue(assignment.terms),
        state,
        message: text && truncate(text, MAX_SITE_MESSAGE),
        identityKey,
      }
    })
    // The details may quote the policy or a path.
    const listed = [...problems].flatMap(([reason, cause]) =>
      cause
        ? {
            reason,
            message:
              cause instanceof Refusal
                ? cause.message
                : "the site's owner finds the details with tributary site status",
          }
        : [],
    )
    return {
      formatVersion: 1,
      serial: documents.orders?.serial ?? 0,
      softwareVersion,
      answers,
      serves: policy.serve,
      ...(collection?.plan && { collects: true }),
      problems: listed,
      probe,
    }
  }

  async #toStatus({ policy, campaigns, problems, collection }: Findings): Promise<LocalStatus> {
    const { identity, link } = this.#context
    return {
      formatVersion: 1,
      name: identity.name,
      connection: link.connection,
      problems: [...problems].flatMap(([reason, cause]) =>
        cause ? [cause].flat().map((each) => `${reason}: ${getErrorMessage(each)}`) : [],
      ),
      ...(collection && {
        collection: [...collection.notes, ...collection.counts],
        questions: [...collection.questions],
        acceptances: [...collection.acceptances],
      }),
      datasets: (
        await Promise.all(
          [...policy.datasets].map(([name, dataset]) => this.#describeDataset(name, dataset, policy)),
        )
      )
        .flat()
        .concat(policy.guarded?.length === 0 ? [NO_ACTUATORS] : []),
      campaigns: campaigns.map(
        ({
          assignment: { namespace, name, uid },
          state,
          message,
          crash,
          id,
          review,
          summary,
          alone,
          activity,
        }) => ({
          uid,
          activity,
          name: `${namespace}/${name}`,
          state,
          message: message ?? crash,
          id,
          review,
          summary,
          alone,
        }),
      ),
    }
  }

  async #describeDataset(
    name: string,
    dataset: DatasetPolicy,
    { approval }: Findings['policy'],
  ): Promise<string[]> {
    const place = await locateFiles(dataset).then(
      (files) => `is ${dataset.sensor ? 'live, ' : ''}at ${describePlace(files, dataset)}`,
      (error: unknown) => `cannot be opened: ${getErrorMessage(error)}`,
    )
    // A sensor's data has no budget.
    const spent = dataset.sensor ? '' : `; ${this.#context.account.describe(name, dataset)}`
    return [
      `data set ${name} ${place}${spent}`,
      ...listGaps(dataset, approval).map((gap) => `warning: data set ${name}: ${gap}`),
    ]
  }
}
