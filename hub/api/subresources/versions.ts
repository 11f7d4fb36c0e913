// Lists a model's lineage, a page at a time.
import * as z from 'zod'
import { summarizePrivacy } from '#federation/artifact/privacy.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import type { VersionPage, VersionSummary } from '#federation/wire/subresources.ts'
import type { Model } from '../../models/stored-model.ts'
import { integer, parseParameters } from './parameters.ts'
import { getStableVersion } from './pull.ts'

const PAGE_SIZE = 200
const MAX_NODE_NAMES = 10

const Parameters = z.strictObject({
  before: integer.default(Infinity),
  limit: integer.pipe(z.int().min(1).max(PAGE_SIZE)).default(PAGE_SIZE),
})

type FindCampaign = (uid: string) => string | undefined

export function listVersions(
  model: Model,
  parameters: Record<string, string>,
  findCampaign: FindCampaign,
): VersionPage {
  const { before, limit } = parseParameters(Parameters, parameters)
  const { lineage } = model
  const records = new Map(lineage.map((record) => [record.version, record]))
  const lost = model.history.record.lost.filter(({ version }) => !records.has(version))
  const older = [...lineage, ...lost].filter(({ version }) => version < before)
  const page = older.sort((a, b) => b.version - a.version).slice(0, limit)
  const agents = Map.groupBy(model.agents.all(), ({ version, digest }) => `${version}/${digest}`)
  const byDigest = Map.groupBy(lineage, ({ digest }) => digest)
  const states = listStates(model)
  const items = page.map(({ version, digest, createdMs }): VersionSummary => {
    const record = records.get(version)
    const nodes = (agents.get(`${version}/${digest}`) ?? []).map(({ node }) => node).sort()
    const parent = byDigest.get(record?.parentDigest ?? '')?.findLast((each) => each.version < version)
    return {
      version,
      digest,
      created: new Date(createdMs).toISOString(),
      states: [...states].flatMap(([state, versions]) => (versions.has(version) ? [state] : [])),
      nodes: { count: nodes.length, names: nodes.slice(0, MAX_NODE_NAMES) },
      ...(record && describe(record, parent, findCampaign)),
    }
  })
  return { uid: model.plan.uid, items, before: older.length > limit ? page.at(-1)?.version : undefined }
}

function listStates(model: Model): Map<string, ReadonlySet<number>> {
  const { candidate = 0, refused = [] } = model.rollout?.state ?? {}
  return new Map([
    ['Stable', new Set([getStableVersion(model)])],
    ['RollingOut', new Set([candidate])],
    ['Rejected', new Set(refused)],
    ['Pruned', new Set(model.pruned.map(({ version }) => version))],
    ['Lost', new Set(model.history.record.lost.map(({ version }) => version))],
  ])
}

function describe(
  record: VersionRecord,
  parent: VersionRecord | undefined,
  findCampaign: FindCampaign,
): Partial<VersionSummary> {
  const { size, format = 'onnx', tflite, parentDigest, metrics, participants, samples } = record
  return {
    size,
    formats: tflite ? [format, 'tflite'] : [format],
    metrics,
    coverage: record.coverage,
    participants,
    samples,
    warning: record.warning,
    quantization: record.quantization,
    privacy: record.privacy && summarizePrivacy(record.privacy),
    origin: getOrigin(record, findCampaign),
    parent: parentDigest === '' ? undefined : { digest: parentDigest, version: parent?.version },
  }
}

function getOrigin(
  { origin, campaign, round }: VersionRecord,
  findCampaign: FindCampaign,
): VersionSummary['origin'] {
  if (origin) return { type: origin.type, uri: origin.uri, digest: origin.digest }
  // Releases up to 0.2.0 recorded no origin for the source file.
  if (campaign === '') return { type: 'Source' }
  return { type: 'Training', campaign: findCampaign(campaign), campaignUid: campaign, round }
}
