// Reads export credentials from mounted Secrets. They are reread for every export, so changes apply immediately.
// Errors quote nothing from the Secrets except host names.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type DockerConfig, parseDockerConfig } from '#federation/storage/oci/docker-config.ts'
import { parseS3Variables, S3_VARIABLES, type S3Settings } from '#federation/storage/s3/settings.ts'
import { ignoreMissing } from '#util/files/disk-errors.ts'

export interface Credentials {
  registries(): Promise<DockerConfig>
  s3(): Promise<S3Settings>
}

export const REGISTRY_SECRET = 'the Secret in hub.publish.registrySecret'
export const S3_SECRET_VALUE = 'hub.publish.s3Secret'

/** `dir` contains the subdirectories `registries` and `s3`; either may be missing. */
export function mountedCredentials(dir: string): Credentials {
  return {
    registries: async () =>
      parseDockerConfig(await readKey(join(dir, 'registries'), '.dockerconfigjson'), REGISTRY_SECRET),
    s3: async () => readS3Secret(join(dir, 's3')),
  }
}

/** A missing directory reads as an empty Secret. */
export async function readS3Secret(dir: string): Promise<S3Settings> {
  const variables = S3_VARIABLES.map(async (name) => [name, await readKey(dir, name)] as const)
  return parseS3Variables(Object.fromEntries(await Promise.all(variables)))
}

async function readKey(dir: string, key: string): Promise<string | undefined> {
  return readFile(join(dir, key), 'utf8').catch(ignoreMissing)
}
