// Estimates the payload bytes of one node's round. Float32, Float16 and full downloads are exact, the sparse codecs
// nearly so. The size of the other encodings depends on the values, so their shares come from real updates.
import type { DownloadType, UploadCodec } from '#federation/codecs/configuration.ts'
import { flattenUnion } from '../common/unions.ts'
import type { FederatedRoundSpec } from '../federated-round/federated-round.ts'
import { getCampaignType } from '../federated-round/spec-access.ts'

export interface ModelSize {
  /** The exchanged parameters as float32, with running state. With adapters or a frozen backbone, only the trained part. */
  readonly parameterBytes: number
  /** Of `parameterBytes`, all but running state, which no codec compresses. */
  readonly trainableBytes: number
  /** What a node downloads once per campaign: graphs, descriptors and the frozen base. */
  readonly setupBytes: number
  /** Only if the campaign sums integers: the size of an update, which does not follow from the parameters. */
  readonly sumBytes?: number
}

/** The settings of a campaign that decide what travels. */
export interface Encoding {
  /** Absent if nodes upload no update, as in an Evaluation task. */
  readonly upload?: { readonly type: UploadCodec['type']; readonly fraction?: number }
  readonly download: DownloadType
  /** Scaffold exchanges a second vector in each direction. */
  readonly hasControl?: boolean
  /** The upload codecs that the privacy settings allow. Absent: all. */
  readonly allowedUploads?: readonly UploadCodec['type'][]
  /** The campaign sums integers, so it allows no codec in either direction. */
  readonly isExact?: boolean
}

export const allowsUpload = ({ allowedUploads }: Encoding, type: UploadCodec['type']): boolean =>
  allowedUploads?.includes(type) ?? true

/** `'First'` for a node's first round in the campaign; otherwise the rounds that it has sat out since its last one. */
export type SkippedRounds = 'First' | number

export interface RoundBytes {
  readonly downBytes: number
  readonly upBytes: number
  /** The download of the merged parameters. It follows the update, so it does not count towards the deadline. */
  readonly evaluationBytes: number
}

export function getEncoding(spec: FederatedRoundSpec): Encoding {
  const { transfer, aggregation, privacy } = spec
  if (!getCampaignType(spec).hasUpdates) return { download: 'Full' }
  if (getCampaignType(spec).sumsIntegers)
    return { upload: { type: 'Float32' }, download: 'Full', allowedUploads: [], isExact: true }
  return {
    upload: flattenUnion(transfer.upload.codec) as NonNullable<Encoding['upload']>,
    download: transfer.download.type,
    hasControl: aggregation.strategy.type === 'Scaffold',
    ...(privacy?.guarantee?.type === 'Nodes' && { allowedUploads: ['Float32', 'Float16'] }),
    ...(privacy?.secureAggregation && { allowedUploads: ['Float32'] }),
  }
}

export function estimateBytes(model: ModelSize, encoding: Encoding, skipped: SkippedRounds): RoundBytes {
  const { upload, download, hasControl = false } = encoding
  const controlBytes = hasControl ? model.trainableBytes : 0
  const step = estimateDelta(model, download)
  const parameters =
    skipped === 'First'
      ? model.setupBytes + model.parameterBytes
      : Math.min(model.parameterBytes, step * Math.max(1, skipped))
  return {
    downBytes: parameters + controlBytes,
    upBytes: upload ? (model.sumBytes ?? estimateUpdate(model, upload, controlBytes)) : 0,
    // A node that takes part in every round trains on what it has just evaluated, so it downloads once per round.
    evaluationBytes: upload && skipped !== 0 ? step : 0,
  }
}

/** Shares of the float32 size, measured by bench/bytes/federation.ts. Larger matrices compress better. */
const SMALL = { bytes: 24_000, Int8: 0.19, Int4: 0.11, Delta: 0.75 }
const LARGE = { bytes: 800_000, Int8: 0.107, Int4: 0.05, Delta: 0.56 }
const CONTAINER_HEADER_BYTES = 100

function estimateContainer(bytes: number, type: 'Int8' | 'Int4' | 'Delta'): number {
  const position = Math.log(bytes / SMALL.bytes) / Math.log(LARGE.bytes / SMALL.bytes)
  const share = SMALL[type] + (LARGE[type] - SMALL[type]) * Math.min(1, Math.max(0, position))
  return CONTAINER_HEADER_BYTES + Math.ceil(bytes * share)
}

/** The hub offers no delta that is larger than the parameters. */
function estimateDelta({ parameterBytes, trainableBytes }: ModelSize, type: DownloadType): number {
  if (type === 'Full') return parameterBytes
  const exactBytes = parameterBytes - trainableBytes
  return Math.min(parameterBytes, exactBytes + estimateContainer(trainableBytes, type))
}

function estimateUpdate(
  { parameterBytes, trainableBytes }: ModelSize,
  { type, fraction = 0.01 }: NonNullable<Encoding['upload']>,
  controlBytes: number,
): number {
  const exactBytes = parameterBytes - trainableBytes
  const bytes = trainableBytes + controlBytes
  switch (type) {
    case 'Float32':
      return exactBytes + bytes
    case 'Float16':
      return exactBytes + (exactBytes + bytes) / 2
    case 'Int8':
    case 'Int4':
      // The control vector has the shapes of the parameters, so it compresses as they do.
      return exactBytes + estimateContainer(trainableBytes, type) * (controlBytes > 0 ? 2 : 1)
    case 'TopK':
      return exactBytes + estimateSparse(bytes / 4, fraction, 16)
    case 'SparseTernary':
      return exactBytes + estimateSparse(bytes / 4, fraction, 1)
  }
}

/** Each kept value has a Rice-coded position, and each block of 16,384 values a header. */
function estimateSparse(values: number, fraction: number, valueBits: number): number {
  const riceBits = Math.min(14, Math.max(0, Math.floor(Math.log2(Math.LN2 / fraction))))
  const kept = Math.ceil(values * fraction)
  const bits = kept * (valueBits + riceBits + 0.5) + values / 2 ** riceBits
  return 4 + 8 * Math.ceil(values / 16_384) + Math.ceil(bits / 8)
}
