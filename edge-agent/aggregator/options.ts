import type { Kernels } from '#kernels/kernels.ts'
import type { WallClock } from '#util/clock.ts'

import type { HubClientOptions } from './hub-client.ts'

export interface AggregateOptions extends HubClientOptions {
  /** UID of the FederatedRound. */
  readonly campaign: string
  /** UID of this pod. */
  readonly pod?: string | undefined
  readonly zone: string
  /** The address at which the zone's nodes reach this controller. */
  readonly nodeAddress: string
  /** If 0, the controller reuses its previous port, or picks any free port if that port is taken. */
  readonly port: number
  /** Address to listen on. Defaults to all interfaces. */
  readonly host?: string | undefined
  /** Port for health checks and metrics on 127.0.0.1. Disabled if undefined. */
  readonly healthPort?: number | undefined
  readonly stateFolder: string
  readonly softwareVersion: string
  readonly kernels: Kernels
  readonly clock: WallClock
}
