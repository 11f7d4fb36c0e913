// Protocol names and limits shared by clients and servers. See docs/reference/protocol.md.

/** Audience of the projected service-account tokens that identify pods to the hub. */
export const TOKEN_AUDIENCE = 'tributary-hub'
/** Tokens last a week. The kubelet renews them daily, but KubeEdge misses renewals after an edge-side restart. */
export const EDGE_TOKEN_SECONDS = 7 * 86_400

/** The name in the hub's certificate. Clients verify this name because NAT may change the address. */
export const HUB_SERVER_NAME = 'tributary-hub'

/** The name in an edge controller's certificate. Clients pin the certificate that the controller's parent supplies. */
export const CONTROLLER_SERVER_NAME = 'tributary-controller'

/** These idle reasons let a pod keep training and keep its update. Any other idle reason cancels the task. */
export const WAITING_IDLE_REASONS: ReadonlySet<string> = new Set([
  'WaitingForRound',
  'CompilingTraining',
  'WaitingForController',
  'RoundShort',
  'RoundPaused',
])

/** gRPC trailer that carries an error's CamelCase reason. */
export const REASON_TRAILER = 'tributary-reason'

/** gRPC trailer on a rejected call: the retry delay in milliseconds (a standard name, from gRPC proposal A6). */
export const PUSHBACK_TRAILER = 'grpc-retry-pushback-ms'

/** Error reason: a controller with a later epoch has replaced this edge controller. Do not retry. */
export const EPOCH_FENCED = 'EpochFenced'

/** A training pod's exit code if a restart cannot help but a new pod can. The value is EX_CANTCREAT of sysexits.h. */
export const EXIT_REPLACE_POD = 73

/** Largest gRPC message in bytes, both ways. */
export const MAX_MESSAGE_BYTES = 4 * 1024 * 1024

/** Maximum size in bytes of an update, parameter vector, graph or published model. */
export const MAX_BLOB_BYTES = 2 * 1024 * 1024 * 1024

/** Maximum body size of one upload request. Larger updates are sent in several requests. */
export const MAX_CHUNK_BYTES = 64 * 1024 * 1024

/** `GET` request header: the requested download rate in bytes per second, at least 1024. */
export const TRANSFER_LIMIT_HEADER = 'transfer-limit'

/** HTTP header names of the resumable upload. Offsets and lengths are decimal bytes. */
export const UPLOAD_HEADERS = {
  /** Request: the offset of this body. Response: the number of bytes persisted. */
  offset: 'upload-offset',
  /** Total bytes of the update. */
  length: 'upload-length',
  /** The response sets this header to `?1` once the update is accepted. */
  complete: 'upload-complete',
  /** `sha256:<hex>` of the whole update. */
  digest: 'update-digest',
  /** Number of training samples, which is the update's weight in the aggregation. */
  samples: 'update-samples',
  /** Number of optimizer steps in this round. */
  steps: 'update-steps',
  /** Mean training loss of the node in the last epoch of this round. */
  loss: 'update-loss',
  /** Loss of the global parameters on the node's training samples, if the strategy needs it. */
  initialLoss: 'update-initial-loss',
  /** `sha256:<hex>` of the global parameters that training started from. */
  parameters: 'update-parameters',
  /** Set for a zone sum: `sha256:<hex>` of the offer. The offer lists each member's samples, steps and loss. */
  members: 'update-members',
} as const

/** `digest` has the form `sha256:<64 hex>`. */
export function blobPath(digest: string): string {
  return `/v1alpha1/blobs/${digest.replace(':', '/')}`
}

/**
 * Path of one participant's update. (campaign, round, participant) is the idempotency key.
 * @param group for a masked update, the group's id (64 hexadecimal digits), which is then part of the key
 */
export function updatePath(campaign: string, round: number, participant: string, group?: string): string {
  const scope = group === undefined ? '' : `/groups/${group}`
  return `/v1alpha1/campaigns/${encodeURIComponent(campaign)}/rounds/${round}${scope}/updates/${encodeURIComponent(participant)}`
}

/** The file beside a pod's token with the hub's current CAs. It takes precedence over TRIBUTARY_HUB_CA. */
export const HUB_CA_FILE = 'hub-ca.crt'
