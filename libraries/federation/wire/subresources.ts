// The aggregated API behind `push`, `pull`, `versions` and the dashboard: its names, limits and JSON documents. Those of
// `nodes` are in node-pages.ts.
import * as z from 'zod'
import { Coverage } from './reports/coverage.ts'
import { PrivacySummary } from '../artifact/privacy.ts'
import { QuantizationVerdict } from '#training/tflite/quantized/verdict.ts'

export const API_GROUP = 'subresources.tributary.dev'
export const API_VERSION = 'v1alpha1'
export const API_PATH = `/apis/${API_GROUP}/${API_VERSION}`
export const API_SERVICE_NAME = `${API_VERSION}.${API_GROUP}`

/** The plural of a kind that can have subresources. */
export type Resource = 'federatedrounds' | 'edgemodels' | 'deviceprofiles'

/** Discovery, authorization and the chart's user roles derive from this table. `kind` follows the resource's kind. */
export const SUBRESOURCES = {
  push: { resources: ['edgemodels'], verb: 'create', kind: 'Push', role: 'edit' },
  pull: { resources: ['edgemodels'], verb: 'get', kind: 'Pull', role: 'edit' },
  versions: { resources: ['edgemodels'], verb: 'get', kind: 'VersionList', role: 'view' },
  nodes: {
    resources: ['federatedrounds', 'edgemodels', 'deviceprofiles'],
    verb: 'get',
    kind: 'NodeList',
    role: 'view',
  },
} as const
export type Subresource = keyof typeof SUBRESOURCES

/** Returns undefined if the resource has no such subresource. */
export function findSubresource(
  resource: string,
  name: string,
): { resource: Resource; subresource: Subresource } | undefined {
  if (!Object.hasOwn(SUBRESOURCES, name)) return undefined
  const subresource = name as Subresource
  const resources: readonly Resource[] = SUBRESOURCES[subresource].resources
  const found = resources.find((each) => each === resource)
  return found && { resource: found, subresource }
}

/** The largest body of a file transfer. nginx, which often fronts an API server, allows this much by default. */
export const MAX_TRANSFER_BYTES = 1024 * 1024

const count = z.int().min(0)

/** The response to each request of a push. The client repeats `uid` and `after` in its later requests. */
export const PushState = z.object({
  uid: z.string(),
  /** The model's highest version when the push began. A later version with this file is the result of the push. */
  after: count,
  /** The offset that the hub expects next. */
  received: count,
  result: z
    .discriminatedUnion('outcome', [
      z.object({
        outcome: z.enum(['Published', 'Unchanged']),
        version: count,
        warning: z.string().optional(),
      }),
      z.object({ outcome: z.literal('Rejected'), reason: z.string(), message: z.string() }),
    ])
    .optional(),
})
export type PushState = z.infer<typeof PushState>
export type PushResult = NonNullable<PushState['result']>

/** The response to a pull that names no file. */
export const SignedVersion = z.object({
  uid: z.string(),
  /** The UID in the manifest. It differs from `uid` after a restore. */
  signedUid: z.string(),
  version: count,
  /** The DSSE envelope, in base64. */
  manifest: z.base64(),
  /** PEM. */
  publicKey: z.string(),
  tfliteOmission: z.string().optional(),
})
export type SignedVersion = z.infer<typeof SignedVersion>

export const VersionSummary = z.looseObject({
  version: count,
  digest: z.string(),
  created: z.string(),
  /** Stable, RollingOut, Rejected, Pruned or Lost. */
  states: z.array(z.string()),
  /** The nodes whose agents last reported this version. `names` has the first few. */
  nodes: z.object({ count, names: z.array(z.string()) }),
  /** The remaining fields are absent for a lost version. */
  size: count.optional(),
  formats: z.array(z.string()).optional(),
  quantization: QuantizationVerdict.optional().catch(undefined),
  origin: z
    .looseObject({
      /** Source, Push, Promotion or Training. */
      type: z.string(),
      uri: z.string().optional(),
      digest: z.string().optional(),
      /** The FederatedRound's name, while it exists. */
      campaign: z.string().optional(),
      campaignUid: z.string().optional(),
      round: count.optional(),
    })
    .optional(),
  /** `version` is absent if the parent belongs to another model. */
  parent: z.object({ digest: z.string(), version: count.optional() }).optional(),
  metrics: z.record(z.string(), z.number().nullable()).optional(),
  coverage: Coverage.optional(),
  participants: count.optional(),
  /** What an imported file lacks until it is trained. */
  warning: z.string().optional(),
  samples: count.optional(),
  /** Absent if no campaign in the ancestry had a guarantee. */
  privacy: PrivacySummary.optional().catch(undefined),
})
export type VersionSummary = z.infer<typeof VersionSummary>

/** Newest first. If `before` is set, there are older versions: pass it as a parameter to get them. */
export const VersionPage = z.object({
  uid: z.string(),
  items: z.array(VersionSummary),
  before: count.optional(),
})
export type VersionPage = z.infer<typeof VersionPage>
