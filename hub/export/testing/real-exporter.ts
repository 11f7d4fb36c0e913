// The hub's exporter for tests, with the contents of its two Secrets given directly.
import { pino } from 'pino'
import { createSend } from '#federation/storage/http/client.ts'
import { parseDockerConfig } from '#federation/storage/oci/docker-config.ts'
import { parseS3Variables } from '#federation/storage/s3/settings.ts'
import type { Exporter } from '../exported-version.ts'
import { createExporter, type ExporterOptions } from '../exporter.ts'

export interface TestExporterOptions extends Partial<Omit<ExporterOptions, 'credentials'>> {
  readonly dockerConfig?: string
  readonly variables?: Readonly<Record<string, string>>
}

export function createTestExporter({
  dockerConfig,
  variables = {},
  ...options
}: TestExporterOptions): Exporter {
  const credentials = {
    registries: async () => Promise.resolve(parseDockerConfig(dockerConfig, 'the Docker config')),
    s3: async () => Promise.resolve(parseS3Variables(variables)),
  }
  const logger = pino({ level: 'silent' })
  return createExporter({ credentials, send: createSend({}), now: () => Date.now(), logger, ...options })
}
