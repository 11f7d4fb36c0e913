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

/** Returns the warning lines, sorted by device. `devices` is a directory with one subdirectory per device. */
export async function readDataReports(devices: string, campaigns: readonly KubeObject[]): Promise<string[]> {
  const lines = new Set<string>()
  for (const log of globSync('*/pods/*/log', { cwd: devices }).sort()) {
    const [device = '', , podDir = ''] = log.split(sep)
    const owner = campaigns.find(({ metadata: { name, uid = '' } }) =>
      podDir.startsWith(getPodName({ name, uid }, device)),
    )
    const suffix = owner && campaigns.length > 1 ? ` (campaign ${owner.metadata.name})` : ''
    const { report, rejection } = await describeLog(join(devices, log))
    for (const line of [...report, ...(rejection ? [`${rejection.reason}: ${rejection.detail}`] : [])])
      lines.add(`warning: ${device}: ${line.replaceAll(getDiskDir(devices, device), '')}${suffix}`)
  }
  return [...lines]
}

/** Returns the last data report and data error. A campaign may complete before its status has the error. */
async function describeLog(
  log: string,
): Promise<{ report: readonly string[]; rejection: Rejection | undefined }> {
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

/** Returns why the node's pod rejected its data, if it did. */
export async function readRejection(
  devices: string,
  node: string,
  { name, uid = '' }: KubeObject['metadata'],
): Promise<Rejection | undefined> {
  const logs = globSync(`${node}/pods/${getPodName({ name, uid }, node)}*/log`, { cwd: devices })
  const described = await Promise.all(logs.map((log) => describeLog(join(devices, log))))
  return described.find(({ rejection }) => rejection)?.rejection
}
