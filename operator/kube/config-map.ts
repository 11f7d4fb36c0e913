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

/** Returns a key's value from `binaryData` or `data`, or undefined if it is missing. */
export function getConfigMapBytes(map: ConfigMap | undefined, key: string): Uint8Array | undefined {
  const binary = map?.binaryData?.[key]
  if (binary !== undefined) return Buffer.from(binary, 'base64')
  const text = map?.data?.[key]
  return text === undefined ? undefined : Buffer.from(text, 'utf8')
}
