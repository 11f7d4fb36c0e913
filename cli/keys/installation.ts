// Reads an installation's keys and pods with the caller's own credentials.
import { setTimeout as sleep } from 'node:timers/promises'
import { LABELS } from '#crds/common/names.ts'
import { getErrorMessage } from '#util/errors.ts'
import { decodeSecret, KEY_KINDS, type KeyName, readKeyring } from '#operator/bootstrap/keyring.ts'
import { requireSecret, TRUST_CONFIG_MAP, TRUST_REPORT, type TrustReport } from '#operator/bootstrap/trust.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { configMaps, nodes, pods } from '#operator/kube/resources.ts'
import { SYSTEM_POD_SELECTOR } from '#operator/runtime/system-pods.ts'
import { toNodeView } from '#operator/runtime/views.ts'
import type { Fleet, StoredKey } from './gaps.ts'

const REPORT_POLL_MS = 500
const REPORT_POLLS = 90

export interface Installation {
  readonly client: KubeClient
  readonly namespace: string
}

export async function readKey(installation: Installation, name: KeyName): Promise<StoredKey> {
  const kind = KEY_KINDS[name]
  const secret = await requireSecret(installation, kind.secret)
  const entries = decodeSecret(secret)
  return {
    name,
    secret,
    entries,
    ...(await withSubject(`Secret ${kind.secret}`, () => readKeyring(kind, entries))),
  }
}

export async function withSubject<T>(subject: string, read: () => T | Promise<T>): Promise<T> {
  try {
    return await read()
  } catch (error) {
    throw new Error(`${subject}: ${getErrorMessage(error)}`, { cause: error })
  }
}

/** The operator writes a new report when the last one is gone. Undefined if it does not. */
export async function requestReport({ client, namespace }: Installation): Promise<TrustReport | undefined> {
  await client.delete(configMaps, { namespace, name: TRUST_REPORT })
  for (let poll = 0; poll < REPORT_POLLS; poll++) {
    await sleep(REPORT_POLL_MS)
    const text = (await client.get(configMaps, { namespace, name: TRUST_REPORT }))?.data?.['report']
    if (text !== undefined) return JSON.parse(text) as TrustReport
  }
  return undefined
}

export async function readFleet({ client, namespace }: Installation): Promise<Fleet> {
  const report = await requestReport({ client, namespace })
  const published = await client.get(configMaps, { namespace, name: TRUST_CONFIG_MAP })
  const { managedFields = [] } = (published?.metadata ?? {}) as { managedFields?: { time?: string }[] }
  const ready = (await client.listAll(nodes)).filter((node) => toNodeView(node).ready === 'True')
  return {
    report,
    published: published?.data ?? {},
    publishedAt: Math.max(...managedFields.map(({ time = '' }) => Date.parse(time)), 0) || Infinity,
    pods: [
      ...(await client.listAll(pods, { namespace, labelSelector: SYSTEM_POD_SELECTOR })),
      ...(await client.listAll(pods, { labelSelector: `${LABELS.managedBy}=tributary` })),
    ],
    readyNodes: new Set(ready.map(({ metadata }) => metadata.name)),
  }
}
