// The hub's injected dependencies and settings. The hub does not read the environment, wall clock or RNG itself.
import type { Logger } from 'pino'
import type { Registry } from 'prom-client'
import type { Live } from '#util/live.ts'
import type { Kernels } from '#kernels/kernels.ts'
import type { TokenKeys } from '#federation/wire/generated/tributary.ts'
import type { TokenReviewer } from '#federation/coordinator/server/identity.ts'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import type { WallClock } from '#util/clock.ts'
import type { HubMemory } from './memory.ts'
import type { SourceCheckOptions } from './models/imports/changed-file.ts'
import type { SigningKeys } from './models/signing-keys.ts'
import type { ModelSource } from './models/source.ts'
import type { Exporter } from './export/exported-version.ts'
import type { RoundTable } from './export/rounds/table.ts'
import type { RetentionOptions } from './retention/retention.ts'
import type { TwinsApiSettings } from './twins/server.ts'
import type { HubStagesContext } from './campaigns/hub-stages.ts'

/** A dead connection is detected within twice this time, which is 28 s. */
export const DEFAULT_KEEPALIVE_MS = 14_000
export const DEFAULT_IDLE_MS = 30_000
export const DEFAULT_ORPHAN_GRACE_MS = 3_600_000

export interface HubOptions
  extends
    SigningKeys,
    Pick<RetentionOptions, 'retentionIntervalMs' | 'measureVolume'>,
    Pick<SourceCheckOptions, 'sourceCheckIntervalMs'> {
  /** Unique ID of this hub process; must differ after every restart. */
  readonly instance: string
  /** Root directory of all persistent state, on the hub's volume. */
  readonly directory: string
  /** PEM-encoded. */
  readonly tls: Live<{ readonly key: string; readonly certificate: string }>
  readonly reviewToken: TokenReviewer
  /** User name that may call Control, such as `system:serviceaccount:tributary-system:tributary-operator`. */
  readonly operatorUsername: string
  /** User name that may call Distribution, such as `system:serviceaccount:tributary-system:tributary-agent`. */
  readonly agentUsername: string
  /** Fetches the cluster's service-account token keys, for edge controllers. Rejects if they are unavailable. */
  readonly tokenKeys: () => Promise<TokenKeys>
  /** Reads the UIDs of a namespace's DeviceProfiles from the API server. Undefined in a local run. */
  readonly listProfiles?: ((namespace: string) => Promise<readonly string[]>) | undefined
  readonly modelSource: ModelSource
  /** Exports versions to registries and buckets. Undefined if no credentials are configured. */
  readonly exporter?: Exporter | undefined
  /** Receives the rounds of every campaign. Undefined unless the export of rounds is enabled. */
  readonly roundTable?: RoundTable | undefined
  /** Undefined: the twins API is off. */
  readonly twinsApi?: TwinsApiSettings | undefined
  /** Closed together with the hub. */
  readonly compiler: ModelCompiler
  /** The program's entry file, from which threads start. Without it, the main thread unmasks large sums too. */
  readonly threadEntry?: URL
  /** Determines the connection limit, which is 20,000 by default. */
  readonly memory?: Pick<HubMemory, 'setExpected' | 'maxConnections'>
  /** Numeric kernels for validating and merging updates. */
  readonly kernels: Kernels
  /** A local run uses it to repeat each node's rounds alone. */
  readonly onMerge?: HubStagesContext['onMerge']
  readonly clock: WallClock
  readonly logger: Logger
  readonly registry: Registry
  /** With port 0, the hub listens on any free port. */
  readonly port: number
  readonly healthPort: number
  /** Address to listen on; all by default. */
  readonly host?: string
  /** Half the time in which a dead connection is detected. Default 14 s. */
  readonly keepaliveMs?: number
  /** Idle timeout of uploads and downloads. Default 30 s. */
  readonly idleMs?: number
  /** How long nodes keep serving a model after its EdgeModel vanishes without a recorded deletion. Default 1 h. */
  readonly orphanGraceMs?: number
}

export interface RunningHub {
  /** Serves gRPC and HTTP transfers. */
  readonly port: number
  /** Serves health checks and metrics. */
  readonly healthPort: number
  /** Undefined if the twins API is off. */
  readonly twinsPort?: number | undefined
  /** Call after `tls`, `signingKey` or `trustedKeys` changed. */
  applyKeys(): Promise<void>
  close(): Promise<void>
}
