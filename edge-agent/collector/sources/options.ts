// Options shared by MQTT, OPC UA and camera connections.
import { join } from 'node:path'

import type { Logger } from 'pino'

import type { Connection } from './settings.ts'
import type { ReconnectOptions } from './reconnecting-client.ts'

export interface ConnectionsOptions {
  readonly node: string
  /** Stores the collector's own certificate and key. */
  readonly certificatesFolder: string
  /** Contains one directory per mounted Secret. */
  readonly secretsFolder: string
  readonly log: Logger
  /** Uniform in [0, 1). */
  readonly random: () => number
  readonly signal: AbortSignal
}

export function toReconnectOptions(
  { address, secret }: Connection,
  { secretsFolder, log, random }: ConnectionsOptions,
): ReconnectOptions {
  const secretFolder = secret === undefined ? undefined : join(secretsFolder, secret)
  return { address, secretFolder, log, random }
}
