// Checks one node for `tributary preflight`, from a pod like a training pod, and writes the result to a file.
import { access, constants, statfs, writeFile } from 'node:fs/promises'
import { freemem } from 'node:os'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import { blobPath } from '#federation/wire/protocol.ts'
import { PreflightRequest, type PreflightResult } from '#federation/wire/reports/preflight.ts'
import { isCertificateError } from '#federation/wire/tls-hint.ts'
import { HubHttp } from '#federation/wire/transfer/http.ts'
import type { TrainFlags } from '../commands.ts'
import { probeDataset } from './data.ts'

const HUB_TIMEOUT_MS = 10_000

export async function runProbe(
  {
    dataFolder,
    workFolder,
    terminationLog,
  }: Pick<TrainFlags, 'dataFolder' | 'workFolder' | 'terminationLog'>,
  { hub, dataset, request, now }: { hub: HubEndpoint; dataset: string; request: string; now: () => number },
): Promise<void> {
  const disk = await access(workFolder, constants.W_OK).then(
    () => statfs(workFolder),
    () => undefined,
  )
  const free = { freeMemoryBytes: freemem(), freeDiskBytes: disk ? disk.bavail * disk.bsize : 0 }
  const result: PreflightResult = { formatVersion: 1, ...free, ...(await checkHub(hub, now)) }
  // The data may exceed the pod's memory, so the other results are written first.
  await writeFile(terminationLog, JSON.stringify(result))
  const data = await probeDataset(dataset, dataFolder, PreflightRequest.parse(JSON.parse(request)))
  await writeFile(terminationLog, JSON.stringify({ ...result, ...data }))
}

/** Requests a blob that does not exist. The hub responds with 404 only after it has accepted the token. */
async function checkHub(hub: HubEndpoint, now: () => number) {
  const http = new HubHttp(hub)
  const signal = AbortSignal.timeout(HUB_TIMEOUT_MS)
  try {
    const path = blobPath(`sha256:${'0'.repeat(64)}`)
    const { statusCode, headers } = await http.send({ method: 'GET', path, signal })
    const skewSeconds = headers.date ? Math.trunc((now() - Date.parse(headers.date)) / 1000) : undefined
    if (statusCode === 404) return { hub: 'Reached', skewSeconds } as const
    return { hub: 'Rejected', hubError: `status ${statusCode}`, skewSeconds } as const
  } catch (error) {
    const { code = 'ECONNRESET', message } = error as NodeJS.ErrnoException
    const hubError = signal.aborted ? 'ETIMEDOUT' : code
    const isUntrusted = hubError.includes('CERT') || isCertificateError(message)
    return { hub: isUntrusted ? 'Untrusted' : 'Unreachable', hubError } as const
  } finally {
    http.destroy()
  }
}
