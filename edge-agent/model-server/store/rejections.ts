// All reasons why the agent may not have loaded a desired version. docs/reference/api.md shows the same list.
import { isDiskUnusable } from '#util/files/disk-errors.ts'
import { getErrorMessage, ReasonedError } from '#util/errors.ts'

export const REJECTION_REASONS = {
  DownloadFailed:
    'The model or its version manifest could not be downloaded from the hub. The agent retries.',
  ManifestUntrusted: 'The version manifest is malformed, or no trusted key signed it.',
  ManifestMismatch: 'The manifest is signed, but for another namespace, name or version.',
  VersionRollback:
    "The agent refuses to go back to a lower version, because that version's signature is not newer than the loaded version's.",
  VersionConflict:
    'The agent has already loaded a different file with this version number. A version must never change.',
  DigestMismatch: "The model's digest does not match the signed manifest.",
  ModelUnusable:
    'ONNX Runtime cannot load the model, the model fails on all-zero input, or it exceeds the memory or time limit.',
  WeightsInvalid: 'The file should be in the safetensors format, but has an invalid header.',
  ModelSetAside:
    'The model repeatedly crashed the server while loading or during its first inferences. This pod does not retry it.',
  ModelFailing:
    'The new version failed most requests while the hub was unreachable, so the node rolled back by itself.',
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
