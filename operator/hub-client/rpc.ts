// The operator's RPCs to the hub, each with a deadline. States and plans are streamed in chunks, so message size does
// not grow with the fleet.
import { type ClientUnaryCall, Metadata, type ServiceError, status as Code } from '@grpc/grpc-js'
import {
  StateChanges,
  type ControlClient,
  type PlanTaken,
  type StateRequest,
} from '#federation/wire/generated/tributary.ts'
import { joinPieces, splitIntoPieces } from '#federation/wire/pieces.ts'
import { isCertificateError } from '#federation/wire/tls-hint.ts'

export interface CallOptions {
  /** Per-call timeout. Default 10 s. */
  timeoutMs?: number
  /** Returns a diagnosis to append to the error when the hub is unreachable. */
  diagnose?: () => string | undefined
  /** If set, reading a state fails for a hub of another release, so that no reconciler sends that hub a plan. */
  release?: string
}

interface Deadline {
  deadline: number
}

type Callback<Response> = (error: ServiceError | null, response: Response) => void

type Send<Response> = (
  client: ControlClient,
  metadata: Metadata,
  options: Deadline,
  callback: Callback<Response>,
) => Pick<ClientUnaryCall, 'cancel'>

export class HubRpc {
  readonly #client: () => ControlClient
  readonly #now: () => number
  readonly #options: CallOptions

  /** @param client returns the current client, which is replaced on reconnect */
  constructor(client: () => ControlClient, now: () => number, options: CallOptions) {
    this.#client = client
    this.#now = now
    this.#options = options
  }

  /** Makes a call that has a single response. */
  call<Response>(send: Send<Response>): Promise<Response> {
    return new Promise((resolve, reject) => {
      send(this.#client(), new Metadata(), this.#deadline(), (error, response) => {
        if (error) reject(new HubError(error, this.#options.diagnose))
        else resolve(response)
      })
    })
  }

  /** Returns the changes since `request.version`. */
  async readState(request: StateRequest): Promise<StateChanges> {
    const changes = await this.#readChanges(request)
    const { release } = this.#options
    if (release === undefined || changes.release === release) return changes
    const found = changes.release === undefined ? 'an older release' : `release ${changes.release}`
    throw new OtherReleaseError(
      `the hub runs ${found} and the operator runs ${release}: finish the chart's upgrade or rollback`,
    )
  }

  /** @param bytes the encoded plan */
  async sendPlan(bytes: Uint8Array): Promise<void> {
    await this.call<PlanTaken>((client, ...rest) => {
      const stream = client.sendPlan(...rest)
      for (const piece of splitIntoPieces(bytes)) stream.write(piece)
      stream.end()
      return stream
    })
  }

  async #readChanges(request: StateRequest): Promise<StateChanges> {
    const pieces = this.#client().readState(request, new Metadata(), this.#deadline())
    try {
      return StateChanges.decode(await joinPieces(pieces))
    } catch (error) {
      throw isServiceError(error) ? new HubError(error, this.#options.diagnose) : error
    }
  }

  #deadline(): Deadline {
    return { deadline: this.#now() + (this.#options.timeoutMs ?? 10_000) }
  }
}

export class OtherReleaseError extends Error {
  override readonly name = 'OtherReleaseError'
}

function isServiceError(error: unknown): error is ServiceError {
  return error instanceof Error && 'code' in error && 'details' in error
}

const GRPC_TIMESTAMP = / \(\d{4}-\d\d-\d\dT[\d:.]+Z\)/g

const OTHER_CERTIFICATE =
  'the hub and the operator have different certificates, because the Secret tributary-hub-tls was replaced: restore it and restart the operator, or restart the operator, the hub and the agents'

/** With these codes the hub has understood a request and will reject it again. A full disk has its own reason. */
const PERMANENT_CODES = [
  Code.INVALID_ARGUMENT,
  Code.FAILED_PRECONDITION,
  Code.NOT_FOUND,
  Code.OUT_OF_RANGE,
  Code.PERMISSION_DENIED,
  Code.UNAUTHENTICATED,
]

export class HubError extends Error {
  override readonly name = 'HubError'
  readonly code: Code
  readonly isUnreachable: boolean
  readonly isPermanent: boolean
  /** The hub responds, but with a certificate that the operator does not trust. */
  readonly isUntrusted: boolean

  constructor(error: ServiceError, diagnose: () => string | undefined = () => undefined) {
    const isUnreachable = error.code === Code.UNAVAILABLE || error.code === Code.DEADLINE_EXCEEDED
    const isUntrusted = isUnreachable && isCertificateError(error.details)
    const diagnosis = isUnreachable ? diagnose() : undefined
    // Strip gRPC's timestamps and durations; otherwise the status would change on every retry.
    const details =
      error.code === Code.DEADLINE_EXCEEDED
        ? 'timed out'
        : error.details.replaceAll(GRPC_TIMESTAMP, '').replace(/ Resolution note: $/, '')
    super(
      isUntrusted
        ? OTHER_CERTIFICATE
        : `${Code[error.code]}: ${details}${diagnosis === undefined ? '' : `; ${diagnosis}`}`,
    )
    this.isUntrusted = isUntrusted
    this.code = error.code
    this.isUnreachable = isUnreachable
    this.isPermanent = PERMANENT_CODES.includes(error.code)
  }
}
