// Site: a machine outside the cluster that takes part through `tributary join`.
import * as z from 'zod'
import { Conditions, ObservedGeneration } from '../common/kubernetes.ts'
import { patternString } from '../common/rules.ts'

export const SiteSpec = z
  .object({
    publicKey: patternString(/^[A-Za-z0-9_-]{43}$/, 43, 'the key that tributary join has printed').describe(
      "The site's Ed25519 public key, in base64url.",
    ),
    namespaces: z
      .array(patternString(/^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/, 63, 'the name of a namespace'))
      .min(1)
      .max(64)
      .meta({ 'x-kubernetes-list-type': 'set' })
      .describe(
        'Namespaces whose campaigns and models may select the site. The site can download every model in these namespaces.',
      ),
  })
  .describe('Who the site is, and what it may reach.')
export type SiteSpec = z.output<typeof SiteSpec>

const text = (length: number, description: string): z.ZodString =>
  z.string().max(length).describe(description)

const SiteCampaignStatus = z.object({
  namespace: text(63, 'Namespace of the FederatedRound.'),
  name: text(253, 'Name of the FederatedRound.'),
  uid: text(64, 'UID of the FederatedRound.'),
  terms: text(71, 'Hash of the settings offered to the site. If they change, the site must answer again.'),
  state: z
    .enum(['Offered', 'AwaitingApproval', 'Accepted', 'Refused'])
    .describe("The site's answer: AwaitingApproval, Accepted or Refused. Offered means no answer yet."),
  since: z.iso.datetime().describe('When the state began.'),
  message: text(512, 'Why the site has refused, or why its training process is not running.').optional(),
  identityKey: text(43, "The site's public key for secure aggregation in this campaign.").optional(),
})
export type SiteCampaignStatus = z.output<typeof SiteCampaignStatus>

export const SiteStatus = z
  .object({
    observedGeneration: ObservedGeneration,
    conditions: Conditions.optional().describe('The condition Ready is True while the site is connected.'),
    lastContactTime: z.iso
      .datetime()
      .optional()
      .describe('When the site disconnected. Absent while it is Ready.'),
    version: text(64, 'Release of Tributary at the site.').optional(),
    serves: z
      .boolean()
      .optional()
      .describe("False if the site's policy turns serving off. In that case, no EdgeModel selects the site."),
    collects: z
      .boolean()
      .optional()
      .describe(
        "True if the site's owner has configured sensors there. Only then is the site offered campaigns that train on a sensor's data.",
      ),
    problems: z
      .array(
        z.object({
          reason: text(
            64,
            'ReleaseTooOld, PolicyInvalid, ProfileInvalid, AgentFailing, CollectorFailing, AwaitingAcceptance, DocumentRejected, DiskUnusable, TooManyCampaigns or HubUnreachable.',
          ),
          message: text(512, 'Details.'),
        }),
      )
      .max(16)
      .optional()
      .describe('Problems that concern the whole site.'),
    campaigns: z
      .array(SiteCampaignStatus)
      .max(64)
      .optional()
      .describe('The unfinished campaigns that select the site.'),
    preflight: text(8192, "The site's answer to a running `tributary preflight`, as JSON.").optional(),
  })
  .describe('Observed state.')
export type SiteStatus = z.output<typeof SiteStatus>
