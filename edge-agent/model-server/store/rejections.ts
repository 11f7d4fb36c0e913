// All reasons why the agent may not have loaded a desired version. docs/reference/api.md shows the same list.
import { isDiskUnusable } from '#util/files/disk-errors.ts'
import { getErrorMessage, ReasonedError } from '#util/errors.ts'

export const REJECTION_REASONS = {
  DownloadFailed: 'The manifest or the model could not be downloaded from the hub. The agent retries.',
  ManifestUntrusted: 'The manifest is malformed or no trusted key signed it.',
  ManifestMismatch: 'The manifest is signed, but for another namespace, name or version.',
  VersionRollback: 'The version is lower than the loaded one and was not signed more recently.',
  VersionConflict: 'The version is already loaded with different bytes; versions are immutable.',
  DigestMismatch: "The model's digest does not match the signed manifest.",
  ModelUnusable:
    'ONNX Runtime cannot load the model, the model fails on all-zero input, or it exceeds the memory or time limit.',
  WeightsInvalid: 'The version is signed as safetensors, but its header is invalid.',
  ModelSetAside:
    'The model repeatedly crashed the server while loading or during its first inferences. This pod does not retry it.',
  ModelFailing: 'The canary failed most requests while the hub was unreachable, and the node rolled it back.',
  LoadInterrupted: 'An external signal or a lack of resources interrupted loading. The agent retries.',
  DiskUnusable:
    "The agent's state directory is not writable: the disk is full or read-only, or permission is denied.",
  AgentSilent: "The node's server process is not responding, so no model counts as loaded.",
  InternalError: 'An unexpected error; see the message for details.',
} as const

export type RejectionReason = keyof typeof REJECTION_REASONS

export class ModelRejectedError extends ReasonedError<RejectionReason> {
  override readonly name = 'ModelRefused'
}

export function toRejection(error: unknown): ModelRejectedError {
  if (error instanceof ModelRejectedError) return error
  const message = getErrorMessage(error)
  return new ModelRejectedError(isDiskUnusable(error) ? 'DiskUnusable' : 'InternalError', message)
}
