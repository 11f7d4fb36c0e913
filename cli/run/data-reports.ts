// Reads data warnings from training pod logs. The logs cover all devices even before any evaluation.
import { createReadStream, globSync } from 'node:fs'
import { join, sep } from 'node:path'
import { createInterface } from 'node:readline'
import { DATA_READ } from '#edge-agent/trainer/data/data-log.ts'
import { type DataReport, describeData } from '#federation/wire/reports/data-report.ts'
import { getDiskDir } from '#local/pods/nodes.ts'
import { getPodName } from '#operator/federated-round/participants/participants.ts'
import type { KubeObject } from '#operator/kube/types.ts'

interface LogLine {
  readonly data?: DataReport
  readonly reason?: string
  readonly detail?: string
}

/** The detail may quote the data. */
type Rejection = Readonly<Record<'reason' | 'detail', string>>

export interface PodLog {
  readonly device: string
  readonly podDir: string
  readonly report: readonly string[]
  readonly rejection: Rejection | undefined
}

/** Sorted by device. `devices` is a directory with one subdirectory per device. */
export async function readPodLogs(devices: string): Promise<PodLog[]> {
  const logs: PodLog[] = []
  for (const log of globSync('*/pods/*/log', { cwd: devices }).sort()) {
    const [device = '', , podDir = ''] = log.split(sep)
    logs.push({ device, podDir, ...(await describeLog(join(devices, log))) })
  }
  return logs
}

export const isOfCampaign = (
  { device, podDir }: PodLog,
  { metadata: { name, uid = '' } }: Pick<KubeObject, 'metadata'>,
): boolean => podDir.startsWith(getPodName({ name, uid }, device))

export function formatDataReports(
  logs: readonly PodLog[],
  devices: string,
  campaigns: readonly KubeObject[],
): string[] {
  const lines = new Set<string>()
  for (const log of logs) {
    const { device, report, rejection } = log
    const owner = campaigns.find((campaign) => isOfCampaign(log, campaign))
    const suffix = owner && campaigns.length > 1 ? ` (campaign ${owner.metadata.name})` : ''
    for (const line of [...report, ...(rejection ? [`${rejection.reason}: ${rejection.detail}`] : [])])
      lines.add(`warning: ${device}: ${line.replaceAll(getDiskDir(devices, device), '')}${suffix}`)
  }
  return [...lines]
}

/** Returns the last data report and data error. A campaign may complete before its status has the error. */
async function describeLog(log: string): Promise<Pick<PodLog, 'report' | 'rejection'>> {
  let report: readonly string[] = []
  let rejection: Rejection | undefined
  for await (const line of createInterface({ input: createReadStream(log) })) {
    if (!line.endsWith(`"msg":"${DATA_READ}"}`) && !/^\{.*"reason":"Dataset\w+".*\}$/.test(line)) continue
    const { data, reason = '', detail } = JSON.parse(line) as LogLine
    if (data) report = describeData(data)
    else if (detail !== undefined) rejection = { reason, detail }
  }
  return { report, rejection }
}
