// oci:// sources. The tag is resolved to a digest first, so a tag that moves cannot change a running download.
import { computeDigest } from '#util/digest.ts'
import { parseDockerConfig } from '../oci/docker-config.ts'
import { OciRepository } from '../oci/repository.ts'
import { selectModel } from './oci-layer.ts'
import { type ResolvedSource, type SourceContext, SourceError } from './source.ts'

/** The key of a Secret of type kubernetes.io/dockerconfigjson. */
export const DOCKER_CONFIG_KEY = '.dockerconfigjson'

const URI = /^oci:\/\/([^/]+)\/([^:@]+)(?::([^@]+))?(?:@(.+))?$/
const MAX_NESTED_INDEXES = 3

export async function resolveOci(
  uri: string,
  { fetch, variables, signal }: SourceContext,
): Promise<ResolvedSource> {
  const [, host = '', name = '', tag, pinned] = URI.exec(uri) ?? []
  let reference = pinned ?? tag
  if (reference === undefined)
    throw new SourceError('StorageUriUnsupported', 'expected oci://HOST/REPOSITORY:TAG or @DIGEST', {
      isPermanent: true,
    })
  const text = variables[DOCKER_CONFIG_KEY]
  if (text === undefined && Object.keys(variables).length > 0)
    throw new SourceError('CredentialsInvalid', `the key ${DOCKER_CONFIG_KEY} is missing`)
  const repository = new OciRepository({
    host,
    name,
    fetch,
    config: parseDockerConfig(text, 'the Docker config'),
  })
  for (let indexes = 0; indexes <= MAX_NESTED_INDEXES; indexes += 1) {
    const manifest = await repository.getManifest(reference, signal)
    if (!manifest) throw new SourceError('NotFound', `the registry has no manifest ${reference} in ${name}`)
    const selected = selectModel(manifest)
    if ('layer' in selected) {
      return {
        request: async (headers) => repository.openBlob(selected.layer, headers, signal),
        digest: selected.layer,
        reference: `oci://${host}/${name}@${computeDigest(manifest)}`,
      }
    }
    reference = selected.manifest
  }
  const message = `it has more than ${MAX_NESTED_INDEXES} nested indexes; name the model's manifest by @DIGEST`
  throw new SourceError('ArtifactUnsupported', message, { isPermanent: true })
}
