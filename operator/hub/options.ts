// What the hub is given from outside: nothing here reads the environment, the wall clock or chance by itself.
import type { KeyObject } from 'node:crypto'
import type { Logger } from 'pino'
import type { Registry } from 'prom-client'
import type { Kernels } from '#kernels/kernels.ts'
import type { TokenKeys } from '#federation/wire/generated/tributary.ts'
import type { Clock } from '#federation/coordinator/clock.ts'
import type { TokenReviewer } from '#federation/coordinator/server/identity.ts'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import type { HubMemory } from './memory.ts'
import type { ModelSource } from './model-source.ts'
import type { Publisher } from './publishing/copied.ts'

/** Together, a sign of life and the wait for its answer notice a dead connection within 28 s. */
export const DEFAULT_KEEPALIVE_MS = 14_000
export const DEFAULT_IDLE_MS = 30_000
export const DEFAULT_ORPHAN_GRACE_MS = 3_600_000

export interface HubOptions {
  /** A name that no other hub process has, nor an earlier one. */
  readonly instance: string
  /** Folder on the hub's volume; everything durable lies below it. */
  readonly directory: string
  /** PEM. */
  readonly tls: { readonly key: string; readonly certificate: string }
  /** Ed25519 private key that signs published versions. */
  readonly signingKey: KeyObject
  readonly reviewToken: TokenReviewer
  /** User name that may call Control, such as `system:serviceaccount:tributary-system:tributary-operator`. */
  readonly operatorUsername: string
  /** User name that may call Distribution, such as `system:serviceaccount:tributary-system:tributary-agent`. */
  readonly agentUsername: string
  /** Keys that the cluster signs service-account tokens with, for edge controllers; rejects when they cannot be had now. */
  readonly tokenKeys: () => Promise<TokenKeys>
  readonly modelSource: ModelSource
  /** Copies versions to other servers. Absent: there are no credentials for any. */
  readonly publisher?: Publisher | undefined
  /** Closed together with the hub. */
  readonly compiler: ModelCompiler
  /** How many connections fit; 20,000 unless given. */
  readonly memory?: Pick<HubMemory, 'expect' | 'mostConnections'>
  /** What merging and checking updates compute with. */
  readonly kernels: Kernels
  readonly clock: Clock
  readonly logger: Logger
  readonly registry: Registry
  /** 0 takes any free port. */
  readonly port: number
  readonly healthPort: number
  /** Address to listen on; all by default. */
  readonly host?: string
  /** How often a connection is asked for a sign of life; one that does not come within the same time ends it. Default 14 s. */
  readonly keepaliveMs?: number
  /** How long an upload or download may stand still. Default 30 s. */
  readonly idleMs?: number
  /** How long nodes keep a model that has no EdgeModel, if the hub saw no deletion. Default 1 h. */
  readonly orphanGraceMs?: number
}

export interface RunningHub {
  /** The port of gRPC and bytes. */
  readonly port: number
  /** The port of health and metrics. */
  readonly healthPort: number
  close(): Promise<void>
}
