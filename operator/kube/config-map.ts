import { computeDigest } from '#util/digest.ts'
import type { KubeClient } from './api.ts'
import { configMaps, type ConfigMap } from './resources.ts'

export async function readConfigMap(
  client: KubeClient,
  namespace: string,
  name: string,
  key: string,
): Promise<Uint8Array | undefined> {
  return getConfigMapBytes(await client.get(configMaps, { namespace, name }), key)
}

interface ConfigMapFile {
  readonly resourceVersion: string | undefined
  /** Undefined if the key is missing. */
  readonly digest: string | undefined
}

/** Downloads the ConfigMap only if it has changed since `known`. Returns undefined if it does not exist. */
export async function inspectConfigMap(
  client: KubeClient,
  { key, ...ref }: { namespace: string; name: string; key: string },
  known: ConfigMapFile | undefined,
): Promise<ConfigMapFile | undefined> {
  if (known && known.resourceVersion === (await client.getResourceVersion(configMaps, ref))) return known
  const map = await client.get(configMaps, ref)
  const bytes = getConfigMapBytes(map, key)
  return map && { resourceVersion: map.metadata.resourceVersion, digest: bytes && computeDigest(bytes) }
}

/** Returns a key's value from `binaryData` or `data`, or undefined if it is missing. */
export function getConfigMapBytes(map: ConfigMap | undefined, key: string): Uint8Array | undefined {
  const binary = map?.binaryData?.[key]
  if (binary !== undefined) return Buffer.from(binary, 'base64')
  const text = map?.data?.[key]
  return text === undefined ? undefined : Buffer.from(text, 'utf8')
}
